import { createOutput } from '../../src/cli/terminal/output.ts';
import { silentProgress } from '../../src/support/progress.ts';
import { until } from '../support/eventually.ts';
import type { Workplace } from './devcluster.ts';

export interface Status {
  state: string;
  endpoints: { mesos: string };
  nodes: {
    name: string;
    address: string;
    state: string;
    services: { component: string; ready: boolean; leader: boolean; pid?: number | undefined }[];
  }[];
}

export interface AppDocument {
  id: string;
  tasksRunning: number;
  tasksHealthy: number;
  tasks: { id: string; node?: string; state: string }[];
}

/** Gets what a command prints with --json. */
type Ask = <T>(command: keyof typeof commands) => Promise<T>;

const commands = {
  status: () => import('../../src/cli/commands/status.ts'),
  apps: () => import('../../src/cli/commands/apps.ts'),
  env: () => import('../../src/cli/commands/env.ts'),
};

/** What tests look at while a cluster changes. Each question starts a command. */
export function observe(place: Workplace) {
  return observeWith(place.json);
}

/**
 * The same for tests that ask many times: the commands' code runs in this process. Not for workplaces whose commands run
 * as another user, in another namespace or from another package.
 */
export function observeInProcess({ environment, folder }: Workplace) {
  return observeWith(async (command) => {
    const { run } = await commands[command]();
    let printed = '';
    await run({
      commands: [],
      arguments: {},
      options: {},
      globals: {
        cluster: undefined,
        config: undefined,
        json: true,
        quiet: true,
        verbose: false,
        color: false,
        yes: false,
      },
      output: createOutput((text) => (printed += text), { json: true, color: false }),
      progress: silentProgress,
      lastWords: new Set(),
      signal: new AbortController().signal,
      env: environment,
      cwd: folder,
    });
    return JSON.parse(printed);
  });
}

function observeWith(ask: Ask) {
  const status = () => ask<Status>('status');
  const apps = <App extends { id: string } = AppDocument>() => ask<App[]>('apps');
  return {
    status,
    apps,
    variables: () => ask<Record<string, string>>('env'),
    /** Pids of the node hosts. */
    async hosts(): Promise<number[]> {
      const services = (await status()).nodes.flatMap((node) => node.services);
      return [...new Set(services.flatMap(({ pid }) => (pid === undefined ? [] : [pid])))];
    },
    /** The sample app with a task on each node. */
    async hello(): Promise<AppDocument | undefined> {
      return (await apps()).find(({ id }) => id === '/samples/hello');
    },
    /** The name of the node whose service leads; a busy machine may not know at first. */
    async leader(component: string): Promise<string> {
      const leading = ({ nodes }: Status) =>
        nodes.find(({ services }) => services.some((each) => each.component === component && each.leader));
      return leading(await until(status, (found) => leading(found) !== undefined))!.name;
    },
    /** `status` until it is as expected; the test's time limit ends a wait that is in vain. */
    statusUntil: (satisfied: (found: Status) => boolean) => until(status, satisfied),
  };
}
