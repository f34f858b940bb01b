/** @module-tag slow */
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
// @ts-expect-error a script, which has no types
import { surfaceOf } from '../../../scripts/release/surface.mjs';
import { changedFields } from '../../released/as-used.ts';
import { type InterfaceChange, listUnannounced, readRecordedInterface } from '../../support/recorded-interface.ts';

/** Names by what they belong to, such as the options of a command, by the kind of that. */
type Surface = Record<string, Record<string, string[]>>;

const root = fileURLToPath(new URL('../../..', import.meta.url));

/** A note names `nodes[].cpus` by `cpus`, and `--pull always` by `always`. */
function describeRemoval(...path: string[]): InterfaceChange {
  const words = path.join(' ').match(/[\w-]+/g) ?? [];
  return { text: path.join(': '), names: words.slice(-1) };
}

function listRemovals(before: Surface, now: Surface): InterfaceChange[] {
  return Object.entries(before).flatMap(([kind, owners]) =>
    Object.entries(owners).flatMap(([owner, names]) => {
      const left = now[kind]?.[owner];
      if (!left) return [describeRemoval(kind, owner)];
      return names.filter((name) => !left.includes(name)).map((name) => describeRemoval(kind, owner, name));
    }),
  );
}

it("keeps the last release's names, unless an upgrade note names them", async () => {
  const removals = listRemovals(readRecordedInterface('surface.json'), await surfaceOf(root));
  expect(listUnannounced(removals)).toEqual([]);
});

it("has an upgrade note for each of the library's fields that isn't compared with the last release", () => {
  expect(listUnannounced(changedFields.map(({ field }) => describeRemoval(field)))).toEqual([]);
});
