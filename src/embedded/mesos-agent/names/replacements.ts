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
  /** Through its socket the resolver would ask a daemon outside, which doesn't know the cluster. */
  nscd: '/var/run/nscd',
};

/** What tasks may see in place of one of the machine's files. */
export interface Replacement extends LaidFile {
  /** Whether it is to be mounted now. */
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

/** Mesos-DNS writes it, but perhaps later. */
function sharedHosts(source: string): Replacement {
  if (!existsSync(source)) {
    mkdirSync(dirname(source), { recursive: true });
    writeFileSync(source, textOf(machine.hosts), { mode: 0o644 });
  }
  return { source, target: machine.hosts, needed: existsSync(machine.hosts) };
}

/** Like the system's resolver, takes a file that is missing or forbidden for an empty one. */
function textOf(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    if (['ENOENT', 'ENOTDIR', 'ELOOP', 'EACCES'].includes(systemCode(error) ?? '')) return '';
    throw error;
  }
}
