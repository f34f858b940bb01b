// Runs commands against a target that records changes, and refuses them.
import { join } from 'node:path';
import { startStubServer } from '../../../support/stub-server.ts';
import { createProject } from '../recorded-cluster.ts';
import { respondWith, runCommand, runningApp } from '../stubbed-cluster.ts';

export const withImage = (image: string) => ({ id: '/api', container: { type: 'DOCKER', docker: { image } } });

/** Runs a command line, in which `app.json` stands for a file with this content. The target runs the app /web. */
export async function runOnTarget(line: string, content: object | string = {}) {
  const app = runningApp('/web', { container: withImage('web:1').container });
  const respond = respondWith({
    '/v2/info': { name: 'marathon', version: '1.11.0', marathon_config: {} },
    '/v2/apps/web': { app },
    '/v2/groups': { id: '/', apps: [], groups: [], pods: [] },
  });
  const changes: string[] = [];
  const url = await startStubServer((path, method) => {
    if (method === 'GET') return respond(path);
    changes.push(`${method} ${path}`);
    return { status: 403, json: { message: 'only recorded' } };
  });
  const project = await createProject({ 'app.json': content });
  project.env = { ...project.env, DEVCLUSTER_TARGET: url, TAG: '1.0', UNFILLED: '$TAG' };
  const args = line.split(' ').map((word) => (word === 'app.json' ? join(project.cwd, word) : word));
  return { ...(await runCommand(project, [...args, '--yes'])), changes };
}
