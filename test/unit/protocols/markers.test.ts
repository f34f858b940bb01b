import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { missingDockerMarker, statusMarkers } from '#protocols/devcluster/markers';

it("has the words of the upstream agents' script, which can't import them", () => {
  const script = readFileSync(new URL('../../../templates/docker/agent-docker.sh', import.meta.url), 'utf8');
  expect(script).toContain(missingDockerMarker);
  expect(script).toContain(statusMarkers.needsBuild);
});

it("has the words with which an isolated cluster's script refuses a network", () => {
  const script = readFileSync(new URL('../../../templates/docker/agent-docker-isolation.sh', import.meta.url), 'utf8');
  expect(script).toContain(statusMarkers.isolated);
});
