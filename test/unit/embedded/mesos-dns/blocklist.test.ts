import { describe, expect, it } from 'vitest';
import { createBlocklist } from '#mesos-dns/blocklist';
import { findBlockingPattern } from '#protocols/devcluster/blocked-names';
import { noLogger } from '#support/logging/logger';
import { selectBlockedLookups } from '../../../../src/features/diagnosis/blocked.ts';

it.each([
  ['db.example.com', 'DB.Example.com.', true],
  ['db.example.com', 'a.db.example.com', false],
  ['*.example.com', 'a.b.example.com', true],
  ['*.example.com', 'example.com', false],
  ['*.example.com', 'a.example.com.test', false],
  ['db-*.prod.*', 'db-1.prod.example.com', true],
  ['ab*ba', 'aba', false],
  ['*', 'anything.test', true],
  [`${'*a'.repeat(100)}b`, 'a'.repeat(250), false],
])('the pattern %s blocks %s: %s', (pattern, name, isBlocked) => {
  expect(findBlockingPattern(name, [pattern]) !== undefined).toBe(isBlocked);
});

describe('a blocklist on a machine with a search domain', () => {
  const create = (...patterns: string[]) =>
    createBlocklist(patterns, { clock: { now: () => 0 }, log: noLogger }, () => 'search corp.test\n');
  const isOwnName = (name: string) => name.endsWith('.mesos');

  it('blocks a short name with that domain too, and lists it once', () => {
    const blocklist = create('db');
    expect(['db.', 'db.corp.test.', 'db.other.test.'].map((name) => blocklist.check(name, isOwnName))).toEqual([
      true,
      true,
      false,
    ]);
    expect(blocklist.listLookups()).toMatchObject([{ name: 'db', pattern: 'db' }]);
  });

  it("doesn't let that domain hide a short alias", () => {
    const names = ['db.corp.test.', 'db.other.test.', 'web.corp.test.'];
    expect(names.filter((name) => create().check(name, (each) => each === 'db'))).toEqual(['db.corp.test.']);
  });

  it("doesn't list the search for one of the cluster's names", () => {
    const blocklist = create('*.corp.test');
    expect(blocklist.check('web.marathon.mesos.corp.test.', isOwnName)).toBe(true);
    expect(blocklist.listLookups()).toEqual([]);
  });
});

it('logs each blocked name once, and lists only the last thousand', () => {
  const logged: unknown[] = [];
  const log = { ...noLogger, info: (_text: string, fields?: object) => void logged.push(fields) };
  const blocklist = createBlocklist(['*'], { clock: { now: () => 0 }, log }, () => '');
  for (const name of ['a', 'a', 'b']) blocklist.check(name, () => false);
  expect(logged).toEqual(['a', 'b'].map((name) => ({ name, pattern: '*' })));
  for (let i = 0; i < 999; i++) blocklist.check(`name-${i}`, () => false);
  const lookups = blocklist.listLookups();
  expect([lookups.length, lookups[0]?.name]).toEqual([1000, 'b']);
});

describe("a failing app's blocked look-ups", () => {
  const lookups = [
    ['db.test', '2'],
    ['mail.test', '2'],
    ['config.test', '2'],
    ['old.test', '0'],
  ].map(([name = '', at = '']) => ({ name, pattern: '*', firstAt: at, lastAt: at }));
  const select = (output: string, definition = '') =>
    selectBlockedLookups(lookups, { definition, output, deployedAt: '1' }, 'db.test mail.test').map(({ name }) => name);

  it('are those that it mentions', () => {
    expect(select('postgres://DB.test:5432/my-mail.test')).toEqual(['db.test']);
  });

  it('begin with those in its output', () => {
    expect(select('bad address old.test', 'db.test mail.test config.test')).toEqual([
      'old.test',
      'db.test',
      'mail.test',
    ]);
  });

  it("are otherwise the recent ones that no app mentions, if it has written a resolver's error", () => {
    expect(select('[Errno -2] Name or service not known')).toEqual(['config.test']);
    expect(select('batch done')).toEqual([]);
  });
});
