// A scenario's git repository, in which it edits files and runs the commands of one build.
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { readOutput, runProgram } from '../programs.mjs';
import { maskValue } from './masks.mjs';
import { fetchApps, observeApps, observeFiles, observePushes } from './observers.mjs';
import { provideCluster, provideRegistry } from './testbeds.mjs';

/** Defines an app whose task copies a file when it starts. The copy tells which code the task runs. */
export function defineApp(id, codeFile, fields) {
  const cmd = `cat ${codeFile} >$MESOS_SANDBOX/running 2>&1; exec sleep 9999`;
  return { id, cmd, cpus: 0.1, mem: 32, taskKillGracePeriodSeconds: 0, ...fields };
}

const printRunningCode = 'until [ -s $MESOS_SANDBOX/running ]; do sleep 0.1; done; cat $MESOS_SANDBOX/running';

/** Git must not pack objects in the background, since some images contain `.git`. */
const gitOptions = ['user.name=Ann', 'user.email=ann@example.com', 'maintenance.auto=false'].flatMap((setting) => [
  '-c',
  setting,
]);

/** Resolves to what a scenario's `run` gets. The observations of its commands are added to `steps`. */
export async function createProject(scenario, testbed, steps) {
  const project = await prepareProject(scenario, testbed);
  const { folder, env } = project;
  const git = (line) => readOutput('git', [...gitOptions, ...line.split(' ')], { cwd: folder, env });
  await git('init --initial-branch main');
  return {
    baseImage: testbed.baseImage,
    marathon: project.cluster?.marathon,
    registry: project.registry,
    git,
    /** Resolves to a command's JSON, without observing it. */
    readJson: async (line) => JSON.parse(await runDevcluster(project, [...line.split(' '), '--json'], readOutput)),
    write: (files) => writeFiles(folder, files),
    async commit(subject, files = {}) {
      writeFiles(folder, files);
      await git('add --all');
      await git(`commit --allow-empty --message ${subject}`);
      const hash = await git('rev-parse HEAD');
      project.commits[hash] = subject;
      return hash;
    },
    /**
     * Runs and observes a command line, and resolves to its JSON. A comment after ` # ` tells steps with the same command
     * apart. A step whose line depends on the build needs a `name`.
     */
    async devcluster(line, { fails = false, name = maskValue(line, project) } = {}) {
      if (steps[name]) throw new Error(`two steps are named '${name}'`);
      const { stderr, ...observed } = await observeCommand(project, line.split(' # ')[0].split(' '));
      steps[name] = maskValue(observed, project);
      // Otherwise a scenario that fails alike on both builds would pass.
      if (observed.exitCode !== 0 && !fails)
        throw new Error(
          `${name} has ended with ${observed.exitCode}\n${observed.stdout ?? JSON.stringify(observed.json)}\n${stderr}`,
        );
      return observed.json;
    },
  };
}

async function prepareProject({ runtime, needsRegistry, apps = [] }, testbed) {
  const { id, home, program } = testbed;
  const parent = mkdtempSync(join(home, 'project-'));
  // The folder's name becomes a part of the images' names.
  const folder = join(parent, id);
  mkdirSync(folder);
  const cluster = runtime && (await provideCluster(testbed, runtime));
  const registry = needsRegistry && (await provideRegistry(testbed, parent));
  const env = { ...testbed.env, DEVCLUSTER_NAME: cluster?.name ?? id };
  const names = { [folder]: '<project>', [home]: '<home>', [id]: '<id>', [dirname(dirname(program))]: '<build>' };
  if (registry) names[registry] = '<registry>';
  const project = { testbed, folder, env, cluster, registry, apps, names, commits: {}, codeByTasks: {} };
  if (cluster) await removeApps(project);
  return project;
}

function runDevcluster({ testbed, folder, env }, args, run = runProgram) {
  testbed.shared.signal.throwIfAborted();
  return run(process.execPath, [testbed.program, ...args], { cwd: folder, env });
}

/** Scenarios share a cluster, and must not see each other's apps. */
async function removeApps(project) {
  for (const id of (await fetchApps(project.cluster.marathon)).keys())
    await runDevcluster(project, ['remove', id, '--force', '--yes'], readOutput);
}

function writeFiles(folder, files) {
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), `${typeof content === 'string' ? content : JSON.stringify(content)}\n`);
  }
}

async function observeCommand(project, args) {
  const { folder, cluster, registry, apps } = project;
  const observers = [observeFiles(folder)];
  if (apps.length > 0)
    observers.push(await observeApps(cluster.marathon, apps, (id, tasks) => readCode(project, id, tasks)));
  if (registry) observers.push(await observePushes(registry));
  const { exitCode, stdout, stderr } = await runDevcluster(project, args);
  const observed = { exitCode, stderr, ...(args.includes('--json') ? parseOutput(stdout) : { stdout }) };
  for (const observe of observers) Object.assign(observed, await observe());
  return observed;
}

function parseOutput(stdout) {
  try {
    return { json: JSON.parse(stdout) };
  } catch {
    return { stdout };
  }
}

function readCode(project, id, tasks) {
  const args = ['exec', `app:${id}`, '--', 'sh', '-c', printRunningCode];
  project.codeByTasks[tasks.join()] ??= runDevcluster(project, args, readOutput);
  return project.codeByTasks[tasks.join()];
}
