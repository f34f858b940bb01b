import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type Component, componentTable } from '#protocols/devcluster/components';
import { sortByStartOrder } from '../../../../src/cluster/nodes/start-units.ts';
import {
  analyzeStartup,
  formatStartupReport,
  type ServiceTimings,
} from '../../../../src/cluster/readiness/startup-report.ts';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import { makePlan } from '../../../../src/topology/plan.ts';
import { makeAllocation } from '../fakes.ts';

/** By default, the last negative answer came just before it was ready. */
function service(
  node: number,
  component: Component,
  startedMs: number | undefined,
  readyMs: number,
  notReadyMs: number | undefined = readyMs,
): ServiceTimings {
  return {
    id: `node-${node}/${component}`,
    component,
    after: componentTable[component].needs,
    startedMs,
    notReadyMs,
    readyMs,
  };
}

describe('the start-up report of an up', () => {
  it('follows the chain from the last service back to what each one waited for, even if others were slower', () => {
    const { chain, chainMs, rest, totalMs } = analyzeStartup({
      imagesMs: 1000,
      firstStartMs: 1100,
      readyMs: 5050,
      services: [
        service(1, 'zookeeper', 1600, 3000),
        service(1, 'mesos-master', 2000, 3400),
        service(1, 'mesos-agent', 2100, 5000),
        // Started early, and ready long before anybody needed it.
        service(1, 'mesos-dns', 1100, 3500),
      ],
    });
    expect(chain).toEqual([
      { id: 'node-1/zookeeper', ownMs: 1400, noticedMs: 0 },
      { id: 'node-1/mesos-master', ownMs: 400, noticedMs: 0 },
      { id: 'node-1/mesos-agent', ownMs: 1600, noticedMs: 0 },
    ]);
    expect({ totalMs, chainMs }).toEqual({ totalMs: 4050, chainMs: 3400 });
    expect(rest).toEqual({ totalMs: 650, planningMs: 100, startingMs: 500, noticingMs: 0, afterMs: 50 });
  });

  it('ends the chain at a service whose container came after all that it needed', () => {
    const { chain, rest } = analyzeStartup({
      imagesMs: 0,
      firstStartMs: 10,
      readyMs: 5000,
      services: [
        service(1, 'zookeeper', 500, 2000),
        service(1, 'mesos-master', 500, 2100),
        service(1, 'marathon', 3000, 5000),
      ],
    });
    expect(chain.map(({ id }) => id)).toEqual(['node-1/marathon']);
    expect(rest).toMatchObject({ planningMs: 10, startingMs: 2990, totalMs: 3000 });
  });

  it('does not blame the first server of an ensemble for the time before there was a majority', () => {
    const { services, rest } = analyzeStartup({
      imagesMs: 0,
      firstStartMs: 10,
      readyMs: 2000,
      services: [
        service(1, 'zookeeper', 100, 2000),
        service(2, 'zookeeper', 900, 1950),
        service(3, 'zookeeper', 1500, 1900),
      ],
    });
    expect(services.find(({ id }) => id === 'node-1/zookeeper')?.ownMs).toBe(1100);
    expect(services.find(({ id }) => id === 'node-3/zookeeper')?.ownMs).toBe(400);
    expect(rest.totalMs).toBe(900);
  });

  it("counts the time between the last failed and the first successful probe as devcluster's own", () => {
    const { chain, rest } = analyzeStartup({
      imagesMs: 0,
      firstStartMs: 10,
      readyMs: 2000,
      services: [service(1, 'zookeeper', 500, 1500, 1300), service(1, 'mesos-master', 600, 2000, 1600)],
    });
    expect(chain).toEqual([
      { id: 'node-1/zookeeper', ownMs: 800, noticedMs: 200 },
      { id: 'node-1/mesos-master', ownMs: 100, noticedMs: 400 },
    ]);
    expect(rest).toEqual({ totalMs: 1100, planningMs: 10, startingMs: 490, noticingMs: 600, afterMs: 0 });
  });

  it('counts a service that was probed only once as noticed late', () => {
    const never = { ...service(1, 'zookeeper', 500, 1500), notReadyMs: undefined };
    expect(analyzeStartup({ imagesMs: 0, firstStartMs: 10, readyMs: 1500, services: [never] }).chain).toEqual([
      { id: 'node-1/zookeeper', ownMs: 0, noticedMs: 1000 },
    ]);
  });

  it('treats a service that was already running as available from the beginning', () => {
    const { services, rest } = analyzeStartup({
      imagesMs: 100,
      firstStartMs: 150,
      readyMs: 900,
      services: [service(1, 'zookeeper', undefined, 200), service(1, 'mesos-master', 500, 900)],
    });
    expect(services[0]).toEqual({ id: 'node-1/zookeeper', startedMs: undefined, readyMs: 100, ownMs: 100 });
    expect(rest).toMatchObject({ planningMs: 50, startingMs: 350 });
  });

  it('handles a service that was seen as ready later than one that depends on it', () => {
    const { chain, rest } = analyzeStartup({
      imagesMs: 0,
      firstStartMs: 10,
      readyMs: 1000,
      services: [service(1, 'zookeeper', 100, 950), service(1, 'mesos-master', 200, 900)],
    });
    expect(chain).toEqual([{ id: 'node-1/zookeeper', ownMs: 850, noticedMs: 0 }]);
    expect(rest).toMatchObject({ totalMs: 150, planningMs: 10, startingMs: 90, afterMs: 50 });
  });

  it('always adds up, and no part is negative', async () => {
    const moment = fc.integer({ min: 0, max: 5000 });
    const any = fc.record({
      node: fc.integer({ min: 1, max: 3 }),
      component: fc.constantFrom<Component[]>('zookeeper', 'mesos-master', 'mesos-agent', 'marathon', 'mesos-dns'),
      startedMs: fc.option(moment, { nil: undefined }),
      notReadyMs: fc.option(moment, { nil: undefined }),
      readyMs: moment,
    });
    const services = fc.uniqueArray(any, { selector: (each) => `${each.node}/${each.component}`, maxLength: 15 });
    await fc.assert(
      fc.property(services, (drawn) => {
        const all = drawn.map(({ node, component, startedMs, notReadyMs, readyMs }) => ({
          ...service(node, component, startedMs === undefined ? undefined : Math.min(startedMs, readyMs), readyMs),
          notReadyMs,
        }));
        const end = Math.max(0, ...all.map(({ readyMs }) => readyMs)) + 10;
        const {
          chain,
          chainMs,
          rest,
          totalMs,
          services: shares,
        } = analyzeStartup({ imagesMs: 0, firstStartMs: 10, readyMs: end, services: all });
        const parts = [rest.planningMs, rest.startingMs, rest.noticingMs, rest.afterMs];
        expect(parts.reduce((sum, each) => sum + each, 0)).toBe(rest.totalMs);
        expect(rest.totalMs + chainMs).toBe(totalMs);
        for (const each of [...parts, ...chain.flatMap(({ ownMs, noticedMs }) => [ownMs, noticedMs])])
          expect(each).toBeGreaterThanOrEqual(0);
        for (const { ownMs } of shares) expect(ownMs).toBeGreaterThanOrEqual(0);
        expect(new Set(chain.map(({ id }) => id.split('/')[1])).size).toBe(chain.length);
      }),
    );
  });
});

