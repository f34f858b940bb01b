// npm run test:kubernetes: tests `generate kubernetes` against Kubernetes itself.
// 1. An API server judges the manifests of many definitions, and its judgement is recorded for `npm test`.
//    This needs `etcd` and `kube-apiserver`, in the PATH or in the folder DEVCLUSTER_KUBERNETES.
// 2. The differential test runs apps on devcluster in Docker and on the cluster of KUBECONFIG.
//    This needs Linux, Docker, `busybox`, `kubectl`, and volumes for four claims that support `fsGroup`.
//    DEVCLUSTER_KUBERNETES_LOAD must be a command that loads images from stdin into the cluster's nodes.
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { findProgram } from './support/find-program.mjs';

const found = findProgram('kube-apiserver');
const programs = process.env.DEVCLUSTER_KUBERNETES ?? (found && dirname(found));

const parts = [
  {
    isPossible: programs && ['etcd', 'kube-apiserver'].every((name) => existsSync(join(programs, name))),
    needs: `The API server's judgement needs etcd and kube-apiserver in the PATH or DEVCLUSTER_KUBERNETES. For instance:
  micromamba create -p ~/kubernetes -c conda-forge etcd kubernetes-server
  DEVCLUSTER_KUBERNETES=~/kubernetes/bin npm run test:kubernetes`,
    command: 'npx vitest run test/unit/features/kubernetes --update',
  },
  {
    isPossible: process.env.KUBECONFIG && process.env.DEVCLUSTER_KUBERNETES_LOAD && findProgram('kubectl'),
    needs: `The differential test needs kubectl, a cluster for tests in KUBECONFIG, and in DEVCLUSTER_KUBERNETES_LOAD a command
that loads an archive of images from stdin into its nodes, such as \`ctr -n k8s.io images import -\`.`,
    command: 'npm run --silent build && npx vitest run --config test/kubernetes/vitest.config.ts',
  },
];

const env = { ...process.env, DEVCLUSTER_KUBERNETES: programs };
const statuses = parts
  .filter(({ isPossible }) => isPossible)
  .map(({ command }) => spawnSync(command, { shell: true, stdio: 'inherit', env }).status);
for (const { isPossible, needs } of parts) if (!isPossible) console.error(`Skipped: ${needs}`);
process.exitCode = statuses.length > 0 && statuses.every((status) => status === 0) ? 0 : 1;
