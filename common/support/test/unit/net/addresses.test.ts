import { syncBuiltinESMExports } from 'node:module';
import os, { type NetworkInterfaceInfo } from 'node:os';
import { expect, it, onTestFinished, vi } from 'vitest';
import { isHostInSubnet, selectClosestAddress } from '../../../src/net/closest-address.ts';
import { isInSubnet } from '../../../src/net/ipv4.ts';
import { chooseAdvertisedIp } from '../../../src/net/server-address.ts';

it.each([
  [['172.17.0.2', '10.210.0.9'], '10.210.0.2', '10.210.0.9'],
  [['fd00::2', '10.210.0.9'], '10.210.0.2', '10.210.0.9'],
  [['fd00::2', '64.0.0.1'], '10.210.0.2', '64.0.0.1'],
  [['172.17.0.2', '10.210.0.9'], 'node-1', '172.17.0.2'],
  [['172.17.0.2', '10.210.0.9'], undefined, '172.17.0.2'],
])('of %j, the closest address to %s is %s', (addresses, peer, expected) => {
  expect(selectClosestAddress(addresses, peer)).toBe(expected);
});

it.each([
  ['10.210.0.2', true],
  ['10.210.0.1', false],
  ['10.210.1.0', false],
])('%s is a host in 10.210.0.0/24: %s', (address, expected) => {
  expect(isHostInSubnet(address, '10.210.0.0/24')).toBe(expected);
});

it.each([
  ['10.1.2.255', '10.1.2.0/24', true],
  ['10.1.3.0', '10.1.2.0/24', false],
  ['192.168.0.1', '192.168.0.77/24', true],
  ['8.8.8.8', '0.0.0.0/0', true],
  ['10.1.2.3', '10.1.2.3', true],
  ['10.1.2.3', '10.1.2.3/33', false],
  ['::1', '0.0.0.0/0', false],
  ['10.1.2.3', 'fd00::/8', false],
])('%s is in %s: %s', (address, subnet, expected) => {
  expect(isInSubnet(address, subnet)).toBe(expected);
});

const loopback = { family: 'IPv4', internal: true, address: '127.0.0.5' };
const ipv6 = { family: 'IPv6', internal: false, address: 'fd00::2' };
const ipv4 = { family: 'IPv4', internal: false, address: '10.0.0.7' };

it.each([
  ['10.1.1.1', '10.1.1.1', [ipv4]],
  ['0.0.0.0', '10.0.0.7', [loopback, ipv6, ipv4]],
  ['0.0.0.0', '127.0.0.1', [loopback, ipv6]],
])('a server that listens on %s advertises %s', (ip, expected, addresses) => {
  const spy = vi.spyOn(os, 'networkInterfaces').mockReturnValue({ all: addresses as NetworkInterfaceInfo[] });
  syncBuiltinESMExports();
  onTestFinished(() => {
    spy.mockRestore();
    syncBuiltinESMExports();
  });
  expect(chooseAdvertisedIp(ip)).toBe(expected);
});
