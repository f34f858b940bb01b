/** The Mesos fetcher: downloads or copies a task's URIs into its sandbox, and extracts archives. */
import { basename, dirname, join } from 'node:path';
import type { Readable } from 'node:stream';
import { sandboxVariable } from '../../../protocols/mesos/task-record.ts';
import type { CommandUri } from '../../../protocols/mesos/types.ts';
import type { Clock } from '../../../support/clock.ts';
import { messageOf } from '../../../support/errors.ts';
import { httpStream, redirection } from '../../../support/http-client.ts';
import type { Network } from '../../../support/network.ts';
import { hideUriCredentials } from '../../../support/uri-credentials.ts';
import { type ProgramLimits, type ProgramSeries, programSeries } from '../processes/programs.ts';
import { type CachedFile, createFetchCache } from './fetch-cache.ts';
import { FetchError, type FetchStep, planFetch } from './fetch-plan.ts';
import { noteInSandbox } from './folders.ts';
import { guardUnpacking, type Unpacking } from './unpack.ts';

interface FetchJob {
  uris: readonly CommandUri[];
  sandbox: string;
  /** Only tasks of the same user share downloads. */
  user: string;
  signal: AbortSignal;
}

export interface Fetcher {
  /**
   * Fetches all URIs into the sandbox, in order. After a failure all of their files are removed, since a task that is
   * restarted again and again would fill the disk.
   * @throws FetchError for the first that fails, or the signal's reason
   */
  fetch(job: FetchJob): Promise<void>;
  readonly counts: { succeeded: number; failed: number; cacheBytes: number };
}

export interface FetcherOptions {
  cacheDir: string;
  cacheBytes: number;
  frameworksHome: string;
  /** A download fails when no byte has come for this long. */
  stallTimeoutMs: number;
  /** The limit for the files of one URI, packed and unpacked. */
  mostBytes: number;
  /** The PATH for cp, tar, unzip and gzip. */
  path: string;
  network: Network;
  clock: Clock;
}

/** The size of the cache. */
export const fetcherCacheBytes = 2 * 1024 ** 3;

/** The upstream fetcher uses libcurl, and this is its default for CURLOPT_MAXREDIRS. */
const maxRedirects = 30;

/** These arguments of `find` match everything in a sandbox except the task's output. */
const besideOutput = '-mindepth 1 -maxdepth 1 ! ( -type f ( -name stdout -o -name stderr ) )'.split(' ');

/** This process only downloads. System programs access the files (see `../processes/programs.ts`). */
export function createFetcher(options: FetcherOptions): Fetcher {
  const { clock, mostBytes, stallTimeoutMs: stallMs } = options;
  const limits: ProgramLimits = { clock, mostBytes, stallMs };
  const cache = createFetchCache(options.cacheDir, options.cacheBytes, clock);
  const counts = { succeeded: 0, failed: 0 };

  const programsFor = (sandbox: string, signal: AbortSignal): ProgramSeries => {
    // The programs are tagged with a subfolder of the sandbox. So they are killed with the task's processes, but aren't
    // mistaken for its command.
    const environment = { PATH: options.path, [sandboxVariable]: join(sandbox, 'fetch') };
    return programSeries({ environment, signal, limits });
  };

  const open = async (url: string, signal: AbortSignal): Promise<Readable> => {
    const agent = options.network.httpAgent;
    const response = await httpStream(url, { signal, agent, maxRedirects, timeoutMs: stallMs });
    if (response.statusCode === 200) return response;
    response.destroy();
    if (redirection(response) !== undefined) throw new FetchError(`more than ${maxRedirects} redirects`);
    throw new FetchError(`unexpected HTTP response ${response.statusCode}`);
  };

  const bring = async ({ source }: FetchStep, output: string, programs: ProgramSeries): Promise<void> => {
    if (source.kind === 'file') await programs.run(['cp', '--', source.path, output]);
    else await programs.run(['cat'], { input: await open(source.url, programs.signal), output });
  };

  const cached = (step: FetchStep, { sandbox, user }: FetchJob): CachedFile => ({
    key: `${user} ${step.uri}`,
    path: (number) => join(user, `c${number}-${basename(step.output)}`),
    async bring(file, signal) {
      const programs = programsFor(sandbox, signal);
      try {
        await bring(step, file, programs);
      } catch (error) {
        programs.tidy(['rm', '-f', '--', file]);
        throw error;
      }
    },
  });

  const run = async (step: FetchStep, job: FetchJob, programs: ProgramSeries): Promise<void> => {
    const { sandbox } = job;
    const target = join(sandbox, step.output);
    if (dirname(step.output) !== '.') await programs.run(['mkdir', '-p', '--', dirname(target)]);
    if (!step.cache) {
      await bring(step, target, programs);
      return finish(step, target, sandbox, programs);
    }
    await cache.use(cached(step, job), job.signal, async (file) => {
      const extracts = step.finish !== 'nothing' && step.finish !== 'executable';
      if (extracts) return finish(step, file, sandbox, programs);
      await programs.run(['cp', '--', file, target]);
      await finish(step, target, sandbox, programs);
    });
  };

  const runAll = async (job: FetchJob, programs: ProgramSeries): Promise<void> => {
    const { uris, sandbox } = job;
    let unpacking: Unpacking | undefined;
    for (const uri of uris) {
      try {
        const step = planFetch(uri, options.frameworksHome);
        await noteInSandbox(
          sandbox,
          hideUriCredentials(`Fetching URI '${step.uri}' to '${join(sandbox, step.output)}'`),
        );
        const unpacks = step.finish === 'tar' || step.finish === 'zip';
        if (unpacks) unpacking ??= await guardUnpacking(sandbox, uris.length > 1, programs);
        await run(step, job, programs);
        if (unpacks) await unpacking?.check();
      } catch (error) {
        if (job.signal.aborted) throw job.signal.reason;
        const [shown, why] = [uri.value, messageOf(error)].map(hideUriCredentials);
        await noteInSandbox(sandbox, `Failed to fetch '${shown}': ${why}`);
        throw new FetchError(`${shown}: ${why}`);
      }
    }
    await unpacking?.finish();
  };

  return {
    get counts() {
      return { ...counts, cacheBytes: cache.bytes };
    },
    async fetch(job) {
      if (job.uris.length === 0) return;
      const programs = programsFor(job.sandbox, job.signal);
      try {
        await runAll(job, programs);
        counts.succeeded++;
      } catch (error) {
        if (!job.signal.aborted) counts.failed++;
        // Unlike upstream, the fetched files are removed: a task that keeps restarting would fill the disk before its
        // sandboxes are collected.
        programs.tidy(['find', job.sandbox, ...besideOutput, '-exec', 'rm', '-rf', '--', '{}', '+']);
        throw error;
      }
    },
  };
}

/** Extracts the file or makes it executable. Each name that tar and unzip print counts as a file for the limits. */
function finish(step: FetchStep, file: string, sandbox: string, programs: ProgramSeries): Promise<void> {
  switch (step.finish) {
    case 'nothing':
      return Promise.resolve();
    case 'executable':
      return programs.run(['chmod', '755', '--', file]);
    case 'tar':
      return programs.run(['tar', '-C', sandbox, '-xvf', file]);
    case 'zip':
      return programs.run(['unzip', '-o', '-d', sandbox, file]);
    case 'gzip':
      return programs.run(['gzip', '-dc', file], { output: join(sandbox, step.output.slice(0, -'.gz'.length)) });
  }
}
