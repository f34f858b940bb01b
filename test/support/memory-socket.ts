import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';

/** Enough bytes to fill the buffer of a stalled `MemorySocket`. */
export const bufferful = 'x'.repeat(1_000);

/**
 * A socket whose other end is the test. Unlike with the system's sockets, the test chooses when a buffer is full, and
 * all effects of an event have happened one turn later. Each character is a byte.
 */
export class MemorySocket extends Duplex {
  /** What the other end has received. */
  sent = '';
  wasReset = false;
  localPort = 80;
  readonly localAddress = '127.0.0.1';
  readonly remoteAddress = '127.0.0.2';
  private isStalled = false;
  private finishWrite: (() => void) | undefined;

  constructor(allowHalfOpen = true) {
    super({ allowHalfOpen, writableHighWaterMark: bufferful.length });
  }

  get socket(): Socket {
    return this as unknown as Socket;
  }

  /** Delivers packets one by one; `null` ends the other side. */
  async receive(...packets: (string | null)[]): Promise<void> {
    for (const packet of packets) {
      this.push(packet, 'latin1');
      await nextTurn();
    }
  }

  async fail(code: string): Promise<void> {
    this.destroy(Object.assign(new Error(code), { code }));
    await nextTurn();
  }

  /** The other end stops reading. */
  stall(): void {
    this.isStalled = true;
  }

  async unstall(): Promise<void> {
    this.isStalled = false;
    this.finishWrite?.();
    await nextTurn();
  }

  override _read(): void {}

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    this.finishWrite = () => {
      this.finishWrite = undefined;
      if (!this.destroyed) this.sent += chunk.toString('latin1');
      done();
    };
    if (!this.isStalled) this.finishWrite();
  }

  override _writev(chunks: { chunk: Buffer }[], done: () => void): void {
    MemorySocket.prototype._write.call(this, Buffer.concat(chunks.map(({ chunk }) => chunk)), 'buffer', done);
  }

  setTimeout(): this {
    return this;
  }

  destroySoon(): void {
    this.end(() => this.destroy());
  }

  resetAndDestroy(): this {
    this.wasReset = true;
    return this.destroy();
  }
}
