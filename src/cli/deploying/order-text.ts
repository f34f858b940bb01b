// Says in which order a plan's batches start.

import type { PlannedBatch, PlannedDeployment } from '../../features/deploy/types.ts';

const isChanging = ({ steps }: PlannedBatch): boolean => steps.some(({ action }) => action.kind !== 'keep');
const listJobApps = ({ steps }: PlannedBatch): string[] =>
  steps.filter(({ jobs }) => jobs.length > 0).map(({ id }) => id);

/** Returns a line for each changing batch that waits for others, or none if they all start at once. */
export function describeOrder({ batches, orderFacts }: Pick<PlannedDeployment, 'batches' | 'orderFacts'>): string[] {
  const changing = batches.filter(isChanging);
  if (!orderFacts)
    return changing.length > 1 ? [`In turn: ${changing.map(({ roots }) => roots.join(', ')).join(' → ')}`] : [];
  return batches.flatMap((batch) => {
    const awaited = batch.after.flatMap(({ index, until }) => {
      const other = batches[index]!;
      // Being stored only takes time if that batch waits itself.
      if (until === 'stored') return other.after.length > 0 ? `the start of ${other.roots.join(', ')}` : [];
      if (until === 'up' && isChanging(other)) return other.roots;
      return listJobApps(other).map((id) => `\`prepare\` of ${id}`);
    });
    const jobs = listJobApps(batch).join(', ');
    const earlier = batches
      .slice(0, batches.indexOf(batch))
      .filter(isChanging)
      .flatMap(({ roots }) => roots);
    return [
      ...(awaited.length > 0 && isChanging(batch) ? [`${batch.roots.join(', ')} waits for ${awaited.join(', ')}`] : []),
      ...(jobs && earlier.length > 0 ? [`\`prepare\` of ${jobs}, if it is due, waits for ${earlier.join(', ')}`] : []),
    ];
  });
}
