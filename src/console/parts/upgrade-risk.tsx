import { listInstances } from '#protocols/marathon/workload';
import { decideHealthyTaskRisk, describeHealthyTaskRisk } from '../../features/rollout/healthy-task-risk.ts';
import { readUpgrade } from '../../features/rollout/read-upgrade.ts';
import { readPodVersion, readVersion } from '../data/marathon.ts';
import { apps, cluster, pods, queue } from '../data/store.ts';
import { mayStopHealthyTasks } from '../model/upgrade-risk.ts';
import { useResource } from './use-resource.ts';
import './upgrade-risk.css';

/**
 * Warns that a change of an app or pod may stop its healthy tasks. Undo, Restart and Save ask no question, so the warning
 * stands near them for as long as the risk lasts.
 */
export function UpgradeRiskNote({ id }: { id: string }) {
  const [app, pod] = [apps.value.get(id), pods.value.get(id)];
  const workload = mayStopHealthyTasks(cluster.value) ? (app ?? pod) : undefined;
  const states = (workload ? listInstances(workload) : []).map(({ version, state, tasks }) =>
    [version, state, ...tasks.map(({ isHealthy }) => isHealthy)].join(),
  );
  const queuedCount = queue.value.find((item) => 'app' in item && item.app.id === id)?.count;
  const { value } = useResource(async () => {
    const reader = { version: readVersion, podVersion: readPodVersion, queue: async () => queue.value };
    const upgrade = workload && (await readUpgrade(reader, workload));
    return { id, risk: upgrade && decideHealthyTaskRisk(upgrade) };
  }, [id, (app ?? pod?.spec)?.version, [...new Set(states)].sort().join(' '), queuedCount]);
  if (value?.id !== id || !value.risk) return null;
  return (
    <p class="upgrade-risk" role="note">
      {describeHealthyTaskRisk([id], value.risk, 'laterChange').join(' ')}
    </p>
  );
}
