import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { Files } from '../init-repository.ts';
import { createProject, type Project } from '../recorded-cluster.ts';
import { runCommand, stubCluster } from '../stubbed-cluster.ts';

/** Runs `doctor` on a machine without Docker. A warning never changes the exit code. */
async function runDoctor(project: Project, variables: Record<string, string> = {}): Promise<string> {
  const env = { ...project.env, ...variables };
  const { code, stdout } = await runCommand({ ...project, env }, ['doctor']);
  expect(code).toBe(0);
  return stdout;
}

describe('doctor without Docker', () => {
  const web = JSON.stringify({ id: '/web', cmd: 'serve', container: { type: 'DOCKER', docker: { image: 'web:1' } } });
  const withAutoRuntime = (project: Project) => ({ ...project, env: { ...project.env, DEVCLUSTER_RUNTIME: 'auto' } });
  const plain = '{"id":"/plain","cmd":"serve"}';
  const readme = '---\nsummary: A database\nprograms: [no-such-server]\n---\n';

  it.each<[string, string, Files]>([
    ['isolation, unless it has `runtime: process`', 'nodes: 1', {}],
    ['the upstream programs', 'engine: mesos', {}],
    ['the image of /web', 'apps: [web.json]', { 'web.json': web }],
    ['the image of /web', 'nodes: 1', { 'marathon.json': web }],
    ['the catalog entry db', 'catalog: [./db]', { 'db/docker.json': web }],
    [
      'the catalog entry db, unless you install no-such-server',
      'catalog: [./db]',
      { 'db/marathon.json': plain, 'db/README.md': readme },
    ],
  ])('warns of %s with `%s`', async (need, settings, files) => {
    const stdout = await runDoctor(await createProject({ 'devcluster.yml': settings, ...files }));
    expect(stdout).toContain(`! This project needs Docker for ${need}.`);
    expect(stdout).not.toContain('--runtime process');
  });

  it.each<[string, Files]>([
    ['apps: [plain.json]', { 'plain.json': plain }],
    ['apps: [broken.json]', { 'broken.json': '{' }],
    ['{ apps: [web.json], patches: [{ app: /web, remove: [container] }] }', { 'web.json': web }],
    ['catalog: [./db]', { 'db/docker.json': web, 'db/process.json': plain }],
    ['components: { zookeeper: { engine: mesos } }', {}],
    ['nodes: many', {}],
  ])('has only a note for `%s` with the runtime auto', async (settings, files) => {
    const stdout = await runDoctor(await createProject({ 'devcluster.yml': settings, ...files }).then(withAutoRuntime));
    expect(stdout).toMatch(/^· .*clusters run as local processes without it$/m);
  });

  it("warns of builds without running the project's commands", async () => {
    const settings = 'apps: [{ command: ": >ran" }]\nbuild: [{ app: /web, context: ., before: ": >ran" }]';
    const project = await createProject({ 'devcluster.yml': settings });
    expect(await runDoctor(project)).toContain('! This project needs Docker for the images under `build`.');
    expect(existsSync(join(project.cwd, 'ran'))).toBe(false);
  });

  it('warns of a cluster whose data is kept in Docker', async () => {
    const project = await createProject({});
    await stubCluster(project, {}, (record) => Object.assign(record, { runtime: 'docker', phase: 'kept' }));
    expect(await runDoctor(project)).toContain('! This project needs Docker for its existing cluster');
  });
});

it("shows the line that bypasses a proxy, and not the proxy's password", async () => {
  const stdout = await runDoctor(await createProject({}), {
    http_proxy: 'me:s3cret@proxy.test:3128',
    SHELL: '/bin/sh',
  });
  expect(stdout).toContain('! Requests to the cluster would go to your http_proxy');
  expect(stdout).toContain('eval "$(devcluster env)"');
  expect(stdout).not.toContain('s3cret');
});
