import { access, constants, stat, statfs } from 'node:fs/promises';
import { availableParallelism, freemem, loadavg, totalmem } from 'node:os';
import { adaptCommands } from '#support/command-lines';
import { messageOf } from '#support/errors';
import { findNearestExisting } from '#support/files/file-io';
import { openFileView } from '#support/files/file-view';
import { describeNameserverChange } from '#support/net/nameserver-change';
import { loadExeca } from '#support/processes/load-execa';
import { capitalize } from '#support/text/capitalize';
import { describeContention } from '#support/time/cpu-contention';
import { describeIncompatibleNodes, suggestUp } from '../../compatibility/node-programs.ts';
import { applyDefaults } from '../../config/defaults.ts';
import type { ClusterConfig } from '../../config/types.ts';
import { findBindError } from '../../runtime/allocation/free-port.ts';
import { findNameserverChange } from '../../runtime/docker/network/resolvers.ts';
import { canIdentifyPeers } from '../../runtime/process/access.ts';
import { findPrograms } from '../../runtime/process/programs.ts';
import type { ClusterPlan } from '../../topology/types.ts';
import { hasIncompatibleNodes, type OpenCluster } from '../context.ts';
import { type DaemonMismatch, describeMismatch } from '../daemon/mismatch.ts';
import { describeMissingUdp } from '../dns/udp-check.ts';
import { describeFullDisk, findFullDisk, fullDiskHint } from '../state/full-disk.ts';
import { type DoctorCheck, type DoctorFinding, runCheck } from './check.ts';
import type { DockerDoctorInput } from './docker.ts';
import { checkProtections, type ProtectionsInput } from './protections.ts';
import { checkShellProxy } from './proxy.ts';

export interface DoctorInput extends Pick<DockerDoctorInput, 'findDockerNeed'> {
  /** Measures the cluster's trash. It is only called if the disk is full. */
  trashBytes?: () => Promise<number>;
  findDaemonMismatch?: () => Promise<DaemonMismatch | undefined>;
  cluster?: OpenCluster | undefined;
  /** The plan of the user's cluster, if it exists. */
  plan?: ClusterPlan | undefined;
  protections?: ProtectionsInput;
  /** The state folder. */
  root: string;
  env: Readonly<Record<string, string | undefined>>;
  /** Whether registries may be contacted; no other check uses the network. */
  network?: boolean;
  /** The configured images; default: those of an empty configuration. */
  config?: Pick<ClusterConfig, 'components' | 'images' | 'network' | 'runtime'> | undefined;
}

const megabyte = 1024 * 1024;

/** Runs all checks of `doctor`, and never throws: a check that fails to run becomes a warning. */
export async function runChecks(input: DoctorInput): Promise<DoctorCheck[]> {
  const checks: Record<string, () => DoctorFinding | undefined | Promise<DoctorFinding | undefined>> = {
    // With an unsupported version of Node.js, the command ends before it gets here.
    node: () => ({ state: 'ok', title: `Node.js ${process.versions.node}` }),
    state: () => checkStateFolder(input.root),
    disk: () => checkDisk(input),
    memory: checkMemory,
    access: () => checkAccess(input.config),
    load: checkLoad,
    loopback: checkLoopback,
    ...(input.config?.components['mesos-dns'].leftOut
      ? {}
      : { 'dns-port': () => checkDnsPort(input.plan), names: () => checkNames(input.env) }),
    nameservers: () => input.plan && checkNameservers(input.plan),
    proxy: () => checkShellProxy(input),
    zookeeper: () => checkZooKeeper(input.env),
    'cluster-daemon': () => checkClusterDaemon(input),
    'cluster-nodes': () => input.cluster && checkClusterNodes(input.cluster),
  };
  const own = Object.entries(checks).map(([name, check]) => runCheck(name, check));
  const made = await Promise.all([
    ...own,
    input.protections && checkProtections(input.protections),
    runDockerChecks(input),
  ]);
  return made.flat().flatMap((check) => check ?? []);
}

