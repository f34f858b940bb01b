import * as fc from 'fast-check';
import { expect } from 'vitest';
import { processesNaming } from '../integration/workspace.ts';
import { deadlineSeconds } from '../support/deadline.ts';
import { deploy, kinds } from './apps.ts';
import { addEntry } from './catalog.ts';
import { joinNetwork } from './conditions.ts';
import { deployGroup } from './groups.ts';
import { newCluster, type Step } from './known.ts';
import { deployDataPod, deployPod } from './pods.ts';
import { seesEverything } from './sights.ts';
import { createUser, type Machine, type User } from './user.ts';

/**
 * Deploys in the test's process where the workspace allows that, and checks nothing in between. Otherwise the
 * preparation would take longer than the steps of a short day.
 */
const inProcess = (user: User): User => ({
  ...user,
  async does(...args) {
    const result = await user.workspace.run(...args, '--timeout', deadlineSeconds, '--json').json();
    return { code: 0, stdout: JSON.stringify(result), stderr: '' };
  },
});

/** Creates a cluster with apps of all kinds, takes the steps, and removes it. */
export async function playDay(machine: Machine, commands: Iterable<Step>): Promise<void> {
  const user = await createUser(machine);
  const known = newCluster();
  try {
    if (user.laptop) await joinNetwork(known, user.laptop);
    await user.does('up', '--no-samples');
    const preparing = machine === 'docker' ? user : inProcess(user);
    const all = [
      ...kinds.map((kind) => deploy(known, preparing, kind, 2)),
      deployGroup(known, preparing, 2),
      deployPod(known, preparing, 1),
      deployDataPod(known, preparing),
      addEntry(known, preparing),
    ];
    for (const result of await Promise.allSettled(all)) if (result.status === 'rejected') throw result.reason;
    await user.seesProcesses('after the first deployments');
    await fc.asyncModelRun(() => ({ model: known, real: user }), commands);
    if (!known.stopped && !known.isChecked) await seesEverything(known, user);
  } finally {
    await user.does('down', '--delete-data');
    const left = processesNaming(`${user.workspace.environment.XDG_STATE_HOME}/devcluster`);
    await user.workspace.close().finally(() => user.laptop?.close());
    expect(left, 'processes after down').toEqual([]);
  }
}
