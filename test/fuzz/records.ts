/** Values of every record of the ZooKeeper protocol, made from the records' own descriptions. */
import * as fc from 'fast-check';
import type { Codec, Shape } from '#protocols/zookeeper/codec';
import { Stat } from '#protocols/zookeeper/records';
import { unicodeText } from '../support/unicode-text.ts';

const int = fc.integer({ min: -(2 ** 31), max: 2 ** 31 - 1 });
export const long = fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n });

/** What the plain types are drawn from. */
export interface Pool {
  int: fc.Arbitrary<number>;
  string: fc.Arbitrary<string>;
  buffer: fc.Arbitrary<Buffer | null>;
  /** Errors stand among operations also where only results may have them. */
  misplaced?: true;
}

export const anyPool: Pool = {
  int,
  string: unicodeText({ maxLength: 20 }),
  buffer: fc.option(fc.uint8Array({ maxLength: 40 }).map((bytes) => Buffer.from(bytes))),
};

const stat: fc.Arbitrary<Stat> = fc.record({
  czxid: long,
  mzxid: long,
  ctime: fc.maxSafeInteger(),
  mtime: fc.maxSafeInteger(),
  version: int,
  cversion: int,
  aversion: int,
  ephemeralOwner: long,
  dataLength: int,
  numChildren: int,
  pzxid: long,
});

/** Values that the codec can write. */
export function valuesOf<T>(codec: Codec<T>, pool: Pool = anyPool): fc.Arbitrary<T> {
  if ((codec as Codec<unknown>) === Stat) return stat as fc.Arbitrary<T>;
  if (codec.shape === undefined) throw new Error('the codec does not say what it is made of');
  return valuesOfShape(codec.shape, pool) as fc.Arbitrary<T>;
}

function valuesOfShape(shape: Shape, pool: Pool): fc.Arbitrary<unknown> {
  if (shape === 'int') return pool.int;
  if (shape === 'long') return long;
  if (shape === 'millis') return fc.maxSafeInteger();
  if (shape === 'bool') return fc.boolean();
  if (shape === 'string') return pool.string;
  if (shape === 'buffer') return pool.buffer;
  if ('vectorOf' in shape) return fc.array(valuesOf(shape.vectorOf, pool), { maxLength: 5 });
  if ('fields' in shape) return fieldsOf(shape.fields, pool);
  const operations = Object.entries(shape.operations).map(([op, codec]) =>
    valuesOf(codec, pool).map((fields) => ({ op, ...(fields as object) })),
  );
  if (shape.errors || pool.misplaced) operations.push(pool.int.map((err) => ({ op: 'error', err })));
  return fc.array(fc.oneof(...operations), { maxLength: 6 });
}

function fieldsOf(fields: Readonly<Record<string, Codec<unknown>>>, pool: Pool): fc.Arbitrary<object> {
  return fc.record(Object.fromEntries(Object.entries(fields).map(([name, codec]) => [name, valuesOf(codec, pool)])));
}
