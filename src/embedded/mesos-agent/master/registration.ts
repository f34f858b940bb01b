import { rmSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { componentTable } from '../../../protocols/components.ts';
import type { Masters } from '../../../protocols/mesos/masters.ts';
import { refineAll } from '../../../protocols/mesos/resources.ts';
import type { AgentInfo, Resource } from '../../../protocols/mesos/types.ts';
import { FlagError } from '../../../support/flags.ts';
import { forkRandom } from '../../../support/random.ts';
import { type Agent, advertisedPort, agentPid, resourcesOf } from '../agent.ts';
import type { AgentFlags } from '../flags.ts';
import { agentCapabilities } from '../http/state-view.ts';
import { journalPath } from '../journal.ts';
import { endFrameworks, handleMessage } from '../messages.ts';
import { reportOf, tasksOf } from '../records.ts';
import { replaceLink } from '../sandbox/folders.ts';
import { refuseChange } from './compatibility.ts';
import { openMasterLink } from './link.ts';

/** Registers with the leading master, now and whenever another master leads, and handles the master's messages. */
export function joinCluster(agent: Agent, masters: Masters): void {
  const { context, flags, journal, scope, life, updates } = agent;
  const { clock, log, network, random } = context;
  const { records } = journal;
  agent.link = openMasterLink({
    masters,
    registration: () => ({
      type: 'SUBSCRIBE',
      agent: agentInfo(agent),
      version: componentTable['mesos-agent'].version,
      pid: agentPid(agent),
      capabilities: agentCapabilities,
      resources: [...resourcesOf(agent)],
      ...reportOf(records),
    }),
    backoffMs: flags.registrationBackoffMs,
    network,
    clock,
    random: forkRandom(random),
    log,
    onSubscribed(message, master) {
      const refusal = takeId(agent, message.agent_id.value);
      if (refusal !== undefined) return life.fail(refusal);
      agent.masterHostname = master.hostname;
      updates.resume(tasksOf(records));
      life.markReady();
    },
    onMessage(message) {
      if (message.type !== 'SHUTDOWN') return handleMessage(agent, message);
      log.warn('the master asked this agent to shut down', { reason: message.message });
      void endFrameworks(agent, () => true).then(() => {
        // An agent that was marked as gone must never use its old id again.
        rmSync(journalPath(flags.workDir), { force: true });
        life.fail(`Agent asked to shut down by the master: ${message.message}`);
      });
    },
    onLost() {
      agent.masterHostname = undefined;
      updates.pause();
    },
  });
  scope.defer(() => agent.link?.close());
}

function agentInfo(agent: Agent): AgentInfo {
  const known = agent.journal.records.agent;
  return { ...describe(agent.flags, agent.resources), port: advertisedPort(agent), ...(known ? { id: known.id } : {}) };
}

/** Collects the settings whose change may keep an agent from reusing its id. */
function describe({ hostname, attributes, domain }: AgentFlags, resources: readonly Resource[]): AgentInfo {
  return { hostname, resources: [...resources], attributes, ...(domain ? { domain } : {}) };
}

/**
 * The resources that the next start is compared with. Those that were measured to complete `--resources` are left out:
 * they vary with the machine, the user may name smaller ones later, and releases up to 7d0d0a0 don't add them.
 */
function configuredOf({ resources: given }: AgentFlags, resources: readonly Resource[]): Resource[] {
  const measured = given ? ['cpus', 'mem', 'disk'].filter((name) => !given.names.includes(name)) : [];
  return resources.filter(({ name }) => !measured.includes(name));
}

/** Stores the agent's id from the master. @returns why that failed */
function takeId(agent: Agent, id: string): string | undefined {
  const { context, flags, journal } = agent;
  const known = journal.records.agent;
  if (known && known.id.value !== id)
    return `the master knows this agent by another id: ${id} instead of ${known.id.value}`;
  const info = { ...agentInfo(agent), resources: configuredOf(flags, agent.resources), id: { value: id } };
  if (JSON.stringify(known) !== JSON.stringify(info)) journal.record({ k: 'agent', info });
  linkLatest(flags.workDir, id).catch((error) => context.log.warn('no link to the latest agent', { error }));
  context.log.info('registered', { agent: id });
  return undefined;
}

/** @param old the agent as it last registered. @throws FlagError if the new settings are incompatible */
export function refuseIncompatible(
  flags: AgentFlags,
  old: AgentInfo | undefined,
  resources: readonly Resource[],
): void {
  const now = describe(flags, refineAll(configuredOf(flags, resources)));
  const refusal = old && refuseChange(old, now, flags.reconfigurationPolicy);
  if (refusal !== undefined)
    throw new FlagError(
      `Incompatible agent info detected: ${refusal}. Reconfiguration policy '${flags.reconfigurationPolicy}' does not permit it; to start as a new agent, remove '${join(flags.workDir, 'meta')}' (running tasks are lost)`,
    );
}

async function linkLatest(workDir: string, agentId: string): Promise<void> {
  await mkdir(join(workDir, 'slaves', agentId), { recursive: true });
  await replaceLink(agentId, join(workDir, 'slaves', 'latest'));
}
