import type { PageOptions } from '../manual/page.ts';

// The agent moves a volume to the trash a moment after its app is gone.
export const options: PageOptions = { repeated: ['trash restore'] };
