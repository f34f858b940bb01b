import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { anyText, inEveryPlace } from '#test/support/yaml-texts';
import { toYaml } from '../../../src/text/yaml-writer.ts';

it('any string survives in versions 1.1 and 1.2, and only printable characters are written', {
  tags: ['slow'],
}, async () => {
  await fc.assert(
    fc.property(anyText, (text) => {
      const document = inEveryPlace(text);
      const comments = [[], ['list', 0]].map((at) => ({ text, at }));
      const written = toYaml(document, { comments, oneLineItemsOf: ['env'] });
      for (const version of ['1.1', '1.2'] as const) expect(parse(written, { version })).toEqual(document);
      expect(written).not.toMatch(/(?!\n)[\p{Cc}\u2028\u2029\ufeff\ufffe\uffff]/u);
    }),
    { numRuns: 300 },
  );
});

it.each(['=', '0X1F', '0B11', '-0o7', '0x_1', '1_0e3', '\tone\ntwo', 'no', '12:30', '2026-1-2'])(
  '%j has quotes, which the readers of Go or Python need',
  (text) => expect(toYaml([text])).toMatch(/^- ".*"\n$/),
);

it('ordinary text has no quotes', () => {
  expect(toYaml(['64Mi', 'a b', 'größer', 'one\n  two'])).toBe('- 64Mi\n- a b\n- größer\n- |-\n  one\n    two\n');
});
