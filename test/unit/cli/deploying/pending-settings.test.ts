import { mkdirSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { type ClusterRecord, newRecord } from '../../../../src/cluster/state/record.ts';
import { listPendingSettings } from '../../../../src/cluster/up/pending-settings.ts';
import { omitProxyPasswords } from '../../../../src/cluster/up/proxy-passwords.ts';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import { withDefaultIsolation } from '../../../../src/config/isolation.ts';
import type { RawConfig } from '../../../../src/config/types.ts';
import { startStubServer } from '../../../support/stub-server.ts';
import { createProject, type Project, startCommand } from '../recorded-cluster.ts';
import { respondWith, runCommand, stubCluster } from '../stubbed-cluster.ts';

/** @param applied the settings of the last `up`, including its options */
function compare(applied: RawConfig, file: RawConfig, fields: Partial<ClusterRecord> = {}): string[] {
  const config = omitProxyPasswords(withDefaultIsolation(applyDefaults(applied, 'test')), 'embedded');
  const record = { ...newRecord({ name: 'test', runtime: 'docker', engine: 'embedded', config }), overrides: {} };
  const loaded = { config: applyDefaults(file, 'test'), raw: file, file: 'devcluster.yml', overrides: {} };
  return listPendingSettings(loaded, JSON.parse(JSON.stringify({ ...record, ...fields })));
}

const proxy = { components: { 'mesos-agent': { env: { http_proxy: 'http://anna:secret@proxy.example:3128' } } } };
const blocked = { blocked: ['db.example.com'] };
type Case = [string, RawConfig, RawConfig, Partial<ClusterRecord>?];

describe('listPendingSettings', () => {
  it.for<Case>([
    ['network.blocked', {}, { network: blocked }],
    ['network.aliases', {}, { network: { aliases: { db: '/db' } } }],
    ['network.allowed', { network: { allowed: [] } }, { network: { allowed: ['example.com'] } }],
    ['network.allowed', { network: { allowed: 'all' } }, {}],
    ['catalog', {}, { catalog: ['postgres'] }],
    ['nodes', { nodes: 1 }, { nodes: 2 }],
    ['components', {}, { components: { 'mesos-dns': false } }],
    ['runtime', {}, { runtime: 'process' }],
    ['strict', {}, { strict: false }],
    ['strict', { strict: false }, {}],
    ['seed', {}, { seed: 'a' }],
  ])('names a change of %s', ([setting, applied, file]) => {
    expect(compare(applied, file)).toEqual([setting]);
  });

  it('names a setting whose option the file has replaced before', () => {
    expect(compare({ nodes: 2 }, { nodes: 4 }, { overrides: { nodes: 1 } })).toEqual(['nodes']);
  });

  it('names a setting beside one that a variable has set', () => {
    const overrides = { network: { domain: 'test' } };
    expect(compare(overrides, { network: blocked }, { overrides })).toEqual(['network.blocked']);
  });

  it.for<Case>([
    ['an option that the file lacks', { nodes: 1 }, {}, { overrides: { nodes: 1 } }],
    ['an option that overrides the file', { nodes: 1 }, { nodes: 3 }, { overrides: { nodes: 1 } }],
    ['an option that the file has replaced', { nodes: 2 }, { nodes: 2 }, { overrides: { nodes: 1 } }],
    ['options that are not kept', { samples: false, seed: 'a', timeouts: { up: 500 } }, { seed: 'b' }],
    ['what `deploy` applies', {}, { apps: ['/a'], patches: [{ app: '/a' }], secrets: { a: { env: 'A' } } }],
    ['the runtime that the cluster has', {}, { runtime: 'docker' }],
    ['defaults that are spelled out', {}, { loadBalancer: false, platform: 'mesos', network: { blocked: [] } }],
    ['another order', { network: { aliases: { a: '/a', b: '/b' } } }, { network: { aliases: { b: '/b', a: '/a' } } }],
    ["a proxy's password", proxy, proxy],
    ['an isolated cluster whose file lacks the key', { network: { allowed: [] } }, {}],
    ["the ports that a worktree's cluster lacks", {}, { network: { subnet: '10.77.0.0/24' } }, { worktreeOf: 'main' }],
    [
      'a record without `strict`',
      {},
      {},
      { config: { ...withDefaultIsolation(applyDefaults({}, 'test')), strict: undefined } },
    ],
    ['a cluster that was temporary', { nodes: 1 }, {}, { wasTemporary: true }],
  ])('ignores %s', ([, applied, file, fields]) => {
    expect(compare(applied, file, fields)).toEqual([]);
  });
});

describe('the warning', () => {
  const warning = 'devcluster.yml has changes that only `devcluster up` applies: network.blocked';
  const responses = { '/v2/info': { version: '1.11.30', marathon_config: {} } };
  const writeConfig = ({ cwd }: Project, settings: object) =>
    writeFileSync(join(cwd, 'devcluster.yml'), JSON.stringify({ name: 'test', nodes: 1, ...settings }));

  const definitionOf = ({ cwd }: Project) => join(cwd, 'marathon.json');
  const run = (project: Project, ...args: string[]) => runCommand(project, [...args, definitionOf(project)]);

  async function createChangedProject(edit?: (record: ClusterRecord) => void): Promise<Project> {
    const project = await createProject({ 'marathon.json': { id: '/web', cmd: 'serve' } });
    await stubCluster(project, responses, edit);
    writeConfig(project, { network: blocked });
    return project;
  }

  it.for(['diff', 'deploy --dry-run --strict'])('goes to stderr for `%s`', async (line) => {
    const { code, stdout, stderr } = await run(await createChangedProject(), ...line.split(' '), '--json');
    expect(stderr).toContain(warning);
    expect(stdout).not.toContain('network.blocked');
    expect(code).toBe(0);
  });

  it('is absent for a target', async () => {
    const target = await startStubServer(respondWith(responses));
    const result = await run(await createChangedProject(), 'diff', '--target', target);
    expect(result).toMatchObject({ code: 0, stderr: expect.not.stringContaining('has changes') });
  });

  it("is absent after another project's `up`", async () => {
    const project = await createChangedProject((record) => {
      record.configFile = '/elsewhere/devcluster.yml';
    });
    expect((await run(project, 'diff')).stderr).not.toContain('has changes');
  });

  it.for([
    [-60, false],
    [60, true],
  ] as const)('for a file written %i s after an `up` without one is shown: %s', async ([seconds, isShown]) => {
    const project = await createChangedProject((record) => {
      record.configFile = undefined;
    });
    const time = Date.now() / 1000 + seconds;
    utimesSync(join(project.cwd, 'devcluster.yml'), time, time);
    expect((await run(project, 'diff')).stderr.includes(warning)).toBe(isShown);
  });

  it("names the file's option outside the project", async () => {
    const project = await createChangedProject();
    const cwd = join(project.cwd, '../other');
    mkdirSync(cwd);
    const { stderr } = await runCommand({ ...project, cwd }, ['diff', '-c', 'test', definitionOf(project)]);
    expect(stderr).toContain(`\`devcluster up --config ${project.cwd}/devcluster.yml\` applies: network.blocked`);
  });

  it('is repeated by --watch only when other settings are pending', async () => {
    const project = await createChangedProject();
    const { output } = startCommand(project, 'deploy', '--watch', definitionOf(project));
    const waitFor = (text: string) => expect.poll(() => output.stderr, { interval: 10 }).toContain(text);
    await waitFor(warning);
    await waitFor('error');
    writeFileSync(definitionOf(project), JSON.stringify({ id: '/web', cmd: 'serve', cpus: 'many' }));
    await waitFor('cpus');
    writeConfig(project, { network: blocked, catalog: ['redis'] });
    await waitFor('network.blocked, catalog');
    expect(output.stderr.match(/has changes/g)).toHaveLength(2);
  });
});
