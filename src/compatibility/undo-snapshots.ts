// Releases up to 0.13.0 named some snapshots of `down` `undo-…`, and saved them in a folder of their own. They are still
// listed, restored and removed like the others.

/** The folder in the state folder that has a folder of such snapshots for each cluster. */
export const undoFolderName = '.undo';

export const undoSnapshotPrefix = 'undo-';
