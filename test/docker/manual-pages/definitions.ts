import type { PageOptions } from '../manual/page.ts';

export const options: PageOptions = { repeated: ['logs pair', 'logs billing'] };
