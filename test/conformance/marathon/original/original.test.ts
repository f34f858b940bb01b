/** @module-tag slow */
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { startAll } from '../harness.ts';
import { readAreas } from './recorded.ts';
import { unexplained } from './unexplained.ts';

const [setup, ...areas] = readAreas(join(import.meta.dirname, '../../../fixtures/marathon/original'));

let all: Awaited<ReturnType<typeof startAll>>;

beforeAll(async () => {
  all = await startAll();
  expect(await unexplained(all.marathon, setup!)).toEqual([]);
});
afterAll(() => all.close());

describe('answers as the original did, but for what is explained', () => {
  // Pods need an agent that runs them: pods.test.ts has one.
  for (const area of areas.filter(({ file }) => file !== 'pods.json'))
    test(area.title, async () => expect(await unexplained(all.marathon, area)).toEqual([]));
});
