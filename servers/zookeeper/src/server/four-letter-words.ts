/** The four-letter admin commands and their output. Source: recorded responses of ZooKeeper 3.8.0. */
import { readdirSync } from 'node:fs';
import { hostname, totalmem } from 'node:os';
import { componentTable } from '#protocols/devcluster/components';
import { formatSessionId } from '#protocols/zookeeper/constants';
import { dataProblemPrefix } from '#protocols/zookeeper/four-letter-word';
import { valueOr } from '#support/errors';
import { ownUserName } from '#support/processes/user';
import { formatMembership, type ZooConfig } from '../config.ts';
import { countSyncedFollowers } from '../raft/leader.ts';
import { listDataProblems, type Replica } from '../replica/state.ts';
import type { ClientConnection, ClientPort } from './state.ts';

/** The data for the commands. */
export type AdminContext = Pick<
  ClientPort,
  'config' | 'replica' | 'connections' | 'watches' | 'sessionDeadlines' | 'stats' | 'clock'
>;

type Word = (context: AdminContext) => string;

export const notServingMessage = 'This ZooKeeper instance is not currently serving requests';

/** Commands that work even while the server doesn't serve clients. */
const alwaysAvailable: Record<string, Word> = {
  ruok: () => 'imok',
  envi: () => {
    const lines = Object.entries(describeEnvironment()).map(([key, value]) => `${key}=${value}\n`);
    return `Environment:\n${lines.join('')}`;
  },
  conf: ({ config, replica }) => configurationText(config, replica),
  gtmk: ({ stats }) => String(stats.traceMask),
};

const whenServing: Record<string, Word> = {
  srvr: (context) => formatServerStats(context),
  stat: (context) => {
    let clients = '';
    for (const connection of context.connections) clients += ` ${formatConnection(connection)}\n`;
    return formatServerStats(context, `Clients:\n${clients}\n`);
  },
  mntr: (context) => [...collectMetrics(context)].map(([key, value]) => `${key}\t${value}\n`).join(''),
  isro: () => 'rw',
  cons: ({ connections, replica }) => {
    let text = '';
    for (const connection of connections) text += ` ${formatConnectionDetails(connection, replica)}\n`;
    return `${text}\n`;
  },
  crst: ({ connections }) => {
    for (const { stats } of connections) Object.assign(stats, { received: 0, sent: 0 });
    return 'Connection stats reset.\n';
  },
  srst: ({ stats }) => {
    stats.reset();
    return 'Server stats reset.\n';
  },
  dump: (context) => formatSessionDump(context),
  dirs: ({ replica }) => `datadir_size: ${replica.storage.logBytes}\nlogdir_size: ${replica.storage.logBytes}\n`,
  wchs: ({ watches }) =>
    `${watches.byConnection.size} connections watching ${watches.paths} paths\nTotal watches:${watches.size}\n`,
  wchc: ({ watches }) => {
    let text = '';
    for (const [connection, kinds] of watches.byConnection) {
      text += `${formatSessionId(connection.sessionId)}\n`;
      for (const path of new Set([...kinds.values()].flatMap((paths) => [...paths]))) text += `\t${path}\n`;
    }
    return `${text}\n`;
  },
  wchp: ({ watches }) => {
    const byPath = new Map<string, Set<bigint>>();
    for (const [connection, kinds] of watches.byConnection)
      for (const paths of kinds.values())
        for (const path of paths) {
          byPath.getOrInsert(path, new Set()).add(connection.sessionId);
        }
    let text = '';
    for (const [path, sessions] of byPath)
      text += `${path}\n${[...sessions].map((id) => `\t${formatSessionId(id)}\n`).join('')}`;
    return `${text}\n`;
  },
};

/** This command sets upstream's trace mask, which follows in eight more bytes. Here the mask is only stored. */
const setTraceMask = 'stmk';

/** The length in bytes of the command that begins with these four letters, or undefined if they are no command. */
export function lengthOfWord(text: string): number | undefined {
  if (text === setTraceMask) return 12;
  return Object.hasOwn(alwaysAvailable, text) || Object.hasOwn(whenServing, text) ? 4 : undefined;
}

/**
 * Runs a four-letter command, and returns its output.
 * @param command all bytes of the command
 */
