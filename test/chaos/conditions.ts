import { execFileSync } from 'node:child_process';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect } from 'vitest';
import { sleep } from '#support/async/retry';
import { observe } from '../integration/observe.ts';
import { deadlineMs, timeoutUnderTest } from '../support/deadline.ts';
import { watchUncaught } from '../support/uncaught.ts';
import { definitionOf, deploy } from './apps.ts';
import { isWhole, type Known, most, type Step, step } from './known.ts';
import type { Sandbox } from './sandbox.ts';
import { seesEverything } from './sights.ts';
import type { User } from './user.ts';

/** What happens to a laptop for a while. When it is over, the cluster has to recover without any command. */

/** Addresses for documentation (RFC 5737), which only exist on the laptop. */
const nameserverOf = (network: number) => `192.0.2.${1 + network}`;
const answerOf = (network: number) => `198.51.100.${1 + network}`;
const outsideName = 'www.example.test';

/** Connects the laptop to its current network, whose nameserver has answers of its own. */
export async function joinNetwork({ network }: Known, sandbox: Sandbox): Promise<void> {
  await sandbox.network.serve({ [nameserverOf(network)]: answerOf(network) });
  sandbox.network.setNameservers(nameserverOf(network));
}

/** Begins a condition. @returns what ends it */
type Condition = (known: Known, sandbox: Sandbox, user: User) => Promise<() => Promise<unknown>>;

const withNameservers =
  (nameservers: (known: Known) => string[] | undefined): Condition =>
  async (known, sandbox) => {
    const listed = nameservers(known);
    if (listed) sandbox.network.setNameservers(...listed);
    else await rm(join(sandbox.network.etc, 'resolv.conf'));
    return async () => sandbox.network.setNameservers(nameserverOf(known.network));
  };

const withFullDisk =
  (what: 'space' | 'inodes'): Condition =>
  async (_known, sandbox) => {
    sandbox.disk.fill(what);
    return async () => sandbox.disk.free();
  };

export const conditions = {
  async 'no network, then another one'(known, sandbox) {
    await sandbox.run('ip', 'address', 'del', `${nameserverOf(known.network++)}/32`, 'dev', 'lo');
    return () => joinNetwork(known, sandbox);
  },
  'an unreachable IPv6 nameserver first': withNameservers(({ network }) => ['2001:db8::53', nameserverOf(network)]),
  'no resolv.conf': withNameservers(() => undefined),
  'a full disk': withFullDisk('space'),
  'no inodes': withFullDisk('inodes'),
  async 'no file descriptors on the node that leads Marathon'(_known, _laptop, user) {
    const pid = await hostThatLeads(user, 'marathon');
    const prlimit = (...args: string[]) => execFileSync('prlimit', [`--pid=${pid}`, ...args], { encoding: 'utf8' });
    const before = prlimit('--nofile', '--output=SOFT', '--noheadings').trim();
    // Fewer than it has open, but above the descriptor that libuv keeps in reserve for refusing connections.
    prlimit('--nofile=32:');
    return async () => prlimit(`--nofile=${before}:`);
  },
} satisfies Record<string, Condition>;

/** Finds the leader while all is well. @returns what makes another one lead */
type LeaderChange = (user: User) => Promise<() => Promise<unknown>>;

/** Longer than the sessions of masters and Marathon, and than ZooKeeper's own election timeout. */
const freezeMs = 4000;

const freezing =
  (component: string): LeaderChange =>
  async (user) => {
    const pid = await hostThatLeads(user, component);
    return async () => {
      process.kill(pid, 'SIGSTOP');
      await sleep(freezeMs);
      process.kill(pid, 'SIGCONT');
    };
  };

