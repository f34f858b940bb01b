import { expect, it } from 'vitest';
import { decideHostAccess, type HostAccess } from '../../../src/config/host-access.ts';

it.for<[string[] | undefined, string, number | undefined, HostAccess]>([
  [undefined, 'db.example.com', 5432, 'open'],
  [[], 'db.example.com', 5432, 'refused'],
  [['*.example.com'], 'db.example.com', 5432, 'listed'],
  [['db.example.com:443'], 'db.example.com', 5432, 'refused'],
  [['db.example.com:443'], 'db.example.com', undefined, 'listed'],
  [['10.4.0.0/16'], '10.4.0.7', 5432, 'listed'],
  [['10.4.0.0/16'], '10.5.0.7', 5432, 'refused'],
  [['10.4.0.0/16'], '2001:db8::1', 5432, 'refused'],
  [['10.4.0.0/16'], 'db.example.com', 5432, 'by-address'],
  [['10.4.0.7:443'], 'db.example.com', 443, 'by-address'],
  [['10.4.0.7:443'], 'db.example.com', undefined, 'by-address'],
  [['10.4.0.7:443'], 'db.example.com', 5432, 'refused'],
])('with the list %j, %s at port %s is %s', ([allowed, host, port, access]) => {
  expect(decideHostAccess(allowed, host, port)).toBe(access);
});
