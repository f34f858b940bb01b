import { expect, it } from 'vitest';
import { findRejectedChange } from '../../../../src/cluster/up/agent-changes.ts';

const registered = {
  work_dir: '/agent',
  hostname: '10.0.0.1',
  reconfiguration_policy: 'additive',
  resources: 'cpus:2;mem:512;ports:[31000-31099]',
  attributes: 'rack:a;slots:[1-2]',
};

it.each<[Record<string, string>, embedded: string, upstream: string]>([
  [{ resources: 'cpus:1;mem:512' }, 'cpus: 2', 'cpus: 2'],
  [{ resources: 'cpus:2;mem:512;ports:[31000-31009]' }, 'ports: [31000-31099]', 'ports: [31000-31099]'],
  [{ default_role: 'web' }, 'cpus: 2', 'cpus: 2'],
  [{ attributes: 'slots:[1-2]' }, 'the attribute rack: a', 'the attribute rack: a'],
  [{ hostname: 'web' }, 'hostname changed', 'hostname changed'],
  [{ resources: 'cpus:3;mem:512', reconfiguration_policy: 'equal' }, 'more resources', 'more resources'],
  [{ resources: 'cpus:2' }, 'mem: 512', 'accepted'],
  [{ attributes: 'rack:a;slots:[1-3]' }, 'the attribute slots', 'accepted'],
  [{ domain: '{"fault_domain":{"region":{"name":"a"},"zone":{"name":"b"}}}' }, 'domain was changed', 'accepted'],
  [{ resources: 'cpus:3;mem:512;bugs:{a}', attributes: 'slots:[1-2];rack:a;disk:ssd' }, 'accepted', 'accepted'],
  [{ hostname: '10.0.0.2' }, 'accepted', 'accepted'],
  [{ resources: 'cpus:1', work_dir: '/other' }, 'accepted', 'accepted'],
  [{ attributes: 'file:///etc/attributes' }, 'accepted', 'accepted'],
])('judges %j as "%s" for an embedded agent, and as "%s" for an upstream one', (flags, embedded, upstream) => {
  const judge = (engine: 'embedded' | 'mesos') =>
    JSON.stringify(findRejectedChange(registered, { ...registered, ...flags }, engine) ?? 'accepted');
  expect([judge('embedded'), judge('mesos')]).toEqual(
    [embedded, upstream].map((text) => expect.stringContaining(text)),
  );
});

it('accepts that an agent measures all of its resources, since those may be enough', () => {
  const { resources: _, ...flags } = registered;
  expect(findRejectedChange(registered, flags, 'embedded')).toBeUndefined();
});
