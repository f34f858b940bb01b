/** The differences that need no warning, since nothing that passes here fails upstream because of them. */
import { isDeepStrictEqual } from 'node:util';
import type { Exchange, Mismatch } from './mismatches.ts';
import type { Definitions, Step } from './sequence.ts';

/** Two ways of storing the same thing. */
const equivalents: { path: RegExp; upstream: unknown; embedded: unknown; reason: string }[] = [
  {
    path: /\/volumeMounts\/\d+\/readOnly$/,
    upstream: false,
    embedded: undefined,
    reason: 'A mount without readOnly is writable.',
  },
  {
    path: /^\/scheduling\/placement$/,
    upstream: undefined,
    embedded: {},
    reason: 'An empty placement restricts nothing.',
  },
  {
    path: /^\/healthChecks\/\d+\/portIndex$/,
    upstream: undefined,
    embedded: 0,
    reason: 'A check without portIndex uses the first port.',
  },
];

/** Requests that the embedded Marathon refuses. The patterns match the status and the response. */
const refusals: {
  upstream: RegExp;
  embedded: RegExp;
  applies?: (step: Step, stored: Definitions) => boolean;
  reason: string;
}[] = [
  {
    upstream: /^500 .*cannot (specify both|mix deprecated)/,
    embedded: /^422 .*cannot (specify both|mix deprecated)/,
    reason: 'Both refuse a legacy field beside its successor.',
  },
  {
    upstream: /^(20[01]|409) /,
    embedded:
      /^422 .*("\/(pods|containers|volumes|scheduling|role|acceptedResourceRoles)\b|cannot be updated|across all containers)/,
    applies: ({ resource, body }) => resource === 'groups' && listsPods(body),
    reason: 'Only the embedded Marathon validates the pods in a group.',
  },
  {
    upstream: /^404 .*App .* does not exist/,
    embedded: /^422 /,
    applies: ({ method }) => method === 'PATCH',
    reason: 'Both refuse an invalid patch of an app that is missing.',
  },
  {
    upstream: /^422 .*Path needs to be top-level/,
    embedded: /^404 .*Group .* does not exist/,
    reason: 'Both refuse to patch a nested group that is missing.',
  },
  {
    upstream: /^409 .*(already exists|already created)/,
    embedded: /^422 /,
    reason: 'Both refuse to create something invalid with an id that is taken.',
  },
  {
    upstream: /^422 /,
    embedded: /^409 .*(already exists|already created)/,
    reason: 'Both refuse to create something invalid with an id that is taken.',
  },
  {
    upstream: /^20[01] /,
    embedded: /^422 .*cyclic dependencies/,
    applies: ({ resource, body }, stored) =>
      resource !== 'apps' && (listsPods(body) || Object.keys(stored).some((key) => key.startsWith('pod '))),
    reason: 'Only the embedded Marathon refuses a cycle of groups that leads through a pod.',
  },
];

function listsPods(body: unknown): boolean {
  return JSON.stringify(body ?? {}).includes('"pods":');
}

function findEquivalence({ path, upstream, embedded }: Mismatch): string | undefined {
  return equivalents.find(
    (entry) => entry.path.test(path) && isDeepStrictEqual([entry.upstream, entry.embedded], [upstream, embedded]),
  )?.reason;
}

export function isEquivalent(mismatch: Mismatch): boolean {
  return findEquivalence(mismatch) !== undefined;
}

export function findHarmlessReason(mismatch: Mismatch, { step, upstream, embedded }: Exchange): string | undefined {
  if (mismatch.subject !== 'status') return findEquivalence(mismatch);
  return refusals.find(
    (entry) =>
      (entry.applies?.(step, upstream.stored) ?? true) &&
      entry.upstream.test(`${upstream.status} ${upstream.error}`) &&
      entry.embedded.test(`${embedded.status} ${embedded.error}`),
  )?.reason;
}
