import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { describeStatusChanges } from '../../../src/cli/status/changes.ts';
import { formatList, formatTable } from '../../../src/cli/terminal/table.ts';
import type { StatusDocument } from '../../../src/cluster/status.ts';
import { parseConfigFile } from '../../../src/config/file.ts';
import { clusterNamePattern } from '../../../src/config/names.ts';
import { formatInitFile, toClusterName } from '../../../src/features/init/init-file.ts';
import { unicodeText } from '../../support/unicode-text.ts';

describe('the file that init writes', () => {
  const answers = { name: 'shop', nodes: 5, runtime: 'process', engine: 'auto', samples: false } as const;
  const parse = (text: string) => parseConfigFile('/p/devcluster.yml', text, '/p');

  it('is valid, also with its commented settings enabled', () => {
    const { raw, errors } = parse(formatInitFile(answers));
    expect(errors).toEqual([]);
    expect(raw).toMatchObject({ name: 'shop', nodes: 5, runtime: 'process', samples: false });
    const used = formatInitFile(answers).replace(/^# (?=[a-z]+:| {2})/gm, '');
    const all = parse(used);
    expect(all.errors).toEqual([]);
    expect(Object.keys(all.raw)).toEqual(expect.arrayContaining(['apps', 'secrets', 'components', 'timeouts']));
  });

  it('names the cluster after the folder, whatever that is called', async () => {
    expect(toClusterName('My Shop_2')).toBe('my-shop-2');
    expect(toClusterName('2016')).toBe('dev');
    await fc.assert(
      fc.property(unicodeText(), (folder) => {
        expect(toClusterName(folder)).toMatch(clusterNamePattern);
      }),
    );
  });
});

describe('a status that is watched', () => {
  const status = (more: object = {}, node: object = {}): StatusDocument =>
    ({
      name: 'a',
      state: 'running',
      nodes: [
        {
          name: 'node-1',
          address: '127.0.0.1',
          state: 'running',
          services: [{ component: 'marathon', ready: true, state: 'running', leader: true }],
          ...node,
        },
      ],
      mesos: { leader: 'node-1', agents: 1, frameworks: 1, tasksRunning: 2 },
      marathon: { leader: 'node-1', apps: 1, deployments: 0 },
      ...more,
    }) as unknown as StatusDocument;

  it('reports only what has changed', () => {
    expect(describeStatusChanges(status(), status())).toEqual([]);
    const full = { ...status(), fullDisk: { path: '/state', lacks: 'space' } } as const;
    expect(describeStatusChanges(status(), full)).toEqual([expect.stringContaining('no space is left for /state')]);
    expect(describeStatusChanges(full, status())).toEqual(['The disk is no longer full']);
    expect(
      describeStatusChanges(
        status(),
        status(
          { state: 'degraded', mesos: { leader: null, agents: 0, frameworks: 0, tasksRunning: 0 } },
          { state: 'failed' },
        ),
      ),
    ).toEqual([
      'cluster a: running → degraded',
      'node-1: running → failed',
      'leading master: node-1 → none',
      'agents: 1 → 0',
      'tasks running: 2 → 0',
    ]);
    const services = [{ component: 'marathon', ready: false, state: 'running', leader: false, reason: 'no leader' }];
    expect(describeStatusChanges(status(), status({}, { services }))).toEqual([
      'node-1/marathon: not ready, no leader',
    ]);
    expect(describeStatusChanges(status(), { name: 'a', state: 'absent', nodes: [] })).toEqual([
      'cluster a: running → absent',
      'node-1: gone',
    ]);
  });
});

describe('what fits 80 columns', () => {
  it('is a table whose long last cells push nothing aside', () => {
    expect(
      formatTable(
        [
          ['Marathon', 'http://127.1.1.1:8080', 'led by node-1'],
          ['ZooKeeper', '127.1.1.1:2181,127.1.1.2:2181,127.1.1.3:2181'],
        ],
        { columns: 80 },
      ),
    ).toBe('Marathon   http://127.1.1.1:8080  led by node-1\nZooKeeper  127.1.1.1:2181,127.1.1.2:2181,127.1.1.3:2181');
  });

  it('is a list of however many words', () => {
    const words = Array.from({ length: 30 }, (_, i) => `/samples/app-${i}`);
    const lines = formatList('Apps:', words).split('\n');
    expect(lines.length).toBeGreaterThan(1);
    expect(Math.max(...lines.map((line) => line.length))).toBeLessThanOrEqual(80);
    expect(
      lines
        .join(' ')
        .replace('Apps:', '')
        .split(',')
        .map((word) => word.trim()),
    ).toEqual(words);
  });
});
