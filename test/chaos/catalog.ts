import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { isWhole, type Known, type Step, small, step, volume, write, writing } from './known.ts';
import { noteRemoved } from './trash.ts';
import type { User } from './user.ts';

/** An entry of the user's own, which keeps data. */

const id = '/catalog/notes';

export async function addEntry(known: Known, user: User): Promise<void> {
  const version = ++known.changes;
  await mkdir(join(user.workspace.folder, 'notes'), { recursive: true });
  const app = {
    ...small,
    id: 'notes',
    role: 'catalog',
    cmd: writing,
    container: volume,
    env: { VERSION: `${version}` },
  };
  await write(user, 'notes/marathon.json', app);
  await user.does('catalog', 'add', './notes');
  known.runs.set(id, { version, instances: 1, firstRow: known.runs.get(id)?.firstRow ?? version });
}

export const addingEntry: fc.Arbitrary<Step> = fc.constant(step('catalog add', isWhole, addEntry));

export const removingEntry: fc.Arbitrary<Step> = fc.constant(
  step(
    'catalog remove',
    (known) => isWhole(known) && known.runs.has(id),
    async (known, user) => {
      await user.does('catalog', 'remove', 'notes', '--yes');
      await noteRemoved(known, user, id);
    },
  ),
);
