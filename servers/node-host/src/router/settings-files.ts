// The router's side of the files through which `up` changes its settings, and through which commands learn what is in force.
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type RouterSettings, routerFiles, selectRouterSettings } from '#protocols/devcluster/router';
import { sleep } from '#support/async/retry';
import { valueOr } from '#support/errors';

/** The router polls, since a machine may have no inotify instance left, and Docker takes any signal for a manual stop. */
const pollIntervalMs = 100;

/** @returns undefined at the container's first start @throws if the file is damaged, since no other list is safe then */
export function readSettingsInForce(folder: string): RouterSettings | undefined {
  const file = join(folder, routerFiles.inForce);
  return existsSync(file) ? selectRouterSettings(JSON.parse(readFileSync(file, 'utf8'))) : undefined;
}

export function writeSettingsInForce(folder: string, settings: RouterSettings): void {
  const file = join(folder, routerFiles.inForce);
  mkdirSync(folder, { recursive: true });
  writeFileSync(`${file}.new`, JSON.stringify(selectRouterSettings(settings)), { flush: true });
  renameSync(`${file}.new`, file);
}

/** Yields each request that follows this call. An earlier one is ignored, since commands have reported the old list since. */
export function watchRequests(folder: string): AsyncGenerator<RouterSettings> {
  const read = () => valueOr(() => readFileSync(join(folder, routerFiles.requested), 'utf8'), '');
  return pollRequests(read, read());
}

async function* pollRequests(read: () => string, earlierText: string): AsyncGenerator<RouterSettings> {
  for (let lastSeen = earlierText; ; await sleep(pollIntervalMs)) {
    const text = read();
    // Docker may not have written all of the file yet.
    const settings = text === lastSeen ? undefined : valueOr(() => selectRouterSettings(JSON.parse(text)), undefined);
    if (!settings) continue;
    lastSeen = text;
    yield settings;
  }
}
