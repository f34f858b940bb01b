import { expect, it } from 'vitest';
import { noProgress } from '#support/logging/progress';
import { warnOfProblems } from '../../../../src/features/loading/problems.ts';
import { buildDestination } from '../../../support/builders.ts';

const finding = (app: string, fields = {}) =>
  ({ kind: 'uri', file: '', field: '', app, problem: 'bad', remedy: 'Fix it.', ...fields }) as const;
const problems = { findings: [finding('/web'), finding('/shop/api')], warnings: [{ app: '/shop', text: 'ignored' }] };
const inFull = ['/web: bad\n  /shop/api: bad\n  Fix it.', 'ignored'];

function listWarnings(changedIds: string[], screen = {}, found = problems): string[] {
  const warnings: string[] = [];
  const progress = {
    ...noProgress,
    isBrief: true,
    isTerminal: true,
    ...screen,
    warn: (text: string) => void warnings.push(text),
  };
  warnOfProblems(progress, buildDestination({}), found, { changedIds, diffArguments: ['my apps'] });
  return warnings;
}

it('gives the problems of unchanged apps one line', () => {
  expect(listWarnings([])).toEqual(["unchanged apps have 3 warnings; see `devcluster diff 'my apps'`"]);
});

it('shows those of a changed app and of its group in full', () => {
  expect(listWarnings(['/shop/api'])).toEqual([
    '/shop/api: bad\n  Fix it.',
    'ignored',
    expect.stringContaining('has 1 warning;'),
  ]);
});

it.each([{ isBrief: false }, { isTerminal: false }])('shows all in full with %j', (screen) => {
  expect(listWarnings([], screen)).toEqual(inFull);
});

it('shows a problem in full that the shell has caused since the deployment', () => {
  const findings = [finding('/web', { mayBeNew: true })];
  expect(listWarnings([], {}, { findings, warnings: [] })).toEqual(['/web: bad\n  Fix it.']);
});

it.each([{}, { isTerminal: false }])('names a blocked or allowed host only if its app changes, with %j', (screen) => {
  const found = { findings: [finding('/web', { isSettled: true })], warnings: [] };
  expect(listWarnings([], screen, found)).toEqual([]);
  expect(listWarnings(['/web'], screen, found)).toEqual(['/web: bad\n  Fix it.']);
});
