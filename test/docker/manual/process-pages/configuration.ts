import { expect, onTestFinished } from 'vitest';
import { startOwnEngine, whyNoOwnEngine } from '../../own-engine.ts';
import type { ProcessPage, ProcessProject } from '../process-project.ts';

const listImages = 'docker images --format "{{.Repository}}:{{.Tag}}" | sort';

/** `prune` and `images prune` act on a whole engine, so they must never see the one that other people use. */
async function useOwnEngine({ environment, runShell }: ProcessProject): Promise<void> {
  const engine = await startOwnEngine();
  onTestFinished(() => engine.close());
  await engine.start();
  environment.DOCKER_HOST = `unix://${engine.socketPath}`;
  environment.DOCKER_CONTEXT = undefined;
  expect(runShell(listImages)).toBe('');
  const importImage = 'head -c 1024 /dev/zero | docker import';
  for (const tag of ['first', 'second'])
    runShell(`${importImage} -m ${tag} -c 'LABEL devcluster.image=embedded' - devcluster/node:${tag}`);
  runShell(`${importImage} - other/image:1`);
}

function deployAppWithData({ writeFile, runShell }: ProcessProject, name: string, file: string): void {
  const volumes = [{ containerPath: 'data', mode: 'RW', persistent: { size: 10 } }];
  const cmd = 'echo kept > data/file; exec sleep 3600';
  const definition = {
    id: `/data/${name}`,
    role: 'data',
    cmd,
    cpus: 0.1,
    mem: 32,
    container: { type: 'MESOS', volumes },
  };
  writeFile(file, JSON.stringify(definition));
  runShell(`devcluster deploy ${file}`);
}

const listTrash = ({ runShell }: ProcessProject) => runShell('devcluster trash list --json');

export const configuration: ProcessPage = {
  findSkipReason: whyNoOwnEngine,
  prompts: [['devcluster prune', '(y/N)', 'y']],
  async prepare(project) {
    const { environment, writeFile, runShell } = project;
    await useOwnEngine(project);
    // The page's file names the clusters.
    environment.DEVCLUSTER_NAME = undefined;
    onTestFinished(() => void runShell('devcluster down --all --delete-data'));
    writeFile('devcluster.yml', 'name: shop\nnodes: 1\nsamples: false\n');
    runShell('devcluster up');
    deployAppWithData(project, 'db', 'marathon.json');
    deployAppWithData(project, 'removed', 'removed.json');
    runShell(
      'git add . && git commit -qm Apps && devcluster snapshot save old && devcluster remove /data/removed --yes',
    );
    await expect.poll(() => listTrash(project)).toContain('/removed');
  },
  verify(project) {
    const { runShell } = project;
    expect(listTrash(project)).not.toContain('/removed');
    expect(runShell('devcluster snapshot list --json')).not.toContain('"old"');
    expect(runShell(listImages)).toMatch(/^devcluster\/node:\w+\nother\/image:1\n$/);
    expect(runShell('devcluster -c shop-search exec /data/db -- cat data/file')).toBe('kept\n');
  },
};
