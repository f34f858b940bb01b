import { execFileSync } from 'node:child_process';
import {
  chownSync,
  linkSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { overlaps } from '../../../../src/runtime/allocation/candidates.ts';
import { type Claim, readClaims, writeClaims } from '../../../../src/runtime/allocation/claims.ts';
import { reserveAllocation } from '../../../../src/runtime/allocation/reserve.ts';
import { statePaths } from '../../../../src/runtime/paths.ts';
import type { AllocationRequest } from '../../../../src/runtime/types.ts';
import type { Allocation } from '../../../../src/topology/types.ts';
import { skippedWithoutLoopbackRange } from '../../../support/loopback-addresses.ts';
import { skipped } from '../../../support/skipped.ts';
import { allocationRequest } from '../allocations.ts';

const noRange = skippedWithoutLoopbackRange('claims of addresses');
const somebody = 65_533;
let folder: string;
let claims: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'claims-'));
  claims = join(folder, 'claims');
});
afterEach(() => rm(folder, { recursive: true, force: true }));

const clusterFolder = (name: string) => {
  const path = join(folder, name);
  mkdirSync(path, { recursive: true });
  return path;
};

function reserve(
  name: string,
  request: Partial<AllocationRequest> = {},
  known?: Allocation,
  home = '',
): Promise<Allocation> {
  return reserveAllocation(allocationRequest(name, request), known, {
    paths: statePaths({ XDG_STATE_HOME: join(folder, home) }).cluster(name),
    nodeBinary: process.execPath,
    samplesDir: '/samples',
    isRunning: async () => false,
    claimsFolder: claims,
  });
}

describe('claims of clusters', () => {
  it('are listed with the cluster until its folder is gone', async () => {
    const [one, two] = [clusterFolder('one'), clusterFolder('two')];
    await writeClaims(claims, one, ['127.1.2', { begin: 20_000, end: 20_059 }]);
    await writeClaims(claims, two, ['127.3.4']);
    const own: Claim[] = [
      { resource: '127.1.2', cluster: one },
      { resource: { begin: 20_000, end: 20_059 }, cluster: one },
    ];
    expect(readClaims(claims, two)).toEqual(expect.arrayContaining(own));
    expect(readClaims(claims, one)).toEqual([{ resource: '127.3.4', cluster: two }]);
    await rm(one, { recursive: true });
    expect(readClaims(claims)).toEqual([{ resource: '127.3.4', cluster: two }]);
    expect(readdirSync(claims)).toHaveLength(1);
  });

  it('keep their files when they are claimed again, since their times are renewed', async () => {
    const one = clusterFolder('one');
    await writeClaims(claims, one, ['127.1.2', { begin: 20_000, end: 20_059 }]);
    const before = readdirSync(claims).sort();
    await writeClaims(claims, one, ['127.1.2', { begin: 20_000, end: 20_059 }, { begin: 30_000, end: 30_019 }]);
    expect(readdirSync(claims)).toEqual(expect.arrayContaining(before));
    await writeClaims(claims, one, ['127.1.2', { begin: 20_000, end: 20_059 }]);
    expect(readdirSync(claims).sort()).toEqual(before);
  });

  it('only show others what is taken', async () => {
    await reserve('secret-project');
    expect(statSync(claims).mode & 0o7777).toBe(0o1777);
    for (const name of readdirSync(claims)) {
      expect(name).toMatch(/^(127\.\d+\.\d+|\d+-\d+)\.[0-9a-f]{8}$/);
      expect(statSync(join(claims, name)).mode & 0o777).toBe(0o600);
    }
  });

  it('ignore anything else in their folder', async () => {
    mkdirSync(claims);
    const names = Array.from({ length: 6 }, (_, i) => join(claims, `20000-32767.0000000${i}`));
    writeFileSync(names[0]!, 'no folder');
    mkdirSync(names[1]!);
    symlinkSync('/dev/zero', names[2]!);
    execFileSync('mkfifo', [names[3]!]);
    writeFileSync(join(folder, 'mine'), 'precious');
    linkSync(join(folder, 'mine'), names[4]!);
    writeFileSync(join(claims, '99999-1.00000000'), '');
    expect((await reserve('one')).warnings.join()).not.toContain(claims);
    expect(readFileSync(join(folder, 'mine'), 'utf8')).toBe('precious');
  });

  it('work without a valid folder', async () => {
    symlinkSync('/etc', claims);
    expect((await reserve('linked')).warnings[0]).toContain("can't be written");
    await rm(claims);
    writeFileSync(claims, '');
    expect((await reserve('file')).warnings[0]).toContain("can't be written");
  });

  it.skipIf(noRange).each([
    ['clusters', (i: number) => reserve(`same-time-${i}`)],
    ['clusters of one name', (i: number) => reserve('same', {}, undefined, `home-${i}`)],
  ])('of %s that are made at the same time never overlap', async (_, make) => {
    const allocations = await Promise.all(Array.from({ length: 8 }, (__, i) => make(i)));
    const nodes = allocations.flatMap((allocation) => allocation.nodes);
    expect(new Set(nodes.map(({ address }) => address)).size).toBe(24);
    const ranges = nodes.map(({ taskPorts }) => taskPorts).sort((a, b) => a.begin - b.begin);
    for (const [i, range] of ranges.slice(1).entries()) expect(overlaps(range, ranges[i]!)).toBe(false);
  });
});

const notRoot = skipped(process.getuid?.() === 0, 'claims of other users', 'it needs root');

describe.skipIf(notRoot)('claims of another user', () => {
  const claimAs = (uid: number, name: string) => {
    mkdirSync(claims, { recursive: true });
    writeFileSync(join(claims, name), '');
    chownSync(join(claims, name), uid, uid);
  };

  it.skipIf(noRange)('are respected', async () => {
    const allocation = await reserve('mine');
    const [first] = allocation.nodes;
    const subnet = first!.address.replace(/\.\d+$/, '');
    await rm(join(folder, 'devcluster'), { recursive: true });
    claimAs(somebody, `${subnet}.00000000`);
    claimAs(somebody, `${first!.taskPorts.begin}-${first!.taskPorts.end}.00000000`);
    const again = await reserve('mine');
    expect(again.nodes[0]!.address).not.toBe(first!.address);
    for (const { taskPorts } of again.nodes) expect(overlaps(taskPorts, first!.taskPorts)).toBe(false);
  });

  it('are ignored if they cover everything', async () => {
    claimAs(somebody, '1000-65535.00000000');
    expect(readClaims(claims)).toEqual([]);
  });

  it('never prevent a new cluster, however many users claim everything', async () => {
    for (let begin = 10_000, uid = 60_000; begin < 65_000; begin += 5_000, uid++)
      claimAs(uid, `${begin}-${Math.min(begin + 4_999, 65_535)}.00000000`);
    expect((await reserve('addresses')).nodes).toHaveLength(3);
    expect((await reserve('blocks', { addresses: 'port-blocks' })).nodes).toHaveLength(3);
  });

  it("don't take what a cluster has", async () => {
    const allocation = await reserve('mine');
    const [first] = allocation.nodes;
    claimAs(somebody, `${first!.address.replace(/\.\d+$/, '')}.00000000`);
    claimAs(somebody, `${first!.taskPorts.begin}-${first!.taskPorts.end}.00000000`);
    expect(await reserve('mine', {}, allocation)).toEqual(allocation);
  });
});
