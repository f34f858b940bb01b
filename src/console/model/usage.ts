/** An entry of an agent's `/monitor/statistics`. */
export interface ContainerStatistics {
  readonly executor_id: string;
  readonly statistics: {
    /** Seconds since 1970. On cgroup v2, clusterd leaves it out for Docker's containers. */
    readonly timestamp?: number;
    readonly cpus_user_time_secs?: number;
    readonly cpus_system_time_secs?: number;
    readonly cpus_limit?: number;
    readonly cpus_soft_limit?: number;
    readonly mem_rss_bytes?: number;
    readonly mem_total_bytes?: number;
    readonly mem_limit_bytes?: number;
    readonly mem_soft_limit_bytes?: number;
  };
}

export interface UsageSample {
  /** Seconds since 1970. */
  readonly at: number;
  /** Seconds of CPU since the task's start. */
  readonly cpuSeconds: number;
  readonly memory: number;
}

export function sampleOf({ statistics: all }: ContainerStatistics, now = Date.now()): UsageSample {
  return {
    at: all.timestamp ?? now / 1000,
    cpuSeconds: (all.cpus_user_time_secs ?? 0) + (all.cpus_system_time_secs ?? 0),
    memory: all.mem_rss_bytes ?? all.mem_total_bytes ?? 0,
  };
}

/** The CPUs used between each two consecutive samples. */
export function cpusUsed(samples: readonly UsageSample[]): number[] {
  return samples.slice(1).map(({ at, cpuSeconds }, i) => {
    const before = samples[i] as UsageSample;
    return Math.max(0, (cpuSeconds - before.cpuSeconds) / Math.max(0.001, at - before.at));
  });
}

/** The values as points of an SVG polyline of that size; `most` is the top of the chart. */
export function chartPoints(values: readonly number[], most: number, width: number, height: number): string {
  const step = width / Math.max(1, values.length - 1);
  return values
    .map((value, i) => `${(i * step).toFixed(1)},${(height - (Math.min(value, most) / most) * height).toFixed(1)}`)
    .join(' ');
}
