import { spawn } from 'node:child_process';
import { lookup } from 'node:dns/promises';
import { readApp } from '../../apps/find-pod.ts';
import type { AppTarget } from '../../apps/targets.ts';
import { authorization } from '../../clients/http.ts';
import { describe } from '../../cluster/status.ts';
import { publishedAddress } from '../../components/context.ts';
import { targetEndpoint } from '../../operations/destination.ts';
import { componentsIn } from '../../plan/services.ts';
import { taskHost } from '../../plan/task-address.ts';
import { pages } from '../../protocols/components.ts';
import { startStandaloneConsole } from '../../runtime/process/standalone-console.ts';
import { DevclusterError, messageOf } from '../../support/errors.ts';
import type { Context } from '../commands.ts';
import { chosenTarget } from '../deploying/destination.ts';
import { type CliCluster, openCluster } from '../open-cluster.ts';

/** `open [APP|marathon|mesos]`: prints the address and opens it in the browser. */
export async function run(context: Context<'open'>): Promise<void> {
  const target = await chosenTarget(context);
  if (target) return serveTarget(context, target);
  const cluster = await openCluster(context);
  const own = pages.filter((name) => cluster.plan.endpoints[name]?.length > 0);
  // The console, if there is one.
  const page = context.arguments.page ?? own.at(-1);
  if (page === undefined)
    throw new DevclusterError('notFound', 'NO_PAGES', `The cluster '${cluster.plan.name}' has no web pages`, {
      hint: `It has ${componentsIn(cluster.plan).join(', ')} only.`,
    });
  await show(context, await addressOf(cluster, page, isForPeople(context)));
}

/** Scripts only need the address. */
const isForPeople = ({ output }: Context<'open'>) => process.stdout.isTTY && !output.json;

interface Address {
  url: string;
  /** An app's address for browsers, which stays the same when its instances are replaced. */
  named?: string;
}

async function show(context: Context<'open'>, address: Address): Promise<void> {
  context.output.result(address, address.url);
  if (isForPeople(context)) await openInBrowser(address.url);
}

interface Listener {
  host: string;
  port: number;
  isPod: boolean;
}

async function addressOf(cluster: CliCluster, page: string, inBrowser: boolean): Promise<Address> {
  const endpoint = pages.find((name) => name === page);
  if (endpoint) {
    const { endpoints } = await describe(cluster.record, cluster.runtime);
    const url = endpoints?.[endpoint];
    if (url) return { url };
  }
  const id = `/${page.split('/').filter(Boolean).join('/')}`;
  const found = await listenerOf(cluster, id);
  if (!found)
    throw new DevclusterError('notFound', 'NO_ADDRESS', `${id} has no running task with a port`, {
      hint: 'See `devcluster apps --tasks`.',
    });
  const direct = `http://${taskHost(cluster.plan, found.host)}:${found.port}`;
  // Only apps have names there.
  const end = found.isPod ? undefined : await appsAt(cluster);
  if (!end) return { url: direct };
  const name = [...id.split('/').slice(1).reverse(), end.name].join('.');
  const named = `http://${name}:${end.port}/`;
  // Safari asks the system, like other programs; other browsers know all names that end in .localhost.
  const isKnown = (inBrowser && process.platform !== 'darwin') || (await isKnownHere(name));
  return { url: isKnown ? named : direct, named };
}

/** Where the first running task with a port or, for a pod, container listens. @throws DevclusterError notFound */
async function listenerOf({ marathon }: CliCluster, id: string): Promise<Listener | undefined> {
  const pod = (await marathon.pods()).find((each) => each.id === id);
  const addresses = pod
    ? pod.instances.flatMap(({ agentHostname: host, containers }) =>
        containers
          .filter(({ status }) => status === 'TASK_RUNNING')
          .flatMap(({ endpoints }) => endpoints.map(({ allocatedHostPort: port }) => ({ host, port, isPod: true }))),
      )
    : ((await readApp(marathon, id)).tasks ?? [])
        .filter(({ state }) => state === 'TASK_RUNNING')
        .map(({ host, ports: [port] }) => ({ host, port, isPod: false }));
  return addresses.find((each): each is Listener => Boolean(each.host && each.port));
}

/** Not every system knows names that end in .localhost; macOS does since version 26. */
function isKnownHere(name: string): Promise<boolean> {
  return lookup(name).then(
    ({ address }) => address === '127.0.0.1',
    () => false,
  );
}

/** The end of apps' host names, and their port, if the console answers. */
async function appsAt({ plan, record, runtime }: CliCluster): Promise<{ name: string; port: number } | undefined> {
  const { endpoints } = await describe(record, runtime);
  const node = plan.nodes.find(({ site }) => publishedAddress(site, 'console') === endpoints?.console);
  const at = node?.site.published['console-apps'];
  return at?.host === '127.0.0.1' ? { name: `${plan.name}.localhost`, port: at.port } : undefined;
}

/** Makes a target's Marathon and Mesos available on this machine, for as long as this command runs. */
async function serveTarget(context: Context<'open'>, target: AppTarget & { name: string }): Promise<void> {
  if (context.arguments.page !== undefined)
    throw new DevclusterError('usage', 'USAGE', 'For a target, only the console can be opened', {
      hint: 'Leave out the page.',
    });
  const { urls, credentials, ca, proxy } = await targetEndpoint(context, target);
  const { Authorization } = authorization(credentials);
  const { url, ended } = await startStandaloneConsole(target.name, (url) => ({
    cluster: {
      name: target.name,
      target: target.url,
      nodes: [],
      consoles: [url],
      faults: 'Only the nodes of your own clusters can be killed, paused or cut off.',
    },
    marathon: urls,
    mesos: [],
    ...(Authorization === undefined ? {} : { authorization: Authorization }),
    ...(ca === undefined ? {} : { ca }),
    proxy,
  }));
  context.progress.note(`showing ${target.url} until Ctrl-C`);
  // The address is still useful if there is no browser here.
  await show(context, { url }).catch((error: unknown) => context.progress.warn(messageOf(error)));
  throw new DevclusterError('unexpected', 'CONSOLE_FAILED', `The console has stopped: ${await ended}`);
}

function openInBrowser(url: string): Promise<void> {
  const program = process.platform === 'darwin' ? 'open' : 'xdg-open';
  return new Promise((resolve, reject) => {
    const child = spawn(program, [url], { stdio: 'ignore', detached: true });
    child.once('error', () =>
      reject(
        new DevclusterError('missing', 'NO_BROWSER', `There is no '${program}' to open ${url} with`, {
          hint: 'Open the address yourself.',
        }),
      ),
    );
    child.once('spawn', () => {
      child.unref();
      resolve();
    });
  });
}
