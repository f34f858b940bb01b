import { adaptCommands } from '#support/command-lines';
import { describeResourceShortage } from '../../diagnosis/capacity.ts';
import { createFinding, itemPath, patch } from '../findings.ts';
import type { Finding, ParsedDefinition } from '../types.ts';
import { appOf } from '../workloads.ts';
import {
  acceptedRolesOf,
  listFixedPorts,
  multiplyResources,
  type Resources,
  resourceNames,
  resourcesOf,
  sumResources,
} from './demand.ts';
import type { AgentNode } from './nodes.ts';
import { publicRole } from './roles.ts';

function reportShortage(workload: ParsedDefinition, field: string, problem: string): Finding {
  const remedy = adaptCommands(
    'Raise `cpus`, `mem`, `disk` or `gpus` under `nodes` in devcluster.yml, and run `devcluster up`. Nodes may declare more than this machine has.',
  );
  return createFinding(workload, {
    kind: 'resources',
    field,
    problem,
    remedy,
    fix: { type: 'size' },
    blocks: 'placement',
  });
}

/** Finds an app whose instances don't fit on the nodes, even without any other app there. */
export function checkNodeSize(workload: ParsedDefinition, nodes: readonly AgentNode[]): Finding[] {
  const demand = resourcesOf(workload);
  const { roles: acceptedRoles } = acceptedRolesOf(workload);
  // With `platform: dcos`, nodes offer their resources once to each role.
  const factor = acceptedRoles.includes('*') && acceptedRoles.includes(publicRole) ? 2 : 1;
  const sizes = nodes.map(({ resources }) => multiplyResources(resources, factor));
  const scarceResource = resourceNames.find((name) => sizes.every((size) => size[name] < demand[name]));
  const shortage = describeResourceShortage(demand, sizes);
  // Marathon keeps other apps off nodes with GPUs, so `init` removes the app's need instead.
  if (shortage && scarceResource === 'gpus')
    return [
      {
        ...reportShortage(workload, scarceResource, `it ${shortage}`),
        fix: appOf(workload) && patch({ remove: ['gpus'] }),
      },
    ];
  if (shortage) return [reportShortage(workload, scarceResource ?? 'mem', `it ${shortage}`)];
  const countFitting = (size: Resources) =>
    Math.min(...resourceNames.map((name) => (demand[name] > 0 ? Math.floor(size[name] / demand[name] + 1e-9) : 1e9)));
  const maxInstances = sizes.reduce((sum, size) => sum + countFitting(size), 0);
  const { instances } = workload.spec;
  if (maxInstances >= instances) return [];
  return [reportShortage(workload, 'instances', `only ${maxInstances} of its ${instances} instances fit on the nodes`)];
}

/** Finds volumes that need a separate disk, which no node has. */
export function checkDisks(workload: ParsedDefinition): Finding[] {
  return (appOf(workload)?.container?.volumes ?? []).flatMap((volume) => {
    if (!('persistent' in volume) || volume.persistent.type === 'root') return [];
    const field = `${itemPath('container.volumes', `containerPath=${volume.containerPath}`)}.persistent`;
    const problem = `no node has a ${volume.persistent.type} disk`;
    const fix = patch({ set: { [field]: { size: volume.persistent.size } } });
    return [createFinding(workload, { kind: 'resources', field, problem, fix, blocks: 'placement' })];
  });
}

const totalOf = (workload: ParsedDefinition) => multiplyResources(resourcesOf(workload), workload.spec.instances);

/** Finds apps that together need more than the cluster has. The finding belongs to the last of them. */
export function checkClusterSize(workloads: readonly ParsedDefinition[], nodes: readonly AgentNode[]): Finding[] {
  const capacity = sumResources(nodes.map(({ resources }) => resources));
  const poolOf = (workload: ParsedDefinition) => acceptedRolesOf(workload).roles.join() || '*';
  return ['*', publicRole].flatMap((role) => {
    const pool = workloads.filter((workload) => poolOf(workload) === role);
    const total = sumResources(pool.map(totalOf));
    const scarceResource = resourceNames.find((name) => total[name] > capacity[name]);
    const last = scarceResource && pool.findLast((workload) => resourcesOf(workload)[scarceResource] > 0);
    if (!last) return [];
    const problem = `${pool.length} apps together need ${total[scarceResource]}, but the cluster has ${capacity[scarceResource]}`;
    return [reportShortage(last, scarceResource, problem)];
  });
}

/**
 * Chooses a size for all nodes. The given size stays if every instance is sure to find a node, in whatever order
 * Marathon places them. Otherwise each node gets room for all that could land on it, and for one more during upgrades.
 * @returns the resources that change, and the apps that might not find a node otherwise
 */
export function chooseNodeSize(
  workloads: readonly ParsedDefinition[],
  size: Resources,
  nodeCount: number,
): { size: Partial<Resources>; apps: string[] } {
  const isOnePerNode = (workload: ParsedDefinition) =>
    listFixedPorts(workload).length > 0 || workload.spec.constraints.some(([, operator]) => operator === 'UNIQUE');
  const totals = workloads.map(totalOf);
  const load = sumResources(workloads.map((each) => (isOnePerNode(each) ? resourcesOf(each) : totalOf(each))));
  const tightResources = resourceNames.filter((name) => name !== 'gpus' && load[name] > size[name]);
  // Most apps have one of a few sizes, so the sum over all apps is computed once for each size.
  const filledNodesByDemand = new Map<string, number>();
  const findsNode = (workload: ParsedDefinition) => {
    const demand = resourcesOf(workload);
    // A node is too full for this app once the others take more than what the app leaves of any one resource.
    const nodesFilledBy = (total: Resources) =>
      Math.max(0, ...tightResources.map((name) => total[name] / Math.max(1e-9, size[name] - demand[name])));
    const candidateNodeCount = isOnePerNode(workload) || workload.spec.constraints.length > 0 ? 1 : nodeCount;
    const key = JSON.stringify(demand);
    const filledNodes = filledNodesByDemand.getOrInsertComputed(key, () =>
      totals.reduce((sum, total) => sum + nodesFilledBy(total), 0),
    );
    return filledNodes <= candidateNodeCount;
  };
  const apps = workloads.filter((workload) => !findsNode(workload)).map(({ id }) => id);
  const steps = { cpus: 1, mem: 1024, disk: 1000, gpus: 1 };
  const enlarge = (name: keyof Resources) => {
    const largest = workloads.reduce(
      (maxInstances, workload) => Math.max(maxInstances, resourcesOf(workload)[name]),
      0,
    );
    return Math.ceil((load[name] + largest) / steps[name]) * steps[name];
  };
  return { apps, size: Object.fromEntries(apps.length > 0 ? tightResources.map((name) => [name, enlarge(name)]) : []) };
}
