import { describe, expect, it } from 'vitest';
import { createCommandLineAdapter, resolveProgramName } from '../../../../src/cli/parsing/command-name.ts';

const nameOf = (program: string, { cwd = '/home/anna/shop', ...env }: Record<string, string> = {}) =>
  resolveProgramName({ program, cwd, env: { PATH: '/usr/local/bin:/usr/bin', ...env } });

describe('what to type to run devcluster again', () => {
  it('is its name where the shell finds it', () => {
    expect(nameOf('/usr/local/bin/devcluster')).toBe('devcluster');
    expect(nameOf('/usr/local/bin/devcluster', { npm_command: 'run-script' })).toBe('devcluster');
  });

  it('is npx where npm has put it on the PATH, for itself alone', () => {
    const bin = '/home/anna/shop/node_modules/.bin';
    expect(nameOf(`${bin}/devcluster`, { PATH: `${bin}:/usr/bin`, npm_command: 'exec' })).toBe('npx devcluster');
    expect(nameOf(`${bin}/devcluster`)).toBe('npx devcluster');
    expect(nameOf('/home/anna/.npm/_npx/0a1b/node_modules/.bin/devcluster', { npm_command: 'exec' })).toBe(
      'npx devcluster',
    );
  });

  it('is its path when npx would not find it', () => {
    expect(nameOf('/home/anna/shop/node_modules/.bin/devcluster', { cwd: '/home/anna/shop-2' })).toBe(
      '/home/anna/shop/node_modules/.bin/devcluster',
    );
    expect(nameOf('/src/devcluster/bin/devcluster.js', { npm_command: 'run-script' })).toBe(
      '/src/devcluster/bin/devcluster.js',
    );
    expect(nameOf('/src/devcluster/bin/devcluster.js', { cwd: '/src/devcluster' })).toBe('bin/devcluster.js');
    expect(nameOf("/an anna's/bin/devcluster.js")).toBe(`'/an anna'\\''s/bin/devcluster.js'`);
  });
});

it('command lines in texts change, and nothing else does', () => {
  const asTyped = createCommandLineAdapter('npx devcluster', ['up', 'status', 'support-bundle']);
  expect(asTyped(['Run `devcluster up`, or eval "$(devcluster status)".\n  devcluster support-bundle'])).toBe(
    'Run `npx devcluster up`, or eval "$(npx devcluster status)".\n  npx devcluster support-bundle',
  );
  const others = 'devcluster upholds, /bin/devcluster up, devcluster.yml, devcluster does, npx devcluster up';
  expect(asTyped([others])).toBe(others);
});

it('command lines name the file that --config named, unless they name a cluster', () => {
  const asTyped = (cluster?: string) =>
    createCommandLineAdapter('devcluster', ['down', 'up'], cluster, undefined, 'my ci.yml');
  expect(asTyped()(['`devcluster down -c shop`, `devcluster up`'])).toBe(
    "`devcluster down -c shop`, `devcluster --config 'my ci.yml' up`",
  );
  expect(asTyped('shop')(['`devcluster up`'])).toBe('`devcluster -c shop up`');
});

it('command lines name the cluster that -c named, once', () => {
  const asTyped = createCommandLineAdapter('devcluster', ['down', 'up'], 'shop');
  expect(asTyped(['Run `devcluster down -c shop`, then `devcluster up`.'])).toBe(
    'Run `devcluster down -c shop`, then `devcluster -c shop up`.',
  );
});

it('command lines that begin with -c get the name of the program, and keep their cluster', () => {
  const asTyped = createCommandLineAdapter('npx devcluster', ['up'], 'shop');
  expect(asTyped`Run \`devcluster -c ${'other'} up\`.`).toBe('Run `npx devcluster -c other up`.');
});

it('command lines name the target that --target named, if they can have one', () => {
  const target = { name: 'shared', commands: ['scale', 'restart-app'] };
  const asTyped = createCommandLineAdapter('devcluster', ['scale', 'restart', 'restart-app'], undefined, target);
  expect(asTyped`Run \`devcluster scale ${'/db'} 0\` or \`devcluster restart-app /db\`.`).toBe(
    'Run `devcluster scale --target shared /db 0` or `devcluster restart-app --target shared /db`.',
  );
  const others = '`devcluster restart`, `devcluster scale /db 0 --target local`';
  expect(asTyped([others])).toBe(others);
});

it('values in a text stay as they are, whatever they look like', () => {
  const asTyped = createCommandLineAdapter('npx devcluster', ['logs', 'up'], 'shop');
  expect(asTyped`It said: ${'Run `devcluster up`.'} See devcluster ${'logs'}, not devcluster ${'0.1.0'}.`).toBe(
    'It said: Run `devcluster up`. See npx devcluster -c shop logs, not devcluster 0.1.0.',
  );
});

it("another program's -c names no cluster and no target", () => {
  const line = ['devcluster job run -- sh -c ls'];
  expect(createCommandLineAdapter('devcluster', ['job'], 'shop')(line)).toBe('devcluster -c shop job run -- sh -c ls');
  expect(createCommandLineAdapter('devcluster', ['job'], undefined, { name: 'shared', commands: ['job'] })(line)).toBe(
    'devcluster job --target shared run -- sh -c ls',
  );
});
