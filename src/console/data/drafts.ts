import { valueOr } from '#support/errors';

/** The key in `sessionStorage`. Other builds use the same key and format. */
const key = 'drafts';

/**
 * Unsaved edits, with the text they started from. They survive moving to another page, but not to another node's
 * console, which is another site to the browser.
 */
export const drafts = new Map<string, { base: string; written: string }>(takeStored());

/** Whether the drafts are stored for the next page, so that unloading this one loses nothing. */
let isHandingOver = false;

// Definitions hold passwords, so drafts are only stored during a reload for another build. Otherwise the browser asks
// before it drops them.
addEventListener('beforeunload', (event) => {
  if (drafts.size > 0 && !isHandingOver) event.preventDefault();
});

/** Stores the drafts for the page that replaces this one. @returns false if the browser refuses that */
export function handOverDrafts(): boolean {
  isHandingOver = store();
  // The user can keep typing until the next page has loaded, so store the drafts again then.
  if (isHandingOver) addEventListener('pagehide', store);
  return isHandingOver;
}

function store(): boolean {
  return valueOr(() => {
    sessionStorage.setItem(key, JSON.stringify([...drafts]));
    return true;
  }, false);
}

function takeStored() {
  return valueOr(() => {
    const stored = sessionStorage.getItem(key);
    sessionStorage.removeItem(key);
    return JSON.parse(stored ?? '[]');
  }, []);
}
