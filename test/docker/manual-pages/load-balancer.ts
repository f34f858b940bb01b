import type { PageOptions } from '../manual/page.ts';

export const options: PageOptions = {
  notRun: [['--cacert', "names the reader's state folder and cluster, which differ from the test's"]],
};
