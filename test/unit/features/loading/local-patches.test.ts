import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { noProgress } from '#support/logging/progress';
import { readLocalSettings } from '../../../../src/cli/deploying/configured-settings.ts';
import type { CommandContext } from '../../../../src/cli/table/spec.ts';
import type { ClusterRecord } from '../../../../src/cluster/state/record.ts';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import type { Patch } from '../../../../src/config/types.ts';
import type { OperationContext } from '../../../../src/features/context.ts';
import { loadDefinitions } from '../../../../src/features/loading/load.ts';
import { loadProject } from '../../../../src/features/project/project.ts';

let context: OperationContext;
let warnings: string[];

beforeEach(async () => {
  warnings = [];
  context = {
    cwd: await mkdtemp(join(tmpdir(), 'patches-')),
    env: { STAGE: 'dev' },
    progress: { ...noProgress, warn: (text) => void warnings.push(text) },
    signal: new AbortController().signal,
  };
});
afterEach(() => rm(context.cwd, { recursive: true }));

async function write(name: string, content: unknown): Promise<string> {
  const path = join(context.cwd, name);
  await mkdir(dirname(path), { recursive: true });
  await writeFile(path, JSON.stringify(content));
  return path;
}

async function load(path: string, patches: Patch[], apps: string[] = []) {
  const local = { patches, apps, file: join(context.cwd, 'devcluster.yml') };
  const options = { paths: [path], cluster: { name: 'shop' }, containers: false, image: () => 'built:1', local };
  return (await loadDefinitions(context, options)).definitions.flatMap(({ apps }) => apps);
}

describe('patched files', () => {
  it('are checked and filled in afterwards, so an image can give way to a command', async () => {
    const path = await write('a.json', { id: '/$APP', container: { docker: { image: '{{undefined}}' } } });
    const set = { id: '/{{cluster.name}}', cmd: 'run {{image}}', 'env.PW': '{{secret.pw}}' };
    expect(await load(path, [{ app: '/$APP', set, remove: ['container'] }])).toEqual([
      { id: '/shop', cmd: 'run built:1', env: { PW: { secret: 'pw' } }, secrets: { pw: { source: 'pw' } } },
    ]);
    expect(warnings).toEqual([]);
  });

  it('are found by an id with its placeholders filled in', async () => {
    const path = await write('a.json', { id: '/{{env.STAGE}}/web', cmd: 'x' });
    expect(await load(path, [{ app: '/dev/web', set: { instances: 2 } }])).toMatchObject([{ instances: 2 }]);
  });

  it('cause warnings only for what matches nowhere in the project', async () => {
    const path = await write('apps/a.json', { id: '/a', cmd: 'x' });
    await write('apps/beside.json', { id: '/beside', uris: ['x'] });
    await write('service/marathon.json', { id: '/service' });
    await writeFile(join(context.cwd, 'apps/broken.json'), '{');
    const listed = await write('far/away/b.json', { id: '/listed' });
    const patches = ['/beside', '/service', '/listed', '/typo'].map((app) => ({ app, set: { instances: 1 } }));
    await load(path, [...patches, { app: '*', remove: ['uris[x]', 'uris[y]'] }], [listed]);
    expect(warnings).toEqual([
      'devcluster.yml: patches[3] (/typo) matches no app',
      'devcluster.yml: patches[4] (*): uris[y] matches nothing',
    ]);
  });
});

it("fills in a patch's values for an object, whose own text stays as it is", async () => {
  const config = applyDefaults({ patches: [{ app: '/a', set: { 'env.URL': '{{cluster.marathon}}' } }] }, 'test');
  const project = await loadProject(context, config, { apps: [{ id: 'a', cmd: 'echo {{x}}' }], containers: false });
  expect((await project.fillIn({ marathon: 'http://here' })).definitions).toMatchObject([
    { apps: [{ cmd: 'echo {{x}}', env: { URL: 'http://here' } }] },
  ]);
  expect(warnings).toEqual([]);
});

describe("a command's patches", () => {
  const named = (app: string) => ({ patches: [{ app }] });
  const read = async (folder: string) => {
    const configFile = join(context.cwd, 'shop/dev.yml');
    const record = { config: applyDefaults(named('/recorded'), 'shop'), configFile } as ClusterRecord;
    const command = { ...context, cwd: join(context.cwd, folder), globals: {} } as CommandContext;
    return (await readLocalSettings(command, record)).patches?.[0]?.app;
  };

  it("come from the nearest file with patches, then from the cluster's file, then from its record", async () => {
    await write('plain/devcluster.yml', { nodes: 'a mistake' });
    await write('other/devcluster.yml', named('/other'));
    expect(await read('plain')).toBe('/recorded');
    await write('shop/dev.yml', named('/edited'));
    expect([await read('plain'), await read('other')]).toEqual(['/edited', '/other']);
    await write('shop/dev.yml', {});
    expect(await read('plain')).toBeUndefined();
  });

  it('are not skipped when their file has a mistake', async () => {
    await write('devcluster.yml', { patches: [{ ap: '/a' }] });
    await expect(read('.')).rejects.toMatchObject({ code: 'CONFIG_INVALID' });
  });
});
