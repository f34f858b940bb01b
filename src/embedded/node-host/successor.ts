import { spawn } from 'node:child_process';
import { closeSync, existsSync, openSync } from 'node:fs';
import { deflateSync, inflateSync } from 'node:zlib';
import type { Component } from '../../protocols/components.ts';
import type { Crash, HostSpec } from '../../protocols/control.ts';
import { writeHostRecord } from '../../protocols/host-record.ts';
import { valueOr } from '../../support/errors.ts';
import { identify } from '../../support/process.ts';

/** What commands have changed in a running node. */
export interface NodeState {
  cut: readonly string[];
  /** Services that were stopped on request. */
  stopped: readonly Component[];
  /** How far the clock of apps was advanced. */
  aheadMs: number;
}

/** What a host that has crashed passes to the next one. */
export interface Handover {
  crash: Crash;
  state: NodeState | undefined;
}

/** Has the handover; no file does, since the disk may be full. It is compressed: a partition may list many ports. */
const variable = 'DEVCLUSTER_HANDOVER';

/** Enough for a child's pipes, the pid file, and for what other threads open meanwhile. */
const reservedDescriptors = 12;

/** Holds file descriptors for a crash at the limit of open files. @returns a function that frees them */
export function reserveDescriptors(): () => void {
  const held = Array.from({ length: reservedDescriptors }, () => valueOr(() => openSync('/dev/null', 'r'), [])).flat();
  return () => {
    for (const descriptor of held.splice(0)) closeSync(descriptor);
  };
}

/**
 * Starts the next host of this node, which waits until this process has ended. It is put into the pid file first, and
 * only then confirmed. So whoever kills this host either finds the next one in that file, or the next one exits.
 * @throws if it can't be started
 */
export function startSuccessor({ pidFile, controlSocket }: HostSpec, handover: Handover): void {
  const [, script = '', ...args] = process.argv;
  if (!existsSync(script)) throw new Error(`${script} is gone`);
  const child = spawn(process.execPath, [...process.execArgv, script, ...args], {
    detached: true,
    stdio: ['pipe', 'inherit', 'inherit'],
    env: { ...process.env, [variable]: deflateSync(JSON.stringify(handover)).toString('base64') },
  });
  const identity = child.pid === undefined ? undefined : identify(child.pid);
  if (!identity) throw new Error(`${process.execPath} could not be started`);
  try {
    writeHostRecord(pidFile, { ...identity, controlSocket, starting: true, crash: handover.crash });
  } catch {
    // Commands find it by its control socket.
  }
  child.stdin.write('\n');
}

/** The handover, if a host that crashed has started this process. */
export function takeHandover(): Handover | undefined {
  const value = process.env[variable];
  if (value === undefined) return undefined;
  delete process.env[variable];
  return JSON.parse(inflateSync(Buffer.from(value, 'base64')).toString('utf8')) as Handover;
}

/** Waits for the end of the host that started this one. @returns false if it was killed before it confirmed this one */
export async function isConfirmed(): Promise<boolean> {
  let confirmed = false;
  for await (const _ of process.stdin) confirmed = true;
  return confirmed;
}