describe('the breakdown as text', () => {
  it('has a line for each service, the slowest chain and what is left', () => {
    const lines = formatStartupReport(
      analyzeStartup({
        imagesMs: 0,
        firstStartMs: 10,
        readyMs: 2020,
        services: [service(1, 'mesos-master', 600, 2000, 1900), service(1, 'zookeeper', 500, 1500)],
      }),
    );
    expect(lines).toEqual([
      'Ready 2.02 s after the images were there. Each service: started after, ready after, its own time',
      '  node-1/zookeeper       0.50    1.50    1.00',
      '  node-1/mesos-master    0.60    2.00    0.50',
      'The slowest chain: 1.40 s (node-1/zookeeper 1.00, node-1/mesos-master 0.40)',
      "devcluster's own: 0.62 s (planning 0.01, first start 0.49, polling 0.10, finishing 0.02)",
    ]);
  });

  it('is empty without services', () => {
    expect(formatStartupReport(analyzeStartup({ imagesMs: 0, firstStartMs: 10, readyMs: 10, services: [] }))).toEqual(
      [],
    );
  });
});

describe('the order in which containers are started', () => {
  const orderOf = (given: Parameters<typeof applyDefaults>[0], engine: 'mesos' | 'embedded') => {
    const config = applyDefaults(given, 'test');
    const plan = makePlan({ config, allocation: makeAllocation(config), runtime: 'docker', engine });
    return sortByStartOrder(plan.nodes.flatMap(({ units }) => units)).map(({ id }) => id);
  };

  it('begins with what others wait for', () => {
    const order = orderOf({}, 'mesos');
    expect(order.slice(0, 3)).toEqual(['node-1/zookeeper', 'node-2/zookeeper', 'node-3/zookeeper']);
    expect(order.slice(3, 6)).toEqual(['node-1/mesos-master', 'node-2/mesos-master', 'node-3/mesos-master']);
    expect(order.slice(6, 12)).toEqual(['node-1', 'node-2', 'node-3'].flatMap((host) => [host, `${host}/mesos-agent`]));
  });

  it('starts hosts of embedded servers at once, since they wait by themselves', () => {
    expect(orderOf({}, 'embedded')).toEqual(['node-1', 'node-2', 'node-3']);
    const order = orderOf({ components: { marathon: { engine: 'embedded' } } }, 'mesos');
    const first = order.slice(0, 6).sort();
    expect(first).toEqual(['node-1', 'node-1/zookeeper', 'node-2', 'node-2/zookeeper', 'node-3', 'node-3/zookeeper']);
  });
});
