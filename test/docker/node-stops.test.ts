import { beforeAll, describe } from 'vitest';
import { testNodeStops } from '../integration/node-stops.ts';
import { skipped } from '../support/skipped.ts';
import { createDockerWorkspace } from './cluster.ts';
import { engineAnswers, testEngine } from './test-engine.ts';
import { makeTinyImage, tinyImage } from './tiny-image.ts';

describe.skipIf(skipped(await engineAnswers(), 'stopping a node in Docker', 'no Docker engine answers'))(
  'a node in Docker',
  () => {
    beforeAll(() => makeTinyImage(testEngine));
    testNodeStops(createDockerWorkspace, tinyImage);
  },
);
