import type { LogLine, LogQuery, Runtime } from '../../runtime/types.ts';
import type { ClusterPlan } from '../../topology/types.ts';
import { findParts } from './parts.ts';

/**
 * Reads the logs of a node, a service, a component on all nodes or, by default, all services: in the order of their
 * times or, when following, as lines come.
 * @throws DevclusterError notFound
 */
export async function readServiceLogs(
  runtime: Runtime,
  plan: ClusterPlan,
  part: string | undefined,
  query: LogQuery,
  onLine: (line: LogLine) => void,
): Promise<void> {
  const linesByPart = await Promise.all(
    findParts(plan, part).map(async (each) => {
      const timedLines: { time: number; line: LogLine }[] = [];
      let time = 0;
      for await (const line of runtime.logs(plan, each, query)) {
        // A line without a time stays after the one before it.
        time = line.time ?? time;
        if (query.follow) onLine(line);
        else timedLines.push({ time, line });
      }
      return timedLines;
    }),
  );
  for (const { line } of linesByPart.flat().sort((a, b) => a.time - b.time)) onLine(line);
}
