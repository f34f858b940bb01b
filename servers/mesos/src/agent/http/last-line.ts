import { lastLinePath } from '#protocols/marathon/activity';
import { findStartRefusal } from '#protocols/mesos/start-refusal';
import type { Route } from '#support/http/server';
import { cutLine } from '#support/text/cut-line';
import { dropOutdatedLines, summarizeEnd } from '#support/text/error-line';
import type { Agent } from '../agent.ts';
import { readFailureOutput } from '../inspection/failure-output.ts';
import { findTaskById, type InspectedTask } from '../inspection/inspected-task.ts';
import { createInspector, type Inspector, observeTask } from '../inspection/inspector.ts';
import { readOutputTail } from '../inspection/output.ts';
import { redactForTask } from '../inspection/redaction.ts';
import type { SandboxFiles } from './files.ts';

const tailBytes = 64 << 10;
const maxLineLength = 200;

/** The route that returns the error with which a task has ended. Marathon adds it to its record of crashes. */
export function lastLineRoute(agent: Agent, files: SandboxFiles): Route {
  const inspector = createInspector(agent, files);
  return {
    method: 'GET',
    path: new RegExp(`^${lastLinePath}$`),
    handler: async ({ query }) => ({
      status: 200,
      body: { line: await findLastLine(inspector, query.get('task') ?? '') },
    }),
  };
}

/** Returns the error with which a task has ended, without secrets. */
async function findLastLine(inspector: Inspector, taskId: string): Promise<string | undefined> {
  const inspected = findTaskById(inspector.agent.journal.records, taskId);
  if (!inspected) return undefined;
  const { lines = await readUntimedLines(inspector, inspected) } = await readFailureOutput(
    inspector,
    observeTask(inspector, inspected),
  );
  // The error of a JSON logger has been unescaped, which may have revealed a secret.
  const error = findStartRefusal(inspected.task.statuses.at(-1)?.message ?? '') ?? summarizeEnd(lines)?.error;
  return error && cutLine(await redactForTask(inspector.agent, inspected.task, error), maxLineLength);
}

async function readUntimedLines({ agent, files }: Inspector, inspected: InspectedTask): Promise<readonly string[]> {
  const readTail = (stream: 'stdout' | 'stderr') => readOutputTail(files, inspected, stream, tailBytes).catch(() => '');
  const text = (await readTail('stderr')) || (await readTail('stdout'));
  return dropOutdatedLines((await redactForTask(agent, inspected.task, text)).split('\n'));
}
