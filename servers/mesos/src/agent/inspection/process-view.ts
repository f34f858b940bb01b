import { realpath, stat } from 'node:fs/promises';
import { resolve } from 'node:path';
import { readServerSettings } from '#protocols/devcluster/server-settings';
import type { AgentTask } from '#protocols/mesos/agent-records';
import type { TaskProgram } from '#protocols/mesos/task-inspection';
import { readTaskRecord } from '#protocols/mesos/task-processes';
import { systemCode } from '#support/errors';
import { openRegularFile } from '#support/files/file-io';
import { findTreeMembers } from '#support/processes/process-tree';
import { type Agent, getAgentEnvironment } from '../agent.ts';
import { matchSandboxTag } from '../processes/scans.ts';
import { readVariables } from '../tasks/environment.ts';
import { toCommandLine } from '../tasks/probe.ts';
import { getTaskSandbox } from '../tasks/task-spec.ts';
import { type FileHead, fileHeadBytes } from './file-format.ts';
import type { InspectedTask, TaskView } from './inspected-task.ts';
import { listProcessSockets } from './process-sockets.ts';
import { examineProgram } from './program-file.ts';

/** Creates the view of a task that runs as processes of the agent. */
export function createProcessView(agent: Agent, { task, executor }: InspectedTask): TaskView {
  const sandbox = getTaskSandbox(task, executor);
  return {
    network: readServerSettings(agent.context.env).nodeContainer === undefined ? 'machine' : 'node',
    sharesNetwork: true,
    findAddress: async () => agent.flags.ip,
    async listSockets() {
      const record = await readTaskRecord(sandbox);
      if (!record || record.end) return undefined;
      const roots = { leaders: [record.leader], tagged: matchSandboxTag(sandbox) };
      const pids = findTreeMembers(await agent.tools.scans.scan(), roots).map(({ pid }) => pid);
      return pids.length > 0 ? listProcessSockets(record.leader.pid, pids) : undefined;
    },
    readProgram: (examinesFile) => readProgram(agent, task, sandbox, examinesFile),
  };
}

async function readProgram(
  agent: Agent,
  { info }: AgentTask,
  sandbox: string,
  examinesFile: boolean,
): Promise<TaskProgram | undefined> {
  if (!info.command) return undefined;
  const argv = toCommandLine(info.command);
  // A task without a record has failed before its command was run, for example in a fetch.
  if (!examinesFile || !(await readTaskRecord(sandbox))) return { argv };
  const { path, extra } = getAgentEnvironment(agent);
  const { PATH: searchPath = path } = { ...extra, ...(await readVariables(info.command, agent.tools.resolveSecret)) };
  const file = await examineProgram(argv, { workDir: sandbox, searchPath, readHead });
  // The files of secrets are removed when a task ends.
  const isSecret = (name: string) =>
    info.container?.volumes?.some(
      ({ source, container_path }) =>
        source?.type === 'SECRET' && resolve(sandbox, container_path) === resolve(sandbox, name),
    );
  return file && !isSecret(file.path) ? { argv, file } : { argv };
}

async function readHead(path: string): Promise<FileHead | undefined> {
  const stats = await stat(path).catch((error) => {
    // A shell doesn't find a program in a folder that it may not enter either.
    if (!['ENOENT', 'ENOTDIR', 'EACCES'].includes(systemCode(error) ?? '')) throw error;
  });
  if (!stats) return undefined;
  const head = { isFolder: stats.isDirectory(), mode: stats.mode, bytes: Buffer.alloc(0) };
  if (!stats.isFile()) return head;
  await using file = await openRegularFile(await realpath(path));
  const { buffer, bytesRead } = await file.read(Buffer.alloc(fileHeadBytes), 0, fileHeadBytes, 0);
  return { ...head, bytes: buffer.subarray(0, bytesRead) };
}
