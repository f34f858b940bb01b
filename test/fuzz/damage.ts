import * as fc from 'fast-check';

/** Ways in which bytes go wrong: cut, a number of four bytes replaced, a bit flipped, a piece of others put in. */
type Damage =
  | { kind: 'cut'; at: number }
  | { kind: 'number'; at: number; value: number }
  | { kind: 'flip'; at: number; bit: number }
  | { kind: 'splice'; at: number; from: number; length: number };

const place = fc.nat(0xffff);
const damage: fc.Arbitrary<Damage> = fc.oneof(
  fc.record({ kind: fc.constant('cut'), at: place }),
  fc.record({
    kind: fc.constant('number'),
    at: place,
    value: fc.constantFrom(-2147483648, -2, -1, 0, 1, 14, 0xfffff, 0x100000, 0x1fffffff, 2147483647),
  }),
  fc.record({ kind: fc.constant('flip'), at: place, bit: fc.nat(7) }),
  fc.record({ kind: fc.constant('splice'), at: place, from: place, length: fc.nat(64) }),
) as fc.Arbitrary<Damage>;

/** The same bytes, whole half of the time and otherwise damaged in up to three places. */
export function damaged(whole: fc.Arbitrary<Buffer>): fc.Arbitrary<Buffer> {
  const hurt = fc.tuple(whole, fc.array(damage, { minLength: 1, maxLength: 3 }));
  return fc.oneof(
    whole,
    hurt.map(([bytes, damages]) => damages.reduce(inflict, bytes)),
  );
}

function inflict(bytes: Buffer, damage: Damage): Buffer {
  if (bytes.length === 0) return bytes;
  const at = damage.at % bytes.length;
  if (damage.kind === 'cut') return bytes.subarray(0, at);
  if (damage.kind === 'splice') {
    const from = damage.from % bytes.length;
    return Buffer.concat([bytes.subarray(0, at), bytes.subarray(from, from + damage.length), bytes.subarray(at)]);
  }
  const changed = Buffer.from(bytes);
  if (damage.kind === 'flip') changed[at]! ^= 1 << damage.bit;
  else if (changed.length >= 4) changed.writeInt32BE(damage.value, Math.min(at, changed.length - 4));
  return changed;
}
