// Fills in `{{catalog.NAME.url}}` and `{{catalog.NAME.password}}`. Definitions are loaded before their entries exist, so
// these placeholders first become markers. A label then says where the values are, so that a restore can exchange them
// in the deployed apps, without the project's files.

import { valueOr } from '#support/errors';
import { isObject } from '#support/values/is-object';
import { listStrings } from '#support/values/list-strings';
import type { Json } from '#support/values/map-strings';
import { valueAt } from '#support/values/value-at';
import { keepShellPositions } from './masked-values.ts';
import type { RawDefinition } from './shape.ts';

/** What a placeholder names. */
export interface CatalogReference {
  name: string;
  member: 'url' | 'password';
}

/** How tasks reach an entry, and log in. A member is undefined if the entry has none. */
export interface EntryLogin {
  url: string | undefined;
  user: string | undefined;
  password: string | undefined;
}

/** The logins by the names under which the entries are installed. */
export type EntryLogins = ReadonlyMap<string, EntryLogin>;

type Steps = readonly (string | number)[];

/** A field's path, the start and the end of a value in it, the placeholder's name, and the value's checksum. */
type Position = [steps: Steps, start: number, end: number, reference: string, checksum: number];

const positionsLabel = 'devcluster.catalog.values';

const placeholder = /(?<![\\{])\{\{ *catalog\.\[?([a-z0-9][a-z0-9.-]*)\]?\.(url|password) *\}\}/g;
/** Unicode reserves this code point for a program's internal use, so definitions don't contain it. */
const mark = '\uFDD4';
const marker = /\uFDD4([^\uFDD4]+)\.(url|password)\uFDD4/g;
/** Matches a text that ends where a URL has its password: after the user's name, or in an option. */
const urlUpToPassword = /:\/\/(?:[^\s/@]*:|[^\s?]*\?\S*=)$/;

export function formatCatalogPlaceholder({ name, member }: CatalogReference): string {
  return `{{catalog.${name}.${member}}}`;
}

/** Replaces the placeholders in a document's values by markers, which Handlebars leaves alone. */
export function markCatalogValues(document: Json): Json {
  return mapValues(document, (text) => text.replace(placeholder, `${mark}$1.$2${mark}`));
}

export function listCatalogReferences(document: unknown): CatalogReference[] {
  return listStrings(document).flatMap(({ text }) =>
    [...text.matchAll(marker)].map(([, name, member]) => ({ name, member }) as CatalogReference),
  );
}

/** Replaces the markers in an app or pod by their values, and labels it with their positions. */
export function fillCatalogValues<A extends RawDefinition>(app: A, lookUp: (reference: CatalogReference) => string): A {
  const positions: Position[] = [];
  const filled = mapValues(app, (text, steps) => {
    let growth = 0;
    return text.replace(marker, (whole, name: string, member: CatalogReference['member'], offset: number) => {
      const plain = lookUp({ name, member });
      const isInUrl = member === 'password' && urlUpToPassword.test(text.slice(0, offset));
      const value = isInUrl ? encodeURIComponent(plain) : plain;
      const start = offset + growth;
      positions.push([steps, start, start + value.length, `${name}.${member}`, computeChecksum(value)]);
      growth += value.length - whole.length;
      return value;
    });
  });
  if (positions.length === 0 || !isObject(app.labels ?? {})) return filled;
  // Marathon may return the fields in another order.
  positions.sort(([a], [b]) => a.join().localeCompare(b.join(), 'en'));
  return { ...filled, labels: { ...filled.labels, [positionsLabel]: JSON.stringify(positions) } };
}

/**
 * Gives a deployed app or pod the present values. A value stays if somebody has edited it, or if `lookUp` has none.
 */
export function refillCatalogValues<A extends RawDefinition>(
  app: A,
  lookUp: (reference: CatalogReference) => string | undefined,
): A {
  const positions = readPositions(app).filter(([steps, start, end, , checksum]) => {
    const text = valueAt(app, steps);
    return typeof text === 'string' && computeChecksum(text.slice(start, end)) === checksum;
  });
  const formerValues = new Map<string, string>();
  const marked = mapValues(app, (text, steps) =>
    positions
      .filter(([path]) => path.join() === steps.join())
      .reduceRight((result, [, start, end, reference]) => {
        const value = text.slice(start, end);
        const isEncoded = reference.endsWith('.password') && urlUpToPassword.test(text.slice(0, start));
        formerValues.set(reference, isEncoded ? valueOr(() => decodeURIComponent(value), value) : value);
        return `${result.slice(0, start)}${mark}${reference}${mark}${result.slice(end)}`;
      }, text),
  );
  const findFormer = ({ name, member }: CatalogReference) => formerValues.get(`${name}.${member}`) ?? '';
  const findPresent = (reference: CatalogReference) => lookUp(reference) ?? findFormer(reference);
  const isCurrent = listCatalogReferences(marked).every((each) => findPresent(each) === findFormer(each));
  return isCurrent ? app : keepShellPositions(app, fillCatalogValues(marked, findPresent));
}

export function hasFilledValues(app: object): boolean {
  return readPositions(app).length > 0;
}

/** Lists the passwords that placeholders have put into a deployed app or pod. */
export function listFilledPasswords(app: object): string[] {
  return readPositions(app)
    .filter(([, , , reference]) => String(reference).endsWith('.password'))
    .map(([steps, start, end]) => String(valueAt(app, steps) ?? '').slice(start, end));
}

function readPositions(app: object): Position[] {
  const list: unknown = valueOr(() => JSON.parse(String(valueAt(app, ['labels', positionsLabel]) ?? '[]')), []);
  return Array.isArray(list) ? list.filter((item) => Array.isArray(item) && Array.isArray(item[0])) : [];
}

/** The checksum is short, so that it tells next to nothing about a password. */
function computeChecksum(text: string): number {
  return [...text].reduce((sum, character) => (sum * 31 + character.codePointAt(0)!) % 4093, 0);
}

/** Unlike `mapStrings`, this leaves the keys alone. */
function mapValues<T>(value: T, change: (text: string, steps: Steps) => string, steps: Steps = []): T {
  if (typeof value === 'string') return change(value, steps) as T;
  if (Array.isArray(value)) return value.map((item, i) => mapValues(item, change, [...steps, i])) as T;
  if (!isObject(value)) return value;
  const members = Object.entries(value).map(([key, member]) => [key, mapValues(member, change, [...steps, key])]);
  return Object.fromEntries(members);
}
