import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { maskSecrets } from '../../../src/secrets/mask.ts';

const escapeBytes = (character: string) => Buffer.from(character).toString('hex').replace(/../g, '%$&');
const spellings = [
  (character: string) => character,
  (character: string) => character.replace(' ', '+'),
  escapeBytes,
  (character: string) => escapeBytes(character).toUpperCase(),
];

it('masks a secret with any mix of escaped and unescaped characters', async () => {
  const character = fc.tuple(fc.constantFrom(...'aZ7 +/=&?"é€😀'), fc.constantFrom(...spellings));
  await fc.assert(
    fc.property(fc.array(character, { minLength: 4 }), (characters) => {
      const secret = characters.map(([each]) => each).join('');
      const line = `GET:ü%20x_${characters.map(([each, spell]) => spell(each)).join('')}_x%2F`;
      expect(maskSecrets(line, { known: [secret], onlyKnown: true })).toBe('GET:ü%20x_(secret)_x%2F');
      expect(maskSecrets(line, { known: [secret] })).toBe('GET:ü%20x_(removed)_x%2F');
    }),
  );
});

it.each([
  ['walnut ferry', 'walnut%2520ferry'],
  ['50%25 walnut', '50%25%20walnut'],
  ['50%ab walnut', '50%25ab%20walnut'],
  ['walnut 50%', 'walnut+50%25'],
])('masks "%s" as %s', (secret, spelling) => {
  expect(maskSecrets(`/hooks/${spelling}/1`, { known: [secret], onlyKnown: true })).toBe('/hooks/(secret)/1');
});

it('masks the whole of an encoded secret that contains another', () => {
  expect(maskSecrets('?to=user%3Awalnut%40db', { known: ['walnut', 'user:walnut@db'], onlyKnown: true })).toBe(
    '?to=(secret)',
  );
});
