import { describe, expect, it } from 'vitest';
import { createSaveReporter } from '../../../../src/cli/deploying/save-report.ts';
import type { CommandContext } from '../../../../src/cli/table/spec.ts';
import { createOutput } from '../../../../src/cli/terminal/output.ts';
import { createRenderer } from '../../../../src/cli/terminal/renderer.ts';
import { createStyle } from '../../../../src/cli/terminal/style.ts';
import type { Destination } from '../../../../src/features/targets/destination.ts';
import { startStubServer } from '../../../support/stub-server.ts';
import { createProject, recordCluster } from '../recorded-cluster.ts';

const success = { id: 'd', version: '', seconds: 1, state: 'success' as const, apps: [] };

/** Plays a watch of the group /shop, whose first deployment has ended. */
async function startWatch({ isTTY = true } = {}) {
  let printed = '';
  const stream = { isTTY, write: (text: string) => (printed += text) };
  const options = { quiet: false, verbose: false, color: false, style: createStyle(false) };
  const renderer = createRenderer({ stdout: stream, stderr: stream, env: {} }, options);
  const context = { renderer, progress: renderer.progress, output: {}, globals: {}, cwd: '/project' };
  const createReport = createSaveReporter(context as unknown as CommandContext, {} as Destination);
  /** @returns what the deployment of a save prints */
  const save = async (files: string[], changed: string[], { isReplaced = false, warning = 'as always' } = {}) => {
    printed = '';
    const replaced = new AbortController();
    const report = createReport(
      files.map((file) => `/project/${file}`),
      replaced.signal,
    );
    report.progress.warn(warning);
    const changes = changed.map((id) => ({ id, change: 'update' as const, differences: [] }));
    report.onPlanned(changes);
    const [step] = report.followDeployment(replaced.signal, false).steps(['deploy /shop']);
    if (isReplaced) {
      replaced.abort();
      step!.fail();
    } else {
      step!.done();
      if (changes.length > 0) report.onDeployed(success, ['/shop'], changes, []);
      else report.onUnchanged();
    }
    return printed.replace(/in [\d.]+ s/g, 'in TIME');
  };
  return { save, first: await save([], ['/shop/api', '/shop/web']) };
}

it('has a line for each deployed app, with the save that has caused it', async () => {
  const { save, first } = await startWatch();
  expect(first).toBe('warning: as always\n✔ deploy /shop/api in TIME\n✔ deploy /shop/web in TIME\n');
  expect(await save(['web.js'], ['/shop/web'])).toBe('✔ deploy /shop/web in TIME (saved: web.js)\n');
});

it('says that a save has changed nothing, and prints a warning that is new', async () => {
  const { save } = await startWatch();
  expect(await save(['notes.md'], [], { warning: 'new' })).toBe('warning: new\nno app has changed (saved: notes.md)\n');
});

it('says nothing about a deployment that a newer save has replaced', async () => {
  const { save } = await startWatch();
  expect(await save(['web.js'], ['/shop/web'], { isReplaced: true })).toBe('');
});

it('keeps the two lines that scripts wait for in a pipe', async () => {
  const { save } = await startWatch({ isTTY: false });
  expect(await save(['web.js'], ['/shop/web'])).toBe('saved: web.js\n✔ deploy /shop in TIME\n');
});

describe('the report of one save', () => {
  function createReporter({ verbose = false, json = false, destination = {} } = {}) {
    const lines: string[] = [];
    const stream = {
      isTTY: true,
      write: (text: string) => lines.push(text.replace(/in [\d.]+ s/, 'in TIME').trimEnd()),
    };
    const options = { quiet: false, verbose, color: false, style: createStyle(false) };
    const renderer = createRenderer({ stdout: stream, stderr: stream, env: {} }, options);
    const output = createOutput(stream, { json, color: false });
    const context = { renderer, progress: renderer.progress, output, globals: { verbose }, cwd: '/project' };
    const createReport = createSaveReporter(context as unknown as CommandContext, destination as Destination);
    /** Deploys /web together with /api, which stays as it is. @returns the printed lines */
    return async (change: 'update' | 'remove' | 'none', state: 'success' | 'failed' = 'success') => {
      const report = createReport([], new AbortController().signal);
      const changes = [{ id: '/web', change, differences: [] }];
      report.onPlanned(changes);
      report.progress.steps(['build'])[0]!.done();
      if (change === 'none') report.onUnchanged();
      else report.onDeployed({ ...success, state }, ['/api', '/web'], changes, []);
      await report.onRunning(['/api', '/web']);
      report.onFinished([{ ...success, state }]);
      return lines.splice(0);
    };
  }

  it.each([
    ['names a removal', 'remove', 'success', ['✔ remove /web in TIME']],
    ['claims no success for a failed deployment', 'update', 'failed', []],
  ] as const)('%s', async (_, change, state, lines) => {
    expect(await createReporter()(change, state)).toEqual(lines);
  });

  it('has each step with --verbose, and the changes after the first deployment', async () => {
    const save = createReporter({ verbose: true });
    expect(await save('update')).toEqual(['✔ build']);
    expect(await save('update')).toEqual(['~ /web changes', '✔ build']);
    expect(await save('none')).toEqual(['✔ build', 'no app has changed']);
  });

  it('ends with an event for --json', async () => {
    const lines = await createReporter({ json: true })('update');
    expect(JSON.parse(lines.at(-1)!)).toEqual({ deployment: success, appUrls: {} });
  });

  it("has an app's URL only the first time", async () => {
    const apps = [{ id: '/web', instances: 1, portDefinitions: [{ port: 80 }] }];
    const destination = {};
    await recordCluster(await createProject(), await startStubServer(() => ({ json: { apps } })), ({ plan }) => {
      Object.assign(plan.nodes[0]!.allocation.published, { 'console-apps': { host: '127.0.0.1', port: 8000 } });
      Object.assign(destination, { cluster: { plan } });
    });
    const save = createReporter({ destination });
    expect(await save('update')).toEqual(['✔ deploy /web in TIME', '  /web  http://web.test.localhost:8000/']);
    expect(await save('update')).toEqual(['✔ deploy /web in TIME']);
  });
});
