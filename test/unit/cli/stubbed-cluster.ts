// Runs commands to their end against a recorded cluster whose HTTP services and published ports are all one stub server.
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { onTestFinished, vi } from 'vitest';
import { DevclusterError } from '#support/errors';
import { runCli } from '../../../src/cli/run-cli.ts';
import type { PlannedRecord } from '../../../src/cluster/state/record.ts';
import { startStubServer } from '../../support/stub-server.ts';
import { type Project, recordCluster } from './recorded-cluster.ts';

/** The JSON of each path, or a function of the query that returns it. A test may change it while a command runs. */
export type Responses = Record<string, unknown>;

const idleCluster: Responses = {
  '/health': {},
  '/v2/apps': { apps: [] },
  '/v2/pods/::status': [],
  '/v2/queue': { queue: [] },
  '/v2/deployments': [],
};

export function respondWith(responses: Responses) {
  return (path: string, _method?: string, query = new URLSearchParams()) => {
    const response = responses[path] ?? idleCluster[path];
    const json = typeof response === 'function' ? response(query) : response;
    return json === undefined ? { status: 404, json: { message: 'Not found' } } : { json };
  };
}

/** Records a cluster whose services are all at this URL. */
export async function recordClusterAt(project: Project, url: string, edit?: (record: PlannedRecord) => void) {
  const port = Number(new URL(url).port);
  let edited!: PlannedRecord;
  await recordCluster(project, url, (record) => {
    for (const { allocation, units } of record.plan.nodes) {
      for (const address of Object.values(allocation.published)) Object.assign(address, { host: '127.0.0.1', port });
      for (const { probe } of units.flatMap(({ services }) => services))
        if ('port' in (probe as object)) Object.assign(probe as object, { host: '127.0.0.1', port });
    }
    edit?.(record);
    edited = record;
  });
  return { record: edited, plan: edited.plan, port };
}

export async function stubCluster(project: Project, responses: Responses = {}, edit?: (record: PlannedRecord) => void) {
  return recordClusterAt(project, await startStubServer(respondWith(responses)), edit);
}

interface RunOptions {
  isTerminal?: boolean;
  /** Gets all the output so far after each write, and a function that does what Ctrl-C or another signal does. */
  onOutput?: (output: { stdout: string; stderr: string }, interrupt: (signal?: string) => void) => void;
  /** Is told whether the command gets time to clean up, or its process would exit at once. */
  onInterrupt?: (cleansUp: boolean) => void;
}

export async function runCommand({ cwd, env }: Project, args: string[], options: RunOptions = {}) {
  const { isTerminal, onOutput, onInterrupt } = options;
  const abort = new AbortController();
  const interrupt = (signal?: string) =>
    abort.abort(
      new DevclusterError('interrupted', 'INTERRUPTED', 'Interrupted', signal ? { details: { signal } } : {}),
    );
  onTestFinished(() => interrupt());
  const output = { stdout: '', stderr: '' };
  const writeTo = (name: keyof typeof output) => (text: string) => {
    output[name] += text;
    onOutput?.(output, interrupt);
  };
  const code = await runCli(args, {
    programName: 'devcluster',
    cwd,
    env,
    stdout: { write: writeTo('stdout'), ...(isTerminal && { isTTY: true, columns: 200 }) },
    stderr: { write: writeTo('stderr') },
    setCommandAdapter() {},
    handleInterrupts({ cleansUp }) {
      abort.signal.addEventListener('abort', () => onInterrupt?.(cleansUp()));
      return abort.signal;
    },
  });
  return { code, ...output };
}

/** Makes one of the process's streams a terminal, or none, until the test ends. */
export function setTerminal(stream: NodeJS.ReadStream | NodeJS.WriteStream, isTTY: boolean): void {
  const before = stream.isTTY;
  stream.isTTY = isTTY;
  onTestFinished(() => {
    stream.isTTY = before;
  });
}

/** Makes this process the foreground job of a terminal, or else a background job. */
export function enterForeground(isForeground = true): void {
  setTerminal(process.stderr, true);
  const { readFileSync } = fs;
  const spy = vi
    .spyOn(fs, 'readFileSync')
    .mockImplementation((path, options) =>
      path === `/proc/${process.pid}/task/${process.pid}/stat`
        ? `7 (node) R 1 7 7 34816 ${isForeground ? 7 : 8}`
        : readFileSync(path, options),
    );
  syncBuiltinESMExports();
  onTestFinished(() => {
    spy.mockRestore();
    syncBuiltinESMExports();
  });
}

/** Runs a command, and presses Ctrl-C if it offers that. */
export const runCautiously = (project: Project, ...args: string[]) =>
  runCommand(project, args, { onOutput: ({ stderr }, interrupt) => stderr.includes('press Ctrl-C') && interrupt() });

export const appVersion = '2020-01-01T00:00:00.000Z';

export const runningTask = (id: string, fields: object = {}) => ({
  id,
  host: '127.9.9.1',
  ports: [31000],
  state: 'TASK_RUNNING',
  slaveId: 'agent-1',
  version: appVersion,
  healthCheckResults: [],
  ...fields,
});

/** An app with one running task, as Marathon reports it. */
export const runningApp = (id: string, fields: object = {}) => ({
  id,
  cmd: 'serve',
  cpus: 0.1,
  mem: 32,
  disk: 0,
  gpus: 0,
  labels: {},
  networks: [{ mode: 'host' }],
  instances: 1,
  version: appVersion,
  versionInfo: { lastConfigChangeAt: appVersion, lastScalingAt: appVersion },
  portDefinitions: [{ port: 10000, protocol: 'tcp' }],
  tasksRunning: 1,
  tasks: [runningTask(`${id.slice(1)}.1`)],
  ...fields,
});

export const virtualHost = { labels: { HAPROXY_GROUP: 'external', HAPROXY_0_VHOST: 'shop.example' } };
