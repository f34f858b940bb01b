import { describe, expect, it } from 'vitest';
import { sampleDefinitions } from '../../../../src/features/definitions/samples.ts';
import { templatesDir } from '../../../../src/features/project/samples.ts';

const values = {
  cluster: { name: 'test', domain: 'mesos' },
  node: '/usr/local/bin/node',
  samplesDir: '/opt/devcluster/templates/samples',
  nodes: 3,
  leastMem: 4096,
};
type Apps = {
  id: string;
  mem: number;
  args?: string[];
  fetch?: unknown;
  container?: unknown;
  healthChecks?: { delaySeconds?: number }[];
}[];
const appsOf = (group: unknown): Apps => {
  const { apps = [], groups = [] } = group as { apps?: Apps; groups?: unknown[] };
  return [...apps, ...groups.flatMap(appsOf)];
};

describe('the sample apps', () => {
  it('run as plain processes if the agent has their files', async () => {
    const apps = appsOf(await sampleDefinitions(templatesDir, values));
    expect(apps.find(({ id }) => id === 'db')?.args).toEqual([values.node, `${values.samplesDir}/db.mjs`]);
  });

  it.each([
    [4096, 64],
    [256, 32],
  ])('on nodes with %d MB declare %d MB for Node.js', async (leastMem, mem) => {
    const apps = appsOf(await sampleDefinitions(templatesDir, { ...values, leastMem }));
    expect(apps.filter(({ args }) => args).map((app) => app.mem)).toEqual([mem, mem, mem, mem]);
  });

  it('are checked without a delay', async () => {
    const checks = appsOf(await sampleDefinitions(templatesDir, values)).flatMap((app) => app.healthChecks ?? []);
    expect(checks.map(({ delaySeconds }) => delaySeconds)).toEqual([0, 0, 0, 0]);
  });

  it('are containers of the image that has them, where agents have neither Node.js nor the files', async () => {
    const apps = appsOf(await sampleDefinitions(templatesDir, { ...values, image: 'devcluster/node:1' }));
    const [worker, ...others] = apps.sort((a, b) => Number(Boolean(a.args)) - Number(Boolean(b.args)));
    expect(worker).toMatchObject({ id: 'worker', cmd: expect.any(String) });
    expect(worker?.container).toBeUndefined();
    expect(others).toHaveLength(4);
    for (const { args, container } of others) {
      expect(args).toEqual([values.node, expect.stringMatching(/^\/opt\/devcluster\/templates\/samples\/\w+\.mjs$/)]);
      expect(container).toEqual({ type: 'DOCKER', docker: { image: 'devcluster/node:1' } });
    }
  });
});
