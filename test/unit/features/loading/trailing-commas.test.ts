import { join } from 'node:path';
import { expect, it } from 'vitest';
import { noProgress } from '#support/logging/progress';
import { type ReadOptions, readDefinitions } from '../../../../src/features/loading/read.ts';
import { createRepository, init } from '../../cli/init-repository.ts';

async function read(text: string, local: ReadOptions['local']) {
  const cwd = await createRepository({ 'a.json': text });
  const warnings: string[] = [];
  const progress = { ...noProgress, warn: (warning: string) => void warnings.push(warning) };
  const context = { cwd, env: {}, progress, signal: new AbortController().signal };
  const [file] = await readDefinitions(context, { paths: [join(cwd, 'a.json')], local });
  return { document: file?.document, warnings };
}

it("reads trailing commas for the user's cluster with one warning, and keeps those in strings", async () => {
  const text = '\ufeff{"id": "/a",\r\n"args": ["a,]", ],\r\n"instances": $COUNT,\r\n}';
  expect(await read(text, { apps: [], variables: { COUNT: 2 } })).toEqual({
    document: { id: '/a', args: ['a,]'], instances: 2 },
    warnings: [expect.stringMatching(/a\.json:2: there is a comma before '\]'.* would refuse/)],
  });
});

it('refuses a trailing comma for a target', async () => {
  await expect(read('{"id": "/a",}', undefined)).rejects.toThrow(
    "is not JSON, line 1, column 12: there is a comma before '}'",
  );
});

it.each(['[,]', '{"id": "/a",,}', '{"id": "/a"},'])('refuses %s everywhere', async (text) => {
  await expect(read(text, { apps: [] })).rejects.toMatchObject({ code: 'NOT_A_DEFINITION' });
});

it('init takes a file with a trailing comma, and lists that as open', async () => {
  const { config, stderr } = await init({ 'marathon.json': '{"id": "/a", "cmd": "serve",}' });
  expect(config.apps).toEqual(['marathon.json']);
  expect(stderr).toMatch(/^ {2}marathon\.json:1: there is a comma/m);
  expect(config.strict).toBe(false);
});
