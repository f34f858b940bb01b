// Runs `deploy` and `up`, and checks them against `diff` and against the model.
import {
  type Action,
  type Circumstances,
  type Kind,
  listAllowedKinds,
  listObservedKinds,
  listPlannedKinds,
  runsOtherCode,
} from './model.ts';
import { type Desired, groupFile, type Project, readDesired, readFile } from './project.ts';
import {
  checkJobRuns,
  checkTasks,
  listAllowedJobCounts,
  readFolderState,
  refreshRunning,
  reportFault,
  runCommand,
  type Sequence,
  type Workloads,
} from './sequence.ts';

type Command = 'deploy' | 'up';
type Expectation = Desired & Circumstances;
type Change = { id: string; change: string; action: Action };

/** @param names files or the ids of apps; none stands for the whole project */
export async function checkDeployment(sequence: Sequence, command: Command, names: string[] = []): Promise<void> {
  sequence.log.push(`$ ${[command, ...names].join(' ')}`);
  const isNamed = (name: string) => names.length === 0 || names.includes(name);
  const apps = readDesired(sequence.project)
    .filter(({ id, file }) => isNamed(id) || isNamed(file))
    .map((app) => ({ ...app, ...findCircumstances(sequence, app) }));
  const members = [...sequence.running.keys()].filter((id) => id.startsWith(`${sequence.project.groupId}/`));
  // Only a target loses the database when its group lacks it.
  const removable = members.filter((id) => sequence.backend.isTarget || !id.endsWith('/db'));
  const allowed = new Map<string, Kind[]>(isNamed(groupFile) ? removable.map((id) => [id, ['remove']]) : []);
  for (const app of apps) allowed.set(app.id, listAllowedKinds(app, sequence.running.get(app.id)));

  const plan = await fetchPlan(sequence, names);
  await runCommand(sequence, [command, ...names]);
  const before = await refreshRunning(sequence);
  checkPlan(sequence, before, plan);
  checkTasks(sequence, before, 'the changes need', allowed);
  for (const app of apps) {
    checkOutcome(sequence, app);
    recordDeployment(sequence, before, app);
  }
  checkJobRuns(sequence, allowed.has('/web') ? listAllowedJobCounts(sequence, before) : [0]);
  await checkSecondRun(sequence, command, names);
  // The database is deployed after the job, and its new volume makes the job due again.
  checkJobRuns(sequence, allowed.get(`${sequence.project.groupId}/db`)?.includes('create') ? [0, 1] : [0]);
}

async function fetchPlan(sequence: Sequence, names: string[]): Promise<Change[]> {
  const { changes } = await runCommand<{ changes: Change[] }>(sequence, ['diff', ...names]);
  return changes;
}

function findCircumstances(sequence: Sequence, app: Desired): Circumstances {
  const { project, backend, folderStates } = sequence;
  const requiredCode = app.source && readFile(project, `${app.source}/code`);
  if (app.source !== 'folder') return { requiredCode, mayReplace: backend.isTarget && isNewlyCommitted(sequence, app) };
  const hasOtherFiles = [...folderStates].some((state) => state !== readFolderState(project));
  return { requiredCode, mayReplace: hasOtherFiles };
}

/** A target can only record the commit of a changed definition in its labels, which replaces the tasks. */
function isNewlyCommitted({ project, running, gitStates }: Sequence, app: Desired): boolean {
  const { instances, healthCapacity } = running.get(app.id) ?? app;
  if (instances === app.instances && healthCapacity === app.healthCapacity) return false;
  return project.git('status', '--porcelain', app.file) === '' && gitStates.get(app.id) !== readGitState(project);
}

function readGitState({ git }: Project): string {
  return git('status', '--porcelain=2', '--branch', 'definitions').replace(/^# branch\.head .*/m, '');
}

function checkPlan(sequence: Sequence, before: Workloads, plan: Change[]): void {
  checkTasks(sequence, before, 'diff says', new Map(plan.map(({ id, action }) => [id, listPlannedKinds(action)])));
  for (const { id, action } of plan) {
    const planned = `${action.instances.before} → ${action.instances.after}`;
    const observed = [before, sequence.running].map((each) => each.get(id)?.tasks.size ?? 0).join(' → ');
    if (planned !== observed) reportFault(sequence, `${id}: diff says ${planned} tasks, but there were ${observed}`);
    if (action.dependsOnBuild && id !== '/image') reportFault(sequence, `${id}: diff expects a build without an image`);
    if (action.kind === 'replace' && action.reasons.length === 0) reportFault(sequence, `${id}: diff gives no reason`);
  }
}

function checkOutcome(sequence: Sequence, app: Expectation): void {
  const running = sequence.running.get(app.id);
  if (!running) return;
  const actual = { ...running, instances: running.tasks.size };
  for (const field of ['instances', 'variable', 'healthCapacity'] as const)
    if (actual[field] !== app[field])
      reportFault(sequence, `${app.id}: ${field} is ${actual[field]}, not ${app[field]}`);
  if (runsOtherCode(running, app.requiredCode))
    reportFault(sequence, `${app.id}: the tasks run the code ${[...running.tasks.values()]}, not ${app.requiredCode}`);
}

function recordDeployment(sequence: Sequence, before: Workloads, app: Expectation): void {
  const { project, backend, running } = sequence;
  const kinds = listObservedKinds(before.get(app.id), running.get(app.id));
  const hasNewLabels = kinds.every((kind) => kind === 'create' || kind === 'replace');
  if (app.source === 'folder') sequence.folderStates = new Set([readFolderState(project)]);
  if (backend.isTarget && hasNewLabels) sequence.gitStates.set(app.id, readGitState(project));
  // The tasks of a stopped app don't show whether it has got new labels.
  else if (kinds.includes('replace')) sequence.gitStates.delete(app.id);
}

async function checkSecondRun(sequence: Sequence, command: Command, names: string[]): Promise<void> {
  for (const { id, change, action } of await fetchPlan(sequence, names))
    if (change !== 'none' || action.kind !== 'keep' || action.dependsOnBuild)
      reportFault(sequence, `${id}: a second diff says ${change}, ${JSON.stringify(action)}`);
  await runCommand(sequence, [command, ...names]);
  const before = await refreshRunning(sequence);
  checkTasks(sequence, before, 'a second run must', new Map());
  for (const [id, { version }] of sequence.running)
    if (version !== before.get(id)?.version) reportFault(sequence, `${id}: a second run has made a new version`);
}
