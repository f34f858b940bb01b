// Checks when a deployment starts the jobs of `prepare`. integration/prepare.test.ts runs real jobs.
import { expect, it } from 'vitest';
import { createInputs } from '../../../../src/features/jobs/internal/prepare-inputs.ts';
import { createJobWatch, type JobWatch } from '../../../../src/features/jobs/job-watch.ts';
import { prepareApps } from '../../../../src/features/jobs/prepare.ts';
import { openPrepareRecord } from '../../../../src/features/jobs/prepare-record.ts';
import type { ClusterDestination } from '../../../../src/features/targets/destination.ts';
import { createRecordingContext } from '../recorded-progress.ts';

const migrated = { id: '/web', cmd: './serve', labels: { 'devcluster.commit': 'aaaaaaa' } };
const noMesos = new Error('This cluster runs no jobs');

/** Sets up a cluster that runs the app `migrated`, whose migration has succeeded. */
async function createMigratedCluster() {
  const { context, steps } = await createRecordingContext();
  const destination = {
    name: 'shop',
    cluster: { plan: { runtime: 'docker', nodes: [] } },
    marathon: { app: async () => migrated, appsWithTasks: async () => [], pods: async () => [] },
    mesos: () => Promise.reject(noMesos),
  } as unknown as ClusterDestination;
  const record = openPrepareRecord(context, destination, '/web');
  const inputs = createInputs(context, destination, {
    definition: migrated,
    batch: { apps: [migrated], groups: [] },
    folder: context.cwd,
    startsInFolder: false,
    isKept: false,
    commands: [],
  });
  await record.recordSuccess(['./migrate'], await inputs.readState(await inputs.fetchData(), undefined));

  /** Prepares a deployment of the app. @returns whether the user sees the step of its migration */
  const startsMigration = async (app: typeof migrated, jobWatch?: JobWatch) => {
    const local = { apps: [], prepare: [{ app: '/web', run: './migrate' }] };
    const turn = { mayRunJobs: () => true, waitToRunJobs: async () => {} };
    const options = { local, turn, jobWatch, timeoutSeconds: 60, jobSignal: context.signal };
    await prepareApps(context, destination, { apps: [app], groups: [] }, options).catch((error) => {
      if (error !== noMesos) throw error;
    });
    return steps.some((step) => step.startsWith('prepare /web'));
  };
  return { record, startsMigration };
}

it('skips the migration of an unchanged app', async () => {
  const { startsMigration } = await createMigratedCluster();
  expect(await startsMigration(migrated)).toBe(false);
});

it('migrates before a new commit with the same definition', async () => {
  const { startsMigration } = await createMigratedCluster();
  expect(await startsMigration({ ...migrated, labels: { 'devcluster.commit': 'bbbbbbb' } })).toBe(true);
});

it("migrates an unchanged app again after a later migration hasn't succeeded", async () => {
  const { record, startsMigration } = await createMigratedCluster();
  await record.recordStart();
  expect(await startsMigration(migrated)).toBe(true);
});

it('leaves the migration due after a save has changed the app without it, even if only a label shows that', async () => {
  const { startsMigration } = await createMigratedCluster();
  const rebuilt = { ...migrated, labels: { 'devcluster.commit': 'bbbbbbb' } };
  expect(
    await startsMigration(
      rebuilt,
      createJobWatch(
        () => {},
        () => {},
      ),
    ),
  ).toBe(false);
  expect(await startsMigration(migrated)).toBe(true);
});
