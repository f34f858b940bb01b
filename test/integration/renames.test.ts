import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { it as itWithFixtures } from './fixture.ts';
import { followHint } from './follow-hint.ts';
import { fillVolumes, plainApp, readVolumes, volumeApp } from './volume-apps.ts';
import { createWorkspace, type Workspace } from './workspace.ts';

const write = ({ folder }: Workspace, file: string, content: object) =>
  writeFileSync(join(folder, file), JSON.stringify(content));

const settings = { nodes: 1, samples: false, apps: ['app.json'] };

itWithFixtures('`up` names a renamed app until its command has removed it', async ({ workspace }) => {
  write(workspace, 'devcluster.yml', settings);
  write(workspace, 'app.json', plainApp('/web'));
  await workspace.run('up', '--json').json();
  write(workspace, 'app.json', plainApp('/front'));
  const { stderr } = await workspace.run('up', '--quiet');
  expect(stderr).toContain('/web still runs');
  expect(await followHint(workspace, stderr)).toMatchObject({ code: 0 });
  write(workspace, 'devcluster.yml', { ...settings, apps: [] });
  expect((await workspace.run('up')).stderr.match(/\S+ still runs/g)).toEqual(['/front still runs']);
});

it("the commands that `up` prints copy a renamed cluster's data", { tags: ['release'] }, async () => {
  const workspace = await createWorkspace({ env: { DEVCLUSTER_NAME: '' } });
  onTestFinished(async () => {
    await workspace.run('down', '--all', '--delete-data');
    await workspace.close();
  });
  write(workspace, 'devcluster.yml', { ...settings, name: workspace.cluster });
  write(workspace, 'app.json', volumeApp('/data/db'));
  await workspace.run('up', '--json').json();
  const data = fillVolumes(workspace, 'orders');
  await workspace.run('stop', '--json').json();
  const cluster = `${workspace.cluster}-new`;
  write(workspace, 'devcluster.yml', { ...settings, name: cluster });
  const { stderr } = await workspace.run('up', '--quiet');
  for (const line of stderr.match(/(?<=^ {2}).*/gm) ?? [])
    expect(await followHint(workspace, `\`${line}\``), line).toMatchObject({ code: 0 });
  expect(readVolumes({ ...workspace, cluster })).toEqual(data);
  expect((await workspace.run('up')).stderr).not.toContain('has also set up');
});
