// Starts every git process of devcluster, so that each gives the same result inside a git hook as outside.
// Callers use plumbing commands, which ignore most settings for git's output and don't lock the index, as `git diff`
// does. The exception is `git status --porcelain`, which obeys GIT_OPTIONAL_LOCKS.
import { execFile, spawnSync } from 'node:child_process';
import {
  createGitEnvironment,
  createPlainEnvironment,
  findNamedTree,
  type WorkingTree,
} from './internal/git-environment.ts';

/** Runs git and returns its output. Its errors have git's message in `stderr`. */
export type Git = (args: readonly string[], input?: string) => Promise<Buffer>;

const maxBuffer = 512 * 1024 * 1024;
/** No signal handler runs while this process waits synchronously, so such a wait is limited. */
const syncTimeoutMs = 30_000;

export function gitIn(folder: string): Git {
  const env = createGitEnvironment(folder, queryWorkingTree);
  return (args, input) => runGit(['-C', folder, ...args], env, { input });
}

/** Does the same for callers that can't await. @returns git's output, which is usually empty after a failure */
export function readGitSync(folder: string, args: readonly string[], input?: string): string {
  return runGitSync(['-C', folder, ...args], createGitEnvironment(folder, queryWorkingTree), input);
}

/** Runs `git clone`, which must not touch a repository that the environment names. */
export async function cloneRepository(args: readonly string[], signal: AbortSignal): Promise<void> {
  signal.throwIfAborted();
  await runGit(['clone', ...args], createPlainEnvironment(), { signal });
}

/** Finds the top of the working tree that GIT_DIR and GIT_WORK_TREE name, which need not have a `.git`. */
export function findNamedTop(): string | undefined {
  return findNamedTree(queryWorkingTree)?.top;
}

function queryWorkingTree(folder: string, env: NodeJS.ProcessEnv): WorkingTree | undefined {
  const output = runGitSync(['-C', folder, 'rev-parse', '--absolute-git-dir', '--show-toplevel'], env);
  const [gitDir, top] = output.split('\n');
  return gitDir && top ? { gitDir, top } : undefined;
}

function runGit(
  args: readonly string[],
  env: NodeJS.ProcessEnv,
  { input = '', signal }: { input?: string | undefined; signal?: AbortSignal },
): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    // The option `signal` of execFile wouldn't wait until git has ended.
    const kill = () => child.kill();
    const child = execFile('git', args, { encoding: 'buffer', maxBuffer, env }, (error, stdout, stderr) => {
      signal?.removeEventListener('abort', kill);
      if (error) reject(Object.assign(error, { stderr: stderr.toString('utf8').trim() }));
      else resolve(stdout);
    });
    signal?.addEventListener('abort', kill);
    // A program that doesn't read its input may already have ended.
    child.stdin?.on('error', () => {});
    child.stdin?.end(input);
  });
}

function runGitSync(args: readonly string[], env: NodeJS.ProcessEnv, input = ''): string {
  return spawnSync('git', args, { encoding: 'utf8', maxBuffer, timeout: syncTimeoutMs, env, input }).stdout ?? '';
}
