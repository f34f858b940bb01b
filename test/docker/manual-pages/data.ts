import type { PageOptions } from '../manual/page.ts';

export const options: PageOptions = {
  notRun: [
    ['snapshot restore down-', 'removes the cluster that the pages share; integration/down-undo.test.ts checks it'],
    ['snapshot restore undo-', 'needs an earlier `down`, which would remove the cluster that the pages share'],
  ],
  // The agent moves a volume to the trash a moment after its app is gone.
  repeated: ['trash restore'],
};
