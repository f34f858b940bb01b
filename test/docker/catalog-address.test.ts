import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { httpCall } from '#support/http/client';
import { skipped } from '../support/skipped.ts';
import { askAs, refusals } from './ask-as.ts';
import { createDockerWorkspace } from './cluster.ts';
import { engineAnswers, testEngine } from './test-engine.ts';
import { httpServer, makeTinyImage, tinyImage } from './tiny-image.ts';

const none = skipped(await engineAnswers(), 'the address of a catalog entry in Docker', 'no Docker engine answers');

it.skipIf(none)(
  'an entry in Docker keeps its address over a restart, `down` and `up`',
  { tags: ['release'] },
  async () => {
    const workspace = await createDockerWorkspace();
    onTestFinished(() => workspace.close());
    await makeTinyImage(testEngine);
    const portMappings = [{ containerPort: 80 }, { containerPort: 4000 }];
    const app = {
      ...{
        id: 'payments',
        cmd: httpServer(4000, 'paid'),
        cpus: 0.1,
        mem: 32,
        networks: [{ mode: 'container/bridge' }],
      },
      container: { type: 'DOCKER', docker: { image: tinyImage }, portMappings },
    };
    await mkdir(join(workspace.folder, 'payments'));
    await writeFile(join(workspace.folder, 'payments', 'marathon.json'), JSON.stringify(app));
    await writeFile(join(workspace.folder, 'payments', 'README.md'), '---\nurl: http://{{host}}:4000\n---\n');
    await writeFile(join(workspace.folder, 'devcluster.yml'), 'nodes: 1\nsamples: false\ncatalog: [./payments]\n');
    const succeed = <T>(...args: string[]) => workspace.run(...args, '--json').json<T>();
    await succeed('up');
    const { PAYMENTS_URL } = await succeed<{ PAYMENTS_URL: string }>('env');
    const fetchText = async () => `${(await httpCall(PAYMENTS_URL, { headers: { Connection: 'close' } })).body}`;
    expect(await fetchText()).toContain('paid');

    await succeed('restart', '/catalog/payments');
    expect(await fetchText()).toContain('paid');

    if (!skipped(process.getuid?.() === 0, "another user at an entry's address", 'needs root')) {
      const config = await readFile(join(workspace.folder, 'devcluster.yml'), 'utf8');
      await writeFile(join(workspace.folder, 'devcluster.yml'), `${config}network: { share: true }\n`);
      await succeed('up');
      expect(await askAs(65534, PAYMENTS_URL)).toBe(0);
      await writeFile(join(workspace.folder, 'devcluster.yml'), config);
      await succeed('up');
      expect(refusals).toContain(await askAs(65534, PAYMENTS_URL));
    }

    await succeed('down', '--delete-data');
    await expect(fetchText()).rejects.toThrow('ECONNREFUSED');
    await succeed('up');
    expect(await fetchText()).toContain('paid');
  },
);
