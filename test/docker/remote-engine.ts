// A Docker daemon on another machine, as a CI service is. The machines are network namespaces with a bridge between them,
// so nothing changes in this machine's own network.
import { type ChildProcess, execFileSync } from 'node:child_process';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { holdNetwork, startOwnEngine } from './own-engine.ts';
import { createTestEngine, type TestEngine } from './test-engine.ts';

/** The daemon's machine has this name on the other machines, and in its certificate. */
export const engineHost = { name: 'docker', address: '192.0.2.1', port: 2376 } as const;

export interface Machine {
  address: string;
  /** A process in the machine's network. */
  pid: number;
  /** The prefix for commands that should run on the machine. */
  prefix: readonly string[];
}

export interface RemoteEngine {
  /** Reaches the daemon by its socket, which only the tests use. */
  api: TestEngine;
  /** The variables of a job that may use the daemon. Each machine has its own folder at the path of XDG_STATE_HOME. */
  jobVariables: Record<string, string>;
  /** A process in the network of the daemon's machine. */
  pid: number;
  addMachine(): Promise<Machine>;
  close(): Promise<void>;
}

/** Containers mount a remote daemon's socket from the usual path, so the daemon gets a /run of its own. */
const withOwnRunFolder = ['unshare', '--mount', 'sh', '-c', 'mount -t tmpfs tmpfs /run && exec "$@"', 'sh'];

/** If the tests run in a container, its mount of /etc/hostname would give all machines the identity of that container. */
const machineMounts = `umount /etc/hostname 2>/dev/null
  mount --bind "$1" /etc/hosts && mount --bind "$2" "$3" && shift 3 && exec "$@"`;

/**
 * A bridge without a MAC address of its own takes the lowest one of its ports. A new machine could then change it, and
 * cut off the others until their ARP caches expire.
 */
const bridgeMacAddress = '02:00:00:00:00:01';

export async function startRemoteEngine(): Promise<RemoteEngine> {
  const folder = await mkdtemp(join(tmpdir(), 'devcluster-remote-'));
  const [hostsFile, stateHome] = [join(folder, 'hosts'), join(folder, 'state')];
  await writeFile(hostsFile, `127.0.0.1 localhost\n${engineHost.address} ${engineHost.name}\n`);
  await mkdir(stateHome);
  createCertificates(folder);
  const engine = await startOwnEngine({
    wrapper: withOwnRunFolder,
    flags: [
      ...['--host=unix:///var/run/docker.sock', `--host=tcp://${engineHost.address}:${engineHost.port}`, '--tlsverify'],
      ...[`--tlscacert=${folder}/ca.pem`, `--tlscert=${folder}/daemon.pem`, `--tlskey=${folder}/daemon-key.pem`],
    ],
  });
  const keepers: ChildProcess[] = [];
  const close = async () => {
    await engine.close();
    for (const keeper of keepers) keeper.kill();
    await rm(folder, { recursive: true, force: true });
  };
  try {
    configureNetwork(
      engine.prefix,
      `link add lan address ${bridgeMacAddress} up type bridge`,
      `address add ${engineHost.address}/24 dev lan`,
    );
    enableForwarding(engine.prefix);
    await engine.start();
  } catch (error) {
    await close();
    throw error;
  }
  return {
    api: createTestEngine(engine.socketPath),
    jobVariables: {
      DOCKER_HOST: `tcp://${engineHost.name}:${engineHost.port}`,
      DOCKER_TLS_VERIFY: '1',
      DOCKER_CERT_PATH: folder,
      XDG_STATE_HOME: stateHome,
    },
    pid: engine.networkPid,
    async addMachine() {
      const { keeper, prefix } = await holdNetwork();
      const number = keepers.push(keeper) + 1;
      const [address, ownState] = [`192.0.2.${number}`, join(folder, `state-${number}`)];
      await mkdir(ownState);
      configureNetwork(engine.prefix, `link add lan${number} up master lan type veth peer eth0 netns ${keeper.pid}`);
      configureNetwork(prefix, 'link set eth0 up', `address add ${address}/24 dev eth0`);
      const mounts = ['unshare', '--mount', 'sh', '-c', machineMounts, 'sh', hostsFile, ownState, stateHome];
      return { address, pid: keeper.pid!, prefix: [...prefix, ...mounts] };
    },
    close,
  };
}

/** Runs commands of `ip` in a network. */
function configureNetwork([program, ...args]: readonly string[], ...commands: string[]): void {
  execFileSync(program!, [...args, 'ip', '-batch', '-'], { input: `${commands.join('\n')}\n` });
}

/** A daemon that has to enable forwarding itself also drops all forwarded packets, including those between the machines. */
function enableForwarding([program, ...args]: readonly string[]): void {
  execFileSync(program!, [...args, 'sh', '-c', 'echo 1 >/proc/sys/net/ipv4/ip_forward']);
}

/** Writes an authority, and certificates of the daemon and of its clients. Docker prescribes the clients' file names. */
function createCertificates(folder: string): void {
  const issue = (name: string, certificate: string, key: string, ...options: string[]) => {
    const newKey = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-noenc', '-keyout', key];
    const args = ['req', '-x509', '-subj', `/CN=${name}`, '-out', certificate, ...newKey, ...options];
    execFileSync('openssl', args, { cwd: folder, stdio: 'pipe' });
  };
  const signed = ['-CA', 'ca.pem', '-CAkey', 'ca-key.pem'];
  issue('authority', 'ca.pem', 'ca-key.pem');
  issue('daemon', 'daemon.pem', 'daemon-key.pem', ...signed, '-addext', `subjectAltName=DNS:${engineHost.name}`);
  issue('client', 'cert.pem', 'key.pem', ...signed);
}
