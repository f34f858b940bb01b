// The parts of docs/reference/library.md that don't come from doc comments.

export const usageExample = `Start a cluster, deploy an app, and call it:

\`\`\`js
import { startCluster } from 'devcluster';

const cluster = await startCluster({ nodes: 1 });
try {
  await cluster.deploy({
    id: 'web',
    cmd: \`node -e "require('http').createServer((_, res) => res.end('hello')).listen(process.env.PORT0)"\`,
    healthChecks: [{ protocol: 'MESOS_HTTP', path: '/', intervalSeconds: 1 }],
  });
  const response = await fetch(await cluster.url('web'));
  console.log(await response.text()); // hello

  const { tasks } = await cluster.waitFor('web');
  console.log(tasks[0].node); // node-1
} finally {
  await cluster.stop();
}
\`\`\``;

/** The types whose declarations are too long or too indirect to help a reader. The page has a sentence for each instead. */
export const summarizedTypes = {
  AppDiagnosisSummary:
    "Why an app doesn't run: its id as `app`, the `kind` of the cause, and a `sentence` that explains it.",
  AppJson:
    "An app's definition as Marathon returns it, with its defaults filled in: `id`, `cmd`, `instances`, `env` and so on.",
  CheckStatus: "The result of a task's `check`: an HTTP status, a TCP connection or an exit code.",
  ClusterOwner: 'Identifies the process that a temporary cluster belongs to. Pass it on unchanged.',
  Component: "The name of a [component](devcluster-yml.md#components), such as `'marathon'`.",
  DeploymentInfo: 'A running deployment, as `/v2/deployments` lists it.',
  EndpointName: "`'zookeeper'`, `'mesos'`, `'marathon'`, `'dns'`, `'mesosDns'` or `'console'`.",
  ErrorCode: 'A string with one of the [error codes](error-codes.md).',
  ExitKind:
    "The kind of an error, which determines the command's exit code: `'unexpected'` (1), `'usage'` (2), `'missing'` (3), `'timeout'` (4), `'notFound'` (5), `'conflict'` (6), `'deployment'` (7) or `'interrupted'` (130).",
  Group: "The fields of a group's definition that an app lacks, such as `apps` and `groups`.",
  GroupInfo: 'A group with its apps and subgroups, as `/v2/groups` returns it.',
  Health: 'The state of one health check of a task. `alive` says whether the task is healthy.',
  IpAddress: "A task's `ipAddress` with its `protocol`.",
  LocalVolumeId: "Identifies a task's persistent volume.",
  Loose:
    '`Loose<T>` is `T` with all members optional, and with `string` in place of string literals, so that imported JSON fits.',
  MarathonEvent: 'An event of `/v2/events`. Its `eventType` determines its other fields.',
  MarathonEventType: "The `eventType` of an event, such as `'deployment_success'`.",
  MarathonInfo: "Marathon's version, leader and settings, as `/v2/info` returns them.",
  MasterState: "The agents, frameworks and tasks that the Mesos master's `/state` lists.",
  NodeFailure: 'Why a node has failed: the `cause`, a `message` and a `hint`.',
  Pod: "The fields of a pod's definition that an app lacks, such as `containers`.",
  PodJson: "A pod's definition as Marathon returns it.",
  PodStatus: 'A pod with its instances, as `/v2/pods/::status` lists it.',
  PortsStatus: "The `state` and `problems` of the container that opens the cluster's ports on your machine.",
  QueuedPod: 'A pod that has instances to start, as `/v2/queue` lists it.',
  QueueItem: 'An app that has instances to start, as `/v2/queue` lists it.',
  RawApp: "The fields of an app's definition, as you write them in `marathon.json`.",
  RawConfig: 'The [settings of devcluster.yml](devcluster-yml.md), as an object.',
  ReadinessCheckResult: 'Whether a task has passed a readiness check, and the last response.',
  TaskStatsByVersion: "The counts and lifetimes of an app's tasks, for its current and earlier versions.",
};
