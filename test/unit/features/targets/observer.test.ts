import { EventEmitter, on } from 'node:events';
import { setImmediate } from 'node:timers/promises';
import { expect, it, vi } from 'vitest';
import { createObserver } from '../../../../src/features/targets/internal/observer.ts';
import { buildMarathonClient } from '../../../support/builders.ts';
import { holdTimeouts } from '../../../support/fake-time.ts';

const attached = { eventType: 'event_stream_attached' };

function setUp() {
  const source = new EventEmitter();
  const streams: AbortSignal[] = [];
  const reads: PromiseWithResolvers<string[]>[] = [];
  const marathon = buildMarathonClient({
    async *events(signal: AbortSignal) {
      streams.push(signal);
      const events = on(source, 'event', { signal, close: ['end'] });
      yield attached;
      for await (const [event] of events) yield event;
    },
    appsWithTasks: () => reads[reads.push(Promise.withResolvers()) - 1]!.promise,
  });
  const observer = createObserver(marathon);
  const follow = () => {
    const stop = new AbortController();
    return { stop, events: Array.fromAsync(observer.events(stop.signal)) };
  };
  return { observer, source, streams, reads, follow };
}

it('answers a call only with a read that began after it, and shares that read', async () => {
  holdTimeouts();
  const { observer, reads } = setUp();
  const first = observer.appsWithTasks();
  await setImmediate();
  const later = [observer.appsWithTasks(), observer.appsWithTasks()];
  await setImmediate();
  expect(reads).toHaveLength(1);
  reads[0]!.reject(new Error('no leader'));
  await expect(first).rejects.toThrow('no leader');
  await setImmediate();
  reads[1]!.resolve(['new']);
  expect(await Promise.all(later)).toEqual([['new'], ['new']]);
  expect(reads).toHaveLength(2);
});

it("doesn't let a read that hangs hold up the next one", async () => {
  holdTimeouts();
  const { observer, reads } = setUp();
  void observer.appsWithTasks();
  await setImmediate();
  void observer.appsWithTasks();
  await vi.runAllTimersAsync();
  expect(reads).toHaveLength(2);
});

it('gives each reader the confirmation and the later events of one stream, which the last one closes', async () => {
  const { source, streams, follow } = setUp();
  const first = follow();
  await setImmediate();
  source.emit('event', 'one');
  await setImmediate();
  const second = follow();
  await setImmediate();
  first.stop.abort();
  expect(await first.events).toEqual([attached, 'one']);
  source.emit('event', 'two');
  await setImmediate();
  expect(streams.map(({ aborted }) => aborted)).toEqual([false]);
  second.stop.abort();
  expect(await second.events).toEqual([attached, 'two']);
  expect(streams.map(({ aborted }) => aborted)).toEqual([true]);
});

it('passes an error to all readers, and opens a new stream for the next one', async () => {
  const { source, streams, follow } = setUp();
  const readers = [follow(), follow()];
  await setImmediate();
  source.emit('error', new Error('reset'));
  expect(await Promise.allSettled(readers.map(({ events }) => events))).toMatchObject([
    { reason: { message: 'reset' } },
    { reason: { message: 'reset' } },
  ]);
  const next = follow();
  await setImmediate();
  source.emit('end');
  expect(await next.events).toEqual([attached]);
  expect(streams).toHaveLength(2);
});
