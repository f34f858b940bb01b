import { expect, it } from 'vitest';
import { describeIntendedName, findIntendedName } from '../../../../src/features/diagnosis/intended-name.ts';

const vip = 'shopapi.marathon.l4lb.thisdcos.directory';
const definitions = [
  { id: '/shop/api', portDefinitions: [{ port: 0, protocol: 'tcp' as const, labels: { VIP_0: '/shop/api:80' } }] },
  { id: '/kafka-1' },
  { id: '/payments' },
];

it.each([
  ['api.shop.marathon.mesos', 'api.shop.marathon.mesos', 'exact'],
  ['api-shop.marathon.mesos', 'api.shop.marathon.mesos', 'exact'],
  [vip, vip, 'exact'],
  ['api', 'api.shop.marathon.mesos', 'foreign'],
  ['api.service.consul', 'api.shop.marathon.mesos', 'foreign'],
  ['paymnets', 'payments.marathon.mesos', 'misspelt'],
  ['shop-api.marathon.mesos', 'api.shop.marathon.mesos', 'misspelt'],
  ['api.marathon.mesos', 'api.shop.marathon.mesos', 'misspelt'],
  ['payments.maraton.mesos', 'payments.marathon.mesos', 'misspelt'],
  ['payments.mesos', 'payments.marathon.mesos', 'misspelt'],
  ['shop-api.marathon.l4lb.thisdcos.directory', vip, 'misspelt'],
  ['api.shop.marathon.l4lb.thisdcos.directory', vip, 'misspelt'],
  ['shopapi.l4lb.thisdcos.directory', vip, 'misspelt'],
])('%s means %s, as a name that is %s', (name, intended, kind) => {
  expect(findIntendedName(name, definitions, 'mesos')).toMatchObject({ name: intended, kind });
});

it.each(['kafka-2.marathon.mesos', 'app', 'wpad', 'mail.marathon.mesos'])('%s means no app', (name) => {
  expect(findIntendedName(name, definitions, 'mesos')).toBeUndefined();
});

it.each([
  ['db', '/shop/web', 'To reach /shop/db, use the name db.shop.marathon.mesos.'],
  ['db', '/shop/admin/web', 'To reach /shop/db, use the name db.shop.marathon.mesos.'],
  ['serach', '/shop/web', 'To reach /shop/search, use the name search.shop.marathon.mesos.'],
  ['db', '/web', 'To reach /blog/db, use the name db.blog.marathon.mesos; for /shop/db, db.shop.marathon.mesos.'],
])("%s, as %s uses it, means the caller's own group's app, or else any that fits", (name, caller, advice) => {
  const apps = ['/blog/db', '/blog/search', '/shop/db', '/shop/search'].map((id) => ({ id }));
  expect(describeIntendedName(findIntendedName(name, apps, 'mesos', caller)!, apps)).toBe(advice);
});

it("advises a patch for a bridge container's name, but not for its VIP", () => {
  const container = { type: 'DOCKER', portMappings: [{ containerPort: 80, labels: { VIP_0: '/shop/api:80' } }] };
  const apps = [{ id: '/shop/api', networks: [{ mode: 'container/bridge' }], container }] as never;
  const advise = (name: string) => describeIntendedName(findIntendedName(name, apps, 'mesos')!, apps);
  expect(advise('api')).toContain('with `patches` in devcluster.yml, and not in the definition');
  expect(advise('shop-api.marathon.l4lb.thisdcos.directory')).toBe(`To reach /shop/api, use the name ${vip}.`);
});
