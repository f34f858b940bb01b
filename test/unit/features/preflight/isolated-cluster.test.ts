import { expect, it } from 'vitest';
import type { Json } from '#support/values/map-strings';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import type { OperationContext } from '../../../../src/features/context.ts';
import { toDefinitions } from '../../../../src/features/definitions/definition.ts';
import { findProblems } from '../../../../src/features/preflight/find-problems.ts';
import { formatFindings } from '../../../../src/features/preflight/findings.ts';
import { buildDestination } from '../../../support/builders.ts';
import { fakeRuntime } from '../../cluster/fakes.ts';
import { app, bridged } from './check.ts';

/** The configuration always has an empty list, so that only the plan tells what is in force. */
async function listWarnings(definition: object, allowed: string[] | undefined): Promise<string[]> {
  const config = applyDefaults({ loadBalancer: true, network: { allowed: [], blocked: ['*.example.com'] } }, 'test');
  const plan = { runtime: 'docker', nodes: [], portForwarder: {}, ...(allowed && { router: { allowed } }) };
  const destination = buildDestination({
    marathon: { apps: async () => [], pods: async () => [] },
    cluster: { record: { name: 'test', config }, plan, runtime: fakeRuntime() },
    listProjectApps: async () => [],
  });
  const definitions = toDefinitions('web.json', definition as Json);
  return formatFindings(await findProblems({} as OperationContext, destination, [definitions]));
}

const byName = app({ env: { DB: 'postgres://db.example.com:5432' } });
const byHostsFile = bridged({ parameters: [{ key: 'add-host', value: 'db:10.4.0.7' }] });

it.for([byName, byHostsFile])("doesn't warn of an address that the router refuses: %j", async (definition) => {
  expect(await listWarnings(definition, ['10.5.0.7:443'])).toEqual([]);
});

it.for([
  [byName, undefined, 'lists, unless it is `all`'],
  [byName, ['*.example.com'], 'lists this host'],
  [byName, ['10.4.0.0/16'], 'refuses this host unless it resolves to a listed address'],
  [byHostsFile, undefined, 'lists, unless it is `all`'],
  [byHostsFile, ['api.example.com'], 'refuses this host unless it has the address of a listed name'],
  [byHostsFile, ['10.4.0.0/16'], 'lists this host'],
] as const)('warns that %j leads out with the list %j', async ([definition, allowed, note]) => {
  expect(await listWarnings(definition, allowed && [...allowed])).toEqual([
    expect.stringMatching(`leads out of the cluster.*\n.*\`network.allowed\` ${note}`),
  ]);
});

it("still proposes the alias for an app's virtual host", async () => {
  const labels = { HAPROXY_GROUP: 'external', HAPROXY_0_VHOST: 'shop.example.com' };
  const definition = app({ labels, portDefinitions: [{ port: 0 }], env: { URL: 'http://shop.example.com' } });
  expect(await listWarnings(definition, [])).toEqual([expect.stringMatching(/nothing serves shop.*\n.*marathon-lb/)]);
});

it('advises an https:// alias for an https:// address that leads out of an open cluster', async () => {
  const [warning] = await listWarnings(app({ env: { PAY: 'https://pay.example.org/v1' } }), undefined);
  expect(warning).toContain('https://pay.example.org');
});
