import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { toDefinitions } from '../../../../../src/features/definitions/definition.ts';
import { readDefinitionFiles } from '../../../../../src/features/definitions/files.ts';
import { findInvisibleCharacters } from '../../../../../src/features/loading/internal/invisible-characters.ts';

async function warningsOf(text: string): Promise<string[]> {
  const folder = await mkdtemp(join(tmpdir(), 'invisible-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  await writeFile(join(folder, 'app'), text);
  const [{ document, findPosition } = { document: null }] = await readDefinitionFiles([join(folder, 'app')]);
  return findInvisibleCharacters({ ...toDefinitions('app', document), ...(findPosition && { findPosition }) });
}

it.each([
  ['{ "id": "/nap", "cmd": "exec sleep\u00a01000" }', 'app:1:35: cmd has a no-break space (U+00A0)'],
  ['id: /a\ncmd: |\n  cd x\n  ./run\u200b -v\n', 'app:4:8: cmd has a zero-width space (U+200B)'],
  ['id: /g\napps:\n- id: a\n  args: [ls, "-l\u2003x"]', 'app:4:17: args has an invisible character (U+2003)'],
  [
    'id: /a\nhealthChecks:\n- command: { value: "true\u200d" }',
    'app:3:26: command has an invisible character (U+200D)',
  ],
  ['id: /p\ncontainers:\n- exec: { command: { shell: "a\\u00adb" } }', 'app:3:22: command has a soft hyphen (U+00AD)'],
])('a warning has the position of the character in %j', async (text, warning) => {
  expect(await warningsOf(text)).toEqual([`${warning}, which counts as part of a word`]);
});

it('accepts emoji in commands, and anything in variables and labels', async () => {
  const app = { id: '/a', cmd: 'echo 👩\u200d💻\tü\n', env: { cmd: 'a\u00a0b' }, labels: { args: '\u200b' } };
  expect(await warningsOf(JSON.stringify(app))).toEqual([]);
});
