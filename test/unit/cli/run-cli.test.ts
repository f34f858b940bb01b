import { describe, expect, it } from 'vitest';
import { exitCodes } from '#support/errors';
import { commands } from '../../../src/cli/commands.ts';
import { assertWorksWithoutFolder } from '../../../src/cli/failures/deleted-folder.ts';
import { type CommandRequest, parseArguments } from '../../../src/cli/parsing/parse.ts';
import { type CliIo, runCli } from '../../../src/cli/run-cli.ts';
import type { InterruptHandlers } from '../../../src/cli/terminal/signals.ts';
import type { Files } from './init-repository.ts';
import { createProject, recordCluster } from './recorded-cluster.ts';

async function run(line: string, { files = {} as Files, isTTY = false, io = {} as Partial<CliIo> } = {}) {
  const output = { stdout: '', stderr: '' };
  let handlers!: InterruptHandlers;
  const exitCode = await runCli(line.split(' '), {
    ...(await createProject(files)),
    programName: 'devcluster',
    stdout: { write: (text) => (output.stdout += text) },
    stderr: { isTTY, write: (text) => (output.stderr += text) },
    setCommandAdapter() {},
    handleInterrupts(given) {
      handlers = given;
      return new AbortController().signal;
    },
    ...io,
  });
  return { exitCode, output, handlers };
}

it('repeats --config in the commands of hints, also in a pipe', async () => {
  let adapt!: Parameters<CliIo['setCommandAdapter']>[0];
  const setCommandAdapter: CliIo['setCommandAdapter'] = (given) => {
    adapt = given;
  };
  await run('apps --config ci.yml', { files: { 'ci.yml': 'name: ci' }, io: { setCommandAdapter } });
  expect(adapt`Run devcluster up`).toBe('Run devcluster --config ci.yml up');
});

it('prints the help on stdout', async () => {
  const { exitCode, output } = await run('down --help');
  expect([exitCode, output.stderr]).toEqual([exitCodes.ok, '']);
  expect(output.stdout).toContain('--keep-data');
});

it.each(['-h', '-c shop', '-c shop -h'])('prints an overview that fits a small window for `%s`', async (line) => {
  const { exitCode, output } = await run(line);
  const lines = output.stdout.trimEnd().split('\n');
  expect([exitCode, output.stderr]).toEqual([exitCodes.ok, '']);
  // The next prompt takes the 24th line.
  expect(lines.length).toBeLessThan(24);
  expect(lines.filter(({ length }) => length > 80)).toEqual([]);
  expect(output.stdout).toContain('`devcluster --help` lists all commands');
  const listed = lines.flatMap((each) => /^ {2}(\S+)/.exec(each)?.[1]?.split('|') ?? []);
  expect(commands.map(({ name }) => name)).toEqual(expect.arrayContaining(listed));
  expect(listed).toEqual(
    expect.arrayContaining(commands.flatMap(({ name, group }) => (group === 'everyday' ? name : []))),
  );
});

it.each([
  ['--help', 'support-bundle'],
  ['help', 'support-bundle'],
  ['down -h', '--keep-data'],
])('prints the whole help for `%s`', async (line, word) => {
  expect((await run(line)).output.stdout).toContain(word);
});

it.each([
  ['stop /shop/web --target prod', '`devcluster scale /shop/web 0 --target prod`'],
  ['restart --target=prod /shop/web', '`devcluster restart-app /shop/web --target prod`'],
  ['up /shop/web --target https://me:hush@example.test', '`devcluster deploy FILE --target URL`'],
  ['stop node-2 --target prod', '`devcluster stop --help`'],
  ['stop --target prod', '`devcluster stop --help`'],
  ['stop /shop/web --target local', '`devcluster stop --help`'],
])('rejects `%s`, and points to %s', async (line, hint) => {
  const { exitCode, output } = await run(`${line} --json`);
  expect(exitCode).toBe(exitCodes.usage);
  expect(JSON.parse(output.stdout).error).toMatchObject({ code: 'USAGE', hint: expect.stringContaining(hint) });
});

describe("the completion of the project's ids", () => {
  const files = {
    'devcluster.yml': 'apps: [shop.json, broken.json, job.yml, {command: "echo \'{\\"id\\": \\"/printed\\"}\'"}]',
    'shop.json': { id: '/shop', apps: [{ id: 'web', cmd: '{{image}}' }], pods: [{ id: 'cache', containers: [] }] },
    'broken.json': '{',
    'job.yml': 'id: /jobs/mail',
  };

  it('needs no cluster, runs no command and skips broken files', async () => {
    const { output } = await run('completion --names project', { files });
    expect(output).toEqual({ stdout: '/jobs\n/jobs/mail\n/shop\n/shop/cache\n/shop/web\n', stderr: '' });
  });

  it('offers nothing while a target is in effect', async () => {
    const project = await createProject(files);
    const io = { ...project, env: { ...project.env, DEVCLUSTER_TARGET: 'https://marathon.example.test' } };
    expect((await run('completion --names project', { io })).output.stdout.trim()).toBe('');
  });
});

