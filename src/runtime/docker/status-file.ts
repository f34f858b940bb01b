import type Docker from 'dockerode';
import { type NumberedEvent, type NumberedStatus, parseControlEvent } from '#protocols/devcluster/control';
import { messageOf } from '#support/errors';
import { readFirstFile } from '#support/tar/entries';
import { containerPaths } from './container-specs.ts';
import { statusOf } from './engine/errors.ts';

/** How often to retry if the file is replaced while the engine reads it. */
const maxTries = 5;

/**
 * The last status of the node host in a container; undefined if there is none yet. Copying a file out of a container
 * costs Docker far more than reading a log, so this is for when a service doesn't answer.
 */
export async function readStatus(docker: Docker, container: string): Promise<NumberedStatus | undefined> {
  // The host always replaces the file atomically.
  for (let tries = 1; ; tries++)
    try {
      const archive = await docker.getContainer(container).getArchive({ path: containerPaths.statusFile });
      const content = await readFirstFile(archive);
      return content === undefined ? undefined : (JSON.parse(content.toString('utf8')) as NumberedStatus);
    } catch (error) {
      const status = statusOf(error);
      // The file doesn't exist yet, or the container is being removed.
      if (status === 404 || status === 409) return undefined;
      if (!isTorn(error)) throw error;
      if (tries === maxTries) return undefined;
    }
}

/** Whether the file was replaced while it was being read. */
export function isTorn(error: unknown): boolean {
  return error instanceof SyntaxError || /Unexpected end of data|Premature close/.test(messageOf(error));
}

/** Parses a line of a node host's stderr; undefined if it isn't an event. */
export function parseNumberedEvent(line: string): NumberedEvent | undefined {
  if (!line.startsWith('{"number":')) return undefined;
  const event = parseControlEvent(line);
  if (!event) return undefined;
  const { number, host } = JSON.parse(line) as { number: unknown; host: unknown };
  return typeof number === 'number' && typeof host === 'number' ? { ...event, number, host } : undefined;
}