async function runDockerChecks({ env, network = false, config, findDockerNeed }: DoctorInput): Promise<DoctorCheck[]> {
  let checks: DoctorCheck[] = [];
  const failure = await runCheck('docker', async () => {
    const { checkDocker } = await import('./docker.ts');
    checks = await checkDocker({
      env,
      network,
      config: config ?? applyDefaults({}, 'doctor'),
      findDockerNeed,
    });
    return undefined;
  });
  return failure ? [failure] : checks;
}

async function checkClusterDaemon({ findDaemonMismatch }: DoctorInput): Promise<DoctorFinding | undefined> {
  const mismatch = await findDaemonMismatch?.();
  return mismatch && { state: 'warning', ...describeMismatch(mismatch) };
}

async function checkClusterNodes(cluster: OpenCluster): Promise<DoctorFinding | undefined> {
  if (!(await hasIncompatibleNodes(cluster))) return undefined;
  return {
    state: 'warning',
    title: `${describeIncompatibleNodes(cluster.record.name)}, and lack the later fixes for data and security`,
    hint: suggestUp(),
  };
}

async function checkStateFolder(root: string): Promise<DoctorFinding> {
  const folder = findNearestExisting(root);
  try {
    if (!(await stat(folder)).isDirectory()) throw new Error(`${folder} is not a folder`);
    await access(folder, constants.W_OK | constants.X_OK);
    return { state: 'ok', title: `Clusters can keep their data in ${root}` };
  } catch (error) {
    return {
      state: 'failure',
      title: `${root} can't be written: ${messageOf(error)}`,
      hint: 'devcluster keeps clusters there: change the permissions, or set XDG_STATE_HOME to another folder.',
    };
  }
}

async function checkDisk({ root, trashBytes = async () => 0 }: DoctorInput): Promise<DoctorFinding> {
  const full = await findFullDisk(root);
  if (full)
    return {
      state: 'failure',
      title: describeFullDisk(full),
      hint: fullDiskHint({ ...full, trashBytes: await trashBytes() }),
    };
  const { bavail, bsize } = await statfs(findNearestExisting(root));
  const free = Math.round((bavail * bsize) / megabyte);
  if (free >= 500) return { state: 'ok', title: `${free} MB free on the disk` };
  return {
    state: free >= 50 ? 'warning' : 'failure',
    title: `Only ${free} MB free on the disk of ${root}`,
    hint: 'A cluster needs about 50 MB, plus what its apps write.',
  };
}

/** On macOS, `freemem` counts only pages that hold nothing, and the system uses nearly all of them for files. */
async function measureAvailableMemory(): Promise<number> {
  if (process.platform !== 'darwin') return freemem();
  const execa = await loadExeca();
  return readVmStat((await execa('vm_stat')).stdout);
}

/** The memory that macOS can give to programs, from what its vm_stat prints. @internal */
export function readVmStat(text: string): number {
  const numberAfter = (label: string) => Number(new RegExp(`${label}\\D*(\\d+)`).exec(text)?.[1] ?? 0);
  const pages = ['Pages free', 'Pages inactive', 'Pages speculative'].map(numberAfter);
  return numberAfter('page size of') * pages.reduce((sum, count) => sum + count);
}

async function checkMemory(): Promise<DoctorFinding> {
  const available = Math.round((await measureAvailableMemory()) / megabyte);
  const title = `${available} MB of ${Math.round(totalmem() / megabyte)} MB memory free`;
  if (available >= 400) return { state: 'ok', title };
  return { state: 'warning', title, hint: 'A cluster of three nodes needs about 250 MB, plus what its apps use.' };
}

