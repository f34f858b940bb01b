import { expect, it } from 'vitest';
import { isUnlistedOutsideName } from '../../../src/router/unresolved-names.ts';

const settings = { allowed: ['api.example.org:443'], aliases: ['db.example.org'], dns: { domain: 'mesos', urls: [] } };

it('reports an outside name that the list lacks', () => {
  expect(isUnlistedOutsideName(settings, 'pay.prod.invalid')).toBe(true);
});

it.each([
  'api.example.org',
  'db.example.org',
  'db',
  'db:5432',
  'web.marathon.mesos',
  'web.marathon.mesos.corp.example',
  'web.marathon.l4lb.thisdcos.directory',
  'web.service.consul',
])("doesn't report %s", (name) => {
  expect(isUnlistedOutsideName(settings, name)).toBe(false);
});
