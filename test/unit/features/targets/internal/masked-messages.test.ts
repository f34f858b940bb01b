import { expect, it, vi } from 'vitest';
import { DevclusterError } from '#support/errors';
import { maskSecrets } from '#support/secrets/mask';
import type { MarathonClient } from '../../../../../src/clients/marathon.ts';
import { toDefinitions } from '../../../../../src/features/definitions/definition.ts';
import { labelMaskedFields, labelShellValues } from '../../../../../src/features/definitions/masked-values.ts';
import { withMaskedMessages } from '../../../../../src/features/targets/internal/masked-messages.ts';
import { buildMarathonClient } from '../../../../support/builders.ts';
import { planAgainst } from '../../planner/plan-against.ts';

const version = '2026-01-01T00:00:00.000Z';
const unlabelled = (value: string) => labelMaskedFields({ id: '/web', cmd: `serve --at ${value}`, version }, [value]);
const defineApp = (value: string) => labelShellValues(unlabelled(value), [value]);

/** Creates the client of a Marathon that has only this version of an app, and reports these events and entries. */
function createClient(app: object | undefined, records: object[], shellValues: string[] = []) {
  const reject = () => Promise.reject(new DevclusterError('notFound', 'MARATHON_NOT_FOUND', 'not found'));
  const client = {
    version: async () => app ?? reject(),
    podVersion: reject,
    activity: async () => ({ entries: records }),
    async *events() {
      yield* records;
    },
  };
  return withMaskedMessages(buildMarathonClient(client), shellValues);
}

async function readEvents(client: MarathonClient): Promise<object[]> {
  const events = [];
  for await (const event of client.events(new AbortController().signal)) events.push(event);
  return events;
}

it("masks an event's message, and keeps the same text in its address and id", async () => {
  const event = { appId: '/web', version, host: '127.0.0.1', taskId: 'web.127.0.0.1', message: 'no 127.0.0.1' };
  expect(await readEvents(createClient(defineApp('127.0.0.1'), [event]))).toEqual([
    { ...event, message: 'no (secret)' },
  ]);
});

it('forgets old versions, since --watch makes them all day, but none with a value to mask', async () => {
  const fetched: string[] = [];
  const versions = Array.from({ length: 1000 }, (_, i) => `v${i}`);
  const client = {
    async version(_id: string, version: string) {
      fetched.push(version);
      return version === 'v1' ? defineApp('open-sesame') : {};
    },
    async *events() {
      for (const version of [...versions, 'v999', 'v0', 'v1'])
        yield { appId: '/web', version, message: 'no open-sesame' };
    },
  };
  const events = await readEvents(withMaskedMessages(buildMarathonClient(client), []));
  expect(fetched).toEqual([...versions, 'v0']);
  expect(events.at(-1)).toMatchObject({ message: 'no (secret)' });
});

it('masks the definitions in events', async () => {
  const app = defineApp('open-sesame');
  const events = [
    { appDefinition: app },
    { plan: { id: 'a', target: { apps: [app] } } },
    { appId: '/web', version, healthCheck: { path: '/?key=open-sesame' } },
  ];
  expect(JSON.stringify(await readEvents(createClient(app, events)))).not.toContain('sesame');
});

it('masks a single line of a value with several', async () => {
  const client = createClient(defineApp('first line\nsecond line'), [{ app: '/web', version, line: 'second line' }]);
  expect(await client.activity({})).toMatchObject({ entries: [{ line: '(secret)' }] });
});

it("masks the history of a removed app with the shell's values", async () => {
  const client = createClient(undefined, [{ app: '/web', version, line: 'no open-sesame' }], ['open-sesame']);
  expect(await client.activity({})).toMatchObject({ entries: [{ line: 'no (secret)' }] });
});

it.each([
  ['never got it', { cmd: 'echo latest', labels: { 'devcluster.branch': 'test' } }, 'latest'],
  ['got another value', defineApp('open-sesame'), 'latest'],
  ["predates the values' positions", labelMaskedFields({ cmd: 'serve -ptest' }, ['test']), 'la(secret)'],
  ['predates both labels', { cmd: 'serve --stage=test' }, 'la(secret)'],
  ["can't be read", undefined, 'la(secret)'],
])("decides whether to mask a shell's value for a version that %s", async (_, app, message) => {
  const record = { appId: '/web', version, message: 'latest' };
  expect(await readEvents(createClient(app, [record], ['test']))).toMatchObject([{ message }]);
  const client = {
    version: async () => app ?? Promise.reject(new Error('not found')),
    podVersion: () => Promise.reject(new Error('not found')),
    appsWithTasks: async () => [{ id: '/web', version: 'later', lastTaskFailure: record }],
  };
  const apps = await withMaskedMessages(buildMarathonClient(client), ['test']).appsWithTasks();
  expect(apps).toMatchObject([{ lastTaskFailure: { message } }]);
});

