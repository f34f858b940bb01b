// `init --from` holds back its warnings, so that it can end with one numbered list of what the user has left to do.

import type { OperationContext } from '../../features/context.ts';
import { formatFindings } from '../../features/preflight/findings.ts';
import { findUnservedHost } from '../../features/preflight/propose.ts';
import type { Finding } from '../../features/preflight/types.ts';

/** Runs `work`, and then prints its warnings as one list, also if it fails. */
export async function withOpenItems<Context extends OperationContext, Result>(
  context: Context,
  work: (context: Context) => Promise<Result>,
): Promise<{ result: Result; openCount: number }> {
  const items = new Set<string>();
  const progress = { ...context.progress, warn: (text: string) => void items.add(text) };
  try {
    const result = await work({ ...context, progress });
    return { result, openCount: items.size };
  } finally {
    const heading = `${items.size} ${items.size === 1 ? 'item is' : 'items are'} still open:`;
    const numbered = [...items].map((item, i) => `${i + 1}. ${item}`);
    if (items.size > 0) context.progress.warn([heading, ...numbered].join('\n'));
  }
}

/** Formats an item for each remedy. Several hosts that need an alias share one item, which keeps the list short. */
export function formatOpenFindings(findings: readonly Finding[]): string[] {
  const hosts = new Set(findings.flatMap((finding) => findUnservedHost(finding) ?? []));
  const remedy =
    'For each host that an app needs, add `HOST: /APP` under `network.aliases`. Replace APP by the app that stands in for it.';
  return formatFindings(
    findings.map((each) => (hosts.size > 1 && findUnservedHost(each) ? { ...each, remedy } : each)),
  );
}
