// What `prune` does with the snapshots that the `down` of earlier releases has left.
import { copyFileSync, mkdirSync } from 'node:fs';
import { expect, it } from 'vitest';
import { exitCodes } from '#support/errors';
import { startInFakeTerminal } from '../fake-terminal.ts';
import { addSnapshotOfDown, setUp } from './down-setup.ts';

const question = 'Which ones should be deleted?';

/** Leaves two snapshots of `down`, and the user's copy `mine`. */
async function setUpSnapshots() {
  const setup = await setUp();
  await setup.run('down');
  const [older, newer] = [await addSnapshotOfDown(setup, '01'), await addSnapshotOfDown(setup, '02')];
  copyFileSync(setup.store.pathOf(older), setup.store.pathOf('mine'));
  return { ...setup, older, newer, all: setup.store.listNames() };
}

it.each(['prune', 'prune --yes'])('`%s` in a script only prints their commands and sizes', async (line) => {
  const { run, store, older, all } = await setUpSnapshots();
  const { code, stdout } = await run(line);
  expect([code, store.listNames()]).toEqual([0, all]);
  expect(stdout).toMatch(new RegExp(`snapshot remove ${older} -c test +# [\\d.]+ kB`));
  expect(stdout).not.toContain('mine');
});

it('`prune --yes` in a terminal neither asks nor removes any', async () => {
  const { project, store, all } = await setUpSnapshots();
  expect([await startInFakeTerminal(project, 'prune --yes').ended, store.listNames()]).toEqual([0, all]);
});

it('removes none unless the user picks one', async () => {
  const { project, store, all } = await setUpSnapshots();
  const terminal = startInFakeTerminal(project, 'prune');
  await terminal.sees(question);
  terminal.type('\r');
  expect([await terminal.ended, store.listNames()]).toEqual([0, all]);
  expect(terminal.readOutput()).not.toContain('mine');
});

it('removes none after a command that was typed into the list', async () => {
  const { project, store, all } = await setUpSnapshots();
  const terminal = startInFakeTerminal(project, 'prune');
  await terminal.sees(question);
  terminal.type('a\r');
  await terminal.sees('Delete these 2 snapshots for good?');
  terminal.type('\r');
  expect([await terminal.ended, store.listNames()]).toEqual([0, all]);
});

it('removes the picked one, even if the user has declined the other leftovers', async () => {
  const { project, store, paths, older, run } = await setUpSnapshots();
  mkdirSync(paths.cluster('lost').folder);
  const terminal = startInFakeTerminal(project, 'prune');
  await terminal.sees('Remove it?');
  terminal.type('n\r');
  await terminal.sees(question);
  terminal.type(' \r');
  await terminal.sees('Delete this snapshot for good?');
  terminal.type('y\r');
  expect([await terminal.ended, store.listNames()]).toEqual([0, [older, 'mine']]);
  expect((await run('prune --json')).code).toBe(exitCodes.usage);
});

it('keeps a picked one that was replaced during the question', async () => {
  const { project, store, older, newer, all } = await setUpSnapshots();
  const terminal = startInFakeTerminal(project, 'prune');
  await terminal.sees(question);
  copyFileSync(store.pathOf(older), store.pathOf(newer));
  terminal.type(' \r');
  await terminal.sees('Delete this snapshot for good?');
  terminal.type('y\r');
  expect([await terminal.ended, store.listNames()]).toEqual([0, all]);
});
