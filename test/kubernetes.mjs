// npm run test:kubernetes: lets a real Kubernetes API judge what `generate kubernetes` writes, and records its judgement for
// `npm test`. Starts only etcd and kube-apiserver, as the current user on loopback ports.
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { findProgram } from './support/find-program.mjs';

const found = findProgram('kube-apiserver');
const programs = process.env.DEVCLUSTER_KUBERNETES ?? (found && dirname(found));
if (!programs || !['etcd', 'kube-apiserver'].every((name) => existsSync(join(programs, name)))) {
  console.error(`etcd and kube-apiserver are needed: put their folder into the PATH or DEVCLUSTER_KUBERNETES. For instance:
  micromamba create -p ~/kubernetes -c conda-forge etcd kubernetes-server
  DEVCLUSTER_KUBERNETES=~/kubernetes/bin npm run test:kubernetes`);
  process.exit(1);
}
const { status } = spawnSync('npx', ['vitest', 'run', '--update', 'test/unit/kubernetes'], {
  stdio: 'inherit',
  env: { ...process.env, DEVCLUSTER_KUBERNETES: programs },
});
process.exitCode = status ?? 1;
