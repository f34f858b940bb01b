import { expect, it, onTestFinished, vi } from 'vitest';
import type { Context } from '../../../../src/cli/commands.ts';
import { printHistory } from '../../../../src/cli/events/past-events.ts';
import { createStyle } from '../../../../src/cli/terminal/style.ts';
import { buildDestination } from '../../../support/builders.ts';

const at = (second: number) => `2020-01-01T00:00:0${second}.000Z`;
const fields = { app: '/web', version: at(0), revision: 1 };
const crash = (id: number, second: number) => ({ ...fields, id, type: 'crash', message: 'ended', at: at(second) });
const failure = { ...fields, id: 1, type: 'deployment', failure: 'ended', at: at(0) };

/** Follows a history that grows by these batches. @returns the type and time of each printed entry */
async function follow(json: boolean, ...batches: object[][]) {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] }).setTimerTickMode('nextTimerAsync');
  onTestFinished(() => void vi.useRealTimers());
  const stop = new AbortController();
  const activity = async () => {
    if (batches.length === 1) stop.abort();
    return { entries: batches.shift() };
  };
  const printed: string[][] = [];
  const event = (entry: { type: string; at: string }) => printed.push([entry.type, entry.at]);
  const context = {
    output: { json, style: createStyle(false), event },
    options: { follow: true },
    signal: stop.signal,
  };
  await printHistory(context as unknown as Context<'events'>, buildDestination({ marathon: { activity } }), {});
  return printed;
}

it('dates a failed deployment by a crash that was printed before', async () => {
  expect((await follow(false, [crash(2, 5)], [], [failure])).at(-1)).toEqual(['deployment', at(5)]);
});

it('keeps the order and the times of the entries for --json', async () => {
  expect(await follow(true, [failure, crash(2, 5)])).toEqual([
    ['deployment', at(0)],
    ['crash', at(5)],
  ]);
});
