import { expect, it } from 'vitest';
import { withTargetWording } from '#support/wording';
import { chooseRejectionHint } from '../../../../src/clients/marathon-errors.ts';
import { createApp, endedWith, formatDiagnosisOf } from '../../features/failing-apps.ts';
import { runOnTarget } from './stubbed-target.ts';

const localAdvice = /devcluster\.yml|patch|devcluster (up|restart)\b/;
const app = { id: '/api', cmd: 'serve' };

it.each([
  ['an unknown name', { ...app, cmd: '{{tag}}' }, 'your deployment script'],
  ['a placeholder for a number', { ...app, instances: '$COUNT' }, 'your deployment script'],
  ['a bare word', '{"id": "/api", "instances": PUT_COUNT}', 'run that script first'],
  ["a template's logic", '{"id": "/api", {% if a %} }', 'Render the file'],
  [
    'an upgrade that stalls',
    { ...app, upgradeStrategy: { maximumOverCapacity: 0 }, healthChecks: [{ protocol: 'HTTP' }] },
    'In its definition',
  ],
])('advises no setting of the own cluster for %s on a target', async (_, content, advice) => {
  const { stderr } = await runOnTarget('diff app.json', content);
  expect(stderr).toContain(advice);
  expect(stderr).not.toMatch(localAdvice);
});

it.each(['/role: cannot have the role *', 'acceptedResourceRoles can only contain *'])(
  'advises a setting for the rejection "%s" only on the own cluster',
  async (message) => {
    const chooseHint = async () => chooseRejectionHint(message, '', false);
    expect(await withTargetWording(chooseHint)).not.toMatch(localAdvice);
    expect(await chooseHint()).toMatch(localAdvice);
  },
);

it('advises a patch for a failed pull only on the own cluster', async () => {
  const container = { docker: { image: 'web', forcePullImage: true } };
  const message =
    "Failed to launch container: Failed to run 'docker -H unix:///var/run/docker.sock pull web:latest': exited with status 1; stderr='pull access denied for web'";
  const diagnose = () => formatDiagnosisOf(createApp({ ...endedWith(message), container }));
  expect(await withTargetWording(diagnose)).toMatch(/Fix: Check the image's name .* the target's agents/);
  expect(await diagnose()).toMatch(localAdvice);
});
