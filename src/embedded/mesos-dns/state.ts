import { isObject } from '../../support/is-object.ts';

/** The fields of a master's `/state` that Mesos-DNS needs. */
export interface MesosState {
  /** `master@ip:port`. */
  leader: string;
  agents: { id: string; pid: string }[];
  frameworks: Framework[];
}

export interface Framework {
  name: string;
  /** The pid is empty for HTTP schedulers. */
  pid: string;
  hostname: string;
  /** Only the tasks in TASK_RUNNING. */
  tasks: Task[];
}

export interface Task {
  id: string;
  name: string;
  agentId: string;
  /** The ports in the task's resources. */
  ports: string[];
  /** Undefined if the task has no discovery info, or one without a name. */
  discovery: Discovery | undefined;
  /** The addresses from each source, by the task's latest TASK_RUNNING status. */
  addresses: Record<'netinfo' | 'mesos' | 'docker', string[]>;
  portMappings: { hostPort: number; containerPort: number }[];
  /** False while the task has a Mesos health check that it hasn't passed. */
  isHealthy: boolean;
}

interface Discovery {
  name: string;
  ports: { number: number; name: string; protocol: string; labels: Record<string, string> }[];
}

/** Parses the body of `/state`. @returns undefined if it is invalid, or from a master that knows no leader */
export function parseState(body: string): MesosState | undefined {
  let json: unknown;
  try {
    json = JSON.parse(body);
  } catch {
    return undefined;
  }
  const state = object(json);
  const leader = text(state.leader);
  if (!parsePid(leader)) return undefined;
  return {
    leader,
    agents: list(state.slaves).map((agent) => ({ id: text(agent.id), pid: text(agent.pid) })),
    frameworks: list(state.frameworks).map((framework) => ({
      name: text(framework.name),
      pid: text(framework.pid),
      hostname: text(framework.hostname),
      tasks: list(framework.tasks)
        .filter((task) => task.state === 'TASK_RUNNING')
        .map(toTask),
    })),
  };
}

type Json = Record<string, unknown>;

function toTask(task: Json): Task {
  const discovery = object(task.discovery);
  const name = text(discovery.name);
  const status = latestRunning(list(task.statuses));
  const labels = listLabels(status.labels);
  const networks = list(object(status.container_status).network_infos);
  const container = object(task.container);
  // The task of a pod has its port mappings only in its status.
  const mappings = [object(container.docker), ...list(container.network_infos), ...networks].flatMap((holder) =>
    list(holder.port_mappings),
  );
  const labelled = (key: string) => labels.filter((label) => label.key === key).map((label) => text(label.value));
  return {
    id: text(task.id),
    name: text(task.name),
    agentId: text(task.slave_id),
    ports: parsePorts(text(object(task.resources).ports)),
    discovery: name
      ? {
          name,
          ports: list(object(discovery.ports).ports).map((port) => ({
            number: Number.isInteger(port.number) ? (port.number as number) : 0,
            name: text(port.name),
            protocol: text(port.protocol),
            labels: Object.fromEntries(listLabels(port.labels).map(({ key, value }) => [text(key), text(value)])),
          })),
        }
      : undefined,
    addresses: {
      netinfo: networks.flatMap((network) => list(network.ip_addresses).map((address) => text(address.ip_address))),
      mesos: labelled('MesosContainerizer.NetworkSettings.IPAddress'),
      docker: labelled('Docker.NetworkSettings.IPAddress'),
    },
    portMappings: mappings.map((each) => ({
      hostPort: Number(each.host_port),
      containerPort: Number(each.container_port),
    })),
    isHealthy: status.healthy === true || (status.healthy === undefined && task.health_check === undefined),
  };
}

/** The state has some labels as a list, and others as in messages of the API: as an object with a list. */
function listLabels(labels: unknown): Json[] {
  return [...list(labels), ...list(object(labels).labels)];
}

function latestRunning(statuses: readonly Json[]): Json {
  let latest: { status: Json; at: number } | undefined;
  for (const status of statuses) {
    const at = typeof status.timestamp === 'number' ? status.timestamp : 0;
    if (status.state === 'TASK_RUNNING' && at >= (latest?.at ?? 0)) latest = { status, at };
  }
  return latest?.status ?? {};
}

function text(value: unknown): string {
  return typeof value === 'string' ? value : '';
}

function object(value: unknown): Json {
  return isObject(value) ? value : {};
}

function list(value: unknown): Json[] {
  return Array.isArray(value) ? value.map(object) : [];
}

/** Splits `slave(1)@10.0.0.1:5051` into host and port. */
export function parsePid(pid: string): { host: string; port: string } | undefined {
  const match = /@(\[[^\]]+\]|[^:@]+):(\d+)$/.exec(pid);
  return match ? { host: match[1]!.replace(/^\[|\]$/g, ''), port: match[2]! } : undefined;
}

// A task has a handful of ports; a huge range must not result in millions of records.
const maxPorts = 1024;

/** Expands `[31000-31001, 31005-31005]` to single ports. */
function parsePorts(ranges: string): string[] {
  const ports: string[] = [];
  for (const [, low, high] of ranges.matchAll(/(\d+)-(\d+)/g))
    for (let port = Number(low); port <= Number(high) && ports.length < maxPorts; port++) ports.push(String(port));
  return ports;
}
