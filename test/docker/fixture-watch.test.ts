import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { joinCluster, prepareRerun, startTestRun, type TestRun } from '../../src/fixture/runners/test-run.ts';
import { deadlineMs } from '../support/deadline.ts';
import { skipped } from '../support/skipped.ts';
import { createDockerWorkspace } from './cluster.ts';
import { engineAnswers, testEngine } from './test-engine.ts';
import { httpServer, makeTinyImage, tinyImage } from './tiny-image.ts';

const hasProgram = spawnSync('docker', ['version']).status === 0;
const none = skipped((await engineAnswers()) && hasProgram, 'reruns with built images', 'no docker program or engine');

const app = {
  id: '/web',
  cmd: httpServer(8000, '$ENV{WORD}'),
  cpus: 0.1,
  mem: 32,
  networks: [{ mode: 'container/bridge' }],
  container: { type: 'DOCKER', docker: { image: '{{image}}' }, portMappings: [{ containerPort: 8000, hostPort: 0 }] },
  healthChecks: [{ protocol: 'MESOS_HTTP', path: '/', delaySeconds: 0, intervalSeconds: 1 }],
};

it.skipIf(none)("replaces an app's tasks before a rerun only if its built image has changed", async () => {
  const [workspace] = await Promise.all([createDockerWorkspace(), makeTinyImage(testEngine)]);
  const folder = join(workspace.folder, workspace.cluster);
  onTestFinished(async () => {
    await workspace.close();
    const list = ['images', '--format', '{{.Repository}}:{{.Tag}}', `devcluster/${workspace.cluster}`];
    spawnSync('docker', ['rmi', ...(execFileSync('docker', list, { encoding: 'utf8' }).match(/\S+/g) ?? [])]);
  });
  const write = (name: string, content: string) => writeFileSync(join(folder, name), content);
  const saveWord = (word: string) => write('Dockerfile', `FROM ${tinyImage}\nENV WORD=${word}\n`);
  mkdirSync(folder);
  write('devcluster.yml', 'runtime: docker\nnodes: [{ ports: 4 }]\napps: [marathon.json]\n');
  write('marathon.json', JSON.stringify(app));
  saveWord('first');
  for (const args of ['init -q', 'add .', 'commit -qm first'])
    execFileSync('git', ['-C', folder, '-c', 'user.name=t', '-c', 'user.email=t@localhost', ...args.split(' ')]);
  const artifacts = join(workspace.folder, 'reports');
  const options = { config: join(folder, 'devcluster.yml'), stateHome: workspace.stateHome, artifacts };
  const started = await startTestRun(options, []);
  onTestFinished(started.stop);
  const observe = async (run: TestRun) => {
    await using cluster = await joinCluster({ run });
    const { tasks } = await cluster.waitFor('/web', { timeoutMs: deadlineMs });
    return { word: await (await fetch(await cluster.url('/web'))).text(), task: tasks?.[0]?.id };
  };
  const rerun = async () => observe(await prepareRerun(started, new AbortController().signal));

  const first = await observe(started.run);
  expect(await rerun()).toEqual({ word: 'first', task: first.task });
  saveWord('second');
  expect(await rerun()).toMatchObject({ word: 'second' });
});
