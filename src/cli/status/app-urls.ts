/** Tells the user where apps are, after a command has started or changed them. */

import { findAppUrl } from '#protocols/marathon/app-url';
import { withDeadline } from '#support/async/deadline';
import { adaptCommands } from '#support/command-lines';
import { omitUndefined } from '#support/values/omit-undefined';
import { findAppDomains } from '../../cluster/access/app-urls.ts';
import { createClusterClients } from '../../cluster/access/clients.ts';
import type { StatusDocument } from '../../cluster/status.ts';
import type { ClusterPlan } from '../../topology/types.ts';
import type { Style } from '../table/spec.ts';
import { formatTable } from '../terminal/table.ts';

/** The stable URLs by app id, as `--json` prints them. */
export type AppUrls = Record<string, string>;

const maxListedApps = 12;
const timeoutMs = 5000;

/**
 * Fetches the URLs of the apps that have one. The command has done its work by now, so a failure only leaves them out.
 * @param plan undefined for a target, whose URLs are unknown
 * @param findUrl chooses the kind of URL
 */
export async function fetchAppUrls(
  plan: ClusterPlan | undefined,
  isListed: (id: string) => boolean = () => true,
  findUrl = findAppUrl,
): Promise<AppUrls> {
  if (!plan || plan.endpoints.marathon.length === 0) return {};
  const fetchUrls = async () => {
    const apps = await createClusterClients(plan).marathon.apps();
    const listed = apps.filter(({ id, instances }) => instances > 0 && isListed(id));
    const domains = await findAppDomains({ plan }, listed);
    return omitUndefined<AppUrls>(Object.fromEntries(listed.map((app) => [app.id, findUrl(app, domains)])));
  };
  return withDeadline(fetchUrls(), performance.now() + timeoutMs, () => new Error('no response')).catch(() => ({}));
}

/** Adds the URLs to the status of a running cluster, for --json. Asking a damaged cluster for them could take long. */
export async function withAppUrls<S extends StatusDocument>(status: S, plan: ClusterPlan | undefined) {
  return status.state === 'running' ? { ...status, appUrls: await fetchAppUrls(plan) } : status;
}

/**
 * Formats a row for each app. The user's own apps come before the samples.
 * @param otherIds apps that are listed even without a URL
 */
export function formatAppUrls(urls: AppUrls, style: Style, otherIds: readonly string[] = []): string {
  const rank = (id: string) => `${id.startsWith('/samples/') ? 2 : 1}${urls[id] ? 1 : 2}${id}`;
  const ids = [...new Set([...Object.keys(urls), ...otherIds])].sort((a, b) => (rank(a) < rank(b) ? -1 : 1));
  const rows = ids.slice(0, maxListedApps).map((id) => (urls[id] ? [id, style.cyan(urls[id])] : [id]));
  const unlisted = ids.length - rows.length;
  const footer = unlisted > 0 ? adaptCommands`\n  and ${unlisted} more; see \`devcluster apps\`` : '';
  return formatTable(rows, style, '  ') + footer;
}
