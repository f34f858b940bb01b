import type { ConsoleCluster } from '#protocols/devcluster/console';

/** Whether the console's Marathon chooses the tasks to stop as Marathon 1.11 does. A lenient embedded one doesn't. */
export function mayStopHealthyTasks(cluster: ConsoleCluster | undefined): boolean {
  const { target, isStrict, nodes = [] } = cluster ?? {};
  const services = nodes.flatMap((node) => node.services);
  const isUpstream = services.some(({ component, engine }) => component === 'marathon' && engine !== 'embedded');
  return target !== undefined || isStrict === true || isUpstream;
}
