import * as fc from 'fast-check';
import { idle, isUp, type Known, most, type Step, small, step, write } from './known.ts';
import { seesEverything } from './sights.ts';
import type { User } from './user.ts';

/** A group of two apps, one of which needs the other. */

const id = '/shop';
const db = `${id}/db`;
const web = `${id}/web`;
const exists = (known: Known) => isUp(known) && known.runs.has(web);

function define(user: User, version: number, instances: number, cmd: string): Promise<string> {
  const app = { ...small, cmd: idle, env: { VERSION: `${version}` } };
  const apps = [
    { ...app, id: 'db', cmd },
    { ...app, id: 'web', instances, dependencies: ['db'] },
  ];
  return write(user, 'shop.json', { id, apps });
}

export async function deployGroup(known: Known, user: User, instances: number): Promise<void> {
  const version = ++known.changes;
  await user.does('deploy', await define(user, version, instances, idle));
  known.runs.set(db, { version, instances: 1 }).set(web, { version, instances });
}

export const deployingGroup: fc.Arbitrary<Step> = fc
  .integer({ min: 1, max: most })
  .map((instances) =>
    step(`deploy a group × ${instances}`, isUp, (known, user) => deployGroup(known, user, instances)),
  );

export const correctingGroup: fc.Arbitrary<Step> = fc.constant(
  step('deploy a group with a mistake in one app, then correct that', exists, async (known, user) => {
    const version = ++known.changes;
    const { instances } = known.runs.get(web)!;
    await user.fails(7, 'deploy', await define(user, version, instances, 'exit 1'));
    await user.does('deploy', await define(user, version, instances, idle));
    known.runs.set(db, { version, instances: 1 }).set(web, { version, instances });
  }),
);

/** A failed deployment of the group is rolled back, also if it has removed one of the apps. */
export function rollBackGroup(change: 'breaks one app' | 'breaks one app and removes the other'): Step {
  return step(`deploy --rollback of a group that ${change}`, exists, async (known, user) => {
    const version = ++known.changes;
    const onlyDb = { id, apps: [{ ...small, id: 'db', cmd: 'exit 1' }] };
    const file =
      change === 'breaks one app'
        ? await define(user, version, known.runs.get(web)!.instances, 'exit 1')
        : await write(user, 'shop.json', onlyDb);
    await user.fails(7, 'deploy', file, '--rollback', '--yes');
    await seesEverything(known, user);
  });
}

export const removingGroup: fc.Arbitrary<Step> = fc.constant(
  step('remove the group', exists, async (known, user) => {
    await user.does('remove', id, '--yes');
    for (const app of [db, web]) known.runs.delete(app);
  }),
);
