import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { DevclusterError } from '#support/errors';
import { listEnabledComponents } from '../../../src/config/enabled-components.ts';
import { type ConfigSources, loadClusterName, loadConfig } from '../../../src/config/load.ts';

let folder: string;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'devcluster-config-'));
});
afterEach(() => rm(folder, { recursive: true, force: true }));

const write = (text: string, path = 'devcluster.yml') => writeFile(join(folder, path), text);
const load = (more: Partial<ConfigSources> = {}) => loadConfig({ cwd: folder, env: {}, ...more });

async function mistakesOf(text: string, more: Partial<ConfigSources> = {}): Promise<string[]> {
  await write(text);
  const error = await load(more).then(
    () => undefined,
    (thrown: unknown) => thrown,
  );
  expect(error).toBeInstanceOf(DevclusterError);
  expect((error as DevclusterError).kind).toBe('usage');
  const details = (error as DevclusterError).details as { text: string }[];
  for (const { text: mistake } of details) expect((error as DevclusterError).message).toContain(mistake);
  return details.map((detail) => detail.text);
}

describe('the configuration without a file', () => {
  it('is three nodes that all carry the control services', async () => {
    const { config, file } = await load();
    expect(file).toBeUndefined();
    expect(config.nodes.map(({ name, control, cpus, mem, disk }) => ({ name, control, cpus, mem, disk }))).toEqual(
      ['node-1', 'node-2', 'node-3'].map((name) => ({ name, control: true, cpus: 4, mem: 4096, disk: 10000 })),
    );
    expect(config).toMatchObject({ runtime: 'auto', engine: 'auto', timing: 'development', samples: true });
  });

  it('is named after the user', async () => {
    expect((await load()).config.name).toMatch(/^dev-[a-z0-9-]+$/);
  });

  it.each([
    [1, 1],
    [2, 1],
    [3, 3],
    [4, 3],
    [5, 5],
    [8, 5],
  ])('of %i nodes has %i control nodes, the largest odd number up to five', async (nodes, control) => {
    const { config } = await load({ flags: { nodes } });
    expect(config.nodes.filter((node) => node.control)).toHaveLength(control);
    expect(config.nodes.slice(0, control).every((node) => node.control)).toBe(true);
  });
});

describe('the order of precedence', () => {
  it('is flags over variables over the file', async () => {
    await write('name: from-file\nnodes: 1\ntiming: production\n');
    const { config } = await load({
      env: { DEVCLUSTER_NAME: 'from-variable', DEVCLUSTER_NODES: '5' },
      flags: { name: 'from-flag' },
    });
    expect(config.name).toBe('from-flag');
    expect(config.nodes).toHaveLength(5);
    expect(config.timing).toBe('production');
  });

  it('leaves what an override does not mention', async () => {
    await write('network: { domain: Example.Test, resolvers: [10.0.0.1] }\ntimeouts: { service: 5 }\n');
    const { config } = await load({ env: { DEVCLUSTER_DOMAIN: 'other.test' }, flags: { 'timeouts.up': 7 } });
    expect(config.network).toMatchObject({ domain: 'other.test', resolvers: ['10.0.0.1'] });
    expect(config.timeouts).toMatchObject({ up: 7, service: 5 });
  });

  it('names the variable or the flag that is wrong', async () => {
    const error = await load({ env: { DEVCLUSTER_RUNTIME: 'dokcer' }, flags: { name: 'Bad_Name', nodes: 0 } }).catch(
      (thrown: unknown) => thrown,
    );
    const { message } = error as Error;
    expect(message).toContain(
      "DEVCLUSTER_RUNTIME: must be auto or docker or process, not 'dokcer'; did you mean 'docker'?",
    );
    expect(message).toContain('--cluster: must be at most 31 lowercase letters, digits and hyphens');
    expect(message).toContain('--nodes: must be a whole number from 1 to 50');
  });

  it('checks a registry as the file does', async () => {
    const registry = 'https://mirror.example.com/';
    await expect(load({ flags: { 'images.registry': registry } })).rejects.toThrow(
      '--registry: must be a registry like mirror.',
    );
    await expect(load({ env: { DEVCLUSTER_REGISTRY: registry } })).rejects.toThrow('DEVCLUSTER_REGISTRY: must be');
  });
});