export function runFourLetterWord(command: Buffer, context: AdminContext): string {
  const word = command.toString('latin1', 0, 4);
  const whitelist = context.config.fourLetterWords;
  if (whitelist !== 'all' && !whitelist.has(word))
    return `${word} is not executed because it is not in the whitelist.\n`;
  if (word === setTraceMask) context.stats.traceMask = command.readBigInt64BE(4);
  // `stmk` responds like `gtmk`, with the mask.
  const runAlwaysAvailable = alwaysAvailable[word === setTraceMask ? 'gtmk' : word];
  if (runAlwaysAvailable) return runAlwaysAvailable(context);
  return context.replica.serving ? whenServing[word]!(context) : `${notServingMessage}\n${formatDataProblems(context)}`;
}

export const versionText = `${componentTable.zookeeper.version}-devcluster, built on 2022-02-25 08:49 UTC`;

export function getServerMode({ config, replica }: AdminContext): 'standalone' | 'leader' | 'follower' {
  if (config.standalone) return 'standalone';
  return replica.raft.role === 'leader' ? 'leader' : 'follower';
}

function formatServerStats(context: AdminContext, clients = ''): string {
  const { stats, connections, replica } = context;
  const average = Number(stats.averageLatency.toFixed(4));
  const proposals = getServerMode(context) === 'leader' ? 'Proposal sizes last/min/max: -1/-1/-1\n' : '';
  return (
    `Zookeeper version: ${versionText}\n${clients}` +
    `Latency min/avg/max: ${stats.minLatency}/${Number.isInteger(average) ? average.toFixed(1) : average}/${stats.maxLatency}\n` +
    `Received: ${stats.counters.received}\nSent: ${stats.counters.sent}\nConnections: ${connections.size}\n` +
    `Outstanding: ${outstandingRequests(context)}\nZxid: 0x${replica.machine.lastZxid.toString(16)}\nMode: ${getServerMode(context)}\n` +
    `${proposals}Node count: ${nodeCount(replica)}\n${formatDataProblems(context)}`
  );
}

/** Upstream has no such lines. Here they only appear if something is wrong with the data. */
function formatDataProblems({ replica }: AdminContext): string {
  return listDataProblems(replica)
    .map((problem) => `${dataProblemPrefix}${problem.replaceAll('\n', ' ')}\n`)
    .join('');
}

/** Upstream counts the root twice. */
export function nodeCount(replica: Replica): number {
  return replica.machine.state.tree.nodes.size + 1;
}

export function outstandingRequests({ connections }: AdminContext): number {
  let requests = 0;
  for (const { pending } of connections) requests += pending.length;
  return requests;
}

/** The values of `mntr`, in its order. */
export function collectMetrics(context: AdminContext): Map<string, string | number> {
  const { stats, connections, watches, replica } = context;
  const { tree, sessions } = replica.machine.state;
  let ephemerals = 0;
  for (const session of sessions.values()) ephemerals += session.ephemerals.size;
  const values = new Map<string, string | number>([
    ['zk_version', versionText],
    ['zk_server_state', getServerMode(context)],
    ['zk_ephemerals_count', ephemerals],
    ['zk_num_alive_connections', connections.size],
    ['zk_avg_latency', Number(stats.averageLatency.toFixed(4))],
    ['zk_outstanding_requests', outstandingRequests(context)],
    ['zk_znode_count', nodeCount(replica)],
    ['zk_global_sessions', sessions.size],
    ['zk_local_sessions', 0],
    ['zk_packets_sent', stats.counters.sent],
    ['zk_packets_received', stats.counters.received],
    ['zk_watch_count', watches.size],
    ['zk_min_latency', stats.minLatency],
    ['zk_max_latency', stats.maxLatency],
    ['zk_approximate_data_size', tree.dataSize],
    ['zk_open_file_descriptor_count', openFiles()],
    ['zk_uptime', Math.round(replica.runningClock.now())],
  ]);
  if (getServerMode(context) === 'leader') {
    const syncedFollowers = countSyncedFollowers(replica.raft);
    values.set('zk_learners', syncedFollowers);
    values.set('zk_synced_followers', syncedFollowers);
    values.set('zk_synced_non_voting_followers', 0);
    values.set('zk_synced_observers', 0);
    values.set('zk_pending_syncs', 0);
    values.set('zk_leader_uptime', Math.round(replica.runningClock.now()));
  }
  if (!context.config.standalone) {
    values.set('zk_quorum_size', context.config.peers.length);
    values.set('zk_peer_state', getServerMode(context) === 'leader' ? 'leading - broadcast' : 'following - broadcast');
  }
  return values;
}

