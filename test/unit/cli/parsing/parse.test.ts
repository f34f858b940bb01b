import { describe, expect, it } from 'vitest';
import { DevclusterError } from '#support/errors';
import { commands } from '../../../../src/cli/commands.ts';
import { loadCommand } from '../../../../src/cli/load-command.ts';
import { parseArguments } from '../../../../src/cli/parsing/parse.ts';

function parse(...argv: string[]) {
  const request = parseArguments(argv, commands);
  if (request.kind !== 'command') throw new Error(`a text: ${JSON.stringify(request)}`);
  return request;
}

function failure(...argv: string[]): DevclusterError {
  try {
    parseArguments(argv, commands);
  } catch (error) {
    if (error instanceof DevclusterError) return error;
    throw error;
  }
  throw new Error('it was accepted');
}

describe('the command line', () => {
  it('gives a command its options', () => {
    const { command, options } = parse('up', '--nodes', '5', '--runtime', 'process', '--no-samples', '--keep-failed');
    expect(command.name).toBe('up');
    expect(options).toMatchObject({ nodes: 5, runtime: 'process', samples: false, keepFailed: true });
  });

  it('takes global options before the command and behind it', () => {
    expect(parse('-c', 'a', '--json', 'status').globals).toMatchObject({ cluster: 'a', json: true });
    expect(parse('status', '-c', 'a', '--json').globals).toMatchObject({ cluster: 'a', json: true });
    expect(parse('-c', 'a', 'status', '-c', 'b').globals.cluster).toBe('b');
    expect(parse('status', '--no-color').globals.color).toBe(false);
    expect(parse('status').globals).toEqual({
      cluster: undefined,
      config: undefined,
      json: false,
      quiet: false,
      verbose: false,
      color: true,
      yes: false,
    });
  });

  it('names arguments, and leaves what is behind -- alone', () => {
    expect(parse('exec', 'node-1', '--', 'sh', '-c', 'echo --json').arguments).toEqual({
      part: 'node-1',
      command: ['sh', '-c', 'echo --json'],
    });
    expect(parse('exec', 'node-1', '--', 'x', '--json').globals.json).toBe(false);
  });

  it('collects options that may be repeated', () => {
    expect(parse('update', '/a', '--set', 'cpus=1', '--set', 'mem=2').options.set).toEqual(['cpus=1', 'mem=2']);
  });

  it.each([
    [['pu'], "unknown command 'pu'", 'Did you mean up?'],
    [['stat'], "unknown command 'stat'", 'Did you mean status?'],
    [['up', '--nodse', '3'], "unknown option '--nodse'", 'Did you mean --nodes?'],
    [['up', '--runtime', 'dokcer'], 'docker', '`devcluster up --help`'],
    [['ps'], "unknown command 'ps'", 'Here that is `devcluster apps`.'],
    [['constructor'], "unknown command 'constructor'", '`devcluster --help`'],
    [['help', 'nonsense'], "unknown command 'nonsense'", '`devcluster --help`'],
    [['node'], "missing required argument 'action'", 'It is one of kill, pause, resume, partition, heal.'],
    [['exec'], "missing required argument 'app|task|node'", 'It is an app or pod'],
    [['remove'], "missing required argument 'app'", 'It is one or more ids'],
    [['node', 'kill'], "missing required argument 'node'", '`devcluster node --help`'],
    [['node', 'explode', 'node-1'], 'kill', '`devcluster node --help`'],
    [['up', '--timeout', 'soon'], 'seconds', '`devcluster up --help`'],
    [['up', '--nodes', '-1'], '--nodes', '`devcluster up --help`'],
    [['list', 'surplus'], 'too many arguments', '`devcluster list --help`'],
    [['-c'], 'argument missing', '`devcluster --help`'],
    [['-c', 'mine', 'scale'], "missing required argument 'app'", '`devcluster scale --help`'],
    [['pu', '--help'], "unknown command 'pu'", 'Did you mean up?'],
  ])('refuses %j and says what was meant', (argv, message, hint) => {
    const error = failure(...argv);
    expect(error.kind).toBe('usage');
    expect(error.message).toContain(message);
    expect(error.hint).toContain(hint);
  });

  it("doesn't repeat surplus arguments, which may be secrets", () => {
    expect(failure('secret', 'set', 'KEY', 'first: line\nDid you mean jewel?')).toMatchObject({
      message: "too many arguments for 'secret'. Expected 2 arguments but got 3.",
      hint: 'See `devcluster secret --help`.',
    });
  });

  it('says in the help where to start, before the list of commands', () => {
    const request = parseArguments(['--help'], commands);
    expect(request.kind === 'text' && request.text).toMatch(
      /New here\? `devcluster up` .*`devcluster\s+onboard`.*Everyday:/s,
    );
  });

  it("returns the program's help as a text", () => {
    for (const argv of [[], ['--help'], ['help']]) {
      const request = parseArguments(argv, commands);
      expect(request.kind === 'text' && request.text).toContain('Usage: devcluster');
    }
  });
});

describe('the table of commands', () => {
  it('names every command of the design once', () => {
    const names = commands.map(({ name }) => name);
    expect(new Set(names).size).toBe(names.length);
    const designed = 'up down stop start restart node status list logs exec open env dns apps deploy scale update';
    expect(names).toEqual(expect.arrayContaining(designed.split(' ')));
    expect(names).toEqual(
      expect.arrayContaining([
        'restart-app',
        'rollback',
        'remove',
        'samples',
        'doctor',
        'generate',
        'completion',
        'version',
      ]),
    );
  });

  it('has a module with a run function for every command', async () => {
    for (const { name } of commands) expect(typeof (await loadCommand(name)).run, name).toBe('function');
  });
});

it.each([
  ['node start node-2', 'start node-2'],
  ['node stop node-2 -c demo', '-c demo stop node-2'],
  ['node restart', 'restart NODE'],
  ['node logs node-1 --follow', 'logs node-1'],
  ['node list', 'status'],
  ['pause node-2', 'node pause NODE'],
  ['node exec node-1', 'exec node-1 -- COMMAND'],
])('points from `%s` to `%s`', (line, equivalent) => {
  expect(failure(...line.split(' '))).toMatchObject({
    code: 'USAGE',
    hint: `Here that is \`devcluster ${equivalent}\`.`,
  });
});
