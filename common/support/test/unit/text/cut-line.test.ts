import { expect, it } from 'vitest';
import { maskSecrets } from '#support/secrets/mask';
import { cutLine } from '#support/text/cut-line';
import { quoteBuildLog } from '#support/text/error-line';

it.each([
  ['abcde', 'abcde'],
  ['abcdef', 'abcd…'],
  ['abc😀f', 'abc…'],
])('cuts %j to five characters at most', (line, cut) => {
  expect(cutLine(line, 5)).toBe(cut);
});

it('lets a command mask a value that a server has cut without knowing it', () => {
  const options = { known: ['open-sesame'], onlyKnown: true };
  expect(maskSecrets(`\`${cutLine('log in with open-sesame', 20)}\``, options)).toBe('`log in with (secret)…`');
  expect(maskSecrets('open the door…', options)).toBe('open the door…');
});

it("cuts a build's last lines", () => {
  const lines = ['x'.repeat(10_000)];
  expect(quoteBuildLog(lines, lines)).toBe(`Its last lines:\n  ${'x'.repeat(499)}…`);
});
