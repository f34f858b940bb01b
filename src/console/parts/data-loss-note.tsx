import { useEffect, useState } from 'preact/hooks';
import { trashPath } from '#protocols/devcluster/trash';
import { declaredVolumes } from '../../features/definitions/volumes.ts';
import { type DataLoss, describeLoss } from '../../features/trash/loss.ts';
import { getJson } from '../data/requests.ts';
import { apps, cluster, pods } from '../data/store.ts';
import { Sentence } from './sentence.tsx';

/** What removing an app or a pod does to its data; nothing if it has no persistent volumes. */
export function DataLossNote({ id }: { id: string }) {
  const [app, pod] = [apps.value.get(id), pods.value.get(id)];
  const volumes = declaredVolumes(pod?.spec ?? app ?? {});
  const agents = pod?.instances.map(({ agentId }) => agentId) ?? app?.tasks?.map(({ slaveId }) => slaveId) ?? [];
  const knownOutcome = findKnownOutcome(volumes.every(({ isOnRootDisk }) => isOnRootDisk));
  const [probedOutcome, setProbedOutcome] = useState<DataLoss['outcome']>('trash');
  useEffect(() => {
    if (volumes.length === 0 || knownOutcome) return;
    const controller = new AbortController();
    for (const agent of new Set(agents))
      getJson(`agents/${agent}${trashPath}`, controller.signal).catch(() => {
        if (!controller.signal.aborted) setProbedOutcome('later');
      });
    return () => controller.abort();
  }, [id]);
  if (volumes.length === 0) return null;
  const text =
    knownOutcome === 'upstream'
      ? `${describeLoss({ app: id, outcome: 'trash' })} But the data is deleted if its node is unreachable, or if its upstream agent requires credentials.`
      : describeLoss({ app: id, outcome: knownOutcome ?? probedOutcome });
  return (
    <p>
      <Sentence text={text} />
    </p>
  );
}

/** What happens to the data, if that is known without querying the agents. */
function findKnownOutcome(isOnRootDisk: boolean): DataLoss['outcome'] | undefined {
  const { target, nodes = [] } = cluster.value ?? {};
  if (target !== undefined) return 'target';
  if (!isOnRootDisk) return 'disk';
  const services = nodes.flatMap((node) => node.services);
  const isUpstream = services.some(({ component, engine }) => component === 'mesos-agent' && engine !== 'embedded');
  return isUpstream ? 'upstream' : undefined;
}
