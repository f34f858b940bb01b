import type { PageOptions } from '../manual/page.ts';

export const options: PageOptions = {
  needsRoot: true,
  failing: ['sudo -u nobody'],
  notRun: [['export MARATHON_URL', 'needs a cluster of local processes with a password']],
};
