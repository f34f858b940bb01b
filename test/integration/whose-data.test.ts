/** @module-tag release */
// Runs seeded sequences of commands in two places of a project, and checks after each command that no data is lost in
// silence. DEVCLUSTER_TEST_SEED draws other layouts and commands.
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect } from 'vitest';
import { valueOr } from '#support/errors';
import { commitAndAddWorktrees, noGit, runGit } from '../support/worktrees.ts';
import { it } from './fixture.ts';
import type { Result } from './shell.ts';
import { listAgentFolders, listVolumeFolders, volumeApp } from './volume-apps.ts';
import type { Workspace } from './workspace.ts';

const secondFolders = {
  clone: 'clone',
  worktree: 'fix',
  'nested worktree': 'main/in/fix',
  'nested worktree without a file': 'main/in/fix',
  subfolder: 'main/docs',
};
type Kind = keyof typeof secondFolders;
type Place = 'main' | 'second';

interface Layout {
  kind: Kind;
  isSeparate: boolean;
  /** Whether the shell in the second place has the main checkout's DEVCLUSTER_NAME. */
  hasVariable: boolean;
}

/** The commands, with their weights. All but `up` are aimed at the data of the checkout that they run in. */
const commands = {
  up: 2,
  'snapshot restore seeded': 2,
  'remove /data/db --yes': 2,
  'trash restore /data/db': 1,
  'trash empty': 1,
  down: 3,
  'down --keep-data': 1,
};
const command = fc.oneof(
  ...Object.entries(commands).map(([line, weight]) => ({ arbitrary: fc.constant(line), weight })),
);
const step = fc.record({ place: fc.constantFrom<Place>('main', 'second', 'second'), line: command });
// An `up` follows most removals, since the other commands would find no cluster.
const steps = fc
  .array(fc.tuple(step, fc.constantFrom<Place>('main', 'second')), { minLength: 5, maxLength: 5 })
  .map((drawn) =>
    drawn.flatMap(([each, place], i) =>
      each.line.startsWith('down') && drawn[i + 1]?.[0].line !== 'down' ? [each, { place, line: 'up' }] : [each],
    ),
  );
const [shared, separate, overridden] = [
  { isSeparate: false, hasVariable: false },
  { isSeparate: true, hasVariable: false },
  { isSeparate: true, hasVariable: true },
];
const seed = Number(process.env.DEVCLUSTER_TEST_SEED ?? 1);
// Each of the three kinds of worktrees gets another of these settings.
const [worktreeSettings] = await fc.sample(fc.shuffledSubarray([shared, separate, overridden], { minLength: 3 }), {
  numRuns: 1,
  seed,
});
const draws = await fc.sample(fc.record({ isSeparate: fc.boolean(), hasVariable: fc.boolean(), steps }), {
  numRuns: 5,
  seed,
});
const cases = (Object.keys(secondFolders) as Kind[]).map((kind, i) => ({
  kind,
  ...draws[i]!,
  ...(kind.includes('worktree') && worktreeSettings![i - 1]),
}));

function createLayout({ folder, cluster }: Workspace, { kind, isSeparate }: Layout): Record<Place, string> {
  const [main, second] = [join(folder, 'main'), join(folder, secondFolders[kind])];
  const settings = { name: cluster, nodes: 1, samples: false, apps: ['db.json'] };
  mkdirSync(join(main, 'docs'), { recursive: true });
  writeFileSync(join(main, 'db.json'), JSON.stringify(volumeApp('/data/db')));
  writeFileSync(
    join(main, 'devcluster.yml'),
    JSON.stringify({ ...settings, worktrees: isSeparate ? 'separate' : 'shared' }),
  );
  if (kind === 'nested worktree without a file') writeFileSync(join(main, '.gitignore'), 'devcluster.yml\n');
  commitAndAddWorktrees(main, ...(kind.includes('worktree') ? [second] : []));
  if (kind === 'clone') runGit(folder, 'clone', main, second);
  return { main, second };
}

