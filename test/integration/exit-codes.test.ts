import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createWorkplace, type Workplace } from './devcluster.ts';

let place: Workplace;
beforeAll(async () => {
  place = await createWorkplace();
});
afterAll(() => place.close());

describe('when nobody reads stdout', () => {
  async function withoutReader(...args: string[]): Promise<[code: number, stderr: string]> {
    const { child, ended } = place.start(args);
    child.stdout?.destroy();
    const { code, stderr } = await ended;
    return [code, stderr];
  }

  it('a command keeps its exit code, and prints no error about the pipe', async () => {
    expect(await withoutReader('--json', 'status', '-c', 'nope')).toEqual([5, '']);
    expect(await withoutReader('--json', 'logs', '-f', '-c', 'nope')).toEqual([5, '']);
    expect(await withoutReader('list', '--json')).toEqual([0, '']);
  });

  it('a command that watches ends quietly', async () => {
    expect(await withoutReader('status', '--watch')).toEqual([0, '']);
  });

  it("`run` has its command's exit code", async () => {
    expect(await withoutReader('run', '--nodes', '1', '--quiet', '--', 'sh', '-c', 'exit 7')).toEqual([7, '']);
  });
});
