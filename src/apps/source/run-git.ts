import { execFile } from 'node:child_process';

/** Runs git and returns its output. Its errors have git's message in `stderr`. */
export type Git = (args: readonly string[], input?: string) => Promise<Buffer>;

/**
 * Callers use plumbing commands, which ignore most settings for git's output and don't lock the index, as `git diff`
 * does. The exception is `git status --porcelain`, which obeys GIT_OPTIONAL_LOCKS.
 */
export function gitIn(folder: string, inherited = process.env): Git {
  const env = { ...inherited, LC_ALL: 'C', GIT_OPTIONAL_LOCKS: '0', GIT_DIFF_OPTS: undefined };
  const options = { encoding: 'buffer', maxBuffer: 512 * 1024 * 1024, env } as const;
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
