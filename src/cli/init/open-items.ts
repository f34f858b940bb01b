// `init --from` holds back its warnings, so that it can end with one numbered list of what the user has left to do.

import type { OperationContext } from '../../features/context.ts';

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
