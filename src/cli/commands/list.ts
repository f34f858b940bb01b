import { adaptCommands } from '#support/command-lines';
import { type ListedCluster, listClusters } from '../../cluster/list.ts';
import { listHandovers, openHandover } from '../../features/down/handover.ts';
import { toClusterContext } from '../cluster/open-cluster.ts';
import type { Context } from '../commands.ts';
import { formatTable } from '../terminal/table.ts';

/** `list`: prints the user's clusters. */
export async function run(context: Context<'list'>): Promise<void> {
  const clusters = await addWaitingSecrets(context, await listClusters(toClusterContext(context)));
  const { style } = context.output;
  const rows = clusters.map(({ name, state, dataKept, runtime, engine, nodes, folder }) => [
    name,
    dataKept ? `${state}, data kept` : state,
    String(nodes ?? '–'),
    runtime ?? '–',
    engine ?? '–',
    folder ?? '–',
  ]);
  const text =
    rows.length === 0
      ? adaptCommands('No clusters. Create one with `devcluster up`.')
      : formatTable([['NAME', 'STATE', 'NODES', 'RUNTIME', 'ENGINE', 'FOLDER'].map(style.bold), ...rows], style);
  context.output.result(clusters, text);
  for (const { warning } of clusters) if (warning) context.progress.warn(warning);
}

/** Secrets that wait for a cluster's next `up` are kept data too. */
async function addWaitingSecrets(
  { env }: Context<'list'>,
  clusters: readonly ListedCluster[],
): Promise<ListedCluster[]> {
  const waiting: ListedCluster[] = [];
  for (const name of listHandovers(env).filter((each) => !clusters.some((cluster) => cluster.name === each))) {
    const handover = openHandover(env, name);
    if ((await handover.secrets.list()).length > 0)
      waiting.push({ name, state: 'absent', folder: handover.read().projectFolder, dataKept: true });
  }
  return [...clusters, ...waiting].sort((a, b) => (a.name < b.name ? -1 : 1));
}
