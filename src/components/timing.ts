import type { ComponentContext, Settings } from './context.ts';

/** The settings that depend on `timing`, under each program's own names. Each pair is [development, production]. */
export const timing = {
  zookeeper: {
    tickTime: [1000, 2000], // sessions last two ticks at least; shorter ones would only cost more heartbeats
    initLimit: [20, 10],
    syncLimit: [3, 5], // ticks until a leader that hangs is replaced; one that is killed is replaced at once
    forceSync: ['no', 'yes'], // a killed process loses nothing; only a power failure could lose data
  },
  /**
   * The same timeouts in shorter ticks: upstream ZooKeeper expires sessions only once a tick, and agents wait for that.
   */
  'zookeeper image': {
    tickTime: [500, 2000],
    initLimit: [40, 10],
    syncLimit: [6, 5],
    maxSessionTimeout: [20_000, 40_000],
    forceSync: ['no', 'yes'],
  },
  'mesos-master': {
    zk_session_timeout: ['2secs', '10secs'], // until another master leads
    allocation_interval: ['100ms', '1secs'], // how often free resources are offered
    agent_ping_timeout: ['2secs', '15secs'], // an agent is unreachable when it has been silent for this time,
    max_agent_ping_timeouts: [3, 5], // this often in a row
  },
  /**
   * How long a newly elected embedded master waits for its agents: as long as for an agent that stops responding later.
   */
  'new master': {
    agentReturnMs: [6000, 600_000],
  },
  'mesos-agent': {
    zk_session_timeout: ['4secs', '10secs'], // only to find the leader; longer than the masters' saves pings
    registration_backoff_factor: ['10ms', '1secs'],
    gc_disk_headroom: [0, 0.1], // a developer's disk is often nearly full; logs of failed tasks are kept nevertheless
  },
  /** Embedded agents and the embedded Marathon run health and readiness checks by the same rule. */
  'embedded checks': {
    extraProbes: ['true', 'false'], // a starting task is probed at least once a second
  },
  marathon: {
    zk_session_timeout: [2000, 10_000], // until another instance leads
    min_revive_offers_interval: [100, 5000], // apps start as soon as offers arrive,
    launch_tokens: [100_000, 100], // and more than 15 a second
    launch_token_refresh_interval: [1000, 30_000],
    max_instances_per_offer: [100, 5],
    decline_offer_duration: [1000, 120_000],
    reconciliation_initial_delay: [2000, 15_000], // when a new leader asks for its tasks
    reconciliation_interval: [60_000, 600_000],
    scale_apps_initial_delay: [2000, 15_000], // when it looks for missing instances
    scale_apps_interval: [30_000, 300_000],
    kill_retry_timeout: [5000, 30_000],
  },
  'mesos-dns': {
    refreshSeconds: [1, 60], // how often it asks the master for tasks
    ttl: [1, 60],
    stateTimeoutSeconds: [10, 300],
    zkDetectionTimeout: [0, 30],
  },
} as const;

/**
 * With `timing: production`, the programs' defaults apply. These settings are given anyway, since they have no default
 * or are always in the program's configuration file.
 */
const alwaysGiven = ['tickTime', 'initLimit', 'syncLimit', 'refreshSeconds', 'ttl'];

/** Selects a program's settings for the cluster's `timing`. */
export function selectTimingSettings(program: keyof typeof timing, { config }: ComponentContext): Settings {
  const isDevelopment = config.timing === 'development';
  return Object.fromEntries(
    Object.entries(timing[program])
      .filter(([name]) => isDevelopment || alwaysGiven.includes(name))
      .map(([name, [development, production]]) => [name, isDevelopment ? development : production]),
  );
}
