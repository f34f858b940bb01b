import { expect, it } from 'vitest';
import { type CommandFields, listCommandPaths } from '../../../../../src/features/outdated/internal/command-paths.ts';

const scripts: Record<string, string> = { start: 'node dist/main.js', loop: 'npm run loop', predev: 'tsc' };
const scan = (app: CommandFields) => listCommandPaths(app, (_, name) => scripts[name]);
const container = { volumes: [{ hostPath: '/p', containerPath: '/app' }] };
const podContainer = { exec: { command: { shell: '/app/server' } }, volumeMounts: [{ name: 'v', mountPath: '/app' }] };

it.each<[CommandFields, string]>([
  [{ cmd: "cd '/p q' && PORT=1 exec ./bin/server" }, '/p q/bin/server'],
  [{ cmd: 'java -Xmx1g -jar /p/target/a.jar' }, '/p/target/a.jar'],
  [{ cmd: 'cd /p; npm start' }, '/p/dist/main.js'],
  [{ cmd: 'node $ROOT/dist/main', env: { ROOT: '/p' } }, '/p/dist/main.js'],
  [{ args: ['sh', '-c', 'cd /p && python3 out/run'] }, '/p/out/run'],
  [{ cmd: 'node dist/main.js', container }, '/p/dist/main.js'],
  [{ volumes: [{ name: 'v', host: '/p' }], containers: [podContainer] }, '/p/server'],
])('finds the program of %j', (app, program) => {
  expect(scan(app).programs).toContain(program);
});

it('takes neither logs nor data for programs', () => {
  const { programs, outputs } = scan({ cmd: '/p/server --db /p/notes 2>/p/errors | tee /p/output' });
  expect({ programs, outputs }).toEqual({ programs: ['/p/server'], outputs: ['/p/errors', '/p/output'] });
});

it.each(['npm run build && npm start', 'npm run dev', 'node --watch a.js'])('knows that `%s` updates itself', (cmd) => {
  expect(scan({ cmd }).updatesItself).toBe(true);
});

it('ends at a script that calls itself', () => {
  expect(scan({ cmd: 'npm run loop' }).programs).toEqual([]);
});

it('tells a command that reloads its sources from one that compiles them once', () => {
  expect(['node --watch a.js', 'tsc && node a.js'].map((cmd) => scan({ cmd }).reloads)).toEqual([true, undefined]);
});
