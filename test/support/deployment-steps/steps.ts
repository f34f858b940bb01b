// Draws everyday steps, and checks by task ids that each command does what it should, and no more.
// DEVCLUSTER_TEST_SEED is the first seed, DEVCLUSTER_TEST_SCHEDULES the number of seeds, and DEVCLUSTER_TEST_STEPS the
// number of deployments that follow each seed's first.
import { messageOf } from '#support/errors';
import { checkDeployment } from './deployments.ts';
import type { Kind, Running } from './model.ts';
import {
  commit,
  discardEdits,
  editDefinition,
  editText,
  type Project,
  readDesired,
  switchBranch,
  toggleMember,
  values,
} from './project.ts';
import { checkSaves } from './saves.ts';
import {
  type Backend,
  checkJobRuns,
  checkTasks,
  readFolderState,
  refreshRunning,
  reportFault,
  runCommand,
  type Sequence,
} from './sequence.ts';

type AppCommand = 'scale' | 'stop' | 'start' | 'restart' | 'update' | 'rollback' | 'remove';

export function listSeeds(defaultCount: number): number[] {
  const length = Number(process.env.DEVCLUSTER_TEST_SCHEDULES ?? defaultCount);
  return Array.from({ length }, (_, i) => Number(process.env.DEVCLUSTER_TEST_SEED ?? 1) + i);
}

/** @throws an error with the seed and all steps, if any step has a fault */
export async function runRandomSteps(project: Project, backend: Backend, defaultCount = 6): Promise<void> {
  const deploymentCount = Number(process.env.DEVCLUSTER_TEST_STEPS ?? defaultCount);
  const sequence: Sequence = {
    project,
    backend,
    running: new Map(),
    log: [],
    faults: [],
    folderStates: new Set(),
    gitStates: new Map(),
  };
  try {
    await checkDeployment(
      sequence,
      backend.isTarget ? 'deploy' : project.pick(['deploy', 'up']),
      listAllFiles(sequence),
    );
    for (let i = 0; i < deploymentCount; i++) {
      for (let left = project.pick([2, 3, 4]); left > 0; left--) await project.pick(steps)(sequence);
      await deployAnyPart(sequence);
    }
    if (!backend.isTarget) await watchProject(sequence);
  } catch (error) {
    reportFault(sequence, messageOf(error));
  }
  const apps = readDesired(project).map(({ id, isPod }) => (isPod ? `${id} (pod)` : id));
  const heading = `DEVCLUSTER_TEST_SEED=${project.seed} fails, with ${apps.join(', ')}:`;
  if (sequence.faults.length > 0) throw new Error([heading, ...sequence.log].join('\n'));
}

async function watchProject(sequence: Sequence): Promise<void> {
  await checkDeployment(sequence, 'deploy');
  await checkSaves(sequence, (id) => {
    const commands: AppCommand[] = ['scale', 'stop', sequence.running.get(id)!.isPod ? 'restart' : 'update'];
    return checkAppCommand(sequence, sequence.project.pick(commands), id);
  });
}

/** A target has no project, so its files must be named. */
function listAllFiles({ project, backend }: Sequence): string[] {
  return backend.isTarget ? project.files : [];
}

function deployAnyPart(sequence: Sequence): Promise<void> {
  const { project, backend } = sequence;
  const part = project.pick(['all', 'all', 'all', 'file', ...(backend.isTarget ? [] : ['id', 'up', 'up'])]);
  if (part === 'up') return checkDeployment(sequence, 'up');
  if (part === 'all') return checkDeployment(sequence, 'deploy', listAllFiles(sequence));
  const { id, file } = project.pick(readDesired(project));
  return checkDeployment(sequence, 'deploy', [part === 'id' ? id : file]);
}

const edits: ((project: Project) => string)[] = [
  (project) => editDefinition(project, 'variable'),
  (project) => editDefinition(project, 'instances'),
  (project) => `${editDefinition(project, 'instances')}, and ${commit(project)}`,
  (project) => editDefinition(project, 'strategy'),
  editText,
  editText,
  toggleMember,
  toggleMember,
  commit,
  discardEdits,
  switchBranch,
];

const steps: ((sequence: Sequence) => unknown)[] = [
  ...edits.map((edit) => (sequence: Sequence) => sequence.log.push(edit(sequence.project))),
  ...Array.from({ length: 5 }, () => changeAnyApp),
  tryAndDiscardCode,
  tryAndDiscardCode,
];

async function changeAnyApp(sequence: Sequence): Promise<void> {
  const { project, running } = sequence;
  if (running.size === 0) return;
  const id = project.pick([...running.keys()].sort());
  const choices: AppCommand[][] = [['scale'], ['restart'], ['remove']];
  if (!sequence.backend.isTarget) choices.push(['stop'], ['stop', 'start']);
  if (!running.get(id)!.isPod) choices.push(['update'], ['rollback'], ['update', 'rollback']);
  for (const command of project.pick(choices)) await checkAppCommand(sequence, command, id);
}

/** Single steps would rarely launch a task between an edit and its reversal. */
async function tryAndDiscardCode(sequence: Sequence): Promise<void> {
  const { project, running, log } = sequence;
  if (!running.has('/folder')) return;
  log.push(editText(project, 'folder/code'));
  for (const command of project.pick<AppCommand[]>([['scale'], ['stop', 'start'], ['restart']]))
    await checkAppCommand(sequence, command, '/folder');
  log.push(discardEdits(project, 'folder/code'));
}

async function checkAppCommand(sequence: Sequence, command: AppCommand, id: string): Promise<void> {
  const { project, backend } = sequence;
  const { args = [], kinds } = drawCall(project, command, sequence.running.get(id)!);
  const words = [command === 'restart' && backend.isTarget ? 'restart-app' : command, id, ...args];
  sequence.log.push(`$ ${words.join(' ')}`);
  await runCommand(sequence, words, command === 'rollback' ? ['NO_EARLIER_VERSION', 'SOURCE_DIFFERS'] : []);
  const before = await refreshRunning(sequence);
  checkTasks(sequence, before, `${command} must`, new Map([[id, kinds]]));
  checkJobRuns(sequence, [0]);
  // A rollback restores an earlier version's labels, except that a folder's app gets those of the present files.
  if (command === 'rollback') sequence.gitStates.delete(id);
  if (id !== '/folder' || !kinds.includes('replace')) return;
  if (command === 'restart' && before.get(id)!.instances > 0) sequence.folderStates.clear();
  sequence.folderStates.add(readFolderState(project));
}

/** Returns the arguments after the app's id, and the actions that the command may take. */
function drawCall({ pick }: Project, command: AppCommand, app: Running): { args?: string[]; kinds: Kind[] } {
  switch (command) {
    case 'scale':
      return { args: [String(pick([0, 1, 2, 3].filter((count) => count !== app.instances)))], kinds: ['scale'] };
    case 'stop':
      return { kinds: [app.instances > 0 ? 'scale' : 'keep'] };
    case 'start':
      return { kinds: [app.instances > 0 ? 'keep' : 'scale'] };
    case 'restart':
      return { kinds: ['replace'] };
    case 'update':
      return { args: ['--set', `env.A=${pick(values.filter((value) => value !== app.variable))}`], kinds: ['replace'] };
    case 'rollback':
      return { kinds: ['keep', 'scale', 'replace'] };
    case 'remove':
      return { kinds: ['remove'] };
  }
}