function checkAccess(config: DoctorInput['config']): DoctorFinding {
  if (config?.network.share)
    return {
      state: 'note',
      title: 'Anyone who can reach the ports of the cluster can run commands in it',
      hint: 'Your configuration allows that, by network.share or by an address in network.publish.',
    };
  if (canIdentifyPeers())
    return { state: 'ok', title: 'A new cluster of local processes rejects requests from other users of this machine' };
  return {
    state: 'note',
    title: 'Other users of this machine can run commands as you, through a cluster that runs as local processes',
    hint: "This system doesn't show which user makes a connection. If you share the machine, set network.credentials in devcluster.yml.",
  };
}

function checkLoad(): DoctorFinding {
  const perCore = loadavg()[0]! / availableParallelism();
  const overload = describeContention(perCore);
  if (!overload) return { state: 'ok', title: 'The machine is not overloaded' };
  return {
    state: 'warning',
    title: capitalize(overload),
    hint: 'Clusters work, but slowly; what takes a second may take ten.',
  };
}

async function checkLoopback(): Promise<DoctorFinding> {
  const failure = await findBindError('127.1.2.3', 0, 'tcp');
  if (!failure) return { state: 'ok', title: 'Every node gets a loopback address of its own' };
  return {
    state: 'note',
    title: 'All nodes share the address 127.0.0.1, so each node gets its own range of ports',
    hint: adaptCommands('This system has only one loopback address. `devcluster status` shows the ports.'),
  };
}

async function checkDnsPort(plan: ClusterPlan | undefined): Promise<DoctorFinding> {
  const port = plan?.nodes[0]?.allocation.published.dns.port;
  if (plan) {
    const missingUdp = await describeMissingUdp(plan);
    if (missingUdp) return { state: 'note', ...missingUdp };
    if (port === 53) return { state: 'ok', title: `Mesos-DNS of '${plan.name}' has port 53` };
  }
  const hint =
    "Mesos-DNS is the cluster's name server. Its port only matters to tools that can't query any port but 53.";
  if (plan) return { state: 'note', title: `Mesos-DNS of '${plan.name}' has port ${port}, not 53`, hint };
  const failure = await findBindError('127.1.2.3', 53, 'tcp');
  if (!failure) return { state: 'ok', title: "The cluster's name server, Mesos-DNS, can use the standard port 53" };
  return { state: 'note', title: `As a local process, Mesos-DNS will use a port other than 53 (${failure})`, hint };
}

function checkNameservers(plan: ClusterPlan): DoctorFinding | undefined {
  const change = findNameserverChange(plan);
  const hint = adaptCommands(
    '`devcluster up` takes the new ones. It restarts the nodes and their tasks, and keeps the data.',
  );
  return change && { state: 'warning', title: describeNameserverChange(change), hint };
}

/**
 * Checks, with a trial mount, whether tasks can get the private files through which they resolve the cluster's names.
 */
async function checkNames({ PATH = '' }: DoctorInput['env']): Promise<DoctorFinding> {
  try {
    (await openFileView([{ source: '/dev/null', target: '/etc/hosts' }], PATH)).close();
    return { state: 'ok', title: 'Apps that run as local processes can look up names such as web.marathon.mesos' };
  } catch (error) {
    return {
      state: 'note',
      title: `Apps that run as local processes must query $MESOS_DNS_SERVER for names such as web.marathon.mesos (${messageOf(error)})`,
      hint: adaptCommands(
        "This system can't give apps their own DNS settings. `devcluster resolver install` makes the names work on the whole machine.",
      ),
    };
  }
}

/** Only clusters with the upstream ZooKeeper need an installation, so a missing one is just a note. */
function checkZooKeeper(env: DoctorInput['env']): DoctorFinding {
  try {
    const version = findPrograms([{ component: 'zookeeper' }], undefined, env)?.zookeeper?.version;
    return {
      state: 'note',
      title: `The upstream ZooKeeper ${version} is here; clusters use it when components.zookeeper.engine is 'mesos'`,
    };
  } catch (error) {
    return { state: 'note', title: `${messageOf(error)}; the embedded servers don't need it` };
  }
}
