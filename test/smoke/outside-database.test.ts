// Checks that a deployment applies the guard of docs/cluster/access.md. unit/features/jobs/internal/database-uses.test.ts covers its rules.
import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect } from 'vitest';
import { it } from '../integration/fixture.ts';

it("`prepare` isn't run if a variable or a secret names an outside database that it doesn't allow", async ({
  workspace,
}) => {
  const write = (name: string, text: string) => writeFile(join(workspace.folder, name), text);
  const marker = join(workspace.folder, 'migrated');
  const env = { PGHOST: 'db.invalid', STORE: '{{secret.STORE}}' };
  await workspace.run('up', '--nodes', '1', '--no-samples', '--json').json();
  await write('.env', 'STORE=mysql://hidden.invalid/shop');
  await workspace.run('secret', 'import', '.env', '--json').json();
  await write('devcluster.yml', JSON.stringify({ prepare: [{ app: '/web', run: ['touch', marker] }] }));
  await write('marathon.json', JSON.stringify({ id: '/web', cmd: 'exec sleep 1000', cpus: 0.1, mem: 16, env }));

  const { error } = JSON.parse((await workspace.run('deploy', '--yes', '--json')).stdout);
  expect(error).toMatchObject({
    code: 'OUTSIDE_DATABASE',
    message: expect.stringMatching(/PGHOST names db\.invalid, .*\n {2}STORE names a secret host/),
  });
  expect(existsSync(marker)).toBe(false);

  const allow = ['db.invalid', 'STORE'];
  expect(error.hint.split('\n').at(-1)).toBe(`  allow: [${allow.join(', ')}]`);
  await write('devcluster.yml', JSON.stringify({ prepare: [{ app: '/web', run: ['touch', marker], allow }] }));
  await workspace.run('deploy', '--no-wait', '--json').json();
  expect(existsSync(marker)).toBe(true);
});
