// Names the blocked hosts that a failed job has looked up.
import { fallBackTo } from '#support/ignored-errors';
import { maskSecrets } from '#support/secrets/mask';
import type { ClusterPlan } from '../../topology/types.ts';
import { describeBlockedLookups, selectBlockedLookups } from '../diagnosis/blocked.ts';
import { fetchBlockedLookups } from '../diagnosis/fetch-blocked-lookups.ts';
import { listSecretsOf } from '../diagnosis/masking.ts';
import type { Job } from './internal/job-task.ts';

/** Never rejects. @returns undefined if the job has looked up no blocked name */
export async function fetchBlockedHint(
  plan: ClusterPlan,
  { app, command, env }: Job,
  { output, startedAt }: { output: string; startedAt: string },
): Promise<string | undefined> {
  const lookups = (await fetchBlockedLookups(plan).catch(fallBackTo([]))).filter(({ lastAt }) => lastAt >= startedAt);
  const definition = JSON.stringify([app, command, env]);
  const options = { known: listSecretsOf(app, []), onlyKnown: true };
  const selected = selectBlockedLookups(lookups, { definition, output, deployedAt: startedAt }, '');
  return selected.length > 0 ? `${describeBlockedLookups(maskSecrets(selected, options))}.` : undefined;
}
