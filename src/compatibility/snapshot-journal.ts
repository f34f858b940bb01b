/** Release 0.14.0 nested the journal of a `trash restore` in an empty one. */
export function unwrapJournal<Journal extends object>(stored: Journal & { trashRestore?: Journal }): Journal {
  return stored.trashRestore ?? stored;
}
