// A clock for the timeouts of commands that run in the test's process, while their cluster runs in real time.
import http, { type ClientRequest } from 'node:http';
import { syncBuiltinESMExports } from 'node:module';
import { onTestFinished, vi } from 'vitest';
import { eventually } from '../support/eventually.ts';

/** A timer of up to this length is a pause between requests, which passes by itself. */
const maxPauseMs = 1000;
const checkIntervalMs = 20;

export interface TimeoutClock {
  /** Moves time on while no response is awaited, since the wait for a response has a timeout of its own. */
  advance(ms: number): Promise<void>;
  /** Waits until a command that polls this path has begun a new request, and has acted on its response. */
  waitForPoll(path: string): Promise<void>;
}

/** Stops `performance.now()` and all long timers until the test ends, so that only `advance` lets a timeout pass. */
export function installTimeoutClock(): TimeoutClock {
  let now = Math.ceil(performance.now());
  const requests: ClientRequest[] = [];
  const { setTimeout } = globalThis;
  const { request } = http;
  const startTimer = (run: (...args: unknown[]) => void, ms = 0, ...args: unknown[]) => {
    if (ms <= maxPauseMs) return setTimeout(run, ms, ...args);
    const due = now + ms;
    const timer = setTimeout(() => (performance.now() >= due ? run(...args) : timer.refresh()), checkIntervalMs);
    return timer;
  };
  const startRequest = (...args: Parameters<typeof request>) => {
    requests.push(request(...args));
    return requests.at(-1)!;
  };
  const spies = [
    vi.spyOn(performance, 'now').mockImplementation(() => now),
    vi.spyOn(globalThis, 'setTimeout').mockImplementation(startTimer as typeof setTimeout),
    vi.spyOn(http, 'request').mockImplementation(startRequest as typeof request),
  ];
  syncBuiltinESMExports();
  onTestFinished(() => {
    for (const spy of spies) spy.mockRestore();
    syncBuiltinESMExports();
  });
  return {
    advance: (ms) =>
      eventually(() => {
        const pending = requests.find(({ destroyed, path }) => !destroyed && !path.startsWith('/v2/events'));
        if (pending) throw new Error(`The request for ${pending.path} is still pending`);
        now += ms;
      }),
    async waitForPoll(path) {
      const first = requests.length;
      await eventually(() => {
        const polls = requests.slice(first).filter((each) => each.method === 'GET' && each.path.startsWith(path));
        if (polls.length < 2) throw new Error(`No command polls ${path}`);
      });
    },
  };
}
