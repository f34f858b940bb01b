import { createHash } from 'node:crypto';
import { existsSync, mkdirSync } from 'node:fs';
import { statfs } from 'node:fs/promises';
import type { ServerResponse } from 'node:http';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import type { SwapRequest } from '#protocols/devcluster/trash';
import { resultTrailer, type VolumeList, volumesPath } from '#protocols/devcluster/volumes';
import { messageOf } from '#support/errors';
import { isEmptyFolder } from '#support/files/file-io';
import { measureFolders } from '#support/files/large-folders';
import { removeTree } from '#support/files/remove-tree';
import { writeAndFreeChunks } from '#support/http/free-chunks';
import { HttpError, type HttpHandler, type HttpRequest, handled, type Route } from '#support/http/server';
import { packFolder, unpackFolder } from './archives.ts';
import { readContentId } from './content-ids.ts';
import {
  assertVolumeIsUnused,
  ensureVolumeFolder,
  findUnusedVolume,
  findVolume,
  pathOf,
  persistenceIdOf,
  readJsonBody,
  type VolumeStore,
} from './requests.ts';
import { goesToTrash, replaceVolumeData } from './trash.ts';

/** The routes that `#protocols/devcluster/volumes` describes. */
export function volumeRoutes(store: VolumeStore): Route[] {
  const { trash } = store;
  const route = (method: string, path: string, handler: HttpHandler): Route => ({
    method,
    path: new RegExp(`^${volumesPath}${path}$`),
    handler,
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
    volumeListRoute(store),
    route('GET', '/data', ({ query }, response) => sendVolume(store, query.get('id') ?? '', response)),
    change('PUT', '/staged', (request) => stageData(store, request)),
    change('DELETE', '/staged', () => trash.runExclusively(() => removeTree(stagingFolder(store)))),
    change('POST', '/swap', async (request) => swapStagedData(store, await readJsonBody(request))),
  ];
}

export function volumeListRoute(store: VolumeStore): Route {
  return {
    method: 'GET',
    path: new RegExp(`^${volumesPath}$`),
    handler: async ({ query }) => ({ status: 200, body: await listVolumes(store, query.has('measure')) }),
  };
}

const stagingFolder = ({ trash }: VolumeStore) => join(trash.workDir, 'staged');
const stagedPathOf = (store: VolumeStore, id: string) =>
  join(stagingFolder(store), createHash('sha256').update(id).digest('hex'));

async function listVolumes(store: VolumeStore, measures: boolean): Promise<VolumeList> {
  const { workDir, closing } = store.trash;
  const state = await store.readVolumes();
  const resources = state.listResources().filter(({ disk }) => disk?.persistence);
  const folders = measures ? resources.filter(goesToTrash).map((each) => pathOf(store, each)) : [];
  const sizes = folders.length > 0 ? await measureFolders(folders, closing.signal) : undefined;
  const { bavail, bsize } = await statfs(workDir);
  const volumes = resources.map((resource) => ({
    id: persistenceIdOf(resource),
    contentId: readContentId(workDir, persistenceIdOf(resource)),
    isOnRootDisk: goesToTrash(resource),
    isInUse: state.isInUse(persistenceIdOf(resource)),
    isStaged: existsSync(stagedPathOf(store, persistenceIdOf(resource))),
    isEmpty: isEmptyFolder(pathOf(store, resource)),
    bytes: sizes?.get(pathOf(store, resource)),
  }));
  return { volumes, freeBytes: bavail * bsize };
}

async function sendVolume(store: VolumeStore, id: string, response: ServerResponse): Promise<typeof handled> {
  const folder = ensureVolumeFolder(store, findUnusedVolume(await store.readVolumes(), id));
  response.writeHead(200, { 'Content-Type': 'application/x-tar', Trailer: resultTrailer });
  const result = await writeAndFreeChunks(response, (output) => packFolder(folder, output, store.trash.closing.signal))
    .then(async () => {
      // A task may have started meanwhile, or the volume may have been destroyed.
      findUnusedVolume(await store.readVolumes(), id);
      return 'ok';
    })
    .catch((error: unknown) => encodeURIComponent(messageOf(error)));
  response.addTrailers({ [resultTrailer]: result });
  response.end();
  return handled;
}

async function stageData(store: VolumeStore, { query, raw }: HttpRequest): Promise<void> {
  const id = query.get('id') ?? '';
  // A failing tar destroys its input, but the connection must stay open for the error's response.
  const input = raw.pipe(new PassThrough()).on('error', () => {});
  // A closed connection also drops the unread part of a body that had arrived completely.
  raw.once('close', () => raw.readableEnded || input.destroy(new Error('the upload was interrupted')));
  try {
    ensureVolumeFolder(store, findVolume(await store.readVolumes(), id));
    await store.trash.runExclusively(async () => {
      mkdirSync(stagingFolder(store), { recursive: true, mode: 0o700 });
      await removeTree(stagedPathOf(store, id));
      await unpackFolder(input, stagedPathOf(store, id), store.trash.closing.signal, {
        keepsAttributes: query.get('attributes') !== 'false',
      });
    });
  } finally {
    raw.unpipe().resume();
  }
}

async function swapStagedData(store: VolumeStore, { volume: id, replaced }: Partial<SwapRequest>): Promise<void> {
  if (typeof id !== 'string' || typeof replaced?.removedAt !== 'number')
    throw new HttpError(400, 'Expecting a step of a restore');
  const state = await store.readVolumes();
  const volume = findVolume(state, id);
  if (!existsSync(stagedPathOf(store, id))) return;
  assertVolumeIsUnused(state, id);
  replaceVolumeData(store.trash, volume, stagedPathOf(store, id), replaced);
}
