// Sends generated secrets through the outputs that need no cluster. integration/masking.test.ts has the others.

import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { noProgress } from '#support/logging/progress';
import { buildImage } from '../../../../src/features/builds/internal/build-image.ts';
import { runRepositoryCommand } from '../../../../src/features/checkout/repository-command.ts';
import { findLeaks, secretsOfAllForms } from '../../../support/secret-values.ts';
import { createScriptedDocker } from '../../features/builds/scripted-docker.ts';
import { createApp, diagnose, endedWith, formatDiagnosisOf, write } from '../../features/failing-apps.ts';

/** Removes what agents of all releases remove from a value that they don't know. */
const maskLikeAgent = (text: string) => text.replace(/(?<=bob:)\w+|(?<=token=)\w+/g, '(removed)');

it('no part of a secret is in a diagnosis, wherever its line is cut, and whatever the agent has removed', async () => {
  const property = fc.property(secretsOfAllForms, fc.nat(260), fc.boolean(), async (secrets, column, isStored) => {
    for (const { value } of secrets) {
      const app = createApp(isStored ? {} : { env: { V: value }, labels: { 'devcluster.masked': '[["env","V"]]' } });
      const seen = write(...maskLikeAgent(`Error: ${'.'.repeat(column)} ${value}`).split('\n'));
      const storedValues = isStored ? [value, ...value.split('\n')] : [];
      const output = JSON.stringify(await diagnose(app, seen, { secrets: async () => storedValues }));
      expect(output).toContain('Error: ');
      expect(findLeaks(output, secrets)).toEqual([]);
    }
  });
  await fc.assert(property, { numRuns: 50 });
});

it("no part of a build's secret is in its progress or its error", async () => {
  const { folder, engine, set } = await createScriptedDocker({ Dockerfile: '' });
  set('help', '--secret');
  set('offline', '');
  const source = { folder, dockerfile: join(folder, 'Dockerfile'), secrets: { token: { env: 'TOKEN' } } };
  const property = fc.property(secretsOfAllForms, async (secrets) => {
    for (const { value } of secrets) {
      const lines: string[] = [];
      const error = await buildImage('web:1', source, {
        rebuild: true,
        pull: false,
        env: { XDG_CACHE_HOME: engine, TOKEN: value },
        onLine: (line) => lines.push(line),
        signal: new AbortController().signal,
      }).catch((reason) => reason);
      expect(lines).toContain('step (secret)');
      expect(findLeaks(JSON.stringify([lines, error.message, error]), secrets)).toEqual([]);
    }
  });
  await fc.assert(property, { numRuns: 3, endOnFailure: true });
});

/** Runs a command of `before` that prints a secret, and fails. @returns its error's message and details */
async function failCommand(value: string, command: string): Promise<string> {
  const context = { env: { TOKEN: value }, cwd: '/', progress: noProgress, signal: new AbortController().signal };
  const options = { command, folder: '/', printsDefinitions: false, maskedValues: [value] };
  const error = await runRepositoryCommand(context, options).catch((reason) => reason);
  return JSON.stringify([error.message, error.details]);
}

it("no part of a build's secret is in the error of a command that runs before it", async () => {
  const property = fc.property(secretsOfAllForms, async (secrets) => {
    for (const { value } of secrets) {
      const output = await failCommand(value, 'printf "no %s" "$TOKEN"; exit 1');
      expect(output).toContain('no (secret)');
      expect(findLeaks(output, secrets)).toEqual([]);
    }
  });
  await fc.assert(property, { numRuns: 3, endOnFailure: true });
});

it("no part of a build's secret is in such an error if the quoted end of the log begins inside of it", async () => {
  const secret = { value: 'open-sesame-and-barley', words: ['open-sesame-and-barley'] };
  const output = await failCommand(secret.value, 'printf "%s%07990d" "$TOKEN" 0; exit 1');
  expect(output).toContain('000');
  expect(findLeaks(output, [secret])).toEqual([]);
});

it('a diagnosis reads the same if a secret is one of its own words', async () => {
  const app = createApp(endedWith('Container exited with status 1'));
  const seen = write("KeyError: 'DB_URL'");
  const expected = await formatDiagnosisOf(app, seen);
  const ownWords = expected.slice(expected.indexOf('Fix')).match(/[a-z]{4,}/g) ?? [];
  expect(ownWords).toContain('inherit');
  expect(await formatDiagnosisOf(app, seen, { secrets: async () => ownWords })).toBe(expected);
});

it("a diagnosis doesn't quote a password of the app's definition, but a host", async () => {
  const env = { DB_PASSWORD: 'walnut.ferry.seven', AUTH_HOST: 'login.example.com' };
  const app = createApp({ ...endedWith('Container exited with status 1'), env });
  const output = JSON.stringify(await diagnose(app, write('Error: login.example.com refused walnut.ferry.seven')));
  expect(output).toContain('login.example.com refused');
  expect(output).not.toContain('walnut');
});
