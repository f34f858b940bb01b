import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { chown, cp, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { pathsIn, watchUncaught } from '../support/uncaught.ts';
import { interruptCommands } from './in-process.ts';
import { bin, createShell, type Shell } from './shell.ts';

const packageFolder = fileURLToPath(new URL('../..', import.meta.url));

export { bin };

/** A user's own folders and cluster name, so that tests meet neither each other nor a developer's cluster. */
export interface Workspace extends Shell {
  /** A fresh XDG_STATE_HOME. */
  stateHome: string;
  /** The folder in which commands run, and in which the test can put files. */
  folder: string;
  /** The name of the cluster that commands act on. */
  cluster: string;
  /** The variables that commands see. */
  environment: Readonly<Record<string, string | undefined>>;
  /** Pids of everything that was started below the state folder and still runs. */
  leftovers(): number[];
  /** The uncaught errors of its nodes so far, for a test that expects some; they no longer fail `close`. */
  takeUncaught(): Promise<string[]>;
  /** `down`, then removes the folders. @throws if a node has logged an uncaught error, even one that was removed since */
  close(): Promise<void>;
}

let counter = 0;

/** Most tests get their workspace from the fixture in fixture.ts. Whoever calls this function must `close` the result. */
export async function createWorkspace(
  options: {
    uid?: number;
    /** Variables of all its commands. */
    env?: Record<string, string>;
    /** Comes before every command: `nsenter …`. */
    prefix?: readonly string[];
    /** The Node.js that runs the commands; default: that of the tests. */
    node?: string;
    /** The command's file, if it is that of a copy of the package. */
    bin?: () => string;
    /** Reads the logs of the cluster's nodes, if they aren't in the state folder. */
    logs?: (cluster: string) => Promise<string>;
  } = {},
): Promise<Workspace> {
  if (!existsSync(join(packageFolder, 'dist', 'node-host.cjs')))
    throw new Error('dist/ is missing: run `npm run build` first');
  const folder = await mkdtemp(join(tmpdir(), 'devcluster-test-'));
  let command = bin;
  if (options.uid !== undefined) {
    await chown(folder, options.uid, options.uid);
    // The checkout may lie where that user can't read; an installed package wouldn't.
    for (const part of ['bin', 'dist', 'templates', 'package.json'])
      await cp(join(packageFolder, part), join(folder, 'package', part), { recursive: true });
    command = join(folder, 'package', 'bin', 'devcluster.js');
  }
  const stateHome = join(folder, 'state');
  const cluster = `t${process.pid}-${++counter}`;
  const environment = {
    ...process.env,
    XDG_STATE_HOME: stateHome,
    XDG_CONFIG_HOME: join(folder, 'config'),
    XDG_CACHE_HOME: `${folder}.cache`,
    DEVCLUSTER_NAME: cluster,
    DEVCLUSTER_RUNTIME: 'process',
    NO_COLOR: '1',
    ...options.env,
  };
  const uncaught = watchUncaught(() => [stateHome]);
  const readLogs = async () => uncaught.add((await options.logs?.(cluster)) ?? '');
  // Without a cluster, `down` searches Docker for orphans, which takes seconds while other tests keep the engine busy.
  const mayHaveCluster = () =>
    environment.DEVCLUSTER_RUNTIME !== 'process' ||
    environment.XDG_STATE_HOME !== stateHome ||
    pathsIn(join(stateHome, 'devcluster')).length > 0;
  const shell = createShell({
    folder,
    environment,
    uid: options.uid,
    commandLine: () => [...(options.prefix ?? []), options.node ?? process.execPath, options.bin?.() ?? command],
    needsProcess: Boolean(options.uid !== undefined || options.prefix?.length || options.node || options.bin),
    beforeSpawn: uncaught.look,
    beforeRemoval: options.logs && readLogs,
  });
  return {
    ...shell,
    stateHome,
    folder,
    cluster,
    environment,
    leftovers: () => processesNaming(stateHome),
    takeUncaught: () => readLogs().then(uncaught.take),
    async close() {
      await interruptCommands(folder);
      await readLogs();
      uncaught.look();
      // Without its name, `down` refuses a cluster that a project in a subfolder has taken over.
      const selection = environment.DEVCLUSTER_NAME === cluster ? ['-c', cluster] : [];
      if (mayHaveCluster()) await shell.run('down', '--delete-data', ...selection);
      await rm(`${folder}.cache`, { recursive: true, force: true });
      await rm(folder, { recursive: true, force: true });
      uncaught.close();
    },
  };
}

/** Processes with a text in their arguments or environment: hosts and tasks carry the paths of their files. */
export function processesNaming(text: string): number[] {
  return readdirSync('/proc')
    .map(Number)
    .filter(
      (pid) =>
        Number.isInteger(pid) &&
        pid !== process.pid &&
        ['cmdline', 'environ'].some((file) => holds(`/proc/${pid}/${file}`, text)),
    );
}

function holds(file: string, text: string): boolean {
  try {
    return readFileSync(file, 'latin1').includes(text);
  } catch {
    return false;
  }
}
