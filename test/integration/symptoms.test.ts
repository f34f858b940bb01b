/** @module-tag release */
// The table of symptoms that opens troubleshooting.md. test/unit/docs/links.test.ts checks where its links lead.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { it } from './fixture.ts';
import { openReaderShell } from './reader-shell.ts';

const page = readFileSync(new URL('../../docs/debugging/troubleshooting.md', import.meta.url), 'utf8');
const [, table = ''] = page.split('\n\n');
const [, , ...rows] = table.split('\n');

it('has a command that works for each symptom', ({ workspace, cluster: _ }) => {
  const app = { id: '/web', cmd: 'exec sleep 1000', cpus: 0.1, mem: 32 };
  writeFileSync(join(workspace.folder, 'marathon.json'), JSON.stringify(app));
  const shell = openReaderShell(workspace);
  shell.run('devcluster deploy');
  expect(rows.length).toBeGreaterThan(0);
  for (const row of rows) {
    const [, command = ''] = /\|`([^`]+)`\|$/.exec(row) ?? [];
    expect(command, row).toContain('devcluster');
    shell.run(command.replace('APP', 'web').replace('NAME', 'leader.mesos'));
  }
});

it('links to each section about a failure', () => {
  const anchors = [...page.matchAll(/^## (?!Get help)(.*)/gm)].map(([, heading = '']) =>
    heading.toLowerCase().replace(/[`']/g, '').replaceAll(' ', '-'),
  );
  expect(anchors.filter((anchor) => !table.includes(`(#${anchor})`))).toEqual([]);
});