it.each([
  ['status', true],
  ['version', false],
])('`%s` warns of an unknown key: %s', async (line, isWarned) => {
  const { output } = await run(line, { files: { 'devcluster.yml': 'patchs: []' } });
  expect(output.stderr.includes("the unknown key 'patchs' has no effect")).toBe(isWarned);
});

it('prints the stack of an unexpected error without --verbose', async () => {
  const setFollowing = () => {
    throw new TypeError('broken');
  };
  const { exitCode, output } = await run('version', { io: { setFollowing } });
  expect(exitCode).toBe(exitCodes.unexpected);
  expect(output.stderr).toMatch(/\n +at .*setFollowing/);
});

describe('an interrupt', () => {
  const warning = 'warning: interrupted, cleaning up; press Ctrl-C again to quit at once\n';

  it.each([
    ["ends the line of a terminal's ^C before it cleans up", true, 'onCleanUp', `\n${warning}`],
    ['only warns in a pipe before it cleans up', false, 'onCleanUp', warning],
    ["ends the line of a terminal's ^C before it exits", true, 'onExit', '\n'],
    ['prints nothing into a pipe before it exits', false, 'onExit', ''],
  ] as const)('%s', async (_, isTTY, handler, text) => {
    const { output, handlers } = await run('version', { isTTY });
    handlers[handler]();
    expect(output.stderr).toBe(text);
  });
});

describe('in a deleted folder', () => {
  const check = (line: string, env = {}) =>
    assertWorksWithoutFolder(parseArguments(line.split(' '), commands) as CommandRequest, env);

  it.each([
    ['down -c shop', {}],
    ['down --config /shop/devcluster.yml', {}],
    ['down', { DEVCLUSTER_NAME: 'shop' }],
    ['apps --target staging', {}],
    ['list', {}],
  ])('`%s` works with the variables %j', (line, env) => {
    expect(() => check(line, env)).not.toThrow();
  });

  it.each([
    ['down', ', or name the cluster with -c'],
    ['down --config devcluster.yml', ', or name the cluster with -c'],
    ['up -c shop', ''],
  ])('`%s` is rejected', (line, alternative) => {
    expect(() => check(line)).toThrow(
      expect.objectContaining({
        hint: `Change to a folder that exists${alternative}. If this one was created again, run \`cd "$PWD"\`.`,
      }),
    );
  });

  it("a command doesn't fall back to the default cluster", async () => {
    const { exitCode, output } = await run('status', { io: { isFolderDeleted: true } });
    expect([exitCode, output.stdout]).toEqual([exitCodes.missing, '']);
    expect(output.stderr).toContain('The current folder no longer exists');
  });
});

it.each([
  ['job -- echo hi', true, 'Did you mean `devcluster job run -- echo hi`?'],
  ['job --app /web -- ls -l', true, 'Did you mean `devcluster job run --app /web -- ls -l`?'],
  ['job start -- echo hi', true, 'See `devcluster job --help`.'],
  ['job -- echo hi', false, 'See `devcluster job --help`.'],
])('rejects `%s`, and suggests `run` if it is missing and stderr is a terminal (%s)', async (line, isTTY, hint) => {
  const { exitCode, output } = await run(line, { isTTY });
  expect([exitCode, output.stdout]).toEqual([exitCodes.usage, '']);
  expect(output.stderr).toContain(hint);
});

it.each([
  ['logs', true, true],
  ['logs', false, false],
  ['logs node-1', true, false],
  ['logs --json', true, false],
  ['logs --quiet', true, false],
])("`%s` in a terminal (%s) says how to see an app's output: %s", async (line, isTTY, hasHint) => {
  const project = await createProject();
  await recordCluster(project, 'http://127.0.0.1:1');
  let printed = '';
  const stdout = { isTTY, write: (text: string) => (printed += text) };
  const { exitCode, output } = await run(line, { isTTY, io: { ...project, stdout } });
  expect([exitCode, printed]).toEqual([exitCodes.ok, '']);
  expect(output.stderr.includes('devcluster logs APP')).toBe(hasHint);
});
