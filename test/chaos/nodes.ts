import * as fc from 'fast-check';
import { sleep } from '#support/async/retry';
import { deploy, kinds } from './apps.ts';
import { deployGroup } from './groups.ts';
import { runEndangeredJob } from './jobs.ts';
import { isUp, isWhole, type Known, most, type Step, step, write } from './known.ts';
import { deployPod } from './pods.ts';
import { seesEverything } from './sights.ts';
import type { User } from './user.ts';

/** What happens to nodes, by accident or on purpose. */

const leaders = ['mesos-master', 'marathon', 'zookeeper', 'nothing'] as const;
const leader = fc.constantFrom(...leaders);
const fault = fc.constantFrom('kill', 'pause', 'partition', 'stop');

export async function bringAway(
  known: Known,
  user: User,
  fault: string,
  leader: (typeof leaders)[number],
): Promise<void> {
  const node = await user.nodeThatLeads(leader);
  await user.does(...(fault === 'stop' ? ['stop', node] : ['node', fault, node]));
  known.away = fault;
}

export const losing: fc.Arbitrary<Step> = fc
  .record({ fault, leader })
  .map(({ fault, leader }) =>
    step(`${fault} the node that leads ${leader}`, isWhole, (known, user) => bringAway(known, user, fault, leader)),
  );

/** What can be done while a node is lost. */
const doings: Record<string, (known: Known, user: User) => Promise<void>> = {
  'run a job': runEndangeredJob,
  'deploy a group': (known, user) => deployGroup(known, user, most),
  'deploy a pod': (known, user) => deployPod(known, user, most),
};
for (const kind of kinds)
  if (kind !== 'data') doings[`deploy ${kind}`] = (known, user) => deploy(known, user, kind, most);

export const meeting: fc.Arbitrary<Step> = fc
  .record({
    what: fc.constantFrom(...Object.keys(doings)),
    fault,
    leader,
    afterMs: fc.integer({ min: 0, max: 1500 }),
  })
  .map(({ what, fault, leader, afterMs }) =>
    step(`${what} and, ${afterMs} ms later, ${fault} the node that leads ${leader}`, isWhole, async (known, user) => {
      const results = await Promise.allSettled([
        doings[what]!(known, user),
        sleep(afterMs).then(() => bringAway(known, user, fault, leader)),
      ]);
      for (const result of results) if (result.status === 'rejected') throw result.reason;
    }),
  );

async function repaired(known: Known, user: User): Promise<void> {
  Object.assign(known, { away: undefined, stopped: false });
  await user.sees('the cluster is whole', async () => {
    const { state } = await user.status();
    return state === 'running' ? undefined : `it is ${state}`;
  });
  await seesEverything(known, user);
}

const always = () => true;

export function repairBy(command: 'up' | 'start' | 'restart'): Step {
  return step(command, always, async (known, user) => {
    await user.does(command, ...(command === 'up' ? ['--no-samples'] : []));
    await repaired(known, user);
  });
}

export const repairing: fc.Arbitrary<Step> = fc.constantFrom('up', 'start', 'restart').map(repairBy);

/** Stops a node and starts it again, at once or when the master has given up its agent. */
export function stopAndStart(leader: (typeof leaders)[number], when: 'at once' | 'when it is missed'): Step {
  return step(`stop the node that leads ${leader}, and start it ${when}`, isWhole, async (known, user) => {
    const node = await user.nodeThatLeads(leader);
    await user.does('stop', node);
    if (when === 'when it is missed')
      await user.sees(`the loss of ${node}`, async () => {
        const state = await user.asks<{ slaves: []; recovered_slaves: [] }>('MESOS_MASTER_URL', '/state');
        return state.slaves.length + state.recovered_slaves.length < 3 ? undefined : 'the master waits for it';
      });
    await user.does('start', node);
    await repaired(known, user);
  });
}

export const stoppingAndStarting: fc.Arbitrary<Step> = fc
  .tuple(leader, fc.constantFrom('at once', 'when it is missed'))
  .map(([leader, when]) => stopAndStart(leader, when));

export const enlarging: fc.Arbitrary<Step> = fc.constant(
  step('up with larger agents', always, async (known, user) => {
    known.cpus++;
    // YAML includes JSON.
    await write(user, 'devcluster.yml', { nodes: Array(3).fill({ cpus: known.cpus }) });
    await user.does('up', '--no-samples');
    await repaired(known, user);
  }),
);

export const interrupting: fc.Arbitrary<Step> = fc
  .record({ command: fc.constantFrom('up', 'start', 'restart', 'stop'), afterMs: fc.integer({ min: 100, max: 3000 }) })
  .map(({ command, afterMs }) =>
    step(`Ctrl-C ${afterMs} ms after ${command}, and up`, always, async (known, user) => {
      const { child, ended } = user.workspace.spawn(command);
      await Promise.race([ended, sleep(afterMs)]);
      child.kill('SIGINT');
      await ended;
      await user.does('up', '--no-samples');
      await repaired(known, user);
    }),
  );

export const stopping: fc.Arbitrary<Step> = fc.constant(
  step('stop', isUp, async (known, user) => {
    await user.does('stop');
    known.stopped = true;
  }),
);

export const looking: fc.Arbitrary<Step> = fc.constant(step('look', isUp, seesEverything));
