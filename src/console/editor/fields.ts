// Describes the fields of an app definition, for the editor's completion.
import { appFields } from '#protocols/marathon/app-fields';
import { choices } from '#protocols/marathon/choices';
import type {
  AppContainer,
  AppDefinition,
  AppHealthCheck,
  Artifact,
  DockerContainer,
  PortDefinition,
  PortMapping,
  ReadinessCheck,
  UpgradeStrategy,
} from '#protocols/marathon/types';

/** How the editor describes and completes a member. */
export interface Field {
  readonly means: string;
  readonly values?: readonly (string | boolean)[];
  /** The text inserted as the value; by default derived from the default value. */
  readonly template?: string;
  /** Members of the object, or of the objects in the list. */
  readonly members?: Fields;
}

type Fields = Readonly<Record<string, Field>>;
type FieldsOf<T> = Readonly<Record<keyof T, Field>>;

const booleans = [true, false];

const healthCheck: FieldsOf<AppHealthCheck> = {
  protocol: {
    means: 'The protocol; checks with MESOS_ are made by the agent instead of Marathon',
    values: choices.healthCheckProtocol,
  },
  path: { means: 'The path to request; a status from 200 to 399 is healthy', template: '"/"' },
  port: { means: 'A fixed port, instead of portIndex' },
  portIndex: { means: 'Which of the app’s ports, from 0', template: '0' },
  command: {
    means: 'For COMMAND: healthy if it exits with 0',
    members: { value: { means: 'A command line for the shell' } },
  },
  gracePeriodSeconds: { means: 'Seconds after the start in which failures don’t count', template: '30' },
  intervalSeconds: { means: 'Seconds between two checks', template: '5' },
  timeoutSeconds: { means: 'Seconds to wait for an answer', template: '5' },
  maxConsecutiveFailures: { means: 'Failures in a row after which the task is replaced; 0: never', template: '3' },
  delaySeconds: { means: 'Seconds between the start and the first check' },
  ignoreHttp1xx: { means: 'Ignores answers with a status from 100 to 199', values: booleans },
  ipProtocol: { means: 'Which of the task’s addresses is checked', values: choices.ipProtocol },
};

const labels: Field = { means: 'Names and values of your choice', template: '{}' };

const portDefinition: FieldsOf<PortDefinition> = {
  port: { means: 'The service port; 0: Marathon chooses', template: '0' },
  protocol: { means: 'The protocol on this port', values: choices.portProtocol },
  name: { means: 'The port’s name in DNS', template: '"http"' },
  labels,
};

const portMapping: FieldsOf<PortMapping> = {
  containerPort: { means: 'The port that the program in the container listens on', template: '8080' },
  hostPort: { means: 'The port on the node; 0: any free one', template: '0' },
  servicePort: { means: 'The port for load balancers; 0: Marathon chooses', template: '0' },
  protocol: portDefinition.protocol,
  name: portDefinition.name,
  labels,
  networkNames: { means: 'The networks that this port is on', template: '[]' },
};

const docker: Partial<FieldsOf<DockerContainer>> = {
  image: { means: 'The image to run' },
  forcePullImage: { means: 'Pulls the image before each start', values: booleans },
  privileged: { means: 'Gives the container all rights on the node', values: booleans },
  parameters: { means: 'More options of `docker run`', template: '[]' },
};

const container: Partial<FieldsOf<AppContainer>> = {
  type: { means: 'Which containerizer runs it', values: choices.containerType, template: '"DOCKER"' },
  docker: { means: 'The image and how it is run', template: '{"image": ""}', members: docker as Fields },
  volumes: {
    means: 'Folders and files to mount',
    template: '[]',
    members: {
      containerPath: { means: 'The path in the container' },
      hostPath: { means: 'The path on the node' },
      mode: { means: 'Read-only or read-write', values: choices.volumeMode },
      secret: { means: 'The secret that is the file’s content' },
      persistent: { means: 'Data that outlives the task', template: '{"size": 100}' },
    },
  },
  portMappings: { means: 'Ports of the container', template: '[{"containerPort": 8080}]', members: portMapping },
};

const artifact: FieldsOf<Artifact> = {
  uri: { means: 'The file to fetch into the sandbox before the start' },
  extract: { means: 'Unpacks archives', values: booleans },
  executable: { means: 'Makes the file executable', values: booleans },
  cache: { means: 'Keeps the file on the node for the next start', values: booleans },
  destPath: { means: 'Its name in the sandbox' },
};

const readinessCheck: Partial<FieldsOf<ReadinessCheck>> = {
  name: { means: 'The name of the check' },
  protocol: { means: 'The protocol', values: choices.httpScheme },
  path: { means: 'The path to request', template: '"/"' },
  portName: { means: 'The name of one of the app’s ports' },
  intervalSeconds: { means: 'Seconds between two checks' },
  timeoutSeconds: { means: 'Seconds to wait for an answer' },
};

