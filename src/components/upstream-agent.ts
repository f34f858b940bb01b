// The two shell scripts that devcluster puts into the container of an upstream Mesos agent: a supervisor, and a wrapper
// for the docker command.
//
// The wrapper passes Docker the folders of persistent volumes. Shared mount propagation would need no such mapping, but
// it depends on how the Docker host is mounted, and would leave mounts there after a crash.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { nodeFiles, nodeFilesDirInContainers } from '#protocols/devcluster/node-files';
import { nodeHostPaths } from '#protocols/devcluster/node-host-paths';
import { engineProxySocket, secretsLabel } from '#protocols/devcluster/task-secrets';
import { packageRoot } from '#support/package/package-root';
import { quoteShellWord } from '#support/processes/shell-quoting';
import { serviceContainerName } from './docker-names.ts';

/** Paths of devcluster's files in an upstream agent's container. */
export const agentContainerPaths = {
  supervisor: '/etc/devcluster/supervise',
  docker: '/etc/devcluster/docker',
  /** The docker command there takes precedence over the one in the agent's image; the script contains the same path. */
  programs: '/opt/devcluster',
  /** The supervisor's file; its script contains the same path. */
  stoppedFile: '/tmp/.devcluster-stopped',
} as const;

/**
 * Values for the docker command of one agent. They are part of the script, since executors run it with a clean
 * environment.
 */
export interface AgentDockerValues {
  cluster: string;
  node: string;
  /** The cluster's network. */
  network: string;
  /** The container that owns the node's network namespace. */
  holder: string;
  /** Addresses of Mesos-DNS. */
  nameservers: readonly string[];
  /** The `taskSecretsDir` of the node's sidecar. */
  taskSecretsDir?: string;
  /** The instances of the upstream Marathon, whose tasks don't name their secrets. */
  marathonUrls?: readonly string[];
  /** Whether the sidecar must replace a task's named volumes. */
  hasOwnVolumes?: boolean;
  /** Only an isolated cluster's script checks the tasks' networks. Any change of another's would restart its tasks. */
  isIsolated?: boolean;
}

/** The script that upstream agents run as `docker`: templates/docker/agent-docker.sh with these values. */
export function renderAgentDockerScript(values: AgentDockerValues): string {
  const assignments = [
    ['cluster', values.cluster],
    ['node', values.node],
    ['network', values.network],
    ['holder', values.holder],
    ['host_container', serviceContainerName(values.cluster, values.node, 'host')],
    ['nameservers', values.nameservers.join(' ')],
    ['marathons', values.marathonUrls?.join(' ')],
    ['node_host', `${nodeHostPaths.node} ${nodeHostPaths.host}`],
    ['secrets_label', secretsLabel],
    ['task_secrets', values.taskSecretsDir],
    ['has_own_volumes', values.hasOwnVolumes ? '1' : ''],
    ['proxy_socket', engineProxySocket],
    ['apps_with_secrets', `${nodeFilesDirInContainers}/${nodeFiles.appsWithSecrets}`],
  ].map(([name, value = '']) => `${name}=${quoteShellWord(value)}`);
  return readTemplate('agent-docker.sh')
    .replace(/^# VALUES$/m, () => assignments.join('\n'))
    .replace(/^# SECRETS$/m, () => readTemplate('agent-docker-secrets.sh'))
    .replace(/^# ISOLATION\n/m, () => (values.isIsolated ? readTemplate('agent-docker-isolation.sh') : ''))
    .replace(/^# STOP$/m, () => readTemplate('agent-docker-stop.sh'));
}

/** The script that keeps an upstream agent running inside its container. */
export function readAgentSupervisorScript(): string {
  return readTemplate('agent-supervise.sh');
}

function readTemplate(name: string): string {
  return readFileSync(join(packageRoot(), 'templates', 'docker', name), 'utf8');
}
