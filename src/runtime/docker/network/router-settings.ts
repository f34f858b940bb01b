// Reads and changes the settings of a router. They are files in its own container, so that no task reaches them over the
// network, and so that they outlast a restart of the router or of Docker.
import { randomUUID } from 'node:crypto';
import type Docker from 'dockerode';
import {
  type RouterSettings,
  type RouterStatus,
  routerFiles,
  selectRouterSettings,
} from '#protocols/devcluster/router';
import { retry } from '#support/async/retry';
import { valueOr } from '#support/errors';
import { readFirstFile } from '#support/tar/entries';
import { containerPaths, unitVariable } from '../container-specs.ts';
import { packToBuffer } from '../engine/archive.ts';
import { ignoreStatuses, statusOf } from '../engine/errors.ts';
import { createLineReader } from '../engine/log-stream.ts';
import { inspectContainer } from '../inspect-container.ts';
import { isTorn } from '../status-file.ts';

/** A router that hasn't confirmed its settings after this time is stuck. */
const confirmation = { delayMs: 120, maxDelayMs: 500, timeoutMs: 10_000 };

/** The router also logs each refused connection, so the search for its status is limited to the end of its log. */
const searchedLogLines = 1000;

/**
 * Copying a file out of a container is slow, so a running router's settings are read from its last status. The file is
 * only copied if the log of the present run has none, or if the router doesn't run: it may have ended between writing the
 * file and printing its status. Nothing is cached, since another command may change the settings at any time.
 * @returns undefined if the router is missing, or has never reported any
 */
export async function fetchSettingsInForce(docker: Docker, name: string): Promise<RouterSettings | undefined> {
  const router = await inspectContainer(docker, name);
  if (!router) return undefined;
  const range = { since: Date.parse(router.startedAt) / 1000, tail: searchedLogLines };
  const status =
    router.state === 'running' ? await ignoreStatuses(fetchLastStatus(docker, name, range), 404, 409) : undefined;
  return status?.settings ?? copySettingsFile(docker, name);
}

/** @param range `since` is the time in seconds since 1970 before which the log is that of an earlier run */
export async function fetchLastStatus(
  docker: Docker,
  name: string,
  range: { since: number; tail?: number },
): Promise<RouterStatus | undefined> {
  const output = await docker.getContainer(name).logs({ stdout: false, stderr: true, timestamps: true, ...range });
  const line = createLineReader()(output).findLast(({ text }) => text.startsWith('{'));
  // Docker stores a long line in parts, and `tail` may leave out the first ones.
  return line && valueOr(() => JSON.parse(line.text) as RouterStatus, undefined);
}

function copySettingsFile(docker: Docker, name: string): Promise<RouterSettings | undefined> {
  const path = `${containerPaths.routerSettings}/${routerFiles.inForce}`;
  const fetchFile = async () => {
    // With 409, the container is being removed.
    const archive = await ignoreStatuses(docker.getContainer(name).getArchive({ path }), 404, 409);
    const content = archive && (await readFirstFile(archive));
    return content && (JSON.parse(content.toString('utf8')) as RouterSettings);
  };
  return retry(fetchFile, { ...confirmation, retryable: isTorn });
}

/**
 * Returns the settings with which the container was created, or undefined if it is missing. A router that has never
 * reported any starts with these, even if an interrupted `up` hasn't stored them in the record.
 */
export async function fetchFirstSettings(docker: Docker, name: string): Promise<RouterSettings | undefined> {
  const container = await ignoreStatuses(docker.getContainer(name).inspect(), 404);
  const variable = container?.Config.Env?.find((each) => each.startsWith(`${unitVariable}=`));
  return variable === undefined ? undefined : JSON.parse(variable.slice(unitVariable.length + 1));
}

/** @returns whether the router has confirmed that the settings are in force */
export async function sendSettings(docker: Docker, name: string, settings: RouterSettings): Promise<boolean> {
  const desired = selectRouterSettings(settings);
  const unconfirmed = new Error('the router has other settings');
  const sendUnlessInForce = async () => {
    if (JSON.stringify(await fetchSettingsInForce(docker, name)) === JSON.stringify(desired)) return true;
    // Each request has a new text, since a router that has just restarted ignores the one that it finds.
    const content = Buffer.from(JSON.stringify({ ...desired, id: randomUUID() }));
    const archive = await packToBuffer([{ path: `/${routerFiles.requested}`, content, mode: 0o644 }]);
    await docker.getContainer(name).putArchive(archive, { path: containerPaths.routerSettings });
    throw unconfirmed;
  };
  return retry(sendUnlessInForce, { ...confirmation, retryable: (error) => error === unconfirmed }).catch((error) => {
    if (error !== unconfirmed && statusOf(error) === undefined) throw error;
    return false;
  });
}
