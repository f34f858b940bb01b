import { expect, it } from 'vitest';
import { startBrowser } from '../browser/browser.ts';
import { createDockerWorkspace } from '../docker/cluster.ts';
import { engineAnswers } from '../docker/test-engine.ts';
import { program } from '../support/chromium.mjs';
import { skipped } from '../support/skipped.ts';

interface Status {
  nodes: { name: string; services: { component: string; url: string; leader?: boolean }[] }[];
}

const subject = 'the console in Docker';
const cannotRun =
  skipped(program !== undefined, subject, 'no chromium on the PATH, nor in DEVCLUSTER_CHROMIUM') ||
  skipped(await engineAnswers(), subject, 'no Docker engine answers');

/** A killed container answers nothing, not even with a refusal, so a request to it lasts until its timeout of 30 s. */
const shorterThanRequestTimeoutMs = 15_000;

it.skipIf(cannotRun)(
  "the page recovers with the API when the leading Marathon's node is killed",
  async ({ onTestFinished }) => {
    const workspace = await createDockerWorkspace();
    onTestFinished(() => workspace.close());
    await workspace.run('up', '--no-samples', '--json').json();
    const { nodes } = await workspace.run('status', '--json').json<Status>();
    const leader = nodes.find(({ services }) => services.some((each) => each.component === 'marathon' && each.leader))!;
    const { services } = nodes.find((node) => node !== leader)!;
    const urlOf = (component: string) => services.find((each) => each.component === component)!.url;
    const browser = await startBrowser();
    onTestFinished(() => browser.close());
    const page = await browser.newPage({ reducedMotion: 'reduce' });
    await page.goto(urlOf('console'));
    await page.getByText('running on 3 nodes').waitFor();

    await workspace.run('node', 'kill', leader.name, '--json').json();
    const createApp = async () => {
      const body = JSON.stringify({ cmd: 'sleep 1000', cpus: 0.1, mem: 32 });
      const headers = { 'Content-Type': 'application/json' };
      return (await fetch(`${urlOf('marathon')}/v2/apps/after-the-kill?force=true`, { method: 'PUT', headers, body }))
        .ok;
    };
    await expect.poll(createApp, { timeout: 60_000 }).toBe(true);

    page.setDefaultTimeout(shorterThanRequestTimeoutMs);
    await page.getByRole('row', { name: /after-the-kill/ }).waitFor();
    await page.getByText('No Marathon leads').waitFor({ state: 'detached' });
    expect(await page.getByRole('region', { name: 'Outage' }).textContent()).toContain(`is down: ${leader.name}`);
  },
);