function openFiles(): number {
  return valueOr(() => readdirSync('/proc/self/fd').length, -1);
}

function formatConnection({ remote, remotePort, pending, stats, phase }: ClientConnection): string {
  return `/${remote}:${remotePort}[${phase === 'established' ? 1 : 0}](queued=${pending.length},recved=${stats.received},sent=${stats.sent})`;
}

function formatConnectionDetails(connection: ClientConnection, { runningClock }: Replica): string {
  const text = formatConnection(connection);
  if (connection.phase !== 'established') return text;
  const { stats, sessionId, timeoutMs, openedAt } = connection;
  const ageMs = Math.round(runningClock.now() - openedAt);
  return (
    `${text.slice(0, -1)},sid=${formatSessionId(sessionId)},lop=${stats.lastOp},est=${Date.now() - ageMs},to=${timeoutMs},` +
    `lcxid=0x${stats.lastXid.toString(16)},lzxid=0x${stats.lastZxid.toString(16)},lresp=0,llat=0,minlat=0,avglat=0,maxlat=0)`
  );
}

export function describeEnvironment(): Record<string, string> {
  return {
    'zookeeper.version': versionText,
    'host.name': hostname(),
    'java.version': '<NA>',
    'java.vendor': 'devcluster',
    'java.home': '<NA>',
    'node.version': process.version,
    'os.name': process.platform,
    'os.arch': process.arch,
    'user.name': ownUserName(),
    'user.dir': process.cwd(),
    'os.memory.total': `${Math.round(totalmem() / (1 << 20))}MB`,
  };
}

export function describeConfiguration(config: ZooConfig, replica: Replica): Record<string, string | number> {
  const lines: Record<string, string | number> = {
    clientPort: config.clientPort ?? -1,
    secureClientPort: -1,
    dataDir: config.dataDir,
    dataDirSize: replica.storage.logBytes,
    dataLogDir: config.dataLogDir,
    dataLogSize: replica.storage.logBytes,
    tickTime: config.tickTime,
    maxClientCnxns: config.maxClientConnections,
    minSessionTimeout: config.minSessionTimeout,
    maxSessionTimeout: config.maxSessionTimeout,
    clientPortListenBacklog: -1,
    serverId: config.id,
  };
  if (!config.standalone) {
    const self = config.peers.find((peer) => peer.id === config.id)!;
    Object.assign(lines, {
      initLimit: config.initLimit,
      syncLimit: config.syncLimit,
      electionAlg: 3,
      electionPort: self.electionPort,
      quorumPort: self.quorumPort,
      peerType: 0,
    });
  }
  return lines;
}

function configurationText(config: ZooConfig, replica: Replica): string {
  const text = Object.entries(describeConfiguration(config, replica))
    .map(([key, value]) => `${key}=${value}\n`)
    .join('');
  return config.standalone ? text : `${text}membership: \n${formatMembership(config)}`;
}

function formatSessionDump({ replica, sessionDeadlines, connections, clock }: AdminContext): string {
  const { sessions } = replica.machine.state;
  let text = `SessionTracker dump:\nSession Sets (${sessionDeadlines.size})/(${sessions.size}):\n`;
  for (const [id, deadline] of sessionDeadlines.deadlines)
    text += `1 expire at ${new Date(clock.now() + deadline - replica.runningClock.now()).toUTCString()}:\n\t${formatSessionId(id)}\n`;
  const owners = [...sessions.values()].filter((session) => session.ephemerals.size > 0);
  text += `ephemeral nodes dump:\nSessions with Ephemerals (${owners.length}):\n`;
  for (const session of owners)
    text += `${formatSessionId(session.id)}:\n${[...session.ephemerals].map((path) => `\t${path}\n`).join('')}`;
  text += `Connections dump:\nConnections Sets (1)/(${connections.size}):\n${connections.size} connections:\n`;
  for (const connection of connections)
    text += `\tip: /${connection.remote}:${connection.remotePort} sessionId: ${formatSessionId(connection.sessionId)}\n`;
  return text;
}
