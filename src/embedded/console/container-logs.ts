import type { ServerResponse } from 'node:http';
import { pipeline } from 'node:stream/promises';
import { StringDecoder } from 'node:string_decoder';
import { dockerLabels } from '../../protocols/docker-labels.ts';
import { createDemultiplexer } from '../../protocols/docker-output.ts';
import { HttpError } from '../../support/http/server.ts';
import { createEngineConnection, listContainers, streamFromEngine } from '../docker-engine.ts';

/**
 * Docker selects logs by lines, not by bytes, so the size is converted. The estimate is low on purpose, since only some
 * of the lines in a node's log belong to the service.
 */
const bytesPerLine = 20;

/**
 * Streams the log of a service in a container: its end, and then new lines.
 * @param bytes the approximate size of the end
 * @returns a function that begins to write; the response has its headers by then
 * @throws HttpError 404
 */
export async function openContainerLog(
  socketPath: string,
  { cluster, node, component }: { cluster: string; node: string; component: string },
  bytes: number,
): Promise<(response: ServerResponse) => void> {
  const engine = createEngineConnection(socketPath);
  const containers = await listContainers(engine, { [dockerLabels.cluster]: cluster, [dockerLabels.node]: node });
  const container = containers.find(({ Labels }) => {
    const containedComponents = Labels[dockerLabels.component]?.split(',') ?? [];
    return containedComponents.includes(component) || (component === 'host' && Labels[dockerLabels.kind] === 'node');
  });
  if (!container) throw new HttpError(404, { message: `There is no log of ${node}/${component}` });
  // A node's host prefixes lines with the names of its services.
  const prefix = container.Labels[dockerLabels.kind] === 'node' ? `${component} | ` : '';
  const path = `/containers/${container.Id}/logs?stdout=1&stderr=${prefix ? 0 : 1}&follow=1&tail=${Math.ceil(bytes / bytesPerLine)}`;
  const log = await streamFromEngine(engine, path, undefined);
  // The pipeline reads only as fast as the client does, and ends when the client disconnects.
  return (response) => void pipeline(log, (output) => filterLinesByPrefix(output, prefix), response).catch(() => {});
}

/** Yields the lines of Docker's stream that begin with the prefix, without the prefix. */
async function* filterLinesByPrefix(output: AsyncIterable<Buffer>, prefix: string): AsyncGenerator<string> {
  const split = createDemultiplexer(false);
  // Chunks may end in the middle of a character.
  const decoder = new StringDecoder('utf8');
  let partialLine = '';
  for await (const chunk of output) {
    const { stdout, stderr } = split(chunk);
    const lines = `${partialLine}${decoder.write(Buffer.concat([...stdout, ...stderr]))}`.split(/(?<=\n)/);
    partialLine = lines.at(-1)?.endsWith('\n') ? '' : (lines.pop() ?? '');
    yield filterLines(lines);
  }
  // The program's last line may have no end.
  yield filterLines([partialLine]);

  function filterLines(lines: readonly string[]): string {
    return lines.flatMap((line) => (line.startsWith(prefix) ? [line.slice(prefix.length)] : [])).join('');
  }
}
