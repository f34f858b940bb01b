import { execFile } from 'node:child_process';

/** Runs git and returns its output. Its errors have git's message in `stderr`. */
export type Git = (args: readonly string[], input?: string) => Promise<Buffer>;

export function gitIn(folder: string, env = process.env): Git {
  const options = { encoding: 'buffer', maxBuffer: 512 * 1024 * 1024, env: { ...env, LC_ALL: 'C' } } as const;
  return (args, input = '') =>
    new Promise((resolve, reject) => {
      const child = execFile('git', ['-C', folder, ...args], options, (error, stdout, stderr) => {
        if (error) reject(Object.assign(error, { stderr: stderr.toString('utf8').trim() }));
        else resolve(stdout);
      });
      // A program that doesn't read its input may already have ended.
      child.stdin?.on('error', () => {});
      child.stdin?.end(input);
    });
}
