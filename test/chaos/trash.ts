import * as fc from 'fast-check';
import { deadlineSeconds } from '../support/deadline.ts';
import { isWhole, type Known, type Step, step } from './known.ts';
import type { User } from './user.ts';

/** The data of removed apps, which only emptying the trash or `down --delete-data` may delete. */

interface Removal {
  id: string;
  app: string;
  state: string;
}

async function listed(user: User): Promise<Removal[]> {
  return (await user.workspace.run('trash', '--json').json<{ removals: Removal[] }>()).removals;
}

/** Forgets an app that was removed, or whose data was replaced, and expects that data in the trash from now on. */
export async function noteRemoved(known: Known, user: User, app: string): Promise<void> {
  const run = known.runs.get(app);
  known.runs.delete(app);
  if (run?.firstRow === undefined) return;
  await user.sees(`the data of ${app}`, async () => {
    const newest = (await listed(user)).find((removal) => removal.app === app);
    if (!newest || known.trash.has(newest.id)) return "it isn't in the trash";
    known.trash.set(newest.id, { app, run });
    return undefined;
  });
}

export async function seesTrash(known: Known, user: User): Promise<void> {
  if (known.trash.size === 0 || !isWhole(known)) return;
  await user.sees('the trash', async () => {
    const whole = (await listed(user)).filter(({ state }) => state === 'complete').map(({ id }) => id);
    const lost = [...known.trash].find(([id]) => !whole.includes(id));
    return lost && `has lost the data of ${lost[1].app}`;
  });
}

const hasTrash = (known: Known) => isWhole(known) && known.trash.size > 0;

const restoring = step('restore the oldest data in the trash', hasTrash, async (known, user) => {
  const [id, { app, run }] = [...known.trash][0]!;
  const { version } = known.runs.get(app) ?? run;
  await user.does('trash', 'restore', app, '--id', id, '--timeout', deadlineSeconds);
  known.trash.delete(id);
  await noteRemoved(known, user, app);
  known.runs.set(app, { ...run, version, instances: run.isPod ? run.instances : 1 });
  await user.sees(`the restored data of ${app}`, async () => {
    const { stdout } = await user.does('exec', app, '--', 'head', '-n1', 'data/rows');
    return stdout.trim() === `${run.firstRow}` ? undefined : `begins with ${stdout} instead of ${run.firstRow}`;
  });
});

const emptying = step('empty the trash', hasTrash, async (known, user) => {
  await user.does('trash', 'empty');
  known.trash.clear();
});

export const trashSteps: fc.Arbitrary<Step>[] = [restoring, restoring, restoring, emptying].map((each) =>
  fc.constant(each),
);
