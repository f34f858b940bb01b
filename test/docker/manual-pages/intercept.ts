import type { PageOptions } from '../manual/page.ts';

export const options: PageOptions = {
  notRun: [['npm install', 'needs a registry; the test provides the driver']],
  interrupted: ['node web/src/server.js'],
  repeated: ['devcluster logs'],
};
