import type { PageOptions } from '../manual/page.ts';

// The app reconnects to its database a moment after that has restarted.
export const options: PageOptions = { repeated: ['curl http'] };
