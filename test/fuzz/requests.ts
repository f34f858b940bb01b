import * as fc from 'fast-check';
import { opCodes } from '#protocols/zookeeper/constants';
import { encodeRequest, type OperationName, operations } from '#protocols/zookeeper/records';
import { damaged } from './damage.ts';
import { anyPool, type Pool, valuesOf } from './records.ts';

const names = ['', '/', '/a', '/a/b', '/a/b/c', '/c', '/a/', '//', 'a', '/.', '/zookeeper/quota', '/\u0000', '/\ufffd'];

/** Mostly valid values: paths that may exist, versions that may match. */
const pool: Pool = {
  int: fc.oneof({ weight: 5, arbitrary: fc.integer({ min: -1, max: 7 }) }, { weight: 1, arbitrary: anyPool.int }),
  string: fc.oneof(
    { weight: 8, arbitrary: fc.constantFrom(...names) },
    { weight: 2, arbitrary: fc.constantFrom('world', 'anyone', 'auth', 'ip', 'digest', '127.0.0.1/8', 'a:b', 'a:b:c') },
    { weight: 1, arbitrary: anyPool.string },
  ),
  buffer: anyPool.buffer,
  misplaced: true,
};

export interface RawRequest {
  type: number;
  body: Buffer;
}

const ofOperation = (op: OperationName): fc.Arbitrary<RawRequest> =>
  // Length, xid and type come first.
  damaged(valuesOf<object>(operations[op].request, pool).map((fields) => encodeRequest(1, op, fields as never))).map(
    (frame) => ({ type: opCodes[op], body: frame.subarray(12) }),
  );

/** Writes that succeed often enough for the others to find something there. */
const creation = fc
  .record({
    path: fc.constantFrom('/a', '/a/b', '/a/b/c', '/c'),
    data: pool.buffer,
    flags: fc.constantFrom(0, 1, 2, 3),
  })
  .map((fields): RawRequest => {
    const acl = [{ perms: 31, scheme: 'world', id: 'anyone' }];
    return { type: opCodes.create, body: encodeRequest(1, 'create', { ...fields, acl }).subarray(12) };
  });

/** Requests of every operation, whole and damaged, and bodies under the code of another operation. */
export const request: fc.Arbitrary<RawRequest> = fc.oneof(
  { weight: 5, arbitrary: creation },
  { weight: 10, arbitrary: ofOperation('multi') },
  { weight: 25, arbitrary: fc.oneof(...(Object.keys(operations) as OperationName[]).map(ofOperation)) },
  {
    weight: 2,
    arbitrary: fc.record({
      type: fc.oneof(fc.constantFrom(...Object.values(opCodes)), fc.integer({ min: -20, max: 130 })),
      body: ofOperation('create').map(({ body }) => body),
    }),
  },
);

/** The frame that a client sends. */
export function frameOf({ type, body }: RawRequest, xid: number): Buffer {
  const head = Buffer.alloc(12);
  head.writeInt32BE(8 + body.length, 0);
  head.writeInt32BE(xid, 4);
  head.writeInt32BE(type, 8);
  return Buffer.concat([head, body]);
}
