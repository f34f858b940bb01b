// The pages that manual-processes.test.ts follows, by their names.
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import type { ProcessPage, ProcessProject } from '../process-project.ts';
import { configuration } from './configuration.ts';
import { startTarget, targets } from './targets.ts';

const examples = join(import.meta.dirname, '../../../../examples');

const startCluster = ({ runShell }: ProcessProject) => runShell('DEVCLUSTER_NODES=1 devcluster up --no-samples');

export const processPages: Readonly<Record<string, ProcessPage>> = {
  concepts: {},
  configuration,
  docker: { notRun: [['docker run', 'pulls the published image of Node.js']] },
  'embedded-servers': {
    notRun: [
      ['traefik --providers', 'needs Traefik, and opens a fixed port'],
      ['--only zookeeper', "runs the reader's own tests"],
    ],
    prepare: startCluster,
    // Marathon may register with the master a moment after it answers requests.
    repeated: ['/state'],
  },
  'environment-variables': {},
  'error-codes': {},
  init: { prepare: ({ folder }) => cpSync(join(examples, 'repository'), folder, { recursive: true }) },
  installing: {
    notRun: [
      ['git clone', 'needs a registry, and installs the command for the whole machine'],
      ['npm pack', "needs the reader's clone in the home folder"],
      ['.npmrc', 'needs a registry, and the URL of the repository'],
      ['--install-links', 'needs a registry, and installs the command for the whole machine'],
      ['--global ./devcluster', 'installs the command for the whole machine'],
      ['completion fish', 'has lines for three different shells'],
      ['npm uninstall', "removes the machine's installation, and the images of everybody who uses its Docker"],
    ],
  },
  platforms: {},
  'production-differences': {
    async prepare({ writeFile, runShell }) {
      writeFile('devcluster.yml', 'nodes: 1\nsamples: false\n');
      writeFile('rendered/web.json', '{ "id": "/web", "cmd": "exec sleep 3600", "cpus": 0.1, "mem": 32 }');
      runShell(`devcluster target add staging ${await startTarget()}`);
    },
  },
  proxy: { notRun: [['export https_proxy', "needs a company's proxy and its certificate"]], prepare: startCluster },
  targets,
  upstream: {
    notRun: [
      ['--engine mesos', 'pulls the published images of the upstream programs'],
      ['logs /web', 'needs an upstream agent'],
    ],
  },
};
