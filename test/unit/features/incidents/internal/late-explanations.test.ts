import { expect, it } from 'vitest';
import { formatIncidentUpdate } from '../../../../../src/cli/terminal/incident-lines.ts';
import { createStyle } from '../../../../../src/cli/terminal/style.ts';
import { createLateExplainer } from '../../../../../src/features/incidents/internal/late-explanations.ts';
import type { Incident } from '../../../../../src/features/incidents/types.ts';

const createIncident = (fields: object = {}) =>
  ({ id: 'a', app: '/web', kind: 'requests', sentence: 'GET / returned 500', ...fields }) as Incident;
const incomplete = createIncident({ isInspectionIncomplete: true });
const explained = createIncident({ observations: [{ rule: 'error', fact: 'It wrote: `x`' }] });

/** Lets ten collections pass. Each attempt gets the next result, and the last one repeats. */
async function follow(reported: readonly Incident[], ...results: (readonly Incident[] | undefined)[]) {
  const lines: string[] = [];
  const batches: number[] = [];
  const explainer = createLateExplainer({
    inspect: async (ids) => results[Math.min(batches.push(ids.size), results.length) - 1],
    onExplained: (incident) => lines.push(formatIncidentUpdate({ change: 'explained', incident }, createStyle(false))),
  });
  for (const incident of reported) explainer.add(incident);
  for (let i = 0; i < 10; i++) await Promise.all([explainer.retry(), explainer.retry()]);
  return { lines, batches };
}

it('prints a late explanation once, with its app', async () => {
  expect(await follow([incomplete], undefined, [incomplete], [explained])).toEqual({
    lines: ['→ /web: GET / returned 500 (see above)\n  It wrote: `x`'],
    batches: [1, 1, 1],
  });
});

it('gives up after three attempts, and says where the output is', async () => {
  expect(await follow([incomplete], [incomplete])).toEqual({
    lines: [expect.stringContaining("didn't finish. `devcluster logs /web` shows its output.")],
    batches: [1, 1, 1],
  });
});

it("prints a crash's error that Marathon has fetched late", async () => {
  const crash = createIncident({ kind: 'ended', line: 'x', sentence: 'exited with 1: `x`' });
  expect((await follow([incomplete], [crash])).lines).toEqual(['→ /web: exited with 1: `x` (see above)']);
});

it.each([
  ['was inspected in time', createIncident(), [explained]],
  ['has no explanation', incomplete, [createIncident()]],
  ['has nothing new', { ...explained, ...incomplete }, [explained]],
  ['is gone', incomplete, []],
])('prints nothing for an incident that %s', async (_, reported, result) => {
  expect((await follow([reported], result)).lines).toEqual([]);
});

it('explains many incidents, thirty at a time', async () => {
  const multiply = (incident: Incident) => Array.from({ length: 65 }, (_, i) => ({ ...incident, id: String(i) }));
  const { lines, batches } = await follow(multiply(incomplete), multiply(explained));
  expect([lines.length, batches]).toEqual([65, [30, 30, 5]]);
});
