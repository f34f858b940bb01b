import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { expect } from 'vitest';
import type { PageOptions } from '../manual/page.ts';
import type { ProjectFolder } from '../manual/project.ts';

/** The fields of launch.json that VS Code uses to start a program, or to attach to one. */
type Configuration = Record<
  'request' | 'program' | 'envFile' | 'address' | 'port' | 'localRoot' | 'remoteRoot',
  string
>;

/** Reads a configuration of the page's launch.json, and fills in its variables as VS Code does. */
function readConfiguration(
  { folder, cluster, environment }: ProjectFolder,
  request: string,
  input = '',
): Configuration {
  const text = readFileSync(join(folder, '.vscode/launch.json'), 'utf8');
  const filled = text
    .replaceAll(/\$\{workspaceFolder\}/g, folder)
    .replace(/\$\{userHome\}\/\.local\/state\/devcluster\/notes/, `${environment.XDG_STATE_HOME}/devcluster/${cluster}`)
    .replace(`\${input:${JSON.parse(text).inputs[0].id}}`, input);
  const configurations: Configuration[] = JSON.parse(filled).configurations;
  return configurations.find((each) => each.request === request)!;
}

/** Starts the program, and checks that it serves the app's URL from the cluster's database. */
async function launchProgram(project: ProjectFolder): Promise<void> {
  const { program, envFile } = readConfiguration(project, 'launch');
  const { balancerUrl } = JSON.parse(project.runShell('devcluster open web --json'));
  const child = spawn(process.execPath, [`--env-file=${envFile}`, program], { stdio: 'inherit' });
  const closed = once(child, 'close');
  try {
    await expect.poll(() => project.runShell(`curl -s --max-time 5 ${balancerUrl}notes || true`)).toBe('[]');
  } finally {
    child.kill();
    await closed;
  }
}

/** Attaches to the task, and checks that a breakpoint in the project's file finds its place in the task's code. */
async function attachToTask(project: ProjectFolder): Promise<void> {
  const [, secondPort] = /:\d+,\s*(\d+)/.exec(project.runShell('devcluster apps --tasks').split(/^\/web/m)[1]!)!;
  const { address, port, localRoot, remoteRoot } = readConfiguration(project, 'attach', secondPort);
  const response = await fetch(`http://${address}:${port}/json/list`);
  const [{ webSocketDebuggerUrl }] = (await response.json()) as [{ webSocketDebuggerUrl: string }];
  const url = `file://${join(remoteRoot, relative(localRoot, join(project.folder, 'web/src/server.js')))}`;
  const socket = new WebSocket(webSocketDebuggerUrl);
  try {
    const messages: { id?: number }[] = [];
    socket.addEventListener('message', ({ data }) => messages.push(JSON.parse(data)));
    await expect.poll(() => socket.readyState).toBe(WebSocket.OPEN);
    socket.send(JSON.stringify({ id: 1, method: 'Debugger.enable' }));
    socket.send(JSON.stringify({ id: 2, method: 'Debugger.setBreakpointByUrl', params: { url, lineNumber: 9 } }));
    await expect.poll(() => messages.find(({ id }) => id === 2)).toHaveProperty('result.locations.length', 1);
  } finally {
    socket.close();
  }
}

export const options: PageOptions = {
  notRun: [['npm install', 'needs a registry; the test provides the driver']],
  interrupted: ['node web/src/server.js', '# until Ctrl-C', '--follow'],
  async whileRunning({ command }, readScreen, project) {
    if (command.includes('# until Ctrl-C')) {
      await expect.poll(readScreen).toContain('web.env');
      await launchProgram(project);
    } else if (command.includes('--follow')) {
      await expect.poll(readScreen).toContain('Debugger listening');
      await attachToTask(project);
    }
  },
};
