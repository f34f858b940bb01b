/** @module-tag release */
// What commands that build images leave on the screen of a terminal.
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it, onTestFinished } from 'vitest';
import { createTypist, expectUrlsToAnswer } from '../integration/typist.ts';
import { block, commandsOf } from '../support/manual.ts';
import { skipped, skippedWithout } from '../support/skipped.ts';
import { createDockerWorkspace, nodeImage } from './cluster.ts';
import { engineAnswers } from './test-engine.ts';

const subject = 'screens of builds';
const none =
  skipped(await engineAnswers(), subject, 'no Docker engine answers') ||
  ['git', 'python3'].some((program) => skippedWithout(program, subject));

/** Copies examples/repository, with a base image that needs no registry. */
async function copyExample(columns: number) {
  const workspace = await createDockerWorkspace({ DEVCLUSTER_NODES: '1' });
  // `init` names the cluster after the folder, and the images get that name too.
  const cwd = join(workspace.folder, workspace.cluster);
  onTestFinished(async () => {
    await workspace.close();
    const list = `docker images --format '{{.Repository}}:{{.Tag}}' 'devcluster/${workspace.cluster}/*'`;
    spawnSync('sh', ['-c', `${list} | xargs docker rmi --force`]);
  });
  cpSync(fileURLToPath(new URL('../../examples/repository', import.meta.url)), cwd, { recursive: true });
  const edit = (file: string, before: string, after: string) =>
    writeFileSync(join(cwd, file), readFileSync(join(cwd, file), 'utf8').replace(before, after));
  const base = await nodeImage(workspace);
  for (const service of ['web', 'quotes']) edit(`${service}/Dockerfile`, 'node:26-alpine', base);
  execFileSync('sh', ['-c', 'git init -q && git add . && git -c user.name=t -c user.email=t@localhost commit -qm a'], {
    cwd,
  });
  return { workspace, edit, typist: createTypist(workspace, { columns, cwd }) };
}

type Example = Awaited<ReturnType<typeof copyExample>>;

/** Checks that README's three commands end with URLs that answer, and name only what has changed. @returns their rows */
async function followReadme({ workspace, edit, typist }: Example): Promise<number> {
  const [init, up, deploy = ''] = commandsOf(block('ownRepository'));
  const first = typist.start(`${init} && ${up}`);
  const started = await typist.finish(first);
  expect(await expectUrlsToAnswer(workspace, started)).toHaveLength(2);
  expect(started.match(/image devcluster/g)).toHaveLength(2);
  edit('quotes/server.mjs', 'Measure twice.', 'Cut once.');
  const second = typist.start(deploy);
  const deployed = await typist.finish(second);
  await expectUrlsToAnswer(workspace, deployed);
  expect(deployed).not.toMatch(/web|labels|[\da-f]{12}/);
  return (await first.screen.countRows()) + (await second.screen.countRows());
}

/** Checks that an upgrade which listens on another port is told so in the container's numbers. */
async function deployWrongPort({ edit, typist }: Example): Promise<void> {
  edit('quotes/server.mjs', '3000', '4321');
  const deployment = typist.start('exec devcluster deploy');
  await deployment.sees(/It listens on \S+:4321, but containerPort is 3000\./);
  deployment.type('\u0003');
  expect(await typist.finish(deployment, 130)).toMatch(/nothing\s+(that\s+)?listens\s+on\s+container\s+port/);
}

describe.skipIf(none)('in a terminal', () => {
  it("of 80 columns, README's three commands fit one screen, and an upgrade is told of its wrong port", async () => {
    const example = await copyExample(80);
    // The prompts take four more rows.
    expect(await followReadme(example)).toBeLessThanOrEqual(36);
    await deployWrongPort(example);
  });

  it('a build that fails beside another one shows its error, and has one line in a narrow window', async () => {
    const { edit, typist } = await copyExample(50);
    edit(
      'web/Dockerfile',
      'EXPOSE',
      'RUN ["node", "-e", "setTimeout(() => { console.log(6 * 7); process.exit(1) }, 1500)"]\nEXPOSE',
    );
    const text = await typist.compareWithPipe('devcluster init --from . --build -q --yes && devcluster up', 7);
    // BuildKit puts the seconds since the step's start before each line of its output.
    expect(text).toMatch(/^ +(\d+\.\d+ )?42$/m);
    expect(text.match(/. image devcluster\S+web/g)).toEqual([expect.stringMatching(/^✖/)]);
  });
});
