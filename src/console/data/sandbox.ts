// Reads the files in a task's sandbox through its agent's files API.

import type { ReadFile } from '#protocols/mesos/files';
import { type TaskInspection, taskInspectionPath } from '#protocols/mesos/task-inspection';
import { tailWithErrorLine } from '#support/text/error-line';
import { lastLines } from '../../features/tasks/files.ts';
import { getJson, RequestError, readResponse } from './requests.ts';

/** A task's folder on its agent. */
export interface Sandbox {
  agentId: string;
  path: string;
}

/** An entry of a folder, as `/files/browse` returns it. */
export interface FileEntry {
  path: string;
  size: number;
  mode: string;
  mtime: number;
}

/**
 * The virtual path by which agents serve the sandbox of a framework's executor, wherever it really is. Source:
 * slave/paths.cpp of Apache Mesos, `getExecutorVirtualPath`.
 * @param executorId for a task without an executor of its own, the task's id
 * @param folder the task's own folder below it, beginning with a slash; '' if the executor has only one task
 */
export function sandboxOf(agentId: string, frameworkId: string, executorId: string, folder = ''): Sandbox {
  return { agentId, path: `/frameworks/${frameworkId}/executors/${executorId}/runs/latest${folder}` };
}

export function fileReader({ agentId, path }: Sandbox, signal?: AbortSignal): ReadFile {
  return async (file, offset, length) => {
    const query = new URLSearchParams({ path: `${path}/${file}`, offset: String(offset) });
    if (length !== undefined) query.set('length', String(length));
    return getJson<{ offset: number; data: string }>(`agents/${agentId}/files/read?${query}`, signal).catch(
      (error: unknown) => {
        // The file may not exist until something is written.
        if (error instanceof RequestError && error.status === 404) return { offset: 0, data: '' };
        throw error;
      },
    );
  };
}

/** @param folder an absolute path of the agent's files */
export function listFolder(agentId: string, folder: string, signal?: AbortSignal): Promise<FileEntry[]> {
  return getJson(`agents/${agentId}/files/browse?${new URLSearchParams({ path: folder })}`, signal);
}

/** The URL for downloading a whole file. */
export function downloadUrl(agentId: string, path: string): string {
  return `api/agents/${agentId}/files/download?${new URLSearchParams({ path })}`;
}

const lastLineCount = 10;
/** How long to wait for an agent that hangs. A later response is used at the next update. */
const readTimeoutMs = 1000;
const maxCachedReads = 500;
/** The pending and finished reads of ended tasks' last lines, by task id. */
const reads = new Map<string, Promise<readonly string[]>>();
/** For each app, the last lines of its most recent task whose output could be read. */
const lastLinesByApp = new Map<string, readonly string[]>();

/**
 * Reads the last lines of a task that has ended. They don't change any more, so they are cached. While they can't be
 * read, the lines of the app's previous task are used, since a crashing app mostly writes the same again.
 */
export function readLastLinesOfEndedTask(
  taskId: string,
  sandbox: Sandbox,
  canInspect: boolean,
): Promise<readonly string[]> {
  if (reads.size >= maxCachedReads) reads.clear();
  const app = taskId.replace(/\..*/, '');
  const read = reads.get(taskId) ?? fetchLastLines(taskId, sandbox, canInspect);
  reads.set(taskId, read);
  read.then(
    (lines) => lastLinesByApp.set(app, lines),
    () => reads.delete(taskId),
  );
  const previousLines = () => lastLinesByApp.get(app) ?? [];
  const fallbackAfterTimeout = new Promise<readonly string[]>((resolve) =>
    setTimeout(() => resolve(previousLines()), readTimeoutMs),
  );
  return Promise.race([read.catch(previousLines), fallbackAfterTimeout]);
}

/** The page doesn't know the stored secrets, so it prefers the agent's inspection, which has none, to the files. */
async function fetchLastLines(task: string, sandbox: Sandbox, canInspect: boolean): Promise<readonly string[]> {
  const signal = AbortSignal.timeout(10_000);
  const path = `agents/${sandbox.agentId}${taskInspectionPath}?${new URLSearchParams({ task })}`;
  const inspect = () =>
    getJson<TaskInspection>(path, signal).catch((error: unknown) => {
      if (!(error instanceof RequestError && error.status === 404)) throw error;
    });
  const output = canInspect ? (await inspect())?.output : undefined;
  const lines = [output?.stderr, output?.stdout].find((stream) => stream?.length);
  // If the task has written nothing, its files may still say why the agent couldn't start it.
  return lines ? tailWithErrorLine([...lines], lastLineCount) : lastLines(fileReader(sandbox, signal), lastLineCount);
}

/** The beginning of a file as text, for a preview. */
export function readFileStart(agentId: string, path: string, bytes: number, signal: AbortSignal): Promise<string> {
  const download = `agents/${agentId}/files/download?${new URLSearchParams({ path })}`;
  return readResponse(download, (response) => readBodyStart(response, bytes), signal);
}

async function readBodyStart(response: Response, bytes: number): Promise<string> {
  const reader = response.body?.getReader();
  const decoder = new TextDecoder();
  let [text, bytesRead] = ['', 0];
  while (reader && bytesRead < bytes) {
    const { done, value } = await reader.read();
    if (done) return text + decoder.decode();
    text += decoder.decode(value.subarray(0, bytes - bytesRead), { stream: true });
    bytesRead += value.length;
  }
  await reader?.cancel();
  return text;
}
