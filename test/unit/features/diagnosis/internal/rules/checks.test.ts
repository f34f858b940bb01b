import { expect, it } from 'vitest';
import { createApp, failingCheck, formatDiagnosisOf, listenOn } from '../../../failing-apps.ts';

const onHost = { container: undefined, portDefinitions: [{ port: 0 }] };

it.each([
  ['HTTP', {}, '10.0.0.1:31000'],
  ['MESOS_HTTP', {}, '172.17.0.9:8080'],
  ['HTTP', onHost, '10.0.0.1:31000'],
  ['MESOS_HTTP', onHost, '127.0.0.1:31000'],
])('a %s check that gets 400 in %j names the Host %s', async (protocol, fields, host) => {
  const app = createApp({
    ...fields,
    ...failingCheck('HTTP status 400'),
    healthChecks: [{ protocol, path: '/health' }],
  });
  const seen = fields === onHost ? ({ network: 'machine', addresses: [] } as const) : {};
  const text = await formatDiagnosisOf(app, { ...listenOn('0.0.0.0:8080', '0.0.0.0:31000'), ...seen });
  expect(text).toContain(`The health check sends the header \`Host: ${host}\`.`);
  expect(text).toContain('ALLOWED_HOSTS');
});
