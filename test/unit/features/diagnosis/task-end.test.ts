import { describe, expect, it } from 'vitest';
import { createApp, diagnose, endedWith, formatDiagnosisOf, write } from '../failing-apps.ts';

const pullFailure = (reason: string) =>
  `Failed to launch container: Failed to run 'docker pull web': exited with status 1; stderr='${reason}'`;

it.each([
  ['Command exited with status 3', 'exited with 3', { type: 'exited', exitCode: 3 }],
  ['Container exited with status 127: not found', 'exited with 127', { type: 'exited', exitCode: 127 }],
  ['Command terminated with signal Killed', 'ended by the signal Killed', { type: 'signal' }],
  [
    'Container exited with status 137: it used more memory than its limit',
    'exited with 137 (out of memory; its mem is 32 MB)',
    { type: 'exited', exitCode: 137, isOutOfMemory: true },
  ],
  [
    pullFailure('manifest unknown'),
    "can't pull the image web: manifest unknown",
    { type: 'pull-failed', isPermanent: true },
  ],
  [
    pullFailure('toomanyrequests: wait'),
    "can't pull the image web: toomanyrequests: wait",
    { type: 'pull-failed', dockerFault: { type: 'rate-limit' } },
  ],
  ["Failed to fetch 'a': not found", "Failed to fetch 'a': not found", { type: 'fetch-failed' }],
])('gives %j its released text and a reason', async (message, end, reason) => {
  const diagnosis = await diagnose(createApp(endedWith(message)));
  expect(diagnosis).toEqual(expect.objectContaining({ end, reason }));
});

describe("an app's own words", () => {
  const crash = (fields: object) => createApp({ ...endedWith('Command exited with status 1'), ...fields });

  it.each([
    [{ cmd: 'serve' }, 'Failed to execute query: connection refused'],
    [{ cmd: 'serve' }, "Failed to execute 'serve': no such program"],
    [{ args: ['serve'] }, "Failed to execute 'convert': no such program"],
    [{ args: ['serve'] }, "Failed to execute 'fetch' on 'Window': Illegal invocation"],
    [{ args: ['serve'] }, 'Failed to execute command: connection refused'],
  ])("don't end the deployment of %j at its first crash: %s", async (fields, line) => {
    expect(await diagnose(crash(fields), write(line))).toMatchObject({ kind: 'ended', hopeless: false });
  });

  it.each([
    [{ args: ['serve'] }, ["Failed to execute 'serve': no such program"]],
    [{ args: ['migrate pg://u:pw@db/x'] }, ["Failed to execute 'migrate pg://u:(removed)@db/x': no such program"]],
    [{ args: ['migrate pg://u:p\\qw@db/x'] }, ["Failed to execute 'migrate pg://u:(removed)@db/x': no such program"]],
    [{ args: ['/etc/passwd/x'] }, ["Failed to execute '/etc/passwd/x': Not a directory"]],
    [{ args: ['set -e\nserve'] }, ["Failed to execute 'set -e", "serve': no such program"]],
    [{ args: ['printf a\\nb'] }, ["Failed to execute 'printf a", "b': no such program"]],
    [{ cmd: 'serve' }, ["Failed to execute '/bin/sh': No such file or directory"]],
  ])("aren't the agent's note that the program of %j can't be run", async (fields, lines) => {
    expect(await diagnose(crash(fields), write(...lines))).toMatchObject({ hopeless: true });
  });

  it('are quoted once if they have colours', async () => {
    const lines = async () => ['\u001b[31mError: no config\u001b[0m'];
    const text = await formatDiagnosisOf(crash({}), write('Error: no config'), { lines });
    expect(text.match(/no config/g)).toHaveLength(1);
  });

  it("in a failed check don't reveal a part of a secret", async () => {
    const app = createApp({ healthChecks: [{ protocol: 'COMMAND', command: { value: '$TOKEN' } }] });
    const checkFailure = async () => 'exited with 127: sh: admin:Zq7hunter2: not found';
    const diagnosis = await diagnose(app, {}, { checkFailure, secrets: async () => ['admin:Zq7hunter2'] });
    expect(diagnosis).toMatchObject({ reason: { failure: { type: 'missing-program' } } });
    expect(JSON.stringify(diagnosis)).not.toContain('hunter2');
  });

  it("in a health check's command aren't taken for its result", async () => {
    const command = { value: 'curl -s localhost | grep "HTTP status 404"' };
    const app = createApp({ healthChecks: [{ protocol: 'COMMAND', command, gracePeriodSeconds: 30 }] });
    const diagnosis = await diagnose(app, {}, { checkFailure: async () => 'exited with 1' });
    expect(diagnosis).toMatchObject({ reason: { failure: { type: 'other' } } });
    expect(await formatDiagnosisOf(app)).not.toContain('`path`');
  });
});

it.each([
  ['no basic auth credentials', false, /Fix: Run `docker login registry.test`, and deploy again/],
  ['no basic auth credentials', true, /Fix: Agents pull without .* `container.docker.forcePullImage` to false/],
  ['pull access denied', false, /Fix: Correct the image's name and tag.* `docker login`\.$/],
  ['pull access denied', true, /Fix: Correct the image's name and tag.* `container.docker.forcePullImage` to false/],
])('advises on a pull that fails with %j, if forcePullImage is %s', async (error, forcePullImage, remedy) => {
  const container = { type: 'DOCKER', docker: { image: 'registry.test/web', forcePullImage } };
  expect(await formatDiagnosisOf(createApp({ container, ...endedWith(pullFailure(error)) }))).toMatch(remedy);
});

describe('a start that Docker refuses', () => {
  const reason = 'unable to find user nobody2: no matching entries in passwd file';
  const clauses =
    'failed to create task for container: failed to create shim task: OCI runtime create failed: runc create failed: unable to start container process: error during container init: ';

  it.each([
    ['the status', `Container exited with status 125: ${reason}`, []],
    ["the status, after the runtime's clauses", `Container exited with status 125: ${clauses}${reason}`, []],
    [
      "an upstream agent's output",
      'Container exited with status 125',
      [`docker: Error response from daemon: ${reason}`, "See 'docker run --help'."],
    ],
  ])('is quoted from %s', async (_, message, stderr) => {
    expect(await formatDiagnosisOf(createApp(endedWith(message)), write(...stderr))).toBe(
      `exited with 125: \`Error response from daemon: ${reason}\``,
    );
  });

  it("lacks the runtime's clauses with the Mesos containerizer too, as in a pod", async () => {
    const app = createApp(endedWith(`Failed to launch container: ${clauses}${reason}`));
    expect(await formatDiagnosisOf(app)).toBe(`Failed to launch container: ${reason}`);
  });

  it('is quoted without secrets', async () => {
    const app = createApp(endedWith('Container exited with status 125: bad option open-sesame at https://a:pw12345@b'));
    const diagnosis = await diagnose(app, {}, { secrets: async () => ['open-sesame'] });
    expect(diagnosis?.sentence).toContain('bad option');
    expect(JSON.stringify(diagnosis)).not.toMatch(/sesame|pw12345/);
  });
});
