import type Docker from 'dockerode';
import { expect, it, onTestFinished, vi } from 'vitest';
import { applyDefaults } from '../../../../../src/config/defaults.ts';
import { chooseClusterdTag } from '../../../../../src/runtime/docker/images/clusterd-tag.ts';
import { createRecordingContext } from '../../../features/recorded-progress.ts';

it("takes clusterd's tag latest from a mirror that has no other, and fails at first", async () => {
  // The time for retries doesn't run out, however slow the machine is.
  vi.useFakeTimers({ toFake: ['performance'] });
  onTestFinished(() => void vi.useRealTimers());
  const { cwd, env, signal } = (await createRecordingContext()).context;
  const fail = (statusCode: number) => Promise.reject(Object.assign(new Error('No'), { statusCode }));
  const fetchLatest = vi.fn(async () => ({})).mockImplementationOnce(() => fail(503));
  const getImage = (reference: string) => ({
    inspect: () => fail(404),
    distribution: () => (reference.endsWith(':latest') ? fetchLatest() : fail(404)),
  });
  const config = applyDefaults({}, 'test');
  const request = { config, imageSet: 'clusterd', configFolder: cwd, policy: 'missing', signal } as const;
  const docker = { getImage } as unknown as Docker;
  expect(await chooseClusterdTag(docker, { ...env, DOCKER_CONFIG: cwd }, request)).toBe('latest');
});
