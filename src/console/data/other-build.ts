import { drafts, handOverDrafts } from './drafts.ts';

/** Its name has a hash of all the page's scripts. */
const scriptOf = (page: Document) => page.querySelector('script[type=module]')?.getAttribute('src');

/**
 * Reloads the page if its console now serves that of another build, as after an upgrade. While that would lose drafts,
 * the page stays: released versions don't restore them.
 */
export async function reloadIfOutdated(): Promise<void> {
  const served = await servedPage().catch(() => undefined);
  const script = served && scriptOf(served);
  if (!script || script === scriptOf(document)) return;
  const restoresDrafts = served.querySelector('meta[name=drafts]') !== null;
  if (drafts.size === 0 || (restoresDrafts && handOverDrafts())) location.reload();
}

async function servedPage(): Promise<Document | undefined> {
  const answer = await fetch('./', { cache: 'no-store' });
  return answer.ok ? new DOMParser().parseFromString(await answer.text(), 'text/html') : undefined;
}