/** They need no command, which might fail in the condition. */
export const leaderChanges = {
  'the leaders stay': async () => async () => {},
  async 'Marathon abdicates'(user) {
    const { MARATHON_URL } = await user.workspace.spawn('env', '--json').json<Record<string, string>>();
    // Without file descriptors it can't be asked.
    return () => user.request('DELETE', `${MARATHON_URL}/v2/leader`).catch(() => {});
  },
  'the leading master freezes': freezing('mesos-master'),
  "ZooKeeper's leader freezes": freezing('zookeeper'),
} satisfies Record<string, LeaderChange>;

async function hostThatLeads({ workspace }: User, component: string): Promise<number> {
  const name = await observe(workspace).leader(component);
  const { nodes } = await observe(workspace).status();
  return nodes.find((node) => node.name === name)!.services[0]!.pid!;
}

export function goingThrough(condition: keyof typeof conditions, change: keyof typeof leaderChanges): Step {
  return step(`${condition}, while ${change}`, isWhole, async (known, user) => {
    const sandbox = user.laptop!;
    const hosts = await seesRunning(user);
    const changeLeader = await leaderChanges[change](user);
    const { file, id, run } = await definitionOf(known, user, 'checked', most);
    const end = await conditions[condition](known, sandbox, user);
    let isDeployed: boolean;
    try {
      // The deployment may succeed or time out, and the checks below accept both.
      const [deployed] = await Promise.all([
        user.tries('deploy', file, '--timeout', timeoutUnderTest('8')),
        changeLeader(),
      ]);
      const [status, lookup] = await Promise.all([user.tries('status'), user.tries('dns', outsideName)]);
      isDeployed = deployed.code === 0;
      if (condition === 'an unreachable IPv6 nameserver first')
        expect(lookup.stdout).toContain(answerOf(known.network));
      if (condition === 'a full disk' || condition === 'no inodes')
        for (const { stdout, stderr } of isDeployed ? [status] : [status, deployed])
          expect(stdout + stderr).toMatch(/\bdisk\b/i);
    } finally {
      await end();
    }
    seesNoUncaughtError(sandbox);
    await seesRunning(user);
    await deploy(known, user, 'plain', most);
    // A deployment that was reported as failed may go on.
    const { app } = await user.asks<{ app?: { env: { VERSION: string } } }>(
      'MARATHON_URL',
      `/v2/apps${id}`,
      deadlineMs,
    );
    if (isDeployed || app?.env.VERSION === `${run.version}`) known.runs.set(id, run);
    await seesEverything(known, user);
    await seesNames(known, user);
    seesNoUncaughtError(sandbox);
    // On a full disk, the log may lack the error.
    expect(await observe(user.workspace).hosts(), 'the processes of the nodes').toEqual(hosts);
  });
}

const keysOf = <Key extends string>(table: Record<Key, unknown>) => fc.constantFrom(...(Object.keys(table) as Key[]));

export const laptopConditions: fc.Arbitrary<Step> = fc
  .tuple(keysOf(conditions), keysOf(leaderChanges))
  .map(([condition, change]) => goingThrough(condition, change));

/** @returns the pids of the node hosts */
async function seesRunning(user: User): Promise<number[]> {
  let hosts: number[] = [];
  await user.sees('the cluster is whole', async () => {
    const status = await user.status();
    hosts = [...new Set(status.nodes.flatMap(({ services }) => services.flatMap(({ pid }) => pid ?? [])))];
    return status.state === 'running' ? undefined : JSON.stringify(status);
  });
  return hosts;
}

/** A task resolves names of the current network, and of the cluster. */
function seesNames({ network }: Known, user: User): Promise<void> {
  return user.sees('names in a task', async () => {
    const lookups = `getent hosts ${outsideName} && getent hosts leader.mesos`;
    const { stdout } = await user.does('exec', '/plain/app', '--', 'sh', '-c', lookups);
    return stdout.startsWith(`${answerOf(network)} `) ? undefined : `${stdout} instead of ${answerOf(network)}`;
  });
}

function seesNoUncaughtError({ disk }: Sandbox): void {
  watchUncaught(() => [disk.outside]).close();
}
