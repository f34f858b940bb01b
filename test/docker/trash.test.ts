import { afterAll, beforeAll, describe } from 'vitest';
import { postgres, testLostData } from '../integration/lost-data.ts';
import { skipped } from '../support/skipped.ts';
import { createDockerWorkspace, type DockerWorkspace } from './cluster.ts';
import { engineAnswers, testEngine } from './test-engine.ts';
import { makeTinyImage, tinyImage } from './tiny-image.ts';

const isPossible = postgres !== undefined && (await engineAnswers());
const none = skipped(isPossible, 'restoring a PostgreSQL in Docker', "no Docker, or Debian's postgresql is missing");

describe.skipIf(none)('PostgreSQL in Docker', () => {
  let workspace: DockerWorkspace;
  beforeAll(async () => {
    workspace = await createDockerWorkspace();
    await makeTinyImage(testEngine);
  });
  afterAll(() => workspace?.close());

  // The container runs this machine's programs, as a user whose files a copy between nodes has to preserve.
  const programs = ['/usr', '/etc/passwd'].map((path) => ({ hostPath: path, containerPath: path, mode: 'RO' }));
  testLostData({
    workspace: () => workspace,
    prepare: "cd /var/db; [ -d data/db ] || chown 65534 data; as='setpriv --reuid 65534 --regid 65534 --clear-groups'",
    container: (volume) => ({
      type: 'DOCKER',
      docker: { image: tinyImage },
      volumes: [volume, { hostPath: 'data', containerPath: '/var/db/data', mode: 'RW' }, ...programs],
    }),
  });
});
