// Says which connections the router of an isolated cluster has refused to a job that failed.
import type { SuspectTask } from '#protocols/devcluster/refused-connections';
import { fallBackTo } from '#support/ignored-errors';
import { maskSecrets } from '#support/secrets/mask';
import { fetchRefusals } from '../diagnosis/fetch-refusals.ts';
import { listSecretsOf } from '../diagnosis/masking.ts';
import { isHostIn } from '../diagnosis/name-mentions.ts';
import { describeRefusalFor, formatRefusalHint } from '../diagnosis/refusal-text.ts';
import type { Job } from './internal/job-task.ts';

const maxRefusals = 3;

/** Never rejects. @returns a line for each of the last refusals and one for the hint, or undefined without a refusal */
export async function fetchRefusalHint(
  destination: Parameters<typeof fetchRefusals>[0],
  { app, command, env }: Job,
  taskId: string | undefined,
): Promise<string | undefined> {
  const isOwn = ({ id }: SuspectTask) => id === taskId;
  const all = await fetchRefusals(destination, ({ tasks }) => tasks.some(isOwn)).catch(fallBackTo([]));
  // Only this process knows the job's definition, which may single out its own refusals among those of its neighbours.
  const definition = JSON.stringify([app, command, env]).toLowerCase();
  const mentioned = all.filter(({ host }) => isHostIn(definition, host));
  const suspected = all.filter(({ suspects }) => suspects.some(isOwn));
  const refusals = mentioned.length > 0 ? mentioned : suspected;
  if (refusals.length === 0) return undefined;
  // The job's definition may not be in Marathon yet.
  const secrets = listSecretsOf(app, []);
  const shown = refusals
    .slice(-maxRefusals)
    .map((refusal) => ({ ...refusal, host: maskSecrets(refusal.host, { known: secrets, onlyKnown: true }) }));
  return [...shown.map((refusal) => describeRefusalFor(refusal, isOwn)), formatRefusalHint(shown)].join('\n');
}
