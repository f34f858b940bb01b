import type { AddressInfo } from 'node:net';
import { fixedMasters, followMasters, type Masters } from '../../protocols/mesos/masters.ts';
import { createZooKeeperClient } from '../../protocols/zookeeper/client.ts';
import { forkRandom } from '../../support/random.ts';
import { createScope, type Scope } from '../../support/scope.ts';
import type { RunningService, ServiceContext, StartService } from '../service.ts';
import type { Agent } from './agent.ts';
import { createAgent } from './create.ts';
import { openApiPort } from './docker/api-port.ts';
import { type AgentFlags, parseAgentFlags } from './flags.ts';
import { createAgentHttp } from './http/server.ts';
import { joinCluster } from './master/registration.ts';
import { endFrameworks } from './messages.ts';
import { endedExecutorsOf, isAlive } from './records.ts';
import { recover } from './recovery.ts';

/**
 * The Mesos agent: accepts `--name=value` and MESOS_* like the real one, registers with the leading master and runs
 * tasks as local processes. When it stops, the tasks of checkpointing frameworks keep running, and the next start takes
 * them over, like the real one.
 */
export const start: StartService = async (context) => {
  const flags = parseAgentFlags(context.argv, context.env);
  const scope = createScope();
  try {
    return await run(context, flags, scope);
  } catch (error) {
    await scope.close().catch(() => {});
    throw error;
  }
};

async function run(context: ServiceContext, flags: AgentFlags, scope: Scope): Promise<RunningService> {
  const { log, network } = context;
  const agent = await createAgent(context, flags, scope);
  const masters = findMasters(context, flags);
  scope.defer(() => masters.close());
  for (const remark of flags.remarks) log.warn(remark);
  const http = createAgentHttp(agent);
  await http.listen(flags.port, flags.ip, network);
  scope.defer(() => http.close());
  const { docker } = flags;
  if (docker?.apiPort)
    scope.defer(await openApiPort(docker.socket, { port: docker.apiPort, address: flags.ip }, context));
  agent.port = (http.server.address() as AddressInfo).port;
  await recoverTasks(agent);
  joinCluster(agent, masters);
  log.info('listening', { ip: flags.ip, port: agent.port, hostname: flags.hostname });
  return {
    ...agent.life.service,
    async stop() {
      // The tasks of the others outlive the agent.
      await endFrameworks(agent, (framework) => framework.info.checkpoint !== true);
      await scope.close();
    },
  };
}

function findMasters(context: ServiceContext, { master, zkSessionTimeoutMs }: AgentFlags): Masters {
  if (typeof master === 'string') return fixedMasters(master);
  const { servers, auth, path } = master;
  const random = forkRandom(context.random);
  const client = createZooKeeperClient({ ...context, servers, auth, sessionTimeoutMs: zkSessionTimeoutMs, random });
  return followMasters(client, path, context, () => client.close());
}

async function recoverTasks(agent: Agent): Promise<void> {
  const { context, journal, docker, gc } = agent;
  const { records } = journal;
  const began = context.clock.monotonic();
  await recover(agent);
  docker?.tidy((containerId) => isAlive(records, containerId));
  void agent.openPorts?.();
  agent.recoveryMs = context.clock.monotonic() - began;
  gc.recover(
    endedExecutorsOf(records).map(({ directory, endedAt }) => ({ directory, endedAt: endedAt ?? agent.startedAt })),
  );
}
