// Replaces the polling of each quiet file by one request to its agent, which responds when one of the files has changed.

import { fallBackTo } from '#support/ignored-errors';
import type { MesosClient } from '../../../clients/mesos.ts';
import type { StreamReader } from './stream-reader.ts';

export interface OutputWaiter {
  /** Takes over the readers that have caught up with a running task. @returns the others, which have to be polled */
  waitForIdle(readers: readonly StreamReader[]): StreamReader[];
}

interface Wait {
  readers: readonly StreamReader[];
  replaced: AbortController;
}

/** @param onChanged is called for each reader whose file has changed, and for all of an agent's if the request fails */
export function createOutputWaiter(
  mesos: Pick<MesosClient, 'waitForChanges'>,
  onChanged: (reader: StreamReader) => void,
  signal: AbortSignal,
): OutputWaiter {
  const waits = new Map<string, Wait>();
  /** The URLs of the agents that lack the route, such as those of an earlier release. */
  const polledAgents = new Set<string>();
  const canWait = ({ isIdle, isComplete, sandbox }: StreamReader) =>
    isIdle && !isComplete && !polledAgents.has(sandbox.agentUrl);
  const startWait = async (agentUrl: string, readers: readonly StreamReader[]) => {
    const replaced = new AbortController();
    waits.get(agentUrl)?.replaced.abort();
    waits.set(agentUrl, { readers, replaced });
    const stopped = AbortSignal.any([signal, replaced.signal]);
    const files = readers.map((reader) => ({ path: pathOf(reader), size: reader.offset }));
    const changed = await mesos.waitForChanges(agentUrl, files, stopped).catch(fallBackTo(readers.map(pathOf)));
    if (stopped.aborted) return;
    waits.delete(agentUrl);
    if (!changed) polledAgents.add(agentUrl);
    for (const reader of readers) if (changed?.includes(pathOf(reader)) ?? true) onChanged(reader);
  };
  return {
    waitForIdle(readers) {
      for (const [agentUrl, idle] of Map.groupBy(readers.filter(canWait), ({ sandbox }) => sandbox.agentUrl))
        if (!idle.every((reader) => waits.get(agentUrl)?.readers.includes(reader))) void startWait(agentUrl, idle);
      return readers.filter((reader) => !canWait(reader));
    },
  };
}

const pathOf = ({ sandbox, stream }: StreamReader) => `${sandbox.directory}/${stream}`;
