/** A line of a container's output, or a part of a long one. */
export interface LogMessage {
  stream: 'stdout' | 'stderr';
  /** When the engine got it, as text that sorts by time; the parts of a line may share it. Empty if there is none. */
  time: string;
  data: Buffer;
}

const headerBytes = 8;
const timestamp = /\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d+(?:Z|[+-]\d\d:\d\d) /;
const leadingTimestamp = new RegExp(`^${timestamp.source}`);
const longestTimestamp = 36;
/** The engine splits lines after this many bytes. */
const partBytes = 16 << 10;

/**
 * Parses a container's logs with `timestamps=1`, in chunks of any size. Each message is a frame of its own, except with
 * a terminal, where there are no frames. Sources: daemon/logger/copier.go and
 * api/server/httputils/write_log_stream.go of Moby.
 * @returns a function to call with each chunk, and at the end without one; it throws an Error for an invalid frame
 */
export function createMessageParser(terminal: boolean): (chunk?: Buffer) => LogMessage[] {
  let rest: Buffer = Buffer.alloc(0);
  return (chunk) => {
    const data = chunk ? Buffer.concat([rest, chunk]) : rest;
    const messages: LogMessage[] = [];
    let at = 0;
    for (;;) {
      const end = terminal ? endOfLine(data, at, !chunk) : endOfFrame(data, at);
      if (end === undefined) break;
      const stream = !terminal && data[at] === 2 ? 'stderr' : 'stdout';
      const from = terminal ? at : at + headerBytes;
      const time = leadingTimestamp.exec(data.toString('latin1', from, Math.min(end, from + longestTimestamp)))?.[0];
      messages.push({ stream, time: time?.trimEnd() ?? '', data: data.subarray(from + (time?.length ?? 0), end) });
      at = end;
    }
    rest = data.subarray(at);
    return messages;
  };
}

function endOfFrame(data: Buffer, at: number): number | undefined {
  if (data.length < at + headerBytes) return undefined;
  if (data.readUInt8(at) > 2 || data.readUIntBE(at + 1, 3) !== 0) throw new Error('the output has no frames');
  const end = at + headerBytes + data.readUInt32BE(at + 4);
  return end <= data.length ? end : undefined;
}

/** A part of a long line ends where the timestamp of the next one begins. */
function endOfLine(data: Buffer, at: number, isLast: boolean): number | undefined {
  const newline = data.indexOf(0x0a, at);
  const end = newline < 0 ? data.length : newline + 1;
  const next = end - at > partBytes ? data.toString('latin1', at + partBytes, end).search(timestamp) : -1;
  if (next >= 0) return at + partBytes + next;
  return newline >= 0 || (isLast && end > at) ? end : undefined;
}
