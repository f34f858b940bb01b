import { readFileSync, statSync } from 'node:fs';
import type { TaskNameResolution } from '#protocols/mesos/task-name-resolution';
import { messageOf } from '#support/errors';
import { overwriteText } from '#support/files/file-io';
import type { Logger } from '#support/logging/logger';
import type { Records } from './generator.ts';

const machineHostsFile = '/etc/hosts';

/** The machine's entries, then an address and a name on each line. Source: hosts(5). */
export function formatHostsFile(machineEntries: string, { A, AAAA }: Pick<Records, 'A' | 'AAAA'>): string {
  const lines = [A, AAAA].flatMap((records) =>
    [...records]
      .filter(([name]) => !name.includes('*'))
      .flatMap(([name, addresses]) => [...addresses].map((address) => `${address} ${name.slice(0, -1)}`)),
  );
  return [machineEntries.trimEnd(), '# Names of the cluster, by its Mesos-DNS', ...lines, ''].join('\n');
}

/**
 * Writes a file with all addresses, for programs that can't use another DNS port than 53.
 * @returns a function that updates it; it only writes if something has changed
 */
export function createHostsFile(path: string, log: Logger): (records: Records) => void {
  let lastWritten: { records: Records; changedMs: number } | undefined;
  return (records) => {
    try {
      const changedMs = statSync(machineHostsFile, { throwIfNoEntry: false })?.mtimeMs ?? 0;
      if (lastWritten?.records === records && lastWritten.changedMs === changedMs) return;
      overwriteText(path, formatHostsFile(changedMs === 0 ? '' : readFileSync(machineHostsFile, 'utf8'), records));
      lastWritten = { records, changedMs };
    } catch (error) {
      log.warn("the names for tasks can't be written", { path, error: messageOf(error) });
    }
  };
}

/**
 * Like `createHostsFile`, but writes only the cluster's addresses. The agent adds the machine's entries if it uses the
 * file.
 */
function createFallbackHosts(path: string, log: Logger): (records: Records) => void {
  let lastWritten: Records | undefined;
  return (records) => {
    if (lastWritten === records) return;
    try {
      overwriteText(path, formatHostsFile('', records));
      lastWritten = records;
    } catch (error) {
      log.warn("the names for tasks can't be written", { path, error: messageOf(error) });
    }
  };
}

/** @returns a function that updates the hosts file of the node's tasks, if they have one */
export function createHostsWriter(resolution: TaskNameResolution | undefined, log: Logger): (records: Records) => void {
  if (resolution && 'hostsFile' in resolution) return createHostsFile(resolution.hostsFile, log);
  return resolution?.fallbackHosts === undefined ? () => {} : createFallbackHosts(resolution.fallbackHosts, log);
}
