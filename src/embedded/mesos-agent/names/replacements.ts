/** Writes the versions of resolv.conf, hosts and nsswitch.conf that view.ts mounts for tasks. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { TaskNames } from '../../../protocols/mesos/task-names.ts';
import { systemCode } from '../../../support/errors.ts';
import type { LaidFile } from '../../../support/file-view.ts';
import { overwriteText } from '../../../support/files.ts';
import { nsswitchConf, resolvConf } from './files.ts';

const machine = {
  resolvConf: '/etc/resolv.conf',
  hosts: '/etc/hosts',
  nsswitch: '/etc/nsswitch.conf',
  /**
   * This folder is hidden, since through nscd's socket the resolver would query a daemon that doesn't know the cluster.
   */
  nscd: '/var/run/nscd',
};

/** A file that tasks may see instead of one of the machine's files in /etc. */
export interface Replacement extends LaidFile {
  /** Whether the file has to be mounted at the moment. */
  needed: boolean;
}

/** The files whose changes require writing or mounting the replacements again. */
export function inputsOf(names: TaskNames): string[] {
  if ('hostsFile' in names) return [machine.hosts, machine.nsswitch];
  const fallback = fallbackOf(names);
  return [machine.resolvConf, machine.hosts, machine.nsswitch, ...(fallback === undefined ? [] : [fallback])];
}

/** Nothing can be mounted over a missing resolv.conf, so meanwhile tasks get the cluster's addresses in /etc/hosts. */
function fallbackOf({ fallbackHosts }: { fallbackHosts?: string | undefined }): string | undefined {
  return existsSync(machine.resolvConf) ? undefined : fallbackHosts;
}

/**
 * Writes the replacements in place, since they may be mounted already.
 * @returns always the same files for the same `names`
 */
export function writeReplacements(names: TaskNames, folder: string): Replacement[] {
  const nscd = join(folder, 'nscd');
  mkdirSync(nscd, { recursive: true });
  const write = (name: string, target: string, text: string, needed: boolean): Replacement => {
    const source = join(folder, name);
    overwriteText(source, text);
    return { source, target, needed: needed && existsSync(target) };
  };
  const nsswitch = textOf(machine.nsswitch);
  const changed = nsswitchConf(nsswitch);
  const common = [
    write('nsswitch.conf', machine.nsswitch, changed ?? nsswitch, changed !== undefined),
    { source: nscd, target: machine.nscd, needed: existsSync(machine.nscd) },
  ];
  if ('hostsFile' in names) return [sharedHosts(names.hostsFile), ...common];
  const fallback = fallbackOf(names);
  const hosts = textOf(machine.hosts) + (fallback === undefined ? '' : textOf(fallback));
  return [
    write('resolv.conf', machine.resolvConf, resolvConf(textOf(machine.resolvConf), names.nameservers), true),
    write('hosts', machine.hosts, hosts, fallback !== undefined),
    ...common,
  ];
}

/** Mesos-DNS writes the shared hosts file. Until it does, the file is a copy of the machine's. */
function sharedHosts(source: string): Replacement {
  if (!existsSync(source)) {
    mkdirSync(dirname(source), { recursive: true });
    writeFileSync(source, textOf(machine.hosts), { mode: 0o644 });
  }
  return { source, target: machine.hosts, needed: existsSync(machine.hosts) };
}

/** Reads a file. Like the system's resolver, it treats a missing or forbidden file as empty. */
function textOf(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    if (['ENOENT', 'ENOTDIR', 'ELOOP', 'EACCES'].includes(systemCode(error) ?? '')) return '';
    throw error;
  }
}
