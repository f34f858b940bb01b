import type { PageOptions } from '../manual/page.ts';

export const options: PageOptions = { notRun: [['catalog add redis', 'pulls the published image of Redis']] };