const upgradeStrategy: FieldsOf<UpgradeStrategy> = {
  minimumHealthCapacity: { means: 'The share of instances that stay healthy during a deployment, 0 to 1' },
  maximumOverCapacity: { means: 'The share of extra instances during a deployment, 0 to 1' },
};

type EditableField = Exclude<keyof AppDefinition, 'version' | 'versionInfo'>;

/** The members of an app's definition. */
const appMembers: Readonly<Record<EditableField, Field>> = {
  id: { means: 'The app’s path, such as /shop/web', template: '"/my-app"' },
  cmd: { means: 'The command line, run by a shell', template: '""' },
  args: { means: 'A program and its arguments, instead of cmd', template: '[]' },
  instances: { means: 'How many instances run' },
  cpus: { means: 'CPUs for each instance', template: '0.1' },
  mem: { means: 'Memory for each instance, in MB', template: '64' },
  disk: { means: 'Disk for each instance, in MB' },
  gpus: { means: 'GPUs for each instance' },
  env: { means: 'Environment variables', template: '{}' },
  labels,
  healthChecks: {
    means: 'Periodic checks; tasks that fail them are replaced',
    template: '[{"protocol": "MESOS_HTTP", "path": "/"}]',
    members: healthCheck,
  },
  container: { means: 'An image, volumes and ports', template: '{}', members: container as Fields },
  portDefinitions: {
    means: 'Ports on the node, passed to tasks as $PORT0, $PORT1, …',
    template: '[{"port": 0, "name": "http"}]',
    members: portDefinition,
  },
  constraints: { means: 'Rules for where tasks run, such as ["node", "UNIQUE"]', template: '[["node", "UNIQUE"]]' },
  dependencies: { means: 'Apps and groups that have to run first', template: '[]' },
  fetch: { means: 'Files to fetch into the sandbox before the start', template: '[{"uri": ""}]', members: artifact },
  secrets: { means: 'Secrets that env and volumes refer to', template: '{}' },
  networks: {
    means: 'The node’s network, a bridge, or a named network',
    members: {
      mode: { means: 'The kind of network', values: choices.networkMode, template: '"host"' },
      name: { means: 'The network’s name, with the mode container' },
      labels,
    },
  },
  upgradeStrategy: { means: 'How many instances run while they are replaced', members: upgradeStrategy },
  readinessChecks: {
    means: 'Checks that a new task has to pass before a deployment goes on',
    template: '[{"path": "/"}]',
    members: readinessCheck as Fields,
  },
  check: { means: 'A check by the agent; its result is only shown', template: '{}' },
  backoffSeconds: { means: 'Seconds before a task that ended is started again' },
  backoffFactor: { means: 'How much that delay grows with each failure' },
  maxLaunchDelaySeconds: { means: 'The longest delay, in seconds' },
  taskKillGracePeriodSeconds: { means: 'Seconds between SIGTERM and SIGKILL', template: '3' },
  killSelection: { means: 'Which instances end first when it is scaled down', values: choices.killSelection },
  unreachableStrategy: { means: 'When tasks on lost nodes are replaced and forgotten' },
  requirePorts: { means: 'Uses the service ports as ports on the node', values: booleans },
  acceptedResourceRoles: { means: 'Roles whose resources it may use' },
  resourceLimits: {
    means: 'Limits above cpus and mem, for when the node has more free',
    template: '{"cpus": "unlimited"}',
  },
  executor: { means: 'A program that runs the task instead of Mesos’ own' },
  executorResources: { means: 'Resources for that program itself', template: '{"cpus": 0.1, "mem": 32, "disk": 0}' },
  residency: { means: 'What happens to tasks with data on lost nodes', template: '{}' },
  role: { means: 'The Mesos role that its resources are offered to' },
  tty: { means: 'Runs the task in a terminal', values: booleans },
  user: { means: 'The user that the task runs as' },
};

/** The text inserted as the value of a member that was just completed. */
export function templateOf(name: string, field: Field): string {
  if (field.template !== undefined) return field.template;
  if (field.values) return JSON.stringify(field.values[0]);
  const appField = (appFields as Readonly<Record<string, { default?: unknown }>>)[name];
  return appField?.default === undefined ? '""' : JSON.stringify(appField.default);
}

/** The field at a path of names, ignoring lists on the way; undefined where users choose the names. */
export function fieldAt(path: readonly string[]): Field | undefined {
  let field: Field | undefined = { means: '', members: appMembers };
  for (const name of path) field = field?.members?.[name];
  return field;
}
