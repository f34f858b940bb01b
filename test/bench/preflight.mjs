// npm run bench preflight: the time of the preflight check for growing numbers of apps, each with several findings.
// Beside it stands the time in which the embedded Marathon's code validates the same definitions.

import { applyDefaults } from '../../src/config/defaults.ts';
import { formatFindings } from '../../src/features/preflight/findings.ts';
import { runPreflight } from '../../src/features/preflight/internal/checks.ts';
import { listPrerequisites } from '../../src/features/preflight/prerequisites.ts';
import { parseDefinitions } from '../../src/features/preflight/workloads.ts';
import { median } from './measure.mjs';

const cluster = { config: applyDefaults({}, 'bench') };

const createApp = (i) => ({
  id: `/team-${i % 20}/app-${i}`,
  cpus: 0.5,
  mem: 256,
  instances: 4,
  acceptedResourceRoles: ['slave_public'],
  constraints: [['rack', 'LIKE', `r${i % 5}`]],
  uris: ['file:///etc/docker.tar.gz'],
  env: { NEXT: `http://app-${i + 1}.service.consul:8080/`, DB_HOST: `10.0.${i % 200}.1` },
  labels: { HAPROXY_GROUP: 'external', HAPROXY_0_VHOST: `app-${i}.example.com` },
  container: {
    docker: {
      image: `app-${i}:1`,
      network: 'BRIDGE',
      portMappings: [{ containerPort: 80, hostPort: 30_000 + i, labels: { VIP_0: `/app-${i}:${20_000 + i}` } }],
    },
  },
});

/** The median time of five runs, in milliseconds. */
function measure(work) {
  const times = Array.from({ length: 5 }, () => {
    const start = performance.now();
    work();
    return performance.now() - start;
  });
  return Math.round(median(times));
}

for (const count of [500, 1000, 2000]) {
  const definitions = [
    { source: 'apps.json', apps: Array.from({ length: count }, (_, i) => createApp(i)), groups: [] },
  ];
  const validation = measure(() => parseDefinitions(definitions));
  const check = measure(() => {
    const { workloads } = parseDefinitions(definitions);
    formatFindings(runPreflight({ workloads, peers: [], cluster, missing: listPrerequisites(workloads) }));
  });
  console.log(`${count} apps: ${check} ms, ${(check / validation).toFixed(1)} times their validation`);
}
