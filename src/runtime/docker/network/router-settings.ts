// Reads and changes the settings of a router. They are files in its own container, so that no task reaches them over the
// network, and so that they outlast a restart of the router or of Docker.
import { randomUUID } from 'node:crypto';
import type Docker from 'dockerode';
import { type RouterSettings, routerFiles, selectRouterSettings } from '#protocols/devcluster/router';
import { retry } from '#support/async/retry';
import { readFirstFile } from '#support/tar/entries';
import { containerPaths, unitVariable } from '../container-specs.ts';
import { packToBuffer } from '../engine/archive.ts';
import { ignoreStatuses, statusOf } from '../engine/errors.ts';
import { isTorn } from '../status-file.ts';

/** A router that hasn't confirmed its settings after this time is stuck. */
const confirmation = { delayMs: 120, maxDelayMs: 500, timeoutMs: 10_000 };

/** Also works while the router is stopped. @returns undefined if it is missing, or has never reported any */
export function fetchSettingsInForce(docker: Docker, name: string): Promise<RouterSettings | undefined> {
  const path = `${containerPaths.routerSettings}/${routerFiles.inForce}`;
  const fetchFile = async () => {
    // With 409, the container is being removed.
    const archive = await ignoreStatuses(docker.getContainer(name).getArchive({ path }), 404, 409);
    const content = archive && (await readFirstFile(archive));
    return content && (JSON.parse(content.toString('utf8')) as RouterSettings);
  };
  return retry(fetchFile, { ...confirmation, retryable: isTorn });
}

/** Returns the settings with which the container was created, or undefined if it is missing. */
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
