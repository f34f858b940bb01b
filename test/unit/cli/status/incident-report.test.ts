import { expect, it } from 'vitest';
import { formatIncidentReport } from '../../../../src/cli/status/incident-report.ts';
import { createStyle } from '../../../../src/cli/terminal/style.ts';
import { type Diagnosis, diagnoseApps } from '../../../../src/features/diagnosis/diagnose.ts';
import { addObservations } from '../../../../src/features/diagnosis/inspect.ts';
import type { Incident } from '../../../../src/features/incidents/types.ts';
import { createApp, endedWith } from '../../features/failing-apps.ts';
import { createFakeEvidence } from '../../features/fake-evidence.ts';

const createIncident = (fields: object) =>
  ({
    app: '/api',
    kind: 'requests',
    sentence: 'GET / returned 500',
    count: 1,
    lastAt: new Date().toISOString(),
    ...fields,
  }) as Incident;
const format = (incidents: Incident[], trouble?: Diagnosis) =>
  formatIncidentReport([{ document: { trouble }, incidents }], createStyle(false));

it('keeps a real failure among any number of intended ones', () => {
  const intended = Array(20).fill(createIncident({ sentence: 'GET / returned 501', isExpected: true }));
  expect(format([createIncident({}), ...intended])).toMatch(
    /^! \/api: GET \/ returned 500.*\n· \/api: GET \/ returned 501/m,
  );
});

it('keeps a real crash below the diagnosis of an exit with 0', () => {
  const trouble = { kind: 'ended', isExpected: true } as Diagnosis;
  expect(format([createIncident({ kind: 'ended', sentence: 'exited with 1' })], trouble)).toContain(
    '! /api: exited with 1',
  );
});

it("names the apps whose inspection didn't finish, and what to do", async () => {
  const responses = {
    apps: [createApp(endedWith('Command exited with status 1'))],
    pods: [],
    queue: [],
    deployments: [],
  };
  const evidence = createFakeEvidence({ inspect: () => new Promise(() => {}) });
  const [trouble] = await addObservations(responses, await diagnoseApps(responses, evidence), evidence, {
    timeoutMs: 0,
  });
  expect(format([createIncident({ isInspectionIncomplete: true })], trouble)).toContain(
    "The inspection of /web, /api didn't finish, so a cause may be missing.\n" +
      'Run `devcluster apps` again, or read the output with `devcluster logs /web --finished`.',
  );
});
