import { expect, it } from 'vitest';
import type { Context } from '../../../../src/cli/commands.ts';
import { reportOmittedApps } from '../../../../src/cli/deploying/omitted-apps.ts';
import { readPlanOptions } from '../../../../src/cli/deploying/plan-options.ts';
import type { Destination } from '../../../../src/features/targets/destination.ts';
import { createRepository, type Files } from '../init-repository.ts';

/** Returns the notes of `deploy` in a folder that has a marathon.json. */
async function collectNotes(files: Files, { file = [] as string[], cluster = true } = {}) {
  const cwd = await createRepository({ 'marathon.json': {}, ...files });
  const notes: string[] = [];
  const progress = { note: (text: string) => notes.push(text) };
  const context = {
    cwd,
    env: {},
    globals: {},
    options: {},
    arguments: { file },
    progress,
  } as unknown as Context<'deploy'>;
  const destination = (cluster ? { cluster: {} } : {}) as Destination;
  await reportOmittedApps(context, destination, await readPlanOptions(context, destination, true), 'deploy');
  return notes;
}

const twoApps = 'apps: [./marathon.json, my web.json]\n';

it('names the configured apps that marathon.json takes precedence over', async () => {
  expect(await collectNotes({ 'devcluster.yml': twoApps })).toEqual([
    "Only marathon.json is read. To include the other `apps`, run:\n  devcluster deploy marathon.json 'my web.json'",
  ]);
});

it.each<[string, Files, Parameters<typeof collectNotes>[1]?]>([
  ['without a configuration', {}],
  ['if `apps` has only the folder itself', { 'devcluster.yml': 'apps: [.]' }],
  ['if all `apps` are read', { 'devcluster.yml': `${twoApps}variables: { A: b }` }],
  ["of an outer folder's apps", { '../devcluster.yml': twoApps }],
  ['of an invalid configuration', { 'devcluster.yml': `${twoApps}nodes: many` }],
  ['if the user has named the files', { 'devcluster.yml': twoApps }, { file: ['marathon.json'] }],
  ['for a target', { 'devcluster.yml': twoApps }, { cluster: false }],
])('says nothing %s', async (_, files, options) => {
  expect(await collectNotes(files, options)).toEqual([]);
});
