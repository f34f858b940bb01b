import { readFileSync, statSync } from 'node:fs';
import type { TaskNameResolution } from '../../protocols/mesos/task-name-resolution.ts';
import { messageOf } from '../../support/errors.ts';
import { overwriteText } from '../../support/files/file-io.ts';
import type { Logger } from '../../support/logging/logger.ts';
import type { Records } from './generator.ts';

const machineFile = '/etc/hosts';

/** The machine's entries, then an address and a name on each line. Source: hosts(5). */
export function formatHostsFile(machine: string, { A, AAAA }: Pick<Records, 'A' | 'AAAA'>): string {
  const lines = [A, AAAA].flatMap((records) =>
    [...records].flatMap(([name, addresses]) => [...addresses].map((address) => `${address} ${name.slice(0, -1)}`)),
  );
  return [machine.trimEnd(), '# Names of the cluster, by its Mesos-DNS', ...lines, ''].join('\n');
}

/**
 * Writes a file with all addresses, for programs that can't use another DNS port than 53.
 * @returns a function that updates it; it only writes if something has changed
 */
export function createHostsFile(path: string, log: Logger): (records: Records) => void {
  let written: { records: Records; changedMs: number } | undefined;
  return (records) => {
    try {
      const changedMs = statSync(machineFile, { throwIfNoEntry: false })?.mtimeMs ?? 0;
      if (written?.records === records && written.changedMs === changedMs) return;
      overwriteText(path, formatHostsFile(changedMs === 0 ? '' : readFileSync(machineFile, 'utf8'), records));
      written = { records, changedMs };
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
  let written: Records | undefined;
  return (records) => {
    if (written === records) return;
    try {
      overwriteText(path, formatHostsFile('', records));
      written = records;
    } catch (error) {
      log.warn("the names for tasks can't be written", { path, error: messageOf(error) });
    }
  };
}

/** @returns a function that updates the hosts file of the node's tasks, if they have one */
export function createHostsWriter(names: TaskNameResolution | undefined, log: Logger): (records: Records) => void {
  if (names && 'hostsFile' in names) return createHostsFile(names.hostsFile, log);
  return names?.fallbackHosts === undefined ? () => {} : createFallbackHosts(names.fallbackHosts, log);
}
