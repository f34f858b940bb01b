import { expect, it } from 'vitest';
import type { AppInfo } from '#protocols/marathon/types';
import { findUrlPort } from '../../../../src/features/catalog/url-port.ts';
import { listEntryPortCandidates } from '../../../../src/runtime/allocation/candidates.ts';

const inContainer = (...portMappings: object[]) => ({ networks: [{ mode: 'container' }], container: { portMappings } });
const onNode = { networks: [{ mode: 'host' }], portDefinitions: [] };

it.each([
  [
    'follows one without a host port',
    inContainer({ containerPort: 80 }, { containerPort: 4000, hostPort: 0 }),
    true,
    31_000,
  ],
  ['has no host port', inContainer({ containerPort: 4000 }, { containerPort: 80, hostPort: 0 }), true, undefined],
  ['a local process opens by itself', onNode, false, 4000],
  ['a process in Docker opens by itself', onNode, true, undefined],
])("finds the host machine's way to a port that %s", (_, app, isInDocker, hostPort) => {
  const urlPort = findUrlPort('http://db.mesos:4000/', app as unknown as AppInfo, 'db.mesos', isInDocker);
  expect(urlPort!.findHostPort({ ports: [31_000] })).toBe(hostPort);
});

it("doesn't take the address of a group's other app whose name ends alike", () => {
  expect(findUrlPort('http://my-db.mesos:4000/', onNode as unknown as AppInfo, 'db.mesos', false)).toBeUndefined();
});

it('derives the port that the manual shows, and that users have stored', () => {
  expect(listEntryPortCandidates('notes', '/catalog/cache')[0]).toBe(16510);
});
