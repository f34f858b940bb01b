/**
 * The admin server, which serves the admin commands as JSON over HTTP. Source: recorded responses of ZooKeeper 3.8.0.
 */
import { createHttpServer, type HttpServer } from '#support/http/server';
import type { Logger } from '#support/logging/logger';
import {
  type AdminContext,
  collectMetrics,
  describeConfiguration,
  describeEnvironment,
  getServerMode,
  nodeCount,
  notServingMessage,
  outstandingRequests,
  versionText,
} from './four-letter-words.ts';
import type { ClientConnection } from './state.ts';

type Command = (context: AdminContext, query: URLSearchParams) => Record<string, unknown>;

interface AdminCommand {
  names: readonly [string, ...string[]];
  /** Whether the command works even while the server doesn't serve clients. */
  always?: boolean;
  run: Command;
}

const commands: readonly AdminCommand[] = [
  {
    names: ['configuration', 'conf', 'config'],
    always: true,
    run: ({ config, replica }) => describeConfiguration(config, replica),
  },
  {
    names: ['connection_stat_reset', 'crst'],
    run: ({ connections }) => {
      for (const { stats } of connections) Object.assign(stats, { received: 0, sent: 0 });
      return {};
    },
  },
  {
    names: ['connections', 'cons'],
    run: ({ connections }) => ({ connections: [...connections].map(describeConnection), secure_connections: [] }),
  },
  {
    names: ['dirs'],
    run: ({ replica }) => ({ datadir_size: replica.storage.logBytes, logdir_size: replica.storage.logBytes }),
  },
  { names: ['environment', 'env', 'envi'], always: true, run: () => describeEnvironment() },
  { names: ['get_trace_mask', 'gtmk'], always: true, run: ({ stats }) => ({ tracemask: Number(stats.traceMask) }) },
  { names: ['is_read_only', 'isro'], run: () => ({ read_only: false }) },
  {
    names: ['leader', 'lead'],
    run: ({ config, replica }) => {
      const { leader } = replica.raft;
      const peer = config.peers.find(({ id }) => id === leader);
      return { is_leader: replica.raft.role === 'leader', leader_id: leader ?? -1, leader_ip: peer?.host ?? '' };
    },
  },
  {
    names: ['monitor', 'mntr'],
    run: (context) =>
      Object.fromEntries([...collectMetrics(context)].map(([key, value]) => [key.replace(/^zk_/, ''), value])),
  },
  { names: ['ruok'], always: true, run: () => ({}) },
  { names: ['server_stats', 'srvr'], run: serverStats },
  {
    names: ['set_trace_mask', 'stmk'],
    always: true,
    run: ({ stats }, query) => {
      const mask = query.get('traceMask') ?? '';
      if (!/^-?\d{1,15}$/.test(mask)) return { error: 'setTraceMask requires long traceMask argument' };
      stats.traceMask = BigInt(mask);
      return { tracemask: Number(mask) };
    },
  },
  {
    names: ['stat_reset', 'srst'],
    run: ({ stats }) => {
      stats.reset();
      return {};
    },
  },
  {
    names: ['stats', 'stat'],
    run: (context) => ({
      ...serverStats(context),
      connections: [...context.connections].map(describeConnection),
      secure_connections: [],
    }),
  },
  {
    names: ['watch_summary', 'wchs'],
    run: ({ watches }) => ({
      num_connections: watches.byConnection.size,
      num_paths: watches.paths,
      num_total_watches: watches.size,
    }),
  },
];

function serverStats(context: AdminContext): Record<string, unknown> {
  const { stats, replica, connections } = context;
  const responseBufferSizes = { last_buffer_size: -1, min_buffer_size: -1, max_buffer_size: -1 };
  return {
    version: versionText,
    read_only: false,
    server_stats: {
      packets_sent: stats.counters.sent,
      packets_received: stats.counters.received,
      fsync_threshold_exceed_count: 0,
      client_response_stats: responseBufferSizes,
      data_dir_size: replica.storage.logBytes,
      log_dir_size: replica.storage.logBytes,
      provider_null: false,
      server_state: getServerMode(context),
      last_processed_zxid: replica.machine.lastZxid,
      outstanding_requests: outstandingRequests(context),
      avg_latency: stats.averageLatency,
      max_latency: stats.maxLatency,
      min_latency: stats.minLatency,
      num_alive_client_connections: connections.size,
      uptime: Math.round(replica.runningClock.now()),
    },
    client_response: responseBufferSizes,
    node_count: nodeCount(replica),
  };
}

function describeConnection({ remote, remotePort, pending, stats }: ClientConnection) {
  return {
    remote_socket_address: `${remote}:${remotePort}`,
    outstanding_requests: pending.length,
    packets_received: stats.received,
    packets_sent: stats.sent,
  };
}

export function createAdminServer(context: AdminContext, log: Logger): HttpServer {
  const base = context.config.admin.commandPath;
  const json = (value: Record<string, unknown>) => ({
    status: 200,
    headers: { 'content-type': 'application/json' },
    body: `${JSON.stringify(value, undefined, 2)}\n`,
  });
  return createHttpServer({
    log,
    allowedHosts: { names: [] },
    gzipFrom: 0,
    routes: [
      {
        method: 'GET',
        path: new RegExp(`^${RegExp.escape(base)}/?$`),
        handler: () => ({
          status: 200,
          headers: { 'content-type': 'text/html' },
          body: commands.map(({ names: [name] }) => `<a href="${base}/${name}">${name}</a>\n<br/>\n`).join(''),
        }),
      },
      {
        method: 'GET',
        path: new RegExp(`^${RegExp.escape(base)}/(?<name>[^/]+)$`),
        handler: ({ params, query }) => {
          const name = params.name!;
          const command = commands.find(({ names }) => names.includes(name));
          if (!command) return json({ command: name, error: `Unknown command: ${name}` });
          if (!command.always && !context.replica.serving)
            return json({ command: command.names[0], error: notServingMessage });
          const result = command.run(context, query);
          return json({ ...result, command: command.names[0], error: result.error ?? null });
        },
      },
    ],
  });
}
