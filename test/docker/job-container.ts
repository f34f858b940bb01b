// CI jobs that run in containers of the suite's engine, in a bridge network and with Docker's socket.
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { execa } from 'execa';
import { imagePaths } from '../../src/runtime/docker/images/embedded-image.ts';
import type { Shell } from '../integration/shell.ts';
import { createDockerWorkspace, type DockerWorkspace, type Inspected, nodeImage } from './cluster.ts';
import { createPrefixedShell, writeFiles } from './job-project.ts';
import { socketPath, testEngine } from './test-engine.ts';

const packageFolder = join(import.meta.dirname, '../..');

export interface Job {
  /** The job's address in the network of all jobs. */
  address: string;
  /** Runs devcluster in the job's project. */
  devcluster: Shell;
  /** Runs any program there. */
  shell: Shell;
  /** Returns a shell of another user in the job's container. */
  openShellAs(uid: number): Shell;
  /** Ends the container as a cancelled job does, without time to clean up. */
  kill(): Promise<void>;
  /** Removes the container, as “Rebuild Container” does. */
  remove(): Promise<void>;
}

/** The jobs of a pipeline have the same project, cluster name and state path, but each has its own state folder. */
export interface Pipeline {
  /** Inspects the pipeline's cluster from the daemon's machine. */
  workspace: DockerWorkspace;
  startJob(uid?: number, network?: 'host'): Promise<Job>;
  /** Removes the jobs, and all clusters that they have left. */
  close(): Promise<void>;
}

export async function createPipeline(files: Record<string, unknown>): Promise<Pipeline> {
  const workspace = await createDockerWorkspace();
  const name = `devcluster-test-jobs-${workspace.cluster}`;
  const [project, home] = [join(workspace.folder, 'project'), `/tmp/${name}`];
  await writeFiles(project, files);
  await execa('docker', ['network', 'create', name]);
  const options = [
    ...['--detach', '--init', `--label=${name}`, `--group-add=${(await stat(socketPath)).gid}`],
    ...[`--volume=${socketPath}:/var/run/docker.sock`, `--volume=${packageFolder}:/package:ro`],
    // With the same file of Node.js, the jobs use the image of the nodes that the engine already has.
    `--volume=${process.execPath}:/usr/local/bin/node:ro`,
    ...[`--volume=${project}:/checkout:ro`, '--workdir=/checkout', `--env=HOME=${home}`, '--env=NO_COLOR=1'],
    ...['--env=CI=true', `--env=DEVCLUSTER_NAME=${workspace.cluster}`, '--env=DEVCLUSTER_TEST_STRICT=1'],
    ...['--entrypoint=sleep', await nodeImage(workspace), 'infinity'],
  ];
  return {
    workspace,
    async startJob(uid = 0, network: string = name) {
      const { stdout: id } = await execa('docker', ['run', `--user=${uid}:${uid}`, `--network=${network}`, ...options]);
      const shell = createPrefixedShell(['docker', 'exec', id]);
      const [{ json }] = await Promise.all([
        testEngine.call<Inspected>('GET', `/containers/${id}/json`),
        shell.run('mkdir', home),
        // Without Perl in a usual folder, the job would build an image of its own, whose nodes can't have a gate.
        execa('docker', ['exec', '--user=0', id, 'ln', '-s', imagePaths.perl, '/usr/bin/perl']),
      ]);
      return {
        address: json.NetworkSettings.Networks[network]!.IPAddress,
        devcluster: createPrefixedShell(['docker', 'exec', id, 'node', '/package/bin/devcluster.js']),
        shell,
        openShellAs: (other) => createPrefixedShell(['docker', 'exec', `--user=${other}:${other}`, id]),
        kill: async () => void (await execa('docker', ['kill', id])),
        remove: async () => void (await execa('docker', ['rm', '--force', id])),
      };
    },
    async close() {
      const uncaught = await workspace.takeUncaught();
      await testEngine.removeAll(name);
      await removeClustersBelow(home);
      await execa('docker', ['network', 'rm', name]);
      await workspace.close();
      if (uncaught.length > 0) throw new Error(`Nodes had uncaught errors:\n${uncaught.join('\n')}`);
    },
  };
}

/** Removes the clusters whose state folders were in a home folder. */
export async function removeClustersBelow(home: string): Promise<void> {
  type Labelled = { Name: string; Labels: Record<string, string> | null };
  const selectOwn = (all: Labelled[]) =>
    all.filter(({ Labels }) => Labels?.['devcluster.folder']?.startsWith(`${home}/`));
  const networks = selectOwn((await testEngine.call<Labelled[]>('GET', '/networks')).json);

  for (const { Name, Labels } of networks) {
    const label = `devcluster.cluster=${Labels!['devcluster.cluster']}`;
    // A node may start a task while it is being removed.
    while ((await testEngine.withLabel(label)).length > 0) await testEngine.removeAll(label);
    await testEngine.call('DELETE', `/networks/${Name}`);
  }
  const { Volumes } = (await testEngine.call<{ Volumes: Labelled[] | null }>('GET', '/volumes')).json;
  for (const { Name } of selectOwn(Volumes ?? [])) await testEngine.call('DELETE', `/volumes/${Name}`);
}
