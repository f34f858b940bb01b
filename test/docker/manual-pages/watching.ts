import { expect } from 'vitest';
import type { PageOptions } from '../manual/page.ts';

export const options: PageOptions = {
  interrupted: ['--watch'],
  async whileRunning(_step, readScreen, project) {
    await expect.poll(readScreen).toMatch(/✔ \/web +running +http/);
    const readImage = () => /^Image +(\S+)/m.exec(project.runShell('devcluster status /web'))![1];
    const image = readImage();
    project.runShell(`echo "console.log('listening');" >> web/src/server.js`);
    await expect.poll(readScreen).toMatch(/✔ deploy .*\(saved: web\/src\/server\.js\)/);
    await expect.poll(readScreen).toMatch(/^web +listening/m);
    expect(readImage()).toBe(image);
  },
};