describe('the configuration file', () => {
  it('is found in a folder above', async () => {
    await write('name: found\n');
    const below = join(folder, 'a', 'b');
    await mkdir(below, { recursive: true });
    expect((await load({ cwd: below })).config.name).toBe('found');
  });

  it('may be named, and then has to be there', async () => {
    await write('name: named\n', 'other.yml');
    expect((await load({ file: 'other.yml' })).config.name).toBe('named');
    await expect(load({ file: 'missing.yml' })).rejects.toMatchObject({ code: 'CONFIG_NOT_FOUND', kind: 'usage' });
  });

  it('may be named by a variable, over which the flag takes precedence', async () => {
    await write('name: found\n');
    await write('name: from-variable\n', 'variable.yml');
    await write('name: from-flag\n', 'flag.yml');
    const env = { DEVCLUSTER_CONFIG: 'variable.yml' };
    expect((await load({ env })).config.name).toBe('from-variable');
    expect((await load({ env, file: 'flag.yml' })).config.name).toBe('from-flag');
    expect((await load({ env: { DEVCLUSTER_CONFIG: '' } })).config.name).toBe('found');
  });

  it('may be empty', async () => {
    await write('# nothing yet\n');
    expect((await load()).config.nodes).toHaveLength(3);
  });

  it('describes single nodes and components', async () => {
    await write(`
version: 1
nodes:
  - { name: big, cpus: 8, attributes: { rack: 1 }, ports: 5 }
  - {}
components:
  marathon:
    env: { MARATHON_MESOS_ROLE: web }
    flags: { max_instances_per_offer: 7, ha: true, hostname: null }
apps: [apps/shop.json]
`);
    const { config } = await load();
    expect(config.nodes).toEqual([
      expect.objectContaining({ name: 'big', control: true, cpus: 8, attributes: { rack: '1' }, taskPorts: 5 }),
      expect.objectContaining({ name: 'node-2', control: false, cpus: 4 }),
    ]);
    expect(config.components.marathon).toEqual({
      env: { MARATHON_MESOS_ROLE: 'web' },
      flags: { max_instances_per_offer: '7', ha: 'true', hostname: null },
    });
    expect(config.apps).toEqual([join(folder, 'apps', 'shop.json')]);
  });

  it('keeps the spelling of what is text, and numbers that are none', async () => {
    await write(`
components:
  marathon:
    version: 1.10
    env: { VERSION: 1.10, MODE: 0644, BUILD: 12345678901234567890, COUNT: 20, DEBUG: True }
    flags: { max_apps: 20, zk_timeout: null }
nodes: [{ cpus: 1.50, attributes: { rack: 007 } }]
`);
    const { raw } = await load();
    expect(raw).toEqual({
      components: {
        marathon: {
          version: '1.10',
          env: { VERSION: '1.10', MODE: '0644', BUILD: '12345678901234567890', COUNT: 20, DEBUG: true },
          flags: { max_apps: 20, zk_timeout: null },
        },
      },
      nodes: [{ cpus: 1.5, attributes: { rack: '007' } }],
    });
  });

  it('reports all errors at once, each with its line', async () => {
    expect(
      await mistakesOf(`version: 1
name: Bad_Name
nodez: 3
runtime: dokcer
nodes:
  - name: node-1
    cpus: lots
  - nane: node-2
components:
  maraton: {}
network:
  resolvers: [nowhere]
ports:
  marathon: 99999
`),
    ).toEqual([
      'devcluster.yml:2: name: must be at most 31 lowercase letters, digits and hyphens, beginning with a letter',
      "devcluster.yml:3: nodez: unknown key 'nodez' (did you mean 'nodes'?)",
      `devcluster.yml:4: runtime: must be "auto" or "docker" or "process"; did you mean 'docker'?`,
      'devcluster.yml:7: nodes[0].cpus: must be a number, not "lots"',
      "devcluster.yml:8: nodes[1].nane: unknown key 'nane' (did you mean 'name'?)",
      "devcluster.yml:10: components.maraton: unknown key 'maraton' (did you mean 'marathon'?)",
      'devcluster.yml:12: network.resolvers[0]: must be an IPv4 address',
      'devcluster.yml:14: ports.marathon: must be a port, 1 to 65535',
    ]);
  });

  const misfit = "doesn't fit the other keys; use { file, default } or { env, fallbackEnv, default } or { default }";

  it.each([
    ['{ env: KEY, file: key.txt }', `env: ${misfit}`],
    ['{ default: key, fallbackEnv: KEY }', `fallbackEnv: ${misfit}`],
    ['{ env: [KEY] }', 'env: must be a string, not a list'],
    ['{ fallbackEnv: KEY }', 'env: must be a string, not missing'],
  ])('names the one mistake in the secret %s', async (secret, message) => {
    expect(await mistakesOf(`secrets:\n  KEY: ${secret}\n`)).toEqual([`devcluster.yml:2: secrets.KEY.${message}`]);
  });

  it('says which attribute Mesos would refuse', async () => {
    expect(
      await mistakesOf(
        'nodes:\n  - attributes: { rack: "", row: "{a}", zone: "a;b" }\n  - attributes: { rack: "[1-5]", row: 7 }\n',
      ),
    ).toEqual([
      'devcluster.yml:2: nodes[0].attributes.rack: must be text, a number or ranges; this is empty',
      "devcluster.yml:2: nodes[0].attributes.row: must be text, a number or ranges; this is a set, which attributes don't support",
      'devcluster.yml:2: nodes[0].attributes.zone: must not hold a semicolon or a line break',
    ]);
  });

  it('lists the known keys when none is near', async () => {
    const [mistake] = await mistakesOf('network: { qqqqqqqq: 1 }\n');
    expect(mistake).toContain(
      'known keys: addresses, domain, resolvers, fixedPorts, dockerNetworks, aliases, blocked, allowed, credentials, pages, share, subnet, publish',
    );
  });

  it('says where its syntax is wrong', async () => {
    const mistakes = await mistakesOf('name: ok\nnodes: [1\nengine: mesos\n');
    expect(mistakes[0]).toMatch(/^devcluster\.yml:[23]: /);
  });

  it('says what a key must be', async () => {
    expect(await mistakesOf('nodes: three\n')).toEqual([
      'devcluster.yml:1: nodes: must be a number or a list, not "three"',
    ]);
    expect(await mistakesOf('nodes: 0\n')).toEqual(['devcluster.yml:1: nodes: must be at least 1']);
    expect(await mistakesOf('just a text\n')).toEqual(['devcluster.yml:1: must be a map, not "just a text"']);
  });
});

