import { expect, it } from 'vitest';
import { createAppJob } from '../../../../../src/features/jobs/app-job.ts';
import {
  createOutsideDatabaseError,
  describeAllowing,
} from '../../../../../src/features/jobs/internal/database-refusal.ts';
import { type JobText, listDatabaseUses } from '../../../../../src/features/jobs/internal/database-uses.ts';
import { buildJobTask } from '../../../../../src/features/jobs/internal/job-task.ts';
import { parseResolverFiles } from '../../../../../src/features/jobs/internal/resolver-files.ts';

const createText = (name: string, value: string, more: Partial<JobText> = {}): JobText => ({
  name,
  value,
  origin: 'env',
  isSecret: false,
  ...more,
});
const createCommand = (value: string) => createText('The command', value, { origin: 'command' });
const listEntries = (texts: JobText[], allow: string[] = []) =>
  listDatabaseUses(texts, allow).map(({ allowEntry }) => allowEntry);

function refuse(texts: JobText[], { allow = [] as string[] } = {}) {
  const databases = listDatabaseUses(texts, allow).map((use) => ({
    ...use,
    access: 'open' as const,
    isUsuallyLocal: false,
  }));
  return createOutsideDatabaseError('/web', databases, describeAllowing('/web', databases, allow));
}

it('allows a host by its name, and only a secret one by its variable', () => {
  const texts = [createText('PGHOST', 'a.example'), createText('DB', 'mysql://b.example,db', { isSecret: true })];
  expect(listEntries(texts, ['A.example', 'b.example', 'db'])).toEqual([]);
  expect(listEntries(texts, ['PGHOST', 'DB'])).toEqual(['a.example']);
  expect(listEntries([...texts, createText('DB_HOST', 'db')], ['a.example', 'DB'])).toEqual(['db']);
});

it("doesn't print a secret host that the command takes from a variable", () => {
  const texts = [createText('TARGET', 'hidden.example', { isSecret: true }), createCommand('psql -h $TARGET')];
  const { message, hint } = refuse(texts);
  expect(message).toContain('The command names a secret host');
  expect(`${message}${hint}`).not.toContain('hidden');
  expect(hint).toMatch(/allow: \[TARGET\]$/);
  expect(listEntries(texts, ['TARGET'])).toEqual([]);
});

it('reports a variable, and not the command that uses it', () => {
  const texts = [createText('STORE', 'postgres://db/shop'), createCommand('psql $STORE')];
  expect(listDatabaseUses(texts, [])).toMatchObject([{ name: 'STORE', host: 'db' }]);
});

it('ends the refusal with the patch and a line for `allow` that keeps its entries', () => {
  expect(refuse([createText('DB_HOST', 'a,[2001:db8::1]')], { allow: ['a'] }).hint).toMatch(
    /env\.DB_HOST: .*\n.*network\.allowed.*\n.*\n {2}allow: \[a, "2001:db8::1"\]$/,
  );
});

it("doesn't suggest a patch for a host in the command", () => {
  expect(refuse([createCommand('psql -h db')]).hint).not.toContain('patch');
});

it('reads the first nameserver, and the first entry of each name in a hosts file', () => {
  const text = 'nameserver 10.77.0.2\nnameserver 192.0.2.53\n192.0.2.1 a DB.example\n::1 a # db';
  const { firstNameserver, hosts } = parseResolverFiles(text);
  expect(firstNameserver).toBe('10.77.0.2');
  expect(Object.fromEntries(hosts)).toEqual({ a: '192.0.2.1', 'db.example': '192.0.2.1' });
});

it("gives a job an app's user, mounts and network, but not its ports, names, data or entry point", () => {
  const parameters = ['network-alias', 'entrypoint', 'workdir'].map((key) => ({ key, value: 'web' }));
  const volumes = [
    { containerPath: 'data', persistent: { size: 1 } },
    { containerPath: '/data', hostPath: 'data' },
    { containerPath: '/src', hostPath: '/home/src' },
  ].map((volume) => ({ ...volume, mode: 'RW' }));
  const container = {
    type: 'DOCKER',
    docker: { image: 'web', parameters },
    volumes,
    portMappings: [{ containerPort: 80, hostPort: 80 }],
  };
  const app = { id: '/web', user: 'www', mem: 2048, networks: [{ mode: 'container' }], container };
  const job = createAppJob({ name: 'shop', cluster: { plan: { runtime: 'docker', nodes: [] } } } as never, app, {
    command: ['migrate', 'up'],
    env: [],
    folder: '/',
  });
  const task = buildJobTask(job, 'job.1', { hostname: 'node' } as never);
  expect(task).toMatchObject({
    resources: [{}, { scalar: { value: 2048 } }],
    command: { arguments: ['up'], user: 'www' },
    container: {
      docker: { parameters: [{ key: 'workdir' }, { key: 'entrypoint', value: 'migrate' }, { key: 'label' }] },
      network_infos: [{ name: 'devcluster-shop' }],
      volumes: [{ host_path: '/home/src' }],
    },
  });
  expect(JSON.stringify(task)).not.toMatch(/port_mappings|discovery|PORT0/);
});
