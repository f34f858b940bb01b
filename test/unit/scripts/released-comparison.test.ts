import { describe, expect, it } from 'vitest';
// @ts-expect-error a script, which has no types
import { selectScenarios } from '../../released/comparison/compare-builds.mjs';
// @ts-expect-error a script, which has no types
import { intendedDifferences } from '../../released/comparison/intended-differences.mjs';
// @ts-expect-error a script, which has no types
import { maskValue } from '../../released/comparison/masks.mjs';
// @ts-expect-error a script, which has no types
import { findDifferences, listProblems } from '../../released/comparison/rules.mjs';

const json = (value: unknown) => ({ json: value });
const stdout = (...lines: string[]) => ({ stdout: `${lines.join('\n')}\n` });
const file = (text: string) => ({ files: { '.env': { text } } });

describe('the comparison of two builds', () => {
  it.each([
    ['a new field', json([{ id: 1 }]), json([{ url: 'x', id: 1 }])],
    ['a new variable', stdout('export A=1'), stdout('export B=2', 'export A=1')],
    ['a new comment in a file', file('A=1\n'), file('# Why\n\nA=1\n')],
    ['a new line of advice', stdout('done'), stdout('done', '', 'Hint: open it')],
    ['a new suggestion', stdout('Try next:', '  open'), stdout('Try next:', '  logs', '  open')],
    ['more words in a hint', json({ hint: 'Edit it.' }), json({ hint: 'Edit it, or pass --yes.' })],
    ['a new finding', json({ findings: [{ kind: 'a' }] }), json({ findings: [{ kind: 'b' }, { kind: 'a' }] })],
  ])('accepts %s', (_, before, after) => {
    expect(findDifferences({ up: before }, { up: after })).toEqual([]);
  });

  it.each([
    ['another exit code', { exitCode: 7 }, { exitCode: 1 }, 'exitCode is 1, was 7'],
    ['a longer error code', json({ code: 'A' }), json({ code: 'A_B' }), 'json.code is "A_B", was "A"'],
    ['a removed field', json({ id: null }), json({}), 'json.id is gone, was null'],
    ['another type', json({ id: 1 }), json({ id: '1' }), 'json.id is "1", was 1'],
    ['another order of a list', json([1, 2]), json([2, 1]), 'json[0] is 2, was 1'],
    ['a new item', { pushed: [] }, { pushed: ['web'] }, 'pushed has the new item "web"'],
    ['a removed finding', json({ findings: ['a'] }), json({ findings: [] }), 'json.findings[0] is gone, was "a"'],
    ['a hint that loses words', json({ hint: 'a b' }), json({ hint: 'a' }), 'json.hint is "a", was "a b"'],
    ['a changed variable', file('A=1'), file('A=2'), 'files..env.text has lost the line "A=1"'],
    ['another order of lines', stdout('A=1', 'B=2'), stdout('B=2', 'A=1'), 'stdout has lost the line "B=2"'],
    ['a new line of results', stdout('/web'), stdout('/web', '/api'), 'stdout has the new line "/api"'],
    ['a new empty line', stdout('/web'), stdout('', '/web'), 'stdout has the new line ""'],
    ['text in place of JSON', json({}), stdout('{}', 'done'), 'json is gone, was {}'],
  ])('reports %s', (_, before, after, expected) => {
    expect(findDifferences({ up: before }, { up: after })).toContain(`up: ${expected}`);
  });
});

describe('the list of intended differences', () => {
  const reason = 'The old code kept running.';

  it.each([
    [stdout('APP  RUNNING  FOLDER', '/a   1/1      /x'), 'it has the new column FOLDER'],
    [stdout('APP  RUNNING', '/a   1/1', 'Note: all is well'), 'the new line "Note: all is well" follows its headings'],
  ])("doesn't excuse a table that has grown to %j", (after, expected) => {
    const differences = findDifferences({ apps: stdout('APP  RUNNING', '/a   1/1') }, { apps: after });
    expect(listProblems(differences, [{ differences, reason }])).toEqual([`apps: stdout breaks a table: ${expected}`]);
  });

  it('excuses only the differences that it names', () => {
    expect(listProblems(['a', 'b'], [{ differences: ['a'], reason }])).toEqual(['b']);
  });

  it.each([undefined, ' '])('rejects an entry with the reason %j', (reason) => {
    expect(listProblems(['a'], [{ differences: ['a'], reason }])).toEqual(['listed as intended without a reason: a']);
  });

  it('reports a difference that no longer occurs', () => {
    expect(listProblems([], [{ differences: ['a'], reason }])).toEqual(["listed as intended, but doesn't occur: a"]);
  });

  it('names only scenarios that exist', () => {
    const titles = selectScenarios().map(({ title }: { title: string }) => title);
    expect(titles).toEqual(expect.arrayContaining(Object.values<object>(intendedDifferences).flatMap(Object.keys)));
  });
});

describe('masks', () => {
  const run = { names: { '/tmp/a': '<home>', '/tmp/a/b': '<project>' }, commits: { abcdef0123: 'first' } };

  it.each([
    ['/tmp/a/b/code', '<project>/code'],
    ['web:abcdef0-dirty.012345678901', 'web:<commit first/7>-dirty.<hash/12>'],
    ['http://127.0.3.1:8080    led by node-1', 'http://<address>:<port>  led by node-1'],
    ['exited with 3 after 6 starts; next try in 1 s', 'exited with 3 after <number> starts'],
    ['exited with 3 (start 6, next try in 9 s)', 'exited with 3 (start <number>)'],
    [
      { seconds: 1.5, instances: 2 },
      { seconds: '<number>', instances: 2 },
    ],
    [{ warning: 'this node is overloaded' }, {}],
  ])('hide only what varies in %j', (value, expected) => {
    expect(maskValue(value, run)).toEqual(expected);
  });
});
