// With containerd's image store, `docker build --tag` deletes the image that loses its name, although a version may need
// that image. `docker tag` keeps it. So each image is built under a temporary tag, and gets its name afterwards.
import { randomUUID } from 'node:crypto';
import { statePaths } from '../../../runtime/paths.ts';
import { createTimeoutSignal } from '../../../support/async/timeout-signal.ts';
import { acquireLock } from '../../../support/files/lock.ts';
import { fallBackTo, publishIgnoredError } from '../../../support/ignored-errors.ts';
import type { Variables } from '../../../support/processes/variables.ts';
import { runDocker } from '../run-docker.ts';

interface BuildSteps<T> {
  build(temporaryTag: string): Promise<void>;
  /** Gives the built image its name. An image that gets none is removed with the temporary tag. */
  assignName(temporaryTag: string): Promise<T>;
}

const timeoutMs = 10_000;

/** Runs the steps of a build, and removes its temporary tag, also after a failure or an interrupt. */
export async function withTemporaryTag<T>(name: string, env: Variables, steps: BuildSteps<T>): Promise<T> {
  const temporaryTag = `${name}-building.${randomUUID().slice(0, 8)}`;
  let unlock: (() => Promise<void>) | undefined;
  try {
    await steps.build(temporaryTag);
    // If another build took the name before the temporary tag is removed, that removal would delete this build's image.
    unlock = await acquireLock(statePaths(env).locksDir, `tag ${name}`, { timeoutMs }).catch(fallBackTo(undefined));
    return await steps.assignName(temporaryTag);
  } catch (error) {
    // Docker's cache may have returned an earlier version's image, which would be deleted with its only tag.
    await runCleanup(['tag', name, temporaryTag]);
    throw error;
  } finally {
    await runCleanup(['rmi', '--no-prune', temporaryTag]);
    await unlock?.();
  }
}

async function runCleanup(args: readonly string[]): Promise<void> {
  await runDocker(args, { signal: createTimeoutSignal(timeoutMs) }).catch(publishIgnoredError);
}
