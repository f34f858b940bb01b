import { messageOf } from '../../../support/errors.ts';
import { untilAborted } from '../../../support/settle.ts';
import { EngineError, whileAway } from '../../docker-engine.ts';
import type { DockerFlags } from '../flags.ts';
import type { Engine } from './engine.ts';
import { registryAuth } from './registry-auth.ts';

/** Pulls images. */
export interface Images {
  /**
   * Pulls the image if it is missing or `force` is set.
   * @throws Error with a message for the task's status, or the signal's reason
   */
  fetch(wanted: WantedImage, signal: AbortSignal): Promise<void>;
}

interface WantedImage {
  image: string;
  /** Pull it even if the engine has it. */
  force: boolean;
  /** The task's sandbox, into which its URIs may have fetched registry credentials. */
  sandbox: string;
  /** A Docker configuration with credentials, as JSON; it has precedence over the agent's. */
  config?: string;
}

interface Pull {
  done: Promise<void>;
  waiting: number;
  stop: AbortController;
}

export function createImages(engine: Engine, flags: DockerFlags): Images {
  const { launchTimeoutMs: timeoutMs } = flags;
  const pulls = new Map<string, Pull>();

  /** Tasks that need the same image share a pull; it is cancelled when none of them needs it any more. */
  const pull = async ({ image, sandbox, config }: WantedImage, signal: AbortSignal): Promise<void> => {
    const auth = await registryAuth(image, sandbox, config ?? flags.config);
    const key = JSON.stringify([image, auth]);
    let shared = pulls.get(key);
    if (!shared) {
      const stop = new AbortController();
      const done = whileAway(() => engine.pull(image, auth, stop.signal), stop.signal, timeoutMs);
      const made: Pull = { done, waiting: 0, stop };
      const forget = () => pulls.get(key) === made && pulls.delete(key);
      done.then(forget, forget);
      pulls.set(key, made);
      shared = made;
    }
    shared.waiting++;
    try {
      await untilAborted(shared.done, signal);
    } finally {
      shared.waiting--;
      if (shared.waiting === 0 && signal.aborted) {
        pulls.delete(key);
        shared.stop.abort(new Error("the image isn't needed any more"));
      }
    }
  };

  return {
    async fetch(wanted, signal) {
      const { image, force } = wanted;
      if (image === '') throw new Error('the task names no image');
      const findLocalImage = () => whileAway(() => engine.findImage(image), signal, timeoutMs);
      if (!force && (await untilAborted(findLocalImage(), signal))) return;
      try {
        await pull(wanted, signal);
      } catch (error) {
        if (!(error instanceof EngineError)) throw error;
        throw new Error(
          `Failed to run 'docker -H unix://${flags.socket} pull ${image}': exited with status 1; stderr='Error response from daemon: ${messageOf(error)}\n'`,
        );
      }
    },
  };
}