describe('the rules', () => {
  it('refuse an even number of masters', async () => {
    expect(await mistakesOf('nodes:\n  - { control: true }\n  - { control: true }\n  - {}\n')).toEqual([
      'devcluster.yml:1: 2 nodes have control: true, an even number of masters; use 1 or 3',
    ]);
  });

  it('accept seven masters, but no more', async () => {
    const masters = (count: number) => `nodes:\n${'  - { control: true }\n'.repeat(count)}`;
    await write(masters(7));
    expect((await load()).config.nodes.filter((node) => node.control)).toHaveLength(7);
    expect(await mistakesOf(masters(9))).toEqual(['devcluster.yml:1: 9 nodes have control: true; use at most 7']);
  });

  it('refuse a cluster without any master', async () => {
    const [mistake] = await mistakesOf('nodes: [{ control: false }]\n');
    expect(mistake).toContain('no node has control: true');
  });

  it('refuse two nodes of one name, at the line of the second', async () => {
    expect(await mistakesOf('nodes:\n  - name: a\n  - name: b\n  - name: a\n')).toEqual([
      "devcluster.yml:4: another node is already named 'a'",
    ]);
  });

  it('refuse one port for two purposes', async () => {
    expect(await mistakesOf('ports:\n  marathon: 9000\n  mesos-master: 9000\n')).toEqual([
      "devcluster.yml:2: 9000 is already the port of 'mesos-master'",
    ]);
  });

  it('accept fixed ports however the nodes get their addresses', async () => {
    await write('ports: { marathon: 9000 }\n');
    for (const addresses of ['auto', 'per-node', 'port-blocks'])
      expect((await load({ env: { DEVCLUSTER_ADDRESSES: addresses } })).config.ports).toEqual({ marathon: 9000 });
  });

  it('refuse master and agent of two engines', async () => {
    const [mistake] = await mistakesOf('engine: mesos\ncomponents:\n  mesos-agent: { engine: embedded }\n');
    expect(mistake).toContain('a pair from one engine');
  });
});

