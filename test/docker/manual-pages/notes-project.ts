import type { PageOptions } from '../manual/page.ts';

export const options: PageOptions = {
  notRun: [['cp -R', 'writes to the home folder; the test makes its own copy']],
};
