import { execSync } from 'node:child_process';
import { rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { noProgress } from '#support/logging/progress';
import { configSources } from '../../../../src/cli/cluster/configuration.ts';
import { loadConfigOrRecorded } from '../../../../src/cli/cluster/recorded-configuration.ts';
import type { CommandContext } from '../../../../src/cli/table/spec.ts';
import { createRecordStore, newRecord } from '../../../../src/cluster/state/record.ts';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import type { RawConfig } from '../../../../src/config/types.ts';
import { createProject, type Project } from '../recorded-cluster.ts';
import { runCommand } from '../stubbed-cluster.ts';

const blocking = { name: 'test', network: { blocked: ['db.example'] } };

/** A project with the folder `clone` beside it, and with `empty`, which has no configuration. */
async function createClones(raw: RawConfig = { name: 'test', nodes: 1 }) {
  const project = await createProject({ 'devcluster.yml': raw, '../clone/devcluster.yml': raw, '../empty/x': '' });
  for (const cwd of [project.cwd, join(project.cwd, '../clone')])
    execSync('git init -q && git remote add origin https://git.example.com/shop', { cwd });
  const at = (path: string) => join(project.cwd, '..', path);
  return { project, at };
}

function storeRecord({ env }: Project, raw: RawConfig, configFile: string | undefined) {
  const record = newRecord({
    name: 'test',
    runtime: 'process',
    engine: 'embedded',
    config: applyDefaults(raw, 'test'),
  });
  return createRecordStore(env).write({ ...record, configFile, configFolder: configFile && dirname(configFile) });
}

function contextOf(project: Partial<Project>, globals: object = {}) {
  const messages: string[] = [];
  const add = (text: string) => void messages.push(text);
  const context = {
    ...project,
    globals,
    progress: { ...noProgress, note: add, warn: add },
  };
  return { context: context as unknown as CommandContext, messages };
}

describe('the configuration of `up`', () => {
  async function load(project: Project, cwd: string, flags = {}) {
    const { context, messages } = contextOf({ ...project, cwd }, { cluster: 'test' });
    const { config, isRecorded, warning } = await loadConfigOrRecorded(context, configSources(context, flags));
    return { blocked: config.network.blocked, isRecorded, warning, messages };
  }

  it.each([
    ['the same folder', 'shop/devcluster.yml'],
    ['another folder', 'clone/devcluster.yml'],
    ['no file', undefined],
  ])('is the local file for a cluster from %s', async (_, path) => {
    const { project, at } = await createClones({ name: 'test' });
    await storeRecord(project, blocking, path && at(path));
    expect(await load(project, project.cwd)).toEqual({ messages: [] });
  });

  it.each([
    ['in another folder', 'clone/devcluster.yml', 'empty'],
    ['gone from another folder', 'clone/other.yml', 'empty'],
    ['in this folder under a name that is not searched', 'empty/x', 'empty'],
    ['gone from a parent folder, where it was not searched', 'other.yml', 'empty'],
  ])('is the recorded one if the file is %s', async (_, path, cwd) => {
    const { project, at } = await createClones();
    await storeRecord(project, blocking, at(path));
    expect(await load(project, at(cwd))).toEqual({
      blocked: ['db.example'],
      isRecorded: true,
      messages: [`Using the settings that 'test' got from ${at(path)}; its apps aren't deployed from here.`],
    });
  });

  it.each([
    ['empty/other.yml', blocking, true],
    ['devcluster.yml', blocking, true],
    ['devcluster.yml', {}, false],
  ])('returns to the defaults if %s with %j is deleted', async (path, raw, warns) => {
    const { project, at } = await createClones();
    await storeRecord(project, raw, at(path));
    const warning = `${at(path)} is gone, so these settings return to their defaults: network.blocked`;
    expect(await load(project, at('empty'))).toEqual({ messages: [], warning: warns ? warning : undefined });
  });

  it.each([
    [[{ name: 'big', control: true }], { nodes: 2 }, true],
    [[{ name: 'big', control: true }], {}, false],
    [1, { nodes: 2 }, false],
  ])('warns only if a number replaces a list of nodes: %j with %j', async (nodes, flags, warns) => {
    const { project, at } = await createClones();
    const file = at('clone/devcluster.yml');
    await storeRecord(project, { nodes }, file);
    const warning = `the number of nodes replaces the list of nodes from ${file}, with its settings`;
    expect((await load(project, at('empty'), flags)).warning).toBe(warns ? warning : undefined);
  });
});

it('warns of misspelled keys in commands that ignore errors of the configuration', async () => {
  const project = await createProject();
  const file = join(project.cwd, 'devcluster.yml');
  await writeFile(file, 'name: test\nnodez: 1\nxyzzyxyzzy: 1\n');
  expect((await runCommand(project, ['status'])).stderr).toBe(
    `warning: ${file}:2: the unknown key 'nodez' has no effect (did you mean 'nodes'?)\n` +
      `warning: ${file}:3: the unknown key 'xyzzyxyzzy' has no effect\n`,
  );
  await rm(file);
  expect((await runCommand(project, ['status'])).stderr).toBe('');
});
