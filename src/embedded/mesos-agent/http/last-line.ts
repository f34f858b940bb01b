import { lastLinePath } from '../../../protocols/marathon/activity.ts';
import type { Route } from '../../../support/http/server.ts';
import { errorSearchLines, findErrorLine } from '../../../support/text/error-line.ts';
import type { Agent } from '../agent.ts';
import { findTaskById } from '../inspection/inspected-task.ts';
import { readOutputTail } from '../inspection/output.ts';
import { redactForTask } from '../inspection/redaction.ts';
import type { SandboxFiles } from './files.ts';

const tailBytes = 8192;
const maxLineLength = 200;

/** The route that returns a task's most informative last line of output. Marathon adds it to its record of crashes. */
export function lastLineRoute(agent: Agent, files: SandboxFiles): Route {
  return {
    method: 'GET',
    path: new RegExp(`^${lastLinePath}$`),
    handler: async ({ query }) => ({
      status: 200,
      body: { line: await findLastLine(agent, files, query.get('task') ?? '') },
    }),
  };
}

/** The most informative of a task's last lines on stderr or else on stdout, without secrets. */
async function findLastLine(agent: Agent, files: SandboxFiles, taskId: string): Promise<string | undefined> {
  const inspected = findTaskById(agent.journal.records, taskId);
  if (!inspected) return undefined;
  const readTail = (stream: 'stdout' | 'stderr') => readOutputTail(files, inspected, stream, tailBytes).catch(() => '');
  const text = (await readTail('stderr')) || (await readTail('stdout'));
  if (text === '') return undefined;
  const lines = (await redactForTask(agent, inspected.task, text)).split('\n');
  return findErrorLine(lines.slice(-errorSearchLines))?.slice(0, maxLineLength);
}
