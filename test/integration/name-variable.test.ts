import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { createWorkplace } from './devcluster.ts';

it("down warns when DEVCLUSTER_NAME overrides the file's name, but not when -c does", async () => {
  const place = await createWorkplace();
  onTestFinished(() => place.close());
  await writeFile(join(place.folder, 'devcluster.yml'), 'name: shop\n');
  expect((await place.run('down')).stderr).toContain(`DEVCLUSTER_NAME selects '${place.cluster}', not 'shop'`);
  expect((await place.run('down', '-c', place.cluster)).stderr).toBe('');
});
