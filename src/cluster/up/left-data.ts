// Decides whether a new cluster may continue with the data of an earlier one whose record is lost.
import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import type { ClusterContext } from '../context.ts';
import { loadDockerFeatures } from '../docker-features.ts';
import { type Ownership, parseOwnerMark } from '../state/checkouts.ts';
import type { ClusterRecord } from '../state/record.ts';
import type { UpOptions } from './run.ts';

/**
 * @returns the owner of the data, if Docker has kept that
 * @throws DevclusterError CLUSTER_EXISTS or OTHER_PROJECT
 */
export async function adoptLeftData(
  context: ClusterContext,
  record: ClusterRecord,
  { owner, claim }: UpOptions,
): Promise<Ownership> {
  if (owner) await assertLeftByEndedTest(context, record);
  if (record.runtime !== 'docker') return {};
  const marked = await (await loadDockerFeatures(context)).daemons.fetchRepository(record.name);
  const ownership = marked === undefined ? {} : parseOwnerMark(marked);
  await claim?.({ ...record, ...ownership });
  context.progress.note(`Continuing with the apps and data that an earlier cluster '${record.name}' has left`);
  return ownership;
}

/** A temporary cluster would adopt an earlier one's data, and delete it at its end. @throws DevclusterError CLUSTER_EXISTS */
async function assertLeftByEndedTest(context: ClusterContext, { name, runtime }: ClusterRecord): Promise<void> {
  if ((await (await context.runtime(runtime)).clusters(name)).some(({ endedTest }) => endedTest !== undefined)) return;
  throw new DevclusterError('conflict', 'CLUSTER_EXISTS', `An earlier cluster '${name}' has left data`, {
    hint: adaptCommands`A test cluster needs a unique name: leave the name out, or choose another. \`devcluster up -c ${name}\` brings that cluster back, and \`devcluster down -c ${name} --delete-data\` deletes it.`,
    details: { cluster: name },
  });
}
