import { symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { Context } from '../../../../src/cli/commands.ts';
import { readDeclaredVariables, readLocalSettings } from '../../../../src/cli/deploying/configured-settings.ts';
import { readSecretSources } from '../../../../src/cli/deploying/destination.ts';
import { readPlanOptions } from '../../../../src/cli/deploying/plan-options.ts';
import type { OpenCluster } from '../../../../src/cluster/context.ts';
import type { ClusterRecord } from '../../../../src/cluster/state/record.ts';
import type { Destination } from '../../../../src/features/targets/destination.ts';
import { createRepository, type Files } from '../init-repository.ts';

/** Creates the context of `deploy` in the folder `shop`. */
async function createContext(files: Files, file: string[] = []) {
  const cwd = await createRepository({ 'README.md': '', ...files });
  const warnings: string[] = [];
  const progress = { warn: (text: string) => warnings.push(text.replace(`${cwd}/`, '')) };
  const context = { cwd, env: {}, globals: {}, options: {}, arguments: { file }, progress };
  return { cwd, warnings, context: context as unknown as Context<'deploy'> };
}

const variables = (source: string) => `variables:\n  SOURCE: ${source}\n`;

describe('the settings of a deployment', () => {
  async function read(files: Files, fileOfUp?: string) {
    const { cwd, context, warnings } = await createContext(files);
    const record = {
      config: { variables: { SOURCE: 'record' }, apps: [] },
      configFile: fileOfUp && join(cwd, fileOfUp),
    };
    return { ...(await readLocalSettings(context, record as unknown as ClusterRecord)), warnings };
  }

  it.each<[string, Files, string | undefined, string | undefined]>([
    ["the command's file", { 'devcluster.yml': variables('own'), 'up.yml': variables('up') }, 'up.yml', 'own'],
    ['the file of `up` if the command has none', { 'up.yml': variables('up') }, 'up.yml', 'up'],
    ['the record if the file of `up` is gone', {}, 'up.yml', 'record'],
    ['the record if `up` had no file', {}, undefined, 'record'],
    ['nowhere if they were removed from the file of `up`', { 'up.yml': 'nodes: 1' }, 'up.yml', undefined],
  ])('come from %s', async (_, files, fileOfUp, source) => {
    expect((await read(files, fileOfUp)).variables?.SOURCE).toBe(source);
  });

  it.each([
    ['only files as apps', 'apps: [command.json]\nnodes: many'],
    ['a comment about variables', '# no variables: here\nnodes: many'],
    ['the word command, but no apps', 'name: command\nnodes: many'],
  ])('ignore an invalid file with %s', async (_, text) => {
    expect((await read({ 'devcluster.yml': text })).variables).toEqual({ SOURCE: 'record' });
  });

  it.each([
    ['a command among its apps', 'apps: [web.json, { command: make }]\nnodes: many'],
    ['variables in flow style', '{ nodes: many, variables: { A: b } }'],
    ['variables after a syntax error', 'nodes: "1\nvariables:\n  A: b'],
    ['builds', 'nodes: many\nbuild: []'],
  ])('reject an invalid file with %s', async (_, text) => {
    await expect(read({ 'devcluster.yml': text })).rejects.toMatchObject({ kind: 'usage' });
  });

  it('reject the file of `up` if a syntax error hides the settings that it had', async () => {
    const files = { 'devcluster.yml': 'nodes: 1\nvariables\n  SOURCE: own\n' };
    await expect(read(files, 'devcluster.yml')).rejects.toMatchObject({ code: 'CONFIG_INVALID' });
  });

  it.each([
    ['up.yml', ["up.yml:1: the unknown key 'patchs' has no effect (did you mean 'patches'?)"]],
    ['devcluster.yml', []],
  ])("warn of unknown keys in %s only if it isn't the command's own file", async (name, warnings) => {
    expect((await read({ [name]: 'patchs: []' }, name)).warnings).toEqual(warnings);
  });
});

describe.each<[string, (path: string) => void]>([
  ['in Latin-1', (path) => writeFileSync(path, '# café', 'latin1')],
  ['in UTF-16 without a byte order mark', (path) => writeFileSync(path, 'nodes: 1', 'utf16le')],
  ['that is a link to nothing', (path) => symlinkSync('gone.yml', path)],
])('a devcluster.yml %s', (_, createFile) => {
  async function prepare(config: object, fileOfUp?: string) {
    const { cwd, context } = await createContext({ 'up.yml': '' });
    createFile(join(cwd, 'devcluster.yml'));
    const record = { config: { apps: ['web.json'], ...config }, configFile: fileOfUp && join(cwd, fileOfUp) };
    return { context, read: () => readLocalSettings(context, record as unknown as ClusterRecord) };
  }

  it.each<[string, object, string | undefined]>([
    ['it had patches', { patches: [{ app: '/web' }] }, 'devcluster.yml'],
    ['`up` found no settings for deployments in it', {}, 'devcluster.yml'],
    ['`up` read another file', {}, 'up.yml'],
    ['`up` read no file', {}, undefined],
  ])('stops a deployment if %s', async (_, config, fileOfUp) => {
    const { read } = await prepare(config, fileOfUp);
    await expect(read()).rejects.toMatchObject({ code: 'CONFIG_UNREADABLE' });
  });

  it('is named as the reason for which `deploy` finds no apps', async () => {
    const { context } = await prepare({}, 'devcluster.yml');
    const options = readPlanOptions(context, { cluster: {} } as Destination, true);
    await expect(options).rejects.toMatchObject({ code: 'CONFIG_UNREADABLE' });
  });
});

it.each(['/dev/null', 'missing.yml'])('only warns of --config %s, and takes the recorded settings', async (config) => {
  const { context, warnings } = await createContext({});
  const record = { config: { variables: { A: 'b' }, apps: [] } } as unknown as ClusterRecord;
  const settings = await readLocalSettings({ ...context, globals: { ...context.globals, config } }, record);
  expect([settings.variables, warnings]).toEqual([{ A: 'b' }, [expect.stringContaining(config)]]);
});

it('refuses a deployment from another folder if the file of `up` has become unreadable', async () => {
  const { cwd, context } = await createContext({});
  writeFileSync(join(cwd, 'up.yml'), '# café', 'latin1');
  const record = { config: { variables: { A: 'b' }, apps: [] }, configFile: join(cwd, 'up.yml') };
  const settings = readLocalSettings(context, record as unknown as ClusterRecord);
  await expect(settings).rejects.toMatchObject({ code: 'CONFIG_UNREADABLE' });
});

it('warns that the recorded secrets replace those of an invalid file, and finds them beside that file', async () => {
  const { cwd, context, warnings } = await createContext({ '../devcluster.yml': 'nodes: many' });
  const secrets = { token: { file: 'token.txt' } };
  const cluster = { record: { config: { secrets }, configFile: join(cwd, '../devcluster.yml') } };
  const sources = await readSecretSources(context, cluster as unknown as OpenCluster);
  expect(sources).toEqual({ sources: secrets, folder: join(cwd, '..') });
  expect(warnings).toEqual([expect.stringMatching(/`secrets` of the last `up`.*nodes/)]);
});

describe("a target's forbidden variables", () => {
  it.each<[string, Files, object | undefined]>([
    ['are none without a file', {}, undefined],
    ['are none if an invalid file has none', { 'devcluster.yml': 'nodes: many' }, undefined],
    ['are read despite errors elsewhere', { 'devcluster.yml': `nodes: many\n${variables('a')}` }, { SOURCE: 'a' }],
  ])('%s', async (_, files, expected) => {
    const { context } = await createContext(files);
    expect(await readDeclaredVariables(context)).toEqual(expected);
  });

  it("can't be read from a file in Latin-1, which stops the deployment", async () => {
    const { cwd, context } = await createContext({});
    writeFileSync(join(cwd, 'devcluster.yml'), `# café\n${variables('a')}`, 'latin1');
    await expect(readDeclaredVariables(context)).rejects.toMatchObject({ code: 'CONFIG_UNREADABLE' });
  });

  it.each([
    ['a target', {}, { paths: ['marathon.json'], forbiddenVariables: { SOURCE: 'a' } }],
    ['a cluster', { cluster: {} }, { paths: ['web.json'], forbiddenVariables: undefined }],
  ])('and the definitions for %s', async (_, destination, expected) => {
    const files = { 'marathon.json': {}, 'devcluster.yml': `apps: [web.json]\n${variables('a')}` };
    const { context } = await createContext(files);
    expect(await readPlanOptions(context, destination as Destination, true)).toMatchObject(expected);
  });
});

describe('`deploy` on a cluster takes', () => {
  const own = { 'marathon.json': {} };
  const apps = 'apps: [web.json]\n';

  it.each<[string, Files, string[], string[]]>([
    ['its arguments', { 'devcluster.yml': apps }, ['db.json'], ['db.json']],
    ['marathon.json without a configuration', own, [], ['marathon.json']],
    ['marathon.json if no apps are configured', { ...own, 'devcluster.yml': variables('a') }, [], ['marathon.json']],
    ['the configured apps before marathon.json', { ...own, 'devcluster.yml': apps }, [], ['web.json']],
    ['marathon.json before the apps of an outer folder', { ...own, '../devcluster.yml': apps }, [], ['marathon.json']],
    ['the apps of an outer folder', { '../devcluster.yml': 'apps: [web.json, shop]' }, [], ['../web.json', '.']],
  ])('%s', async (_, files, args, paths) => {
    const { context } = await createContext(files, args);
    expect((await readPlanOptions(context, { cluster: {} } as Destination, true)).paths).toEqual(paths);
  });
});
