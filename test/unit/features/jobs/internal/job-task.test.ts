import { expect, it } from 'vitest';
import { applyDefaults } from '../../../../../src/config/defaults.ts';
import { createAppJob } from '../../../../../src/features/jobs/app-job.ts';
import { buildJobTask } from '../../../../../src/features/jobs/internal/job-task.ts';
import { makePlan } from '../../../../../src/topology/plan.ts';
import { makeAllocation } from '../../../cluster/fakes.ts';

it("gives a job its app's secret files and host mounts, but not its persistent volume", () => {
  const volumes = [
    { containerPath: 'keys/database', secret: 'database' },
    { containerPath: '/config', hostPath: '/etc/shop', mode: 'RO' },
    { containerPath: 'data', persistent: { size: 10 }, mode: 'RW' },
    { containerPath: '/var/lib/shop', hostPath: 'data', mode: 'RW' },
  ];
  const app = {
    id: '/web',
    secrets: { database: { source: 'database-url' } },
    container: { type: 'DOCKER', docker: { image: 'shop/web' }, volumes },
  };
  const destination = { name: 'shop', cluster: { plan: { runtime: 'docker', nodes: [] } } };
  const job = createAppJob(destination as never, app, { command: ['./migrate'], env: [], folder: '/project' });

  const task = buildJobTask(job, 'job.1', { agent_id: { value: 'agent' }, hostname: 'node-1' } as never);
  expect(task.container?.volumes).toMatchObject([
    { container_path: 'keys/database', source: { type: 'SECRET', secret: { reference: { name: 'database-url' } } } },
    { container_path: '/config', host_path: '/etc/shop' },
  ]);
});

function createUpstreamJob(fields: object) {
  const config = applyDefaults({ engine: 'mesos' }, 'shop');
  const plan = makePlan({ config, allocation: makeAllocation(config), runtime: 'docker', engine: 'mesos' });
  const app = {
    id: '/web',
    instances: 0,
    env: { PATH: { secret: 'a' } },
    secrets: { a: { source: 'path' } },
    ...fields,
  };
  return createAppJob({ name: 'shop', cluster: { plan } } as never, app, {
    command: ['./migrate'],
    env: [],
    folder: '/project',
  });
}

it("names a job's secrets only in a label on upstream agents, whose docker command gets the variables too", () => {
  const job = createUpstreamJob({
    container: { docker: { image: 'web' }, volumes: [{ containerPath: 'key', secret: 'a' }] },
  });
  const { command, container } = buildJobTask(job, 'job.1', { hostname: 'node-1' } as never);
  expect(container?.docker?.parameters).toContainEqual({
    key: 'label',
    value:
      'DEVCLUSTER_SECRETS={"variables":[{"name":"PATH","secret":"path"}],"files":[{"path":"key","secret":"path"}]}',
  });
  expect(command?.environment?.variables?.map(({ name }) => name)).not.toContain('PATH');
  expect(container?.volumes).toEqual([]);
});

it('rejects a job with secrets but no image on upstream agents', () => {
  expect(() => createUpstreamJob({ cmd: 'serve' })).toThrow(expect.objectContaining({ code: 'NO_SECRETS_THERE' }));
});
