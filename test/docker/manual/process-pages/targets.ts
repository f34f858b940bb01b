import { expect, onTestFinished } from 'vitest';
import { createWorkspace } from '../../../integration/workspace.ts';
import type { ProcessPage } from '../process-project.ts';

/** Starts a second cluster that plays the team's, and returns the URL of its Marathon. */
export async function startTarget(): Promise<string> {
  const target = await createWorkspace({ env: { DEVCLUSTER_NODES: '1' } });
  onTestFinished(() => target.close());
  expect(await target.run('up', '--no-samples')).toMatchObject({ code: 0 });
  return (await target.run('env', '--json').json<{ MARATHON_URL: string }>()).MARATHON_URL;
}

export const targets: ProcessPage = {
  notRun: [['docker login', 'pushes to a registry']],
  prompts: [
    ['--user anna', 'Password of anna', 'her-password'],
    ['VERSION=1', '(y/N)', 'y'],
    ['devcluster rollback', '(y/N)', 'y'],
  ],
  repeated: ['devcluster logs'],
  async prepare({ standIns, environment }) {
    standIns.set('https://marathon.example.com', await startTarget());
    environment.MARATHON_TOKEN = 'token-of-ci';
  },
  verify({ runShell }) {
    expect(runShell('cat "$XDG_CONFIG_HOME/devcluster/targets.json"')).toContain('"token-of-ci"');
    const logs = runShell('devcluster logs /worker --target shared');
    expect(logs.match(/version \d/g)).toEqual(['version 1']);
  },
};
