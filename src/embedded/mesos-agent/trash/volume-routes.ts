import { createHash } from 'node:crypto';
import { existsSync, mkdirSync } from 'node:fs';
import { statfs } from 'node:fs/promises';
import type { ServerResponse } from 'node:http';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import type { Resource } from '../../../protocols/mesos/types.ts';
import type { SwapRequest } from '../../../protocols/trash.ts';
import { resultTrailer, type VolumeList, volumesPath } from '../../../protocols/volumes.ts';
import { messageOf } from '../../../support/errors.ts';
import { isEmptyFolder } from '../../../support/files/file-io.ts';
import { measureFolders } from '../../../support/files/large-folders.ts';
import { removeTree } from '../../../support/files/remove-tree.ts';
import { HttpError, type HttpHandler, type HttpRequest, handled, type Route } from '../../../support/http/server.ts';
import { type Agent, getTotalResources } from '../agent.ts';
import { getPersistentVolumePath } from '../tasks/volumes.ts';
import { packFolder, unpackFolder } from './archives.ts';
import { readContentId } from './content-ids.ts';
import { assertVolumeIsUnused, isVolumeInUse, persistenceIdOf, readJsonBody } from './requests.ts';
import { goesToTrash, replaceVolumeData } from './trash.ts';

/** The routes that `protocols/volumes.ts` describes. */
export function volumeRoutes(agent: Agent, afterRecovery: (handler: HttpHandler) => HttpHandler): Route[] {
  const { trash } = agent;
  const route = (method: string, path: string, handler: HttpHandler): Route => ({
    method,
    path: new RegExp(`^${volumesPath}${path}$`),
    handler: afterRecovery(handler),
  });
  const change = (method: string, path: string, make: (request: HttpRequest) => Promise<void>) =>
    route(method, path, async (request) => {
      await make(request).catch((error: unknown) => {
        // The command shows the reason, such as a full disk.
        throw error instanceof HttpError ? error : new HttpError(500, messageOf(error));
      });
      return { status: 200, body: {} };
    });
  return [
    route('GET', '', async ({ query }) => ({ status: 200, body: await listVolumes(agent, query.has('measure')) })),
    route('GET', '/data', ({ query }, response) => sendVolume(agent, query.get('id') ?? '', response)),
    change('PUT', '/staged', (request) => stageData(agent, request)),
    change('DELETE', '/staged', () => trash.runExclusively(() => removeTree(stagingFolder(agent)))),
    change('POST', '/swap', async (request) => swapStagedData(agent, await readJsonBody(request))),
  ];
}

const stagingFolder = ({ trash }: Agent) => join(trash.workDir, 'staged');
const stagedPathOf = (agent: Agent, id: string) =>
  join(stagingFolder(agent), createHash('sha256').update(id).digest('hex'));
const pathOf = ({ trash }: Agent, volume: Resource) => getPersistentVolumePath(trash.workDir, volume) ?? '';

function findVolume(agent: Agent, id: string): Resource {
  const volume = getTotalResources(agent).find((each) => goesToTrash(each) && persistenceIdOf(each) === id);
  if (volume) return volume;
  throw new HttpError(404, `There is no volume '${id}'`);
}

/** A volume only has a folder once a task has used it, so this creates a missing one. */
function ensureVolumeFolder(agent: Agent, id: string): string {
  const folder = pathOf(agent, findVolume(agent, id));
  mkdirSync(folder, { recursive: true, mode: 0o755 });
  return folder;
}

async function listVolumes(agent: Agent, measures: boolean): Promise<VolumeList> {
  const { workDir, closing } = agent.trash;
  const resources = getTotalResources(agent).filter(({ disk }) => disk?.persistence);
  const folders = measures ? resources.filter(goesToTrash).map((each) => pathOf(agent, each)) : [];
  const sizes = folders.length > 0 ? await measureFolders(folders, closing.signal) : undefined;
  const { bavail, bsize } = await statfs(workDir);
  const volumes = resources.map((resource) => ({
    id: persistenceIdOf(resource),
    contentId: readContentId(workDir, persistenceIdOf(resource)),
    isOnRootDisk: goesToTrash(resource),
    isInUse: isVolumeInUse(agent, persistenceIdOf(resource)),
    isStaged: existsSync(stagedPathOf(agent, persistenceIdOf(resource))),
    isEmpty: isEmptyFolder(pathOf(agent, resource)),
    bytes: sizes?.get(pathOf(agent, resource)),
  }));
  return { volumes, freeBytes: bavail * bsize };
}

async function sendVolume(agent: Agent, id: string, response: ServerResponse): Promise<typeof handled> {
  assertVolumeIsUnused(agent, id);
  const folder = ensureVolumeFolder(agent, id);
  response.writeHead(200, { 'Content-Type': 'application/x-tar', Trailer: resultTrailer });
  const result = await packFolder(folder, response, agent.trash.closing.signal)
    .then(() => {
      // A task may have started meanwhile, or the volume may have been destroyed.
      findVolume(agent, id);
      assertVolumeIsUnused(agent, id);
      return 'ok';
    })
    .catch((error: unknown) => encodeURIComponent(messageOf(error)));
  response.addTrailers({ [resultTrailer]: result });
  response.end();
  return handled;
}

async function stageData(agent: Agent, { query, raw }: HttpRequest): Promise<void> {
  const id = query.get('id') ?? '';
  // A failing tar destroys its input, but the connection must stay open for the error's response.
  const input = raw.pipe(new PassThrough()).on('error', () => {});
  // A closed connection also drops the unread part of a body that had arrived completely.
  raw.once('close', () => raw.readableEnded || input.destroy(new Error('the upload was interrupted')));
  try {
    ensureVolumeFolder(agent, id);
    await agent.trash.runExclusively(async () => {
      mkdirSync(stagingFolder(agent), { recursive: true, mode: 0o700 });
      await removeTree(stagedPathOf(agent, id));
      await unpackFolder(input, stagedPathOf(agent, id), agent.trash.closing.signal, {
        keepsAttributes: query.get('attributes') !== 'false',
      });
    });
  } finally {
    raw.unpipe().resume();
  }
}

function swapStagedData(agent: Agent, { volume: id, replaced }: Partial<SwapRequest>): void {
  if (typeof id !== 'string' || typeof replaced?.removedAt !== 'number')
    throw new HttpError(400, 'Expecting a step of a restore');
  const volume = findVolume(agent, id);
  if (!existsSync(stagedPathOf(agent, id))) return;
  assertVolumeIsUnused(agent, id);
  replaceVolumeData(agent.trash, volume, stagedPathOf(agent, id), replaced);
}
