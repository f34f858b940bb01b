import { expect, it } from 'vitest';
import { createAppJob } from '../../../../../src/features/jobs/app-job.ts';
import { buildJobTask } from '../../../../../src/features/jobs/internal/job-task.ts';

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
  const destination = { name: 'shop', cluster: { plan: { runtime: 'docker' } } };
  const job = createAppJob(destination as never, app, { command: ['./migrate'], env: [], folder: '/project' });

  const task = buildJobTask(job, 'job.1', { agent_id: { value: 'agent' }, hostname: 'node-1' } as never);
  expect(task.container?.volumes).toMatchObject([
    { container_path: 'keys/database', source: { type: 'SECRET', secret: { reference: { name: 'database-url' } } } },
    { container_path: '/config', host_path: '/etc/shop' },
  ]);
});
