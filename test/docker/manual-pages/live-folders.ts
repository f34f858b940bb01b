import { expect } from 'vitest';
import type { PageOptions } from '../manual/page.ts';

export const options: PageOptions = {
  interrupted: ['--watch'],
  async whileRunning(_step, readScreen, project) {
    await expect.poll(readScreen).toMatch(/✔ \/web +running +http/);
    const before = await readScreen();
    project.runShell('echo "// An edit." >> web/src/server.js');
    await expect.poll(readScreen).toContain('(saved: web/src/server.js)');
    const countBuildsAndJobs = (screen: string) => screen.match(/✔ (image|prepare) /g)?.length ?? 0;
    expect(countBuildsAndJobs(await readScreen())).toBe(countBuildsAndJobs(before));
  },
};
