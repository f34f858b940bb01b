import { execSync } from 'node:child_process';
import { rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { exitCodes } from '#support/errors';
import { noProgress } from '#support/logging/progress';
import { configSources, resolveScope } from '../../../../src/cli/cluster/configuration.ts';
import { shouldWaitForCtrlC, waitForCtrlC } from '../../../../src/cli/cluster/countdown.ts';
import { readRecordIfIntact } from '../../../../src/cli/cluster/open-cluster.ts';
import { loadConfigOrRecorded } from '../../../../src/cli/cluster/recorded-configuration.ts';
import { findNameConflict } from '../../../../src/cli/cluster/wrong-cluster.ts';
import type { CommandContext } from '../../../../src/cli/table/spec.ts';
import { createRecordStore, newRecord } from '../../../../src/cluster/state/record.ts';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import type { RawConfig } from '../../../../src/config/types.ts';
import { createProject, type Project } from '../recorded-cluster.ts';
import { enterForeground, runCautiously, runCommand, setTerminal, stubCluster } from '../stubbed-cluster.ts';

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

function contextOf(project: Partial<Project>, globals: object = {}, signal = new AbortController().signal) {
  const messages: string[] = [];
  const add = (text: string) => void messages.push(text);
  const context = {
    ...project,
    globals,
    signal,
    interruptMessages: new Set(),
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
    ['the same folder', 'shop/devcluster.yml', blocking, false],
    ['a folder that is gone', 'gone/devcluster.yml', blocking, false],
    ['a pipe', '/dev/fd/63', blocking, false],
    ['no file', undefined, blocking, false],
    ['another folder, with the same settings', 'clone/devcluster.yml', {}, false],
    ['another folder, with other apps', 'clone/devcluster.yml', { apps: ['/clone/web.json'] }, false],
    ['another folder, with other settings', 'clone/devcluster.yml', blocking, true],
  ])('is the local file for a cluster from %s', async (_, path, raw, warns) => {
    const { project, at } = await createClones({ name: 'test' });
    const file = path && !path.startsWith('/') ? at(path) : path;
    await storeRecord(project, raw, file);
    const warning = `'test' got its settings from ${file}; ${at('shop/devcluster.yml')} changes network.blocked`;
    expect(await load(project, project.cwd)).toEqual({ messages: warns ? [warning] : [] });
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

describe('a conflict of names', () => {
  const findConflict = async (context: CommandContext, name: string) =>
    findNameConflict(await resolveScope(context), await readRecordIfIntact(context, name));

  it.each([
    ['of this folder', 'shop', {}, 'shop'],
    ['of a folder that is gone', 'gone', {}, 'shop'],
    ['that came from a pipe', '/dev/fd', {}, 'shop'],
    ['that -c selects', 'clone', { cluster: 'test' }, 'shop'],
    ['in a folder without a configuration', 'clone', {}, 'empty'],
  ])('does not exist for a cluster %s', async (_, folder, globals, cwd) => {
    const { project, at } = await createClones();
    await storeRecord(project, {}, join(folder.startsWith('/') ? folder : at(folder), 'devcluster.yml'));
    expect(await findConflict(contextOf({ ...project, cwd: at(cwd) }, globals).context, 'test')).toBeUndefined();
  });

  it('names the folder of the other project', async () => {
    const { project, at } = await createClones();
    await storeRecord(project, {}, at('clone/devcluster.yml'));
    expect(await findConflict(contextOf(project).context, 'test')).toEqual({
      warning: `'test' belongs to the project in ${at('clone')}`,
      isOfOtherProject: true,
      remedy: 'give it another name with -c',
    });
  });

  it("names the variable that hides the file's name", async () => {
    const { cwd, env } = await createProject();
    const { context } = contextOf({ cwd, env: Object.assign(env, { DEVCLUSTER_NAME: 'other' }) });
    expect(await findConflict(context, 'other')).toEqual({
      warning: "DEVCLUSTER_NAME selects 'other', not 'test' of the configuration file",
      isOfOtherProject: false,
      remedy: 'unset DEVCLUSTER_NAME',
    });
  });
});

describe('the wait for Ctrl-C', () => {
  it.each([
    [{}, true],
    [{ yes: true }, false],
    [{ json: true }, false],
    [{ quiet: true }, false],
  ])('in a terminal with the options %j happens: %s', (globals, expected) => {
    enterForeground();
    expect(shouldWaitForCtrlC(contextOf({}, globals).context)).toBe(expected);
  });

  it('does not happen without a terminal', () => {
    setTerminal(process.stderr, false);
    expect(shouldWaitForCtrlC(contextOf({}).context)).toBe(false);
  });

  it('ends the command when the user interrupts it', async () => {
    const abort = new AbortController();
    const waiting = waitForCtrlC(contextOf({}, {}, abort.signal).context, 'stay', 'relax');
    abort.abort(new Error('Interrupted'));
    await expect(waiting).rejects.toThrow('Interrupted');
  });
});

const otherProjectWait =
  "To use this project's cluster, press Ctrl-C within 5 seconds and give it another name with -c. --yes skips this wait.";

it("`down` says that a cluster belongs to another checkout, and doesn't wait", async () => {
  const { project, at } = await createClones();
  await stubCluster(project, {}, ({ plan }) => Object.assign(plan.nodes[0]!, { agentDir: at('data/mesos-agent') }));
  enterForeground();
  const { code, stderr } = await runCautiously({ ...project, cwd: at('clone') }, 'down');
  expect([code, stderr]).toEqual([exitCodes.ok, expect.stringContaining(`belongs to the project in ${project.cwd}`)]);
});

describe('`up` in a terminal', () => {
  it.each([
    ['clone', [], true, true],
    ['clone', ['--yes'], true, false],
    ['shop', [], false, false],
  ])('for a cluster from %s with %j warns (%s) and waits (%s)', async (folder, args, warns, waits) => {
    const { project, at } = await createClones();
    await storeRecord(project, { nodes: 1 }, at(`${folder}/devcluster.yml`));
    enterForeground();
    // The cluster has another runtime, so nothing is started.
    const { code, stderr } = await runCautiously(project, 'up', '--runtime', 'docker', ...args);
    expect(stderr.includes(`'test' belongs to the project in ${at('clone')}`)).toBe(warns);
    expect(stderr.includes(otherProjectWait)).toBe(waits);
    expect(code).toBe(waits ? exitCodes.interrupted : exitCodes.conflict);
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
