// Explains that an isolated cluster has kept a task from reaching an outside host.

import type { SuspectTask } from '#protocols/devcluster/refused-connections';
import { describeRefusalFor, formatRefusalHint } from '../../refusal-text.ts';
import type { RuleResult, Situation } from './types.ts';

const maxRefusals = 3;

/** Any task of the current version counts, since a task that crashes at once may not be recognised each time. */
export function findRefusedConnections({ refusals = [], workload, task }: Situation): RuleResult {
  const isOwn = ({ app, isJob }: SuspectTask) => app === workload.id && !isJob;
  const own = refusals.filter(({ isOwnerKnown, suspects }) => isOwnerKnown && suspects.some(isOwn));
  const shared = refusals.filter(({ suspects }) => suspects.some(({ id }) => id === task?.id));
  const shown = (own.length > 0 ? own : shared).toSorted((a, b) => b.lastAt - a.lastAt).slice(0, maxRefusals);
  if (shown.length === 0) return undefined;
  return {
    fact: shown.map((refusal) => describeRefusalFor(refusal, isOwn)).join(' '),
    remedy: formatRefusalHint(shown),
  };
}
