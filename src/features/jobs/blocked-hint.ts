// Names the blocked hosts that a failed job has looked up.
import { fallBackTo } from '#support/ignored-errors';
import { maskSecrets } from '#support/secrets/mask';
import type { ClusterPlan } from '../../topology/types.ts';
import { describeBlockedLookup, selectBlockedLookups } from '../diagnosis/blocked.ts';
import { fetchBlockedLookups } from '../diagnosis/fetch-blocked-lookups.ts';
import { listSecretsOf } from '../diagnosis/masking.ts';
import type { Job } from './internal/job-task.ts';

/** Never rejects. @returns a line for each name, or undefined if the job has looked up none */
export async function fetchBlockedHint(
  plan: ClusterPlan,
  { app, command, env }: Job,
  { output, startedAt }: { output: string; startedAt: string },
): Promise<string | undefined> {
  const lookups = (await fetchBlockedLookups(plan).catch(fallBackTo([]))).filter(({ lastAt }) => lastAt >= startedAt);
  const definition = JSON.stringify([app, command, env]);
  const options = { known: listSecretsOf(app, []), onlyKnown: true };
  const lines = selectBlockedLookups(lookups, { definition, output, deployedAt: startedAt }, '').map(
    (lookup) => `${describeBlockedLookup(maskSecrets(lookup, options))}.`,
  );
  return lines.join('\n') || undefined;
}
