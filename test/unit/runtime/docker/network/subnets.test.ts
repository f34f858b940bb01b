import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  addressOf,
  candidateSubnets,
  findEnclosingRoute,
  formatSubnet,
  gatewayOf,
  overlap,
  parseRoutes,
  parseSubnet,
  poolOf,
  rankSubnets,
} from '../../../../../src/runtime/docker/network/subnets.ts';

const subnet = (text: string) => parseSubnet(text)!;

describe('the subnet of a cluster', () => {
  it('is the same for the same name, and of private addresses', () => {
    expect(candidateSubnets('demo')).toEqual(candidateSubnets('demo'));
    const ranges = ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16'].map(subnet);
    for (const candidate of candidateSubnets('demo'))
      expect(ranges.some((range) => overlap(range, candidate))).toBe(true);
  });

  describe('hides as few addresses as possible', () => {
    const firstBeside = (routes: string[], needed: string[] = []) =>
      rankSubnets(candidateSubnets('demo'), { routes: routes.map(subnet), needed })[0];
    const usual = firstBeside([])!;

    it("is in 10.210 to 10.249, which Docker and most private networks don't use", () => {
      expect(formatSubnet(usual)).toMatch(/^10\.2[1-4]\d\.\d+\.0\/24$/);
      expect(firstBeside(['10.0.0.0/16', '172.17.0.0/16', '192.168.1.0/24'])).toEqual(usual);
    });

    it('is another range beside a VPN to 10.0.0.0/8', () => {
      expect(formatSubnet(firstBeside(['10.0.0.0/8'])!)).toMatch(/^172\.(2\d|3[01])\.\d+\.0\/24$/);
      expect(formatSubnet(firstBeside(['10.0.0.0/8', '172.16.0.0/12'])!)).toMatch(/^192\.168\.\d+\.0\/24$/);
    });

    it('is a part of the widest route when a VPN covers all private addresses', () => {
      const all = ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16'];
      expect(firstBeside(all)).toEqual(usual);
      expect(formatSubnet(findEnclosingRoute(usual, all.map(subnet))!)).toBe('10.0.0.0/8');
    });

    it('has none of the addresses that the machine needs, nor a network that it is in', () => {
      const resolver = formatSubnet(usual).replace('.0/24', '.53');
      expect(firstBeside([], [resolver])).not.toEqual(usual);
      expect(firstBeside([formatSubnet(usual)])).not.toEqual(usual);
    });

    it('recognises a default route in two halves, as VPNs set it', () => {
      expect(firstBeside(['128.0.0.0/1'])).toEqual(usual);
      expect(findEnclosingRoute(subnet('172.20.1.0/24'), [subnet('128.0.0.0/1')])).toBeUndefined();
    });
  });

  it('is parsed and formatted the same way', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 0, max: 2 ** 32 - 1 }), fc.integer({ min: 1, max: 30 }), (address, bits) => {
        const base = address - (address % 2 ** (32 - bits));
        const text = formatSubnet({ base, bits });
        expect(parseSubnet(text)).toEqual({ base, bits });
      }),
    );
  });

  it.each(['10.1.2.3/24', '10.1.2.0', '10.1.2.0/31', '10.1.2.256/24', 'all'])('is none: %s', (text) => {
    expect(parseSubnet(text)).toBeUndefined();
  });

  it('overlaps with those that share an address', () => {
    expect(overlap(subnet('10.0.0.0/8'), subnet('10.1.2.0/24'))).toBe(true);
    expect(overlap(subnet('10.1.2.0/24'), subnet('10.1.3.0/24'))).toBe(false);
  });

  it("keeps the nodes' addresses out of the pool for other containers", () => {
    const own = subnet('10.231.7.0/24');
    expect([gatewayOf(own), addressOf(own, 1), addressOf(own, 50)]).toEqual([
      '10.231.7.1',
      '10.231.7.11',
      '10.231.7.60',
    ]);
    expect(formatSubnet(poolOf(own)!)).toBe('10.231.7.128/25');
    expect(addressOf(own, 200)).toBeUndefined();
    expect(addressOf(subnet('10.231.7.0/29'), 5)).toBe('10.231.7.6');
    expect(addressOf(subnet('10.231.7.0/29'), 6)).toBeUndefined();
  });

  it("avoids the routes in all of Linux's routing tables", () => {
    const tables = `Id 52:
  +-- 0.0.0.0/0 2 0 2
     |-- 0.0.0.0
        /0 universe UNICAST
     |-- 10.0.0.0
        /24 universe THROW
        /8 link UNICAST
Main:
  +-- 0.0.0.0/0 3 0 5
     |-- 10.210.0.0
        /16 link UNICAST
     |-- 127.0.0.0
        /8 host LOCAL
`;
    expect(parseRoutes(tables)).toEqual([{ ...subnet('10.0.0.0/8'), table: '52' }, subnet('10.210.0.0/16')]);
  });

  it('lies within a route of the main table rather than one of another table', () => {
    const routes = [{ ...subnet('10.0.0.0/8'), table: '52' }, subnet('172.16.0.0/12'), subnet('192.168.0.0/16')];
    const [first] = rankSubnets(candidateSubnets('demo'), { routes, needed: [] });
    expect(formatSubnet(first!)).toMatch(/^172\./);
    expect(findEnclosingRoute(subnet('10.1.2.0/24'), [subnet('10.1.0.0/16'), ...routes])?.table).toBe('52');
  });
});
