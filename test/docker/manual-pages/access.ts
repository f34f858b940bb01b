import type { PageOptions } from '../manual/page.ts';

export const options: PageOptions = {
  needsRoot: true,
};
