import { pipeline, Transform } from 'node:stream';

export const joinedBytes = 1 << 20;

/**
 * Yields the same bytes in chunks of at least `joinedBytes`, except for the last one, and reads a little ahead. A socket
 * delivers at most 64 kB at a time, and passing on so many chunks takes longer than copying them.
 */
export function joinChunks(source: AsyncIterable<Buffer>): AsyncIterable<Buffer> {
  const parts: Buffer[] = [];
  let length = 0;
  const takeParts = () => {
    length = 0;
    return parts.length > 1 ? Buffer.concat(parts.splice(0)) : parts.pop();
  };
  const joiner = new Transform({
    // A stream of bytes would copy its buffered chunks once more.
    readableObjectMode: true,
    readableHighWaterMark: 2,
    writableHighWaterMark: joinedBytes,
    transform(chunk: Buffer, _encoding, done) {
      parts.push(chunk);
      length += chunk.length;
      done(null, length < joinedBytes ? undefined : takeParts());
    },
    flush: (done) => done(null, takeParts()),
  });
  return pipeline(source, joiner, () => {});
}