/** The rows in a cluster's volumes and in its trash. */
function readRows({ stateHome }: Workspace, cluster: string): { live: string[]; trashed: string[] } {
  const read = (folder: string) => valueOr(() => readFileSync(join(folder, 'rows'), 'utf8').match(/\S+/g), null) ?? [];
  const trashFolders = listAgentFolders({ stateHome, cluster }).flatMap((agent) =>
    valueOr(() => readdirSync(join(agent, 'trash')), []).map((id) => join(agent, 'trash', id, 'data')),
  );
  return { live: listVolumeFolders({ stateHome, cluster }).flatMap(read), trashed: trashFolders.flatMap(read) };
}

/** Whether the output has a command that brings a row back, and the row is where that command looks. */
function hasWayBack(workspace: Workspace, cluster: string, row: string, { stdout, stderr }: Result): boolean {
  return (stdout + stderr).includes('trash restore') && readRows(workspace, cluster).trashed.includes(row);
}

it.skipIf(noGit).for(cases)(
  'no command loses data in silence: $kind, separate: $isSeparate, DEVCLUSTER_NAME: $hasVariable',
  async ({ steps, ...layout }, { workspace }) => {
    const folders = createLayout(workspace, layout);
    const clusters = [workspace.cluster, `${workspace.cluster}-fix`];
    const hasOwnCluster = layout.kind.includes('worktree') && layout.isSeparate && !layout.hasVariable;
    const clusterOf = (place: Place) => clusters[place === 'second' && hasOwnCluster ? 1 : 0]!;
    // A subfolder is in the main checkout, and `worktrees: shared` makes a worktree's data the main checkout's.
    const isShared = layout.kind === 'subfolder' || (layout.kind.includes('worktree') && !layout.isSeparate);
    const isRefused = (place: Place) => place === 'second' && !isShared && !hasOwnCluster;
    const run = (place: Place, line: string) => {
      const env = { DEVCLUSTER_NAME: place === 'second' && layout.hasVariable ? workspace.cluster : '' };
      return workspace.with({ folder: folders[place], env }).run(...line.split(' '));
    };
    let rowCount = 0;
    const upAndWrite = async (place: Place) => {
      const result = await run(place, 'up');
      expect(result.code, result.stderr).toBe(isRefused(place) ? 6 : 0);
      if (isRefused(place)) return result;
      for (const folder of listVolumeFolders({ ...workspace, cluster: clusterOf(place) }))
        writeFileSync(join(folder, 'rows'), `${place}-${++rowCount}\n`, { flag: 'a' });
      return result;
    };
    await upAndWrite('main');
    await run('main', 'snapshot save seeded --json').json();
    await upAndWrite('main');
    if (hasOwnCluster) await upAndWrite('second');

    try {
      for (const { place, line } of steps) {
        const before = clusters.map((cluster) => readRows(workspace, cluster));
        const result = await (line === 'up' ? upAndWrite(place) : run(place, line));
        const label = `\`${line}\` in ${place} of ${JSON.stringify(steps)}\n${result.stdout}${result.stderr}`;
        expect(isRefused(place) ? [6] : [0, 3, 5], label).toContain(result.code);
        for (const [i, cluster] of clusters.entries()) {
          const after = readRows(workspace, cluster);
          const gone = before[i]!.live.filter((row) => !after.live.includes(row));
          const emptied = before[i]!.trashed.filter((row) => ![...after.live, ...after.trashed].includes(row));
          const mayRemove = !/^(up|down)/.test(line) && cluster === clusterOf(place) && !isRefused(place);
          if (!mayRemove) expect([...gone, ...emptied], label).toEqual([]);
          if (gone.length + emptied.length > 0) expect(result.stderr, label).toContain(`'${cluster}'`);
          for (const row of gone)
            expect(hasWayBack(workspace, cluster, row, result), `${row} after ${label}`).toBe(true);
        }
        if (!isRefused(place)) expect(result.stdout + result.stderr, label).not.toContain('belongs to');
      }
    } finally {
      await workspace.run('down', '--all', '--delete-data');
    }
  },
);