describe('a cluster of some components', () => {
  it('has those that are named, or all that are not left out', async () => {
    const only = await load({ flags: { only: 'zookeeper,mesos-master' } });
    expect(listEnabledComponents(only.config)).toEqual(['zookeeper', 'mesos-master']);
    await write('components:\n  marathon: false\n  mesos-dns: { flags: { ttl: 9 } }\n');
    expect(listEnabledComponents((await load()).config)).toEqual([
      'zookeeper',
      'mesos-master',
      'mesos-agent',
      'mesos-dns',
      'console',
    ]);
  });

  it('has no nodes with nothing to run', async () => {
    const { config } = await load({ flags: { only: 'zookeeper', nodes: 4 } });
    expect(config.nodes.map(({ name }) => name)).toEqual(['node-1', 'node-2', 'node-3']);
  });

  it('is refused when one of them needs another, at the line that leaves it out', async () => {
    expect(await mistakesOf('components:\n  mesos-dns: false\n  mesos-agent: false\n  mesos-master: false\n')).toEqual([
      'devcluster.yml:4: marathon needs mesos-master, which is left out',
    ]);
    expect(await mistakesOf('apps: [web.json]\n', { flags: { only: 'zookeeper' } })).toEqual([
      '--only: what `apps` names needs marathon, which is left out',
      '--only: what `apps` names needs mesos-agent, which is left out',
    ]);
  });

  it('still names the nearest key of a component', async () => {
    const [mistake] = await mistakesOf('components:\n  marathon:\n    flgs: {}\n');
    expect(mistake).toContain("'flags'");
  });
});

describe("the cluster's name alone", () => {
  it('is found although other keys of the file are wrong', async () => {
    await write('name: mine\nnodez: 3\n');
    expect(await loadClusterName({ cwd: folder, env: {} })).toBe('mine');
  });

  it('is that of the flag, else of the variable, else of the file', async () => {
    await write('name: from-file\n');
    const sources = { cwd: folder, env: { DEVCLUSTER_NAME: 'from-variable' } };
    expect(await loadClusterName({ ...sources, flags: { name: 'from-flag' } })).toBe('from-flag');
    expect(await loadClusterName(sources)).toBe('from-variable');
  });

  it('needs no readable file when a flag gives it', async () => {
    await write('{{{{');
    expect(await loadClusterName({ cwd: folder, env: {}, flags: { name: 'given' } })).toBe('given');
    await expect(loadClusterName({ cwd: folder, env: {} })).rejects.toMatchObject({ kind: 'usage' });
  });

  it('is checked', async () => {
    await expect(loadClusterName({ cwd: folder, env: { DEVCLUSTER_NAME: '../etc' } })).rejects.toMatchObject({
      kind: 'usage',
      message: expect.stringContaining('DEVCLUSTER_NAME'),
    });
  });
});

