import { expect } from 'vitest';
import type { PageOptions } from '../manual/page.ts';

export const options: PageOptions = {
  interrupted: ['--watch'],
  async whileRunning(_step, readScreen, project) {
    await expect.poll(readScreen).toMatch(/✔ \/web +running +http/);
    const readImage = () => /^Image +(\S+)/m.exec(project.runShell('devcluster status /web'))![1];
    const image = readImage();
    project.runShell('echo "// An edit." >> web/src/server.js');
    await expect.poll(readScreen).toMatch(/✔ deploy .*\(saved: web\/src\/server\.js\)/);
    expect(project.runShell('devcluster exec /web -- cat src/server.js')).toContain('// An edit.');
    expect(readImage()).toBe(image);
  },
};
