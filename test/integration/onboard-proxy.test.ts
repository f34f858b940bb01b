import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { createWorkspace } from './workspace.ts';

it("onboard warns once, on stderr, of a proxy that would get the cluster's addresses", async () => {
  const env = { http_proxy: 'http://me:s3cret@proxy.test', no_proxy: '', NO_PROXY: '', SHELL: '/bin/sh' };
  const workspace = await createWorkspace({ env });
  onTestFinished(() => workspace.close());
  await writeFile(join(workspace.folder, 'devcluster.yml'), '{ nodes: 1, samples: false, apps: [app.json] }');
  await writeFile(join(workspace.folder, 'app.json'), '{"id":"/app","cmd":"true","instances":0}');
  const { code, stdout, stderr } = await workspace.run('onboard', '--yes');
  expect(code).toBe(0);
  expect(stderr.match(/http_proxy/g)).toHaveLength(1);
  expect(stderr).toMatch(/warning: Requests to the cluster \(127\.[\d.]+\).*\n.*eval "\$\(.* env\)"/);
  expect(stderr).not.toContain('s3cret');
  expect(stdout).not.toContain('proxy');
});
