import * as fc from 'fast-check';
import { isWhole, type Known, type Step, step } from './known.ts';
import type { User } from './user.ts';

/** Commands that run once. */

export const runningJob: fc.Arbitrary<Step> = fc.integer({ min: 0, max: 3 }).map((code) =>
  step(`run a job that ends with ${code}`, isWhole, async (known, user) => {
    const text = `job ${++known.changes}`;
    const { stdout } = await user.fails(code, 'job', 'run', '--', 'sh', '-c', `echo ${text}; exit ${code}`);
    if (stdout !== `${text}\n`) throw new Error(`the job's output is '${stdout}' instead of '${text}'`);
  }),
);

/** Runs a job whose node may be lost meanwhile. It ends all the same, and says so. */
export async function runEndangeredJob(known: Known, user: User): Promise<void> {
  const text = `job ${++known.changes}`;
  const { code, stdout, stderr } = await user.workspace.spawn('job', 'run', '--', 'sh', '-c', `sleep 2; echo ${text}`);
  const isLost = code === 7 && /its node|job's node/.test(stderr);
  if (!isLost && (code !== 0 || stdout !== `${text}\n`))
    throw new Error(`a job ended with ${code}: ${stdout}${stderr}`);
}
