import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execaNode } from 'execa';
import { expect, it, onTestFinished } from 'vitest';

const script = join(import.meta.dirname, '../../../.ci/summarize.mjs');

/** `npm test` takes 100 seconds in these runs. */
const stagesUntil = (endSeconds: number) => [
  '0\t0\tInstallation',
  '60\t0\tnpm test',
  '160\t4\tThe rest',
  `${endSeconds}\t9\tThe end`,
];

const createResult = (id: string, file: string, fields: object = {}) => ({
  id,
  file,
  name: id,
  state: 'passed',
  ms: 5,
  fileMs: 1000,
  ...fields,
});

async function summarize(reports: Record<string, object[]>, stages = stagesUntil(1000), status = '0') {
  const folder = mkdtempSync(join(tmpdir(), 'summary-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [stage, results] of Object.entries(reports))
    writeFileSync(join(folder, `${stage}.json`), JSON.stringify(results));
  writeFileSync(join(folder, 'stages.tsv'), `${stages.join('\n')}\n`);
  const { stdout } = await execaNode(script, [status, folder, join(folder, 'stages.tsv'), folder]);
  return { lines: stdout.split('\n'), timings: readFileSync(join(folder, 'timings.tsv'), 'utf8') };
}

it('names the ten slowest files, and counts each run of a file once', async () => {
  const others = Array.from({ length: 11 }, (_, i) => createResult(`t${i}`, `${i}.ts`, { fileMs: 1000 * (i + 1) }));
  const twice = ['a', 'b'].map((id) => createResult(id, 'twice.ts', { fileMs: 40_000 }));
  const { lines } = await summarize({ rest: [...others, ...twice], 'older-engine': twice });
  expect(lines.slice(0, 3)).toEqual(['  time  slowest files', '  1:20  twice.ts', '  0:11  10.ts']);
  expect(lines.slice(10, 12)).toEqual(['  0:03  2.ts', '']);
});

it('counts the repetitions with the older engine and with port blocks', async () => {
  const passed = [createResult('a', 'a.ts')];
  const failed = [createResult('a', 'a.ts', { state: 'failed' })];
  const { lines } = await summarize({ rest: passed, 'older-engine': passed, 'port-blocks': failed }, undefined, '1');
  expect(lines.at(-1)).toBe('tests: 2 passed, 1 failed, 0 skipped');
});

it('warns of a run that takes more than 15 times as long as `npm test`, which still passes', async () => {
  const reports = { quick: [createResult('a', 'a.ts')] };
  const [within, over] = await Promise.all([1500, 1501].map((end) => summarize(reports, stagesUntil(end))));
  expect(within!.lines.join('\n')).toContain('The run took 15.0 times as long');
  expect(within!.lines.join('\n')).not.toContain('warning');
  expect(over!.lines.join('\n')).toContain('warning: The run took 15.1 times as long');
  expect(over!.lines.at(-1)).toBe('tests: 1 passed, 0 failed, 0 skipped');
});

it('gives no ratio for a run that `npm test` has ended', async () => {
  const { lines } = await summarize({}, ['0\t0\tInstallation', '60\t0\tnpm test', '62\t0\tThe end'], '1');
  expect(lines.join('\n')).not.toContain('times as long');
  expect(lines.at(-1)).toBe('tests: 0 passed, 1 failed, 0 skipped');
});

it('counts a test that lacks something as skipped, but not one that is left to `test:release`', async () => {
  const leftOut = { state: 'skipped', isLeftOut: true, ms: undefined };
  const { lines, timings } = await summarize({
    quick: ['slow', 'lacking', 'long'].map((id) => createResult(id, 'a.ts', leftOut)),
    rest: [
      createResult('slow', 'a.ts'),
      createResult('lacking', 'a.ts', { state: 'skipped', ms: undefined }),
      createResult('long', 'a.ts', leftOut),
    ],
  });
  expect(lines.at(-1)).toBe('tests: 1 passed, 0 failed, 1 skipped');
  expect(timings).toBe('ms\tfile\ttest\tstage\n5\ta.ts\tslow\trest\n');
});
