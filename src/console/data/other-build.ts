import { drafts, handOverDrafts } from './drafts.ts';

/** The name of a page's main script identifies its build, since it contains a hash of all scripts. */
const scriptOf = (page: Document) => page.querySelector('script[type=module]')?.getAttribute('src');

/**
 * Reloads the page if the server now serves another build, as after an upgrade. The page stays if that would lose
 * drafts.
 */
export async function reloadIfOutdated(): Promise<void> {
  const served = await fetchServedPage().catch(() => undefined);
  const script = served && scriptOf(served);
  if (!script || script === scriptOf(document)) return;
  if (drafts.size === 0 || handOverDrafts()) location.reload();
}

async function fetchServedPage(): Promise<Document | undefined> {
  const response = await fetch('./', { cache: 'no-store' });
  return response.ok ? new DOMParser().parseFromString(await response.text(), 'text/html') : undefined;
}
