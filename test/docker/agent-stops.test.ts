// The stand-ins for upstream agents bypass the docker wrapper. So these tests run it as Mesos' Docker executor does,
// with the sidecar's module and a real engine, but without a cluster.
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import Docker from 'dockerode';
import { beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { renderAgentDockerScript } from '../../src/components/upstream-agent.ts';
import { createEngineConnection } from '../../src/embedded/docker-engine.ts';
import { createDockerStops } from '../../src/embedded/sidecar/docker-stops.ts';
import { createScope } from '../../src/support/async/scope.ts';
import { noLogger } from '../../src/support/logging/logger.ts';
import { type Clock, systemClock } from '../../src/support/time/clock.ts';
import { createManualClock } from '../support/manual-clock.ts';
import { findProgram, shells } from '../support/shells.ts';
import { skipped } from '../support/skipped.ts';
import { engineAnswers, socketPath, testEngine } from './test-engine.ts';
import { makeTinyImage, tinyImage } from './tiny-image.ts';

const dockerCli = findProgram('docker');
const none = skipped(
  process.platform === 'linux' && dockerCli !== undefined && (await engineAnswers()),
  'the stops of upstream agents',
  'it needs Linux, a Docker engine and the docker command',
);

const [id, taskId] = ['db#data#1', 'db.instance-1._app.1'];
const volumes = [{ id, graceMs: 600_000 }];
const soon = <T>(check: () => T | Promise<T>) => vi.waitFor(check, { timeout: 30_000, interval: 50 });

/** Starts a container that prints each SIGTERM, and only exits at SIGUSR1. */
async function startContainer(name: string) {
  const program = '$| = 1; $SIG{TERM} = sub { print "TERM" }; $SIG{USR1} = sub { exit }; print "up"; sleep 1 while 1';
  const container = await new Docker({ socketPath }).createContainer({
    name,
    Image: tinyImage,
    Cmd: ['perl', '-le', program],
    HostConfig: { NetworkMode: 'none' },
  });
  onTestFinished(() => container.remove({ force: true }).then(() => {}));
  await container.start();
  const readOutput = async () => String(await container.logs({ stdout: true })).match(/up|TERM/g);
  await soon(async () => expect(await readOutput()).toEqual(['up']));
  return { container, readOutput };
}

/** Creates an agent's work folder. A link stands for the volume's mount, and the docker command logs its calls. */
function createAgent(clock: Clock = systemClock) {
  const scope = createScope();
  const workDir = mkdtempSync(join(tmpdir(), 'agent-stops-'));
  onTestFinished(() => scope.close().then(() => rmSync(workDir, { recursive: true })));
  const sandbox = join(workDir, 'slaves/S0/frameworks/F/executors', taskId, 'runs/1');
  const role = join(workDir, 'volumes/roles/a b');
  for (const folder of [sandbox, join(role, id), join(role, 'other')]) mkdirSync(folder, { recursive: true });
  symlinkSync(join(role, id), join(sandbox, 'data'));
  const values = { cluster: 'c', node: 'node-1', network: 'n', holder: 'h', nameservers: [] };
  writeFileSync(join(workDir, 'wrapper'), renderAgentDockerScript(values));
  writeFileSync(join(workDir, 'docker'), `#!/bin/sh\necho "$*" >>calls\nexec '${dockerCli}' "$@"`, { mode: 0o755 });
  const name = `mesos-${randomUUID()}`;
  const runStop = (seconds: number, { shell = ['/bin/sh'] as readonly string[], isExecutor = true } = {}) => {
    const words = [...shell.slice(1), 'wrapper', '-H', `unix://${socketPath}`, 'stop', '-t', String(seconds), name];
    const env = {
      PATH: process.env.PATH,
      DEVCLUSTER_DOCKER_CLI: './docker',
      DEVCLUSTER_DOCKER_STATE: './api',
      ...(isExecutor && { MESOS_DIRECTORY: sandbox, MESOS_EXECUTOR_ID: taskId }),
    };
    const child = spawn(shell[0]!, words, { cwd: workDir, env, stdio: 'ignore' });
    return { child, exitCode: once(child, 'exit').then(([code]) => code) };
  };
  return {
    name,
    workDir,
    runStop,
    stops: createDockerStops({ spec: { workDir }, scope, clock, log: noLogger }, createEngineConnection(socketPath)),
    closeSidecar: () => scope.close(),
    listCalls: () => readFileSync(join(workDir, 'calls'), 'utf8').match(/^(stop -t \d+|wait)/gm),
    waitForOutcome: () => soon(() => expect(readdirSync(join(workDir, 'graceful-stops/stopping'))).toEqual([])),
  };
}

describe.skipIf(none)("an upstream agent's docker stop", () => {
  beforeAll(() => makeTinyImage(testEngine));

  it.each(shells)(
    'keeps the granted time through a repeated kill and a withdrawal, in $name',
    async ({ command: shell }) => {
      const { name, stops, runStop, listCalls, waitForOutcome } = createAgent();
      const { container, readOutput } = await startContainer(name);
      stops.request('long', { volumes, taskIds: ['another', taskId] });
      stops.request('short', { volumes: [{ id, graceMs: 0 }] });
      expect(stops.readProgress('long').stoppingTaskIds).toEqual([]);
      const first = runStop(0, { shell });
      await soon(async () => expect(await readOutput()).toContain('TERM'));
      expect(stops.readProgress('long').stoppingTaskIds).toEqual([taskId]);
      stops.withdraw('long');
      first.child.kill('SIGKILL');
      const second = runStop(0, { shell });
      await soon(() => expect(listCalls()).toEqual(['stop -t 600', 'wait']));
      await container.kill({ signal: 'SIGUSR1' });
      expect(await second.exitCode).toBe(0);
      expect(await container.wait()).toMatchObject({ StatusCode: 0 });
      expect(await readOutput()).toEqual(['up', 'TERM']);
      await waitForOutcome();
      expect(stops.withdraw('short').volumes).toEqual([{ id }]);
    },
  );

  it('kills a task after its time and reports that, though the executor has discarded the command', async () => {
    const { name, stops, runStop, waitForOutcome } = createAgent();
    const { readOutput } = await startContainer(name);
    stops.request('a', { volumes: [{ id, graceMs: 2000 }] });
    const { child } = runStop(0);
    await soon(async () => expect(await readOutput()).toContain('TERM'));
    child.kill('SIGKILL');
    await waitForOutcome();
    expect(stops.withdraw('a').volumes).toEqual([{ id, killedAfterMs: 2000 }]);
  });

  it('stops a task while the sidecar is away', async () => {
    const { name, stops, runStop, closeSidecar } = createAgent();
    const { container } = await startContainer(name);
    stops.request('a', { volumes: [{ id, graceMs: 1000 }] });
    await closeSidecar();
    expect(await runStop(0).exitCode).toBe(0);
    expect((await container.inspect()).State.Running).toBe(false);
  });

  it('tries again after a failure', async () => {
    const { stops, runStop, closeSidecar, listCalls } = createAgent();
    stops.request('a', { volumes });
    await closeSidecar();
    expect([await runStop(5).exitCode, await runStop(5).exitCode]).toEqual([1, 1]);
    expect(listCalls()).toEqual(['stop -t 600', 'stop -t 600']);
  });

  it.each([
    ['a shorter time', { volumes: [{ id, graceMs: 1000 }] }, true],
    ['another volume', { volumes: [{ id: 'other', graceMs: 9000 }] }, true],
    ['another task', { volumes, taskIds: [`${taskId}0`] }, true],
    ['no task', { volumes, taskIds: [] }, true],
    ['an id with a line break', { volumes: [{ id: `x\n9 ${id}`, graceMs: 9000 }] }, true],
    ['a container that the agent destroys', { volumes }, false],
  ])('keeps its own time after a request for %s', async (_, request, isExecutor) => {
    const { stops, runStop, listCalls } = createAgent();
    stops.request('a', request);
    await runStop(5, { isExecutor }).exitCode;
    expect(listCalls()).toEqual(['stop -t 5']);
  });

  it.each(['was withdrawn', 'has expired'])('keeps its own time if the request %s', async (end) => {
    const clock = createManualClock();
    const { stops, runStop, listCalls } = createAgent(clock);
    stops.request('a', { volumes });
    await (end === 'was withdrawn' ? stops.withdraw('a') : clock.advance(62_000));
    await runStop(5).exitCode;
    expect(listCalls()).toEqual(['stop -t 5']);
  });

  it("goes on if the grant can't be written, which the sender learns", async () => {
    const { workDir, stops, runStop, listCalls } = createAgent();
    writeFileSync(join(workDir, 'graceful-stops'), '');
    stops.request('a', { volumes });
    await runStop(5).exitCode;
    expect(listCalls()).toEqual(['stop -t 5']);
    expect(stops.withdraw('a').volumes).toEqual([]);
  });
});
