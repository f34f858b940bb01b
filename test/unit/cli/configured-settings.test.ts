import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { Context } from '../../../src/cli/commands.ts';
import { readDeclaredVariables, readLocalSettings } from '../../../src/cli/deploying/configured-settings.ts';
import { readPlanOptions } from '../../../src/cli/deploying/plan-options.ts';
import type { ClusterRecord } from '../../../src/cluster/state/record.ts';
import type { Destination } from '../../../src/operations/destination.ts';
import { createRepository, type Files } from './init-repository.ts';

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

  it.each([
    ['up.yml', ["up.yml:1: the unknown key 'patchs' has no effect (did you mean 'patches'?)"]],
    ['devcluster.yml', []],
  ])("warn of unknown keys in %s only if it isn't the command's own file", async (name, warnings) => {
    expect((await read({ [name]: 'patchs: []' }, name)).warnings).toEqual(warnings);
  });
});

describe("a target's forbidden variables", () => {
  it.each<[string, Files, object | undefined]>([
    ['are none without a file', {}, undefined],
    ['are none if an invalid file has none', { 'devcluster.yml': 'nodes: many' }, undefined],
    ['are read despite errors elsewhere', { 'devcluster.yml': `nodes: many\n${variables('a')}` }, { SOURCE: 'a' }],
  ])('%s', async (_, files, expected) => {
    const { cwd } = await createContext(files);
    expect(await readDeclaredVariables({ cwd, env: {} })).toEqual(expected);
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
  const adapted = apps + variables('a');

  it.each<[string, Files, string[], string[]]>([
    ['its arguments', { 'devcluster.yml': apps }, ['db.json'], ['db.json']],
    ['marathon.json without a configuration', own, [], ['marathon.json']],
    ['marathon.json if no apps are configured', { ...own, 'devcluster.yml': variables('a') }, [], ['marathon.json']],
    ['marathon.json before configured apps', { ...own, 'devcluster.yml': apps }, [], ['marathon.json']],
    ['adapted apps before marathon.json', { ...own, 'devcluster.yml': adapted }, [], ['web.json']],
    [
      'marathon.json before the apps of an outer folder',
      { ...own, '../devcluster.yml': adapted },
      [],
      ['marathon.json'],
    ],
    ['the apps of an outer folder', { '../devcluster.yml': 'apps: [web.json, shop]' }, [], ['../web.json', '.']],
  ])('%s', async (_, files, args, paths) => {
    const { context } = await createContext(files, args);
    expect((await readPlanOptions(context, { cluster: {} } as Destination, true)).paths).toEqual(paths);
  });
});