it.each([
  ["version: '1'", 'version: write 1 without quotes'],
  ['nodes: "3"', 'nodes: must be a number or a list, not "3"; write 3 without quotes'],
  ["samples: 'false'", 'samples: must be true or false, not "false"; write false without quotes'],
  ["version: '2'", 'version: must be 1'],
])('says whether the quotes cause the error in %s', async (text, message) => {
  expect(await mistakesOf(text)).toEqual([`devcluster.yml:1: ${message}`]);
});

it("refuses fixed ports that the agents' own settings would drop", async () => {
  const text = 'network: { fixedPorts: [31310] }\ncomponents: { mesos-agent: { env: { MESOS_RESOURCES: "cpus:1" } } }';
  expect(await mistakesOf(text)).toEqual([expect.stringContaining('fixedPorts has no effect')]);
});

it.each([
  [
    '[{ mem: 16000, attributes: { rack: a } }]',
    { flags: { nodes: 2 } },
    /^--nodes replaces the list .*: mem, attributes$/,
  ],
  ['[{ name: a }, { cpus: 1 }]', { env: { DEVCLUSTER_NODES: '2' } }, /^DEVCLUSTER_NODES replaces .*: name, cpus$/],
  ['[{ mem: 16000 }]', {}, /^$/],
  ['3', { flags: { nodes: 1 } }, /^$/],
])('warns if the settings of the nodes %s are dropped by %j', async (nodes, sources, warning) => {
  await write(`nodes: ${nodes}`);
  expect((await load(sources)).warning ?? '').toMatch(warning);
});

describe('an item of catalog', () => {
  const loadFromSubfolder = async (catalog: unknown[]) => {
    await write(JSON.stringify({ catalog }));
    await mkdir(join(folder, 'src'));
    return (await load({ cwd: join(folder, 'src') })).config.catalog;
  };

  it('that is a folder is relative to the file', async () => {
    expect(await loadFromSubfolder(['./queue', { entry: 'entries/cache' }])).toMatchObject([
      join(folder, 'queue'),
      { entry: join(folder, 'entries/cache') },
    ]);
  });

  it('that is a name or a repository stays as it is', async () => {
    const catalog = ['redis', { entry: 'https://git.example.com/entries.git' }];
    expect(await loadFromSubfolder(catalog)).toMatchObject(catalog);
  });

  it('can have options, whose numbers keep their spelling', async () => {
    await write('catalog:\n  - redis\n  - { entry: ./db, options: { version: 16.10, mem: 512 } }\n');
    expect((await load()).config.catalog).toEqual([
      'redis',
      { entry: join(folder, 'db'), options: { version: '16.10', mem: 512 } },
    ]);
  });

  it('is rejected if an option stands beside the entry', async () => {
    expect(await mistakesOf('catalog:\n  - { entry: postgres, version: 16 }\n')).toEqual([
      expect.stringContaining('version'),
    ]);
  });
});

it('takes a list or a section whose last item was removed for an empty one, but not a missing name', async () => {
  await write('apps:\nbuild:\ntimeouts:\nnetwork:\n  blocked:\n');
  const { config } = await load();
  expect([config.apps, config.build, config.network.blocked]).toEqual([[], undefined, undefined]);
  expect(await mistakesOf('name:\n')).toHaveLength(1);
});

describe('rules that involve several settings', () => {
  it.each(['inputs', 'outputs'])('reject %s of a build without `before`', async (key) => {
    expect(await mistakesOf(`build:\n  - app: /web\n    context: .\n    ${key}: [src]\n`)).toEqual([
      `devcluster.yml:4: \`${key}\` describes \`before\`, which this item lacks`,
    ]);
  });

  it('reject more than 1000 blocked names', async () => {
    const blocked = Array.from({ length: 1001 }, (_, i) => `n${i}.test`);
    expect(await mistakesOf(JSON.stringify({ network: { blocked } }))).toEqual([
      expect.stringContaining('has 1001 names; at most 1000 are allowed'),
    ]);
  });
});

it('rejects a second `runtime` after the one that `init` writes', async () => {
  await write('runtime: docker # for build\nruntime: process\n');
  await expect(load()).rejects.toMatchObject({ code: 'CONFIG_INVALID' });
});
