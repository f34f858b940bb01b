import * as fc from 'fast-check';
import { type Field, messageType } from '#protocols/mesos/schema';

/** Valid JSON that programs seldom expect. */
const odd = fc.constantFrom(
  ...['null', '0', '-1', '0.1', '1e300', '1e999', '9007199254740993', 'true', '[]', '[null]', '{}', '{"value":null}'],
  ...['""', '"x"', '"/"', '"\\ud800"', '"a\\u0000b"', '"2026-13-45T99:99:99Z"', `"${'x'.repeat(5000)}"`, '"a.b/../c"'],
  ...['{"__proto__":{"x":1},"constructor":1,"toString":null}', `${'['.repeat(150)}${']'.repeat(150)}`],
);

/** The document as text, half of the time with up to three of its parts replaced by something odd. */
export function jsonOf(document: fc.Arbitrary<unknown>): fc.Arbitrary<string> {
  const changes = fc.array(fc.record({ at: fc.nat(0xffff), by: odd }), { maxLength: 3 });
  return fc.tuple(document, fc.oneof(fc.constant([]), changes)).map(([value, twists]) => {
    const copy = { root: JSON.parse(JSON.stringify(value)) as unknown };
    for (const [i, { at }] of twists.entries()) {
      const places = [...placesIn(copy)];
      const [parent, key] = places[at % places.length]!;
      parent[key] = `@${i}@`;
    }
    return JSON.stringify(copy.root).replace(/"@(\d)@"/g, (_, i: string) => twists[Number(i)]!.by);
  });
}

type Container = Record<string, unknown>;

function* placesIn(container: Container): Iterable<[Container, string]> {
  for (const key of Object.keys(container)) {
    yield [container, key];
    const value = container[key];
    if (typeof value === 'object' && value !== null) yield* placesIn(value as Container);
  }
}

/** Few words, so that ids meet. */
const word = fc.constantFrom('a', 'b', '*', 'web', 'cpus', 'mem', 'disk', 'ports', 'MULTI_ROLE', '1');
const amount = fc.oneof(fc.nat(3), fc.double({ min: 0, max: 4, noNaN: true }));

/** Messages of the Mesos API, made from its schema. @param known values of messages that have to fit something */
export function messageOf(
  name: string,
  known: Readonly<Record<string, unknown>> = {},
  depth = 5,
): fc.Arbitrary<unknown> {
  if (name in known) return fc.constant(known[name]);
  const members: Record<string, fc.Arbitrary<unknown>> = {};
  const required: string[] = [];
  for (const field of messageType(name).fields.values()) {
    if (depth === 0 && field.label !== 'required') continue;
    members[field.name] = fieldOf(field, known, depth);
    if (field.label === 'required') required.push(field.name);
  }
  return fc.record(members, { requiredKeys: required });
}

function fieldOf(field: Field, known: Readonly<Record<string, unknown>>, depth: number): fc.Arbitrary<unknown> {
  const { type, label } = field;
  const one = (): fc.Arbitrary<unknown> => {
    if (type.kind === 'enum') return fc.constantFrom(...type.values.numbers.keys());
    if (type.kind === 'message') return messageOf(type.message, known, Math.max(0, depth - 1));
    if (type.scalar === 'string') return word;
    if (type.scalar === 'bytes') return fc.constantFrom('', 'AAAA', 'eA==');
    return type.scalar === 'bool'
      ? fc.boolean()
      : type.scalar === 'double' || type.scalar === 'float'
        ? amount
        : fc.nat(5);
  };
  if (label === 'repeated') return fc.array(one(), { maxLength: 2 });
  return label === 'map' ? fc.dictionary(word, one(), { maxKeys: 2 }) : one();
}
