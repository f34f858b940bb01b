/** @module-tag extended */
// What commands print about an app that a change of branch has renamed.
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { noProgress } from '#support/logging/progress';
import { adviseRemovingOrphans } from '../../../../src/features/deploy/internal/orphan-text.ts';
import { warnOfProblems } from '../../../../src/features/loading/problems.ts';
import type { Finding } from '../../../../src/features/preflight/types.ts';
import type { Destination } from '../../../../src/features/targets/destination.ts';
import { startStubServer } from '../../../support/stub-server.ts';
import { createProject, startCommand } from '../recorded-cluster.ts';
import { recordClusterAt, respondWith, runCommand, runningApp, virtualHost } from '../stubbed-cluster.ts';

const definition = (id: string) => ({ id, cmd: 'serve', ...virtualHost });
const warning = '/front still runs, but this project no longer lists it. To remove it, run `devcluster remove /front`.';

/** Deploys /front on a Marathon that always reports it as running, and then renames it to /web. */
async function createRenamedProject() {
  const project = await createProject({
    'devcluster.yml': { name: 'test', nodes: 1, loadBalancer: true, apps: ['web.json'] },
    'web.json': definition('/front'),
  });
  // Definitions are read relative to the process's folder.
  const initialFolder = process.cwd();
  process.chdir(project.cwd);
  onTestFinished(() => process.chdir(initialFolder));
  const front = runningApp('/front', virtualHost);
  const respond = respondWith({
    '/v2/apps': { apps: [front] },
    '/v2/apps/front': { app: front },
    '/v2/info': { version: '1.11.30', marathon_config: {} },
  });
  const accepted = { json: { deploymentId: 'd', version: '1' } };
  await recordClusterAt(
    project,
    await startStubServer((path, method) => (method === 'GET' ? respond(path) : accepted)),
  );
  expect(await runCommand(project, ['deploy', '--no-wait'])).toMatchObject({ code: 0 });
  await writeFile(join(project.cwd, 'web.json'), JSON.stringify(definition('/web')));
  return project;
}

it.each(['diff', 'diff --json', 'deploy --no-wait'])('`%s` names the former app on stderr', async (line) => {
  const { code, stdout, stderr } = await runCommand(await createRenamedProject(), line.split(' '));
  expect({ code, stderr }).toEqual({ code: 0, stderr: expect.stringContaining(warning) });
  expect(stdout).not.toContain('still runs');
});

it('`deploy --watch` names the former app at its start', async () => {
  const { output } = startCommand(await createRenamedProject(), 'deploy', '--watch', '--no-wait');
  await expect.poll(() => output.stderr).toContain(warning);
});

it('advises removing the former app in place of another virtual host, even for a selection', async () => {
  const { stderr } = await runCommand(await createRenamedProject(), ['diff', '/web']);
  expect(stderr).toContain('/front has left this project. Run `devcluster remove /front`.');
  expect(stderr).not.toMatch(/another virtual host|still runs/);
});

it('takes an app that runs again after `remove` for one that was deployed by hand', async () => {
  const project = await createRenamedProject();
  await runCommand(project, ['remove', '/front', '--no-wait']);
  const { stderr } = await runCommand(project, ['diff']);
  expect(stderr).toContain('another virtual host');
  expect(stderr).not.toContain('devcluster remove');
});

it('shows the conflict over a virtual host in full, also in a terminal and for an unchanged app', () => {
  const warnings: string[] = [];
  const progress = { ...noProgress, isBrief: true, isTerminal: true, warn: (text: string) => void warnings.push(text) };
  const finding = { app: '/web', rivalApp: '/front', file: 'web.json', problem: '/front gets its requests' } as Finding;
  const problems = adviseRemovingOrphans({ findings: [finding], warnings: [] }, [{ id: '/front', isEntry: false }]);
  warnOfProblems(progress, {} as Destination, problems, { changedIds: [] });
  expect(warnings).toEqual([expect.stringContaining('/front gets its requests')]);
});