it('masks each definition in an event with its own values', async () => {
  const other = { id: '/mill', cmd: 'echo latest' };
  const web = labelMaskedFields({ id: '/web', env: { STAGE: 'test' } }, ['test']);
  const events = [{ appDefinition: other }, { plan: { target: { id: '/', apps: [web, other] } } }];
  expect(await readEvents(createClient(undefined, events, ['test']))).toMatchObject([
    { appDefinition: other },
    { plan: { target: { apps: [{ env: { STAGE: '(secret)' } }, other] } } },
  ]);
});

it("keeps a shell's value that is a part of the app's id", async () => {
  const event = { appDefinition: { id: '/staging/web', dependencies: ['/staging/db'] } };
  expect(await readEvents(createClient(undefined, [event], ['staging']))).toEqual([event]);
});

it("doesn't change an app that an earlier release has deployed without the values' positions", async () => {
  const deployed = unlabelled('open-sesame');
  const { plans, definitions } = planAgainst([deployed], toDefinitions('a.json', defineApp('open-sesame')));
  expect(plans).toMatchObject([{ change: 'none' }]);
  expect(definitions.apps).toEqual([deployed]);
});

it("masks an app's last failure, and leaves an app without one as it is", async () => {
  const apps = [{ ...defineApp('open-sesame'), lastTaskFailure: { message: 'no open-sesame', version } }, { id: '/a' }];
  const client = withMaskedMessages(buildMarathonClient({ appsWithTasks: async () => apps }), []);
  expect(await client.appsWithTasks()).toEqual([
    { ...apps[0], lastTaskFailure: { message: 'no (secret)', version } },
    { id: '/a' },
  ]);
});

it.each([
  ['in a path in its message', { appId: '/web', message: '/staging/a' }, { message: '/(secret)/a' }],
  ["in a deployment's id", { id: 'staging', message: 'no staging' }, { message: 'no (secret)' }],
  ['not if one of its apps has it', { app: '/staging', pod: '/a', message: 'staging' }, { message: 'staging' }],
])("masks a shell's value in an event: %s", async (_, event, masked) => {
  expect(await readEvents(createClient(undefined, [event], ['staging']))).toEqual([{ ...event, ...masked }]);
});

it('fetches no version for an event without a message or without a version', async () => {
  const fetchVersion = vi.fn(async () => ({}));
  const events = [
    { appId: '/web', version, message: '' },
    { appId: '/web', message: 'failed' },
  ];
  const client = buildMarathonClient({ version: fetchVersion, events: () => events });
  expect(await readEvents(withMaskedMessages(client, []))).toEqual(events);
  expect(fetchVersion).not.toHaveBeenCalled();
});

it('masks the next message after Marathon was unreachable', async () => {
  const reject = () => Promise.reject(new DevclusterError('missing', 'SERVICE_UNREACHABLE', 'no leader'));
  const event = { appId: '/web', version, message: 'no open-sesame' };
  const client = {
    version: vi.fn().mockImplementationOnce(reject).mockResolvedValue(defineApp('open-sesame')),
    podVersion: reject,
    events: () => [event, event],
  };
  const events = await readEvents(withMaskedMessages(buildMarathonClient(client), []));
  expect(events[1]).toMatchObject({ message: 'no (secret)' });
});

it("keeps the ids and numbers inside of an event's masked fields", async () => {
  const event = { healthCheck: { host: 'sesame', path: '/sesame', port: 80 } };
  expect(await readEvents(createClient(undefined, [event], ['sesame']))).toEqual([
    { healthCheck: { host: 'sesame', path: '/(secret)', port: 80 } },
  ]);
});

it('masks a short value only where it stands alone', () => {
  expect(maskSecrets(['abc', 'abcd', 'a wxyz'], { known: ['abc', 'wxyz'], onlyKnown: true })).toEqual([
    '(secret)',
    'abcd',
    'a (secret)',
  ]);
});

it.each([
  [{ uris: ['http://sesame@a/b'] }, { 'devcluster.masked': '[["fetch",0,"uri"]]' }],
  [{ cmd: 'serve' }, undefined],
  [{ cmd: 'sesame', labels: 'invalid' }, 'invalid'],
])('gives the app %j the labels %j', (app, labels) => {
  expect(labelMaskedFields<Record<string, unknown>>(app, ['sesame']).labels).toEqual(labels);
});

it('passes on the part of the ids by which apps are selected', async () => {
  const appsWithTasks = vi.fn(async () => []);
  await withMaskedMessages(buildMarathonClient({ appsWithTasks }), []).appsWithTasks('/shop');
  expect(appsWithTasks.mock.calls).toEqual([['/shop']]);
});
