/** @module-tag extended */
// Runs the random steps of support/deployment-steps against the embedded Marathon, whose tasks are only records.
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, onTestFinished, vi } from 'vitest';
import { startFakeMaster, threeAgents } from '#marathon/test/conformance/fake-master';
import { startMarathon, startZooKeeper } from '#marathon/test/conformance/harness';
import { findPinnedImageId, sourceLabels } from '#protocols/marathon/source-labels';
import type { TaskInfo } from '#protocols/mesos/types';
import { noProgress } from '#support/logging/progress';
import { createClusterContext, openCluster } from '../../../src/cluster/context.ts';
import { loadConfig } from '../../../src/config/load.ts';
import { imageLabels } from '../../../src/features/builds/image.ts';
import { clusterValuesOf } from '../../../src/features/loading/cluster-values.ts';
import { deployProject, planProject } from '../../../src/features/project/deploy-project.ts';
import { loadProject } from '../../../src/features/project/project.ts';
import { createClusterDestination } from '../../../src/features/targets/destination.ts';
import { servicesOf } from '../../../src/topology/services.ts';
import { runInProcess } from '../../integration/in-process.ts';
import type { Result } from '../../integration/shell.ts';
import { deadlineMs } from '../../support/deadline.ts';
import { drawProject } from '../../support/deployment-steps/project.ts';
import type { Backend } from '../../support/deployment-steps/sequence.ts';
import { listSeeds, runRandomSteps } from '../../support/deployment-steps/steps.ts';
import { skippedWithout } from '../../support/skipped.ts';
import { type Project, useDockerRuntime } from '../../unit/cli/recorded-cluster.ts';
import { recordClusterAt } from '../../unit/cli/stubbed-cluster.ts';

/** An image consists of its context's file `code`. Each of its names is a file, and each build has a new id. */
const dockerScript = `#!/bin/sh
cd "\${0%/*}"
for last; do :; done
load() { [ -s "\${1##*:}" ] && read -r id code < "\${1##*:}"; }
save() { echo "$id $code" > "\${1##*:}"; }
case "$*" in
  'build --help' | images*) ;;
  info*) echo engine-id ;;
  build*) id=sha256:$(printf %064d $$); read -r code < "$last/code"; save "$id"; save "$3" ;;
  tag*) load "$2" && save "$3" ;;
  rmi*) : > "\${last##*:}" ;;
  'image inspect --format'*) load "$last" && printf '{"Id": "%s", "RootFS": {"Layers": ["%s"]}, "Config": {}}' "$id" "$code" ;;
  'image inspect'*) load "$last" && echo '[{"Parent": "sha256:step", "Config": {"Labels": {"${imageLabels.source}": "image"}}}]' ;;
  *) exit 125 ;;
esac
`;

/** Puts the scripted `docker` on the PATH. @returns a function that reads the code in a task's image, if it has one */
function installDocker(folder: string): (task: TaskInfo) => string | undefined {
  mkdirSync(folder);
  writeFileSync(join(folder, 'docker'), dockerScript, { mode: 0o755 });
  vi.stubEnv('PATH', `${folder}:${process.env.PATH}`);
  onTestFinished(() => void vi.unstubAllEnvs());
  return ({ container, labels }) => {
    const name = container?.docker?.image;
    if (!name) return undefined;
    const pins = labels?.labels?.find(({ key }) => key === sourceLabels.imageIds)?.value;
    const file = (findPinnedImageId(pins, name) ?? name).replace(/.*:/, '');
    return readFileSync(join(folder, file), 'utf8').trim().split(' ')[1];
  };
}

/** Takes the steps of `up` that follow the start of the nodes, which this cluster lacks. */
async function deployAsUp({ cwd, env }: Project, name: string): Promise<Result> {
  const context = { cwd, env, progress: noProgress, signal: new AbortController().signal };
  const { config, file } = await loadConfig({ cwd, env, flags: {} });
  const project = await loadProject(context, config, { apps: config.apps, configFile: file, containers: true });
  const cluster = await openCluster(createClusterContext(context), name);
  const destination = createClusterDestination(context, cluster);
  const planned = await planProject(context, destination, project, await project.fillIn(clusterValuesOf(destination)));
  await deployProject(context, destination, project, planned, { timeoutSeconds: deadlineMs / 1000 });
  return { code: 0, stdout: '{}', stderr: '' };
}

async function runSeed(seed: number, isTarget: boolean, deploymentCount?: number): Promise<void> {
  const home = mkdtempSync(join(tmpdir(), 'devcluster-test-'));
  onTestFinished(() => rmSync(home, { recursive: true, force: true }));
  const cwd = join(home, 'shop');
  const env = { HOME: home, XDG_STATE_HOME: home, DOCKER_HOST: `unix://${home}/none.sock`, NO_COLOR: '1' };
  const project = drawProject(cwd, seed, isTarget ? [] : ['folder', 'image']);
  const readCode = installDocker(join(home, 'engine'));

  const agent = threeAgents()[0]!;
  const zk = await startZooKeeper();
  onTestFinished(zk.close);
  const master = await startFakeMaster([agent]);
  onTestFinished(master.close);
  // The fake master makes offers for one role, so all apps get that of the app with a volume.
  const marathon = await startMarathon(zk, master, { mesos_role: 'prod' });
  onTestFinished(marathon.stop);
  await marathon.service.ready;
  const launchedCode = new Map<string, string | undefined>();
  master.behave((task) => {
    launchedCode.set(task.task_id.value, readCode(task));
    master.update(task.task_id.value, 'TASK_RUNNING', { healthy: true });
    return [];
  });
  const { record } = await recordClusterAt({ cwd, env }, marathon.url, (record) => {
    useDockerRuntime(record);
    const node = record.plan.nodes[0]!;
    // Like an upstream agent, the fake has no routes for volumes.
    Object.assign(servicesOf(node).find(({ component }) => component === 'mesos-agent')!, { engine: 'mesos' });
    // Commands take a task for lost if no node has its address.
    Object.assign(node.allocation, { address: agent.hostname });
  });

  const backend: Backend = {
    isTarget,
    run: (args, onOutput) =>
      args[0] === 'up'
        ? deployAsUp({ cwd, env }, record.name)
        : runInProcess(
            { folder: cwd, environment: env, onOutput },
            isTarget ? [...args, '--target', marathon.url, '--yes'] : args,
          ),
    fetchJson: async (path) => (await marathon.call('GET', path)).json,
    readImageCode: (taskId) => launchedCode.get(taskId)!,
  };
  await runRandomSteps(project, backend, deploymentCount);
}

describe.skipIf(skippedWithout('git', 'random deployments'))('deployments take exactly the planned actions', () => {
  it('in a short sequence', () => runSeed(101, false, 1));
  it.for(listSeeds(3))("on the user's cluster (seed %i)", { tags: ['slow', 'release'] }, (seed) =>
    runSeed(seed, false),
  );
  it.for(listSeeds(2))('on a target (seed %i)', { tags: ['slow'] }, (seed) => runSeed(seed, true));
});
