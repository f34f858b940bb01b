import { expect, it } from 'vitest';
import { app, check } from '../check.ts';

const upstream = { engine: 'mesos' } as const;
const findProblems = (...args: Parameters<typeof check>) =>
  check(...args).flatMap(({ kind, field, problem }) => (kind === 'command' ? `${field}: ${problem}` : []));

it.each([
  [{ cmd: 'node server.js' }, 'cmd', 'node'],
  [{ cmd: 'cd app && NODE_ENV=test exec npm start' }, 'cmd', 'npm'],
  [{ cmd: undefined, args: ['npx', 'serve'] }, 'args', 'npx'],
  [{ cmd: undefined, args: ['/bin/bash', '-c', 'cd app; yarn start'] }, 'args', 'yarn'],
  [{ cmd: undefined, args: ['node', '-c', 'server.js'] }, 'args', 'node'],
])('names the command of %j, which needs Node.js on upstream agents', (fields, field, program) => {
  expect(findProblems([app(fields)], upstream)).toEqual([
    `${field}: it runs \`${program}\`, but the upstream agents have no Node.js`,
  ]);
});

it("names the command of a pod's container", () => {
  const container = { name: 'web', resources: { cpus: 0.1, mem: 32 }, exec: { command: { shell: 'node .' } } };
  expect(findProblems([{ id: '/pod', containers: [container] }], upstream)).toEqual([
    expect.stringMatching(/exec\.command: it runs `node`/),
  ]);
});

it.each([
  { cmd: 'echo node is up; ./node/bin/node .; node-exporter' },
  { cmd: undefined, args: ['sh', 'install.sh', 'node'] },
  { cmd: undefined, args: ['grep', '-c', 'node'] },
  { cmd: 'node .', env: { PATH: '/opt/node/bin' } },
  { cmd: 'PATH=$PWD/node/bin:$PATH; node .' },
  { cmd: 'node .', container: { type: 'DOCKER', docker: { image: 'node' } } },
])('accepts %j', (fields) => {
  expect(findProblems([app(fields)], upstream)).toEqual([]);
});

it("accepts Node.js on embedded agents, and in the user's own image of the agent", () => {
  const apps = [app({ cmd: 'node .' })];
  expect(findProblems(apps)).toEqual([]);
  expect(findProblems(apps, { ...upstream, components: { 'mesos-agent': { image: 'own/agent:1' } } })).toEqual([]);
});

it.each([
  [{ image: { kind: 'DOCKER', id: 'node' }, exec: { command: { shell: 'node .' } } }],
  [{ image: { kind: 'DOCKER', id: 'node' } }],
])("accepts a pod's container with %j", (fields) => {
  const container = { name: 'web', resources: { cpus: 0.1, mem: 32 }, ...fields };
  expect(findProblems([{ id: '/pod', containers: [container] }], upstream)).toEqual([]);
});

it('advises an app to use an image', () => {
  expect(check([app({ cmd: 'node .' })], upstream)).toMatchObject([
    { remedy: expect.stringMatching(/^Give the app a Docker image/) },
  ]);
});
