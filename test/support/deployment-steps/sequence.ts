// The state of one sequence of steps, and how it follows what runs.
import type { Result } from '../../integration/shell.ts';
import { type Kind, listObservedKinds, type Running } from './model.ts';
import { type Definition, type Project, readFile, readSettings } from './project.ts';

/** The Marathon that a sequence runs against. It has no apps at first. */
export interface Backend {
  isTarget: boolean;
  /** Runs a command in the project's folder. */
  run(args: string[], onOutput?: (text: string) => void): Promise<Result>;
  /** Returns how often the job of /web has run since the last call, if the project has that job. */
  takeJobCount?: (() => number) | undefined;
  /** Returns the JSON at one of Marathon's paths. */
  fetchJson(path: string): Promise<unknown>;
  /** Returns the content of the image with which a task was launched. */
  readImageCode?(taskId: string): string;
}

export type Workloads = ReadonlyMap<string, Running>;

export interface Sequence {
  project: Project;
  backend: Backend;
  running: Workloads;
  /** The steps so far, each followed by its faults. */
  log: string[];
  faults: string[];
  /** The states of its files that the app of `folder/` may be labelled with, or has launched tasks from since. */
  folderStates: Set<string>;
  /** The state of git in which a deployment last created or replaced each app. */
  gitStates: Map<string, string>;
}

type App = Definition & { version: string; tasks: { id: string; state: string }[] };
type Pod = { spec: Omit<App, 'tasks'>; instances: { containers: { containerId: string; status: string }[] }[] };

export function reportFault({ log, faults }: Sequence, fault: string): void {
  faults.push(fault);
  log.push(`  ✖ ${fault}`);
}

/** Runs a command, and returns its JSON. @param toleratedCodes errors that the state of the apps may justify */
export async function runCommand<T>({ backend }: Sequence, args: string[], toleratedCodes: string[] = []): Promise<T> {
  const { code, stdout, stderr } = await backend.run([...args, '--json']);
  if (code !== 0 && !toleratedCodes.includes(JSON.parse(stdout).error?.code))
    throw new Error(`${args.join(' ')} exited with ${code}: ${stdout}${stderr}`);
  return JSON.parse(stdout);
}

/** The app also depends on the top README, whereas the other texts are in other apps' folders. */
export function readFolderState(project: Project): string {
  return ['folder/code', 'README'].map((file) => readFile(project, file)).join();
}

/** Reads what runs after a command. @returns what ran before it */
export async function refreshRunning(sequence: Sequence): Promise<Workloads> {
  const { backend, running: before } = sequence;
  const { apps } = (await backend.fetchJson('/v2/apps?embed=apps.tasks')) as { apps: App[] };
  const pods = (await backend.fetchJson('/v2/pods/::status')) as Pod[];
  const podsAsApps = pods.map(({ spec, instances }) => ({
    ...spec,
    tasks: instances.flatMap((each) => each.containers).map((each) => ({ id: each.containerId, state: each.status })),
  }));
  const toRunning = (app: App): Running => {
    const ids = app.tasks.filter(({ state }) => state === 'TASK_RUNNING').map(({ id }) => id);
    const readCode = (id: string) => before.get(app.id)?.tasks.get(id) ?? recordLaunch(sequence, app.id, id);
    return { ...readSettings(app), version: app.version, tasks: new Map(ids.map((id) => [id, readCode(id)])) };
  };
  sequence.running = new Map([...apps, ...podsAsApps].map((app) => [app.id, toRunning(app)]));
  return before;
}

/** No file changes during a command, so a new task was launched from the present files. @returns the task's code */
function recordLaunch({ project, backend, folderStates }: Sequence, appId: string, taskId: string): string | undefined {
  if (appId === '/image') return backend.readImageCode!(taskId);
  if (appId !== '/folder') return undefined;
  folderStates.add(readFolderState(project));
  return readFile(project, 'folder/code');
}

/** Compares the task ids with the expected actions. An app without an entry must keep its tasks. */
export function checkTasks(
  sequence: Sequence,
  before: Workloads,
  subject: string,
  expected: Map<string, Kind[]>,
): void {
  for (const id of new Set([...before.keys(), ...sequence.running.keys(), ...expected.keys()])) {
    const kinds = expected.get(id) ?? ['keep'];
    const observed = listObservedKinds(before.get(id), sequence.running.get(id));
    if (observed.some((kind) => kinds.includes(kind))) continue;
    const outcome = observed.join(' or ') || 'a partial replacement';
    reportFault(sequence, `${id}: ${subject} ${kinds.join(' or ')}, but the tasks show ${outcome}`);
  }
}

export function checkJobRuns(sequence: Sequence, allowedCounts: number[]): void {
  const count = sequence.backend.takeJobCount?.();
  if (count !== undefined && !allowedCounts.includes(count))
    reportFault(sequence, `the job has run ${count} times, not ${allowedCounts.join(' or ')}`);
}

/** Lists how often the job may have run in a deployment of /web. It must precede any change of that app. */
export function listAllowedJobCounts({ running }: Sequence, before: Workloads): number[] {
  return listObservedKinds(before.get('/web'), running.get('/web')).includes('keep') ? [0, 1] : [1];
}
