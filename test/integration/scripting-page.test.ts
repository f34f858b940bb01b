/** @module-tag release */
// The blocks of scripting.md and json-output.md that read JSON output with jq, and the opening of generate.md.
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect } from 'vitest';
import { block } from '../support/manual.ts';
import { skippedWithout } from '../support/skipped.ts';
import { writeSnapshotFile } from '../unit/features/snapshots/snapshot-files.ts';
import { it } from './fixture.ts';
import { openReaderShell } from './reader-shell.ts';
import { deploy, fillVolumes, readVolumes, volumeApp } from './volume-apps.ts';

const title = 'the scripts of scripting.md';

describe.skipIf(skippedWithout('jq', title) || skippedWithout('python3', title))(title, () => {
  it("deploy an app, and print the cluster's state", ({ workspace, cluster: _ }) => {
    const app = { id: '/worker', cmd: 'exec sleep 1000', cpus: 0.1, mem: 32 };
    writeFileSync(join(workspace.folder, 'marathon.json'), JSON.stringify(app));
    expect(openReaderShell(workspace).run(block('deployAndCheck'))).toMatch(/^running$/m);
  });

  it("print an error's code, and the apps that run", async ({ workspace, cluster: _ }) => {
    await deploy(workspace, { id: '/web', cmd: 'exec sleep 1000', cpus: 0.1, mem: 32 });
    openReaderShell(workspace).replay(block('readErrorCode') + block('listRunningApps'));
  });

  it("restore the newest snapshot that an earlier release's `down` hasn't saved", async ({ workspace, cluster: _ }) => {
    const shell = openReaderShell(workspace);
    await deploy(workspace, volumeApp('/data/db'));
    fillVolumes(workspace, 'older');
    await workspace.run('snapshot', 'save', 'older', '--json').json();
    const rows = fillVolumes(workspace, 'seeded');
    const { file } = await workspace.run('snapshot', 'save', 'seeded', '--json').json<{ file: string }>();
    fillVolumes(workspace, 'broken');
    await writeSnapshotFile(join(dirname(file), 'down-2026-03-01-140509.tar'), ['/data/db'], { undo: {} });

    expect(shell.run(block('restoreNewest'))).toContain('from seeded');
    expect(readVolumes(workspace)).toEqual(rows);

    // With only an automatic snapshot and a damaged one, the script fails before it restores anything.
    await workspace.run('snapshot', 'remove', 'older', '--json').json();
    writeFileSync(file, 'damaged');
    expect(shell.run(`(${block('restoreNewest')}echo continued); echo "exit $?"`)).toBe('exit 1\n');
  });
});

it("generate.md's opening writes the manifests of the notes project", ({ workspace }) => {
  copyFileSync(new URL('../../examples/stack/marathon.json', import.meta.url), join(workspace.folder, 'marathon.json'));
  openReaderShell(workspace).follow(block('manifests'));
  expect(readFileSync(join(workspace.folder, 'manifests/web.yaml'), 'utf8')).toContain('kind: Deployment');
});
