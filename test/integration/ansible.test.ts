/** @module-tag release */
import { execFile, spawnSync } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { deadlineSeconds, timeoutUnderTest } from '../support/deadline.ts';
import { block } from '../support/manual.ts';
import { skipped } from '../support/skipped.ts';
import { createWorkspace, type Workspace } from './workspace.ts';

const playbook = block('playbook');
const isThere = spawnSync('ansible-playbook', ['--version']).status === 0;

describe.skipIf(skipped(isThere, 'the playbook of docs/production/generate.md', 'there is no ansible-playbook'))(
  'the playbook of docs/production/generate.md',
  () => {
    let workspace: Workspace;
    beforeAll(async () => {
      workspace = await createWorkspace();
      await workspace.spawn('up', '--nodes', '1', '--no-samples', '--json').json();
      await workspace.spawn('generate', 'inventory', '--output', 'inventory.yml', '--json').json();
    });
    afterAll(() => workspace.close());

    const deploy = async (response: number, retries = deadlineSeconds) => {
      await writeFile(join(workspace.folder, 'deploy.yml'), playbook.replace('retries: 60', `retries: ${retries}`));
      const server = `require("http").createServer((q, s) => s.writeHead(${response}).end()).listen(process.env.PORT0, process.env.HOST)`;
      const app = {
        id: '/shop/web',
        cmd: `exec node -e '${server}'`,
        cpus: 0.1,
        mem: 64,
        healthChecks: [{ protocol: 'HTTP', path: '/', intervalSeconds: 1 }],
      };
      await writeFile(join(workspace.folder, 'marathon.json'), JSON.stringify(app));
      const options = { cwd: workspace.folder, env: workspace.environment as NodeJS.ProcessEnv };
      return new Promise<{ code: unknown; output: string }>((resolve) =>
        execFile('ansible-playbook', ['-i', 'inventory.yml', 'deploy.yml'], options, (error, stdout, stderr) =>
          resolve({ code: error?.code ?? 0, output: stdout + stderr }),
        ),
      );
    };
    it('deploys an app, and rolls back one that does not get healthy', async () => {
      const { code, output } = await deploy(200);
      expect(code, output).toBe(0);
      const changes = async () =>
        (await workspace.spawn('diff', 'marathon.json', '--json').json<{ changes: unknown[] }>()).changes;
      expect(await changes()).toMatchObject([{ id: '/shop/web', change: 'none' }]);
      const failed = await deploy(500, timeoutUnderTest('1'));
      expect(failed.output).toContain('/shop/web did not get healthy');
      expect(failed.code).toBe(2);
      // Marathon has the one before again.
      expect(await changes()).toMatchObject([{ id: '/shop/web', change: 'update' }]);
    });
  },
);
