import { readFile } from 'node:fs/promises';
import { setImmediate } from 'node:timers/promises';
import type { Endpoint } from '../../support/network.ts';
import { findSockets, rowKey, type SocketOwner, type SocketTable, socketTables } from './socket-table.ts';

/** Finds the socket at the other end of a local connection; undefined if there is none (any more). */
export type SocketLookup = (local: Endpoint, remote: Endpoint) => Promise<SocketOwner | undefined>;

interface Question {
  local: Endpoint;
  remote: Endpoint;
  answer(owner: SocketOwner | undefined): void;
}

/**
 * Looks up sockets in the tables of /proc/net. A read of a table always takes milliseconds, so all waiting lookups
 * share one. A new lookup doesn't use a read that is already running, since that read may have passed its row.
 * @param readTable the text of a table; a rejection counts as an empty one
 */
export function createSocketLookup(readTable: (table: SocketTable) => Promise<string> = readSystemTable): SocketLookup {
  let waiting: Question[] = [];
  let looking = false;

  const look = async () => {
    looking = true;
    while (waiting.length > 0) {
      // Simultaneous connections are reported one after the other, so wait until all of them are in the batch.
      await setImmediate();
      const asked = waiting;
      waiting = [];
      await answerAll(asked, readTable);
    }
    looking = false;
  };

  return (local, remote) =>
    new Promise((answer) => {
      waiting.push({ local, remote, answer });
      if (!looking) void look();
    });
}

async function answerAll(asked: readonly Question[], readTable: (table: SocketTable) => Promise<string>) {
  let open = asked;
  // Each table is read up to twice, since the system may skip a row when others near it disappear during the read.
  for (const table of [...socketTables, ...socketTables]) {
    if (open.length === 0) return;
    const keyed = open.map((question) => ({ question, key: rowKey(table, question.remote, question.local) }));
    const owners = findSockets(await readTable(table).catch(() => ''), new Set(keyed.map(({ key }) => key)));
    open = keyed.flatMap(({ question, key }) => {
      const owner = owners.get(key);
      if (!owner) return [question];
      question.answer(owner);
      return [];
    });
  }
  for (const question of open) question.answer(undefined);
}

export function readSystemTable(table: SocketTable): Promise<string> {
  return readFile(`/proc/net/${table}`, 'latin1');
}
