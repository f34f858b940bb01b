import { useMemo } from 'preact/hooks';
import { createActivityFeed } from '../data/activity.ts';
import { Timeline } from '../parts/timeline.tsx';

/** The output of all of an app's tasks, with its deployments and incidents between the lines. */
export function OutputTab({ id }: { id: string }) {
  const feed = useMemo(() => createActivityFeed({ app: id }), [id]);
  return (
    <div class="panel filling">
      <Timeline feed={feed} label="Output" source="task" />
    </div>
  );
}
