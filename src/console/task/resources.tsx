import { findCurrentUsage } from '../data/usage.ts';
import { formatCpus, formatMemory } from '../model/format.ts';
import type { TaskRow } from '../model/tasks.ts';
import { chartPoints, cpusUsed } from '../model/usage.ts';
import { now } from '../parts/time.tsx';

/** A task's use of resources since the page began to sample it, relative to its limits. */
export function Resources({ task }: { task: TaskRow }) {
  if (!task.live) return <p class="empty">It has ended, and uses nothing any more.</p>;
  const taskUsage = findCurrentUsage(task, now.value);
  if (!taskUsage) return <p class="empty">Waiting for figures from its node…</p>;
  const { samples, cpus, memory } = taskUsage;
  const used = cpusUsed(samples);
  return (
    <div class="content-scroll padded charts">
      <p class="soft">
        The charts begin when you open this app’s tasks.
        {task.cpus === undefined && ' The CPU limit includes the executor’s share, usually 0.1 cpu.'}
      </p>
      <Chart title="CPU" values={used} limit={task.cpus ?? cpus} format={(value) => `${formatCpus(value)} cpu`} />
      <Chart
        title="Memory"
        values={samples.map((each) => each.memory)}
        limit={task.mem === undefined ? memory : task.mem * 2 ** 20}
        format={(bytes) => formatMemory(bytes / 2 ** 20)}
      />
    </div>
  );
}

interface ChartProps {
  title: string;
  values: readonly number[];
  /** What the definition requests; 0: unknown. */
  limit: number;
  format(value: number): string;
}

const [width, height] = [600, 90];

function Chart({ title, values, limit, format }: ChartProps) {
  const chartTop = Math.max(limit, ...values, 0.001) * 1.1;
  const line = chartPoints(values.length === 1 ? [...values, ...values] : values, chartTop, width, height);
  const last = format(values.at(-1) ?? 0);
  const limitAt = height - (limit / chartTop) * height;
  const isOver = limit > 0 && title === 'Memory' && (values.at(-1) ?? 0) > limit;
  return (
    <figure>
      <figcaption class="line">
        <h3>{title}</h3>
        <strong class={isOver ? 'over' : ''}>{last}</strong>
        {limit > 0 && <span class="soft">of {format(limit)}</span>}
        {isOver && <span class="over">More than its definition has: nodes that limit memory end tasks for this.</span>}
      </figcaption>
      <svg viewBox={`0 0 ${width} ${height}`} preserveAspectRatio="none" role="img" aria-label={`${title}: ${last}`}>
        {limit > 0 && <line class="limit" x1="0" x2={width} y1={limitAt} y2={limitAt} />}
        <polygon points={`0,${height} ${line} ${width},${height}`} />
        <polyline points={line} />
      </svg>
    </figure>
  );
}
