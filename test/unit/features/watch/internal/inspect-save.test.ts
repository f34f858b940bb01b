import { expect, it } from 'vitest';
import { addLiveFields } from '../../../../../src/features/definitions/live-fields.ts';
import type { LiveCondition } from '../../../../../src/features/watch/internal/decide-save.ts';
import { inspectSave } from '../../../../../src/features/watch/internal/inspect-save.ts';
import { type LiveBuild, readLiveFields } from '../../../../../src/features/watch/internal/live-folders.ts';

const context = import.meta.dirname;
const build: LiveBuild = { index: 0, context, dockerfile: '/Dockerfile', folders: { '.': '/src' }, cmd: 'nodemon' };
const container = { type: 'DOCKER', docker: { image: 'web:1' } };
const plain = { id: '/web', cmd: 'serve', cpus: 0.1, mem: 32, instances: 1, container, env: { MODE: 'new' } };
const planned = addLiveFields(plain, readLiveFields(build));
const running = { ...planned, tasksRunning: 1, tasksStaged: 0 };
const done = { phase: 'done', goal: 'deploy', origin: {} };

it.each<[string, LiveCondition['kind'], { app?: object; attempt?: object; settings?: object; error?: string }]>([
  ['a reloader', 'reloads', {}],
  ['more instances since `scale`', 'reloads', { app: { ...running, instances: 3 } }],
  ['a reloader, but `restart`', 'restarts', { settings: { restart: true } }],
  ['no task left', 'restarts', { app: { ...running, tasksRunning: 0 } }],
  ['an earlier image', 'restarts', { app: { ...running, labels: { ...running.labels, 'devcluster.image': 'old' } } }],
  ['an earlier variable', 'restarts', { app: { ...running, env: { MODE: 'old' } } }],
  ['no instances since `stop`', 'restarts', { app: { ...running, instances: 0, tasksRunning: 0 } }],
  ['the mount of another folder', 'restarts', { settings: { folders: { '.': '/src', '..': '/up' } } }],
  ['a missing folder', 'lacksFolders', { settings: { folders: { '.': '/src', gone: '/gone' } } }],
  ['a version without the label', 'unready', { app: plain }],
  ['a failed build', 'unready', { error: 'failed' }],
  ['a failed job', 'unready', { attempt: { ...done, phase: 'failed' } }],
  ['a running job', 'unready', { attempt: { ...done, phase: 'running' } }],
  ['a failed deployment', 'reloads', { attempt: { ...done, phase: 'failed', sent: {} } }],
  ['a live restart that waits', 'reloads', { attempt: { phase: 'waiting', origin: { skipsJobs: true } } }],
])(
  'an app with %s is in the condition %s',
  async (_title, kind, { app = running, attempt = done, settings, error }) => {
    const schedule = {
      attempts: new Map([['/web', { ...attempt, plan: { kind: 'app', definition: planned } }]]),
      errors: { apps: new Map(error ? [['/web', error]] : []) },
    };
    const watch = {
      live: { apps: new Map([['/web', { ...build, ...settings }]]) },
      copies: new Map(),
      appFiles: new Map([['/web', {}]]),
      definitionFiles: new Set(),
      scheduler: { schedule },
      destination: { marathon: { app: async () => app } },
      retryThroughOutages: (_signal: unknown, work: () => unknown) => work(),
    };
    const { apps } = await inspectSave({ cwd: context, signal: new AbortController().signal }, watch as never, [
      import.meta.filename,
    ]);
    expect(apps.get('/web')?.condition?.kind).toBe(kind);
  },
);
