import type { PageOptions } from '../manual/page.ts';

export const options: PageOptions = {
  notRun: [['/consumer still runs', 'needs a second app; orphans.test.ts checks the warning']],
};
