/** @module-tag slow */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
// @ts-expect-error a script, which has no types
import { surfaceOf } from '../../../scripts/release/surface.mjs';
import { releases } from '../../support/released.ts';

/** Names by what they belong to, such as the options of a command, by the kind of that. */
type Surface = Record<string, Record<string, string[]>>;

const root = fileURLToPath(new URL('../../..', import.meta.url));
const released = join(root, 'test', 'fixtures', 'released');

function goneSince(before: Surface, now: Surface): string[] {
  return Object.entries(before).flatMap(([kind, owners]) =>
    Object.entries(owners).flatMap(([owner, names]) => {
      const left = now[kind]?.[owner];
      if (!left) return [`${kind}: ${owner}`];
      return names.filter((name) => !left.includes(name)).map((name) => `${kind}: ${owner}: ${name}`);
    }),
  );
}

describe('what was written for a release finds every name of it', async () => {
  const now: Surface = await surfaceOf(root);
  it.each(releases)('%s', async (release) => {
    const before = JSON.parse(await readFile(join(released, release, 'surface.json'), 'utf8')) as Surface;
    expect(goneSince(before, now)).toEqual([]);
  });
});
