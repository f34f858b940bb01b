import { useMemo } from 'preact/hooks';
import { createActivityFeed } from '../data/activity.ts';
import { downloadUrl, type Sandbox } from '../data/sandbox.ts';
import { Timeline } from '../parts/timeline.tsx';

interface OutputProps {
  app: string;
  task: string;
  framework: string;
  sandbox: Sandbox;
}

/** The view of an app's output, narrowed to one task. The stream begins near the end, so the whole files can be downloaded. */
export function Output({ app, task, framework, sandbox: { agentId: agent, path } }: OutputProps) {
  const feed = useMemo(() => createActivityFeed({ app, task, agent, framework }), [task]);
  const streams = feed.unreadableSources.value.includes(agent) ? [] : ['stdout', 'stderr'];
  return (
    <Timeline feed={feed} label="Output" source="task">
      {streams.map((stream) => (
        <a key={stream} class="button small" href={downloadUrl(agent, `${path}/${stream}`)} download={stream}>
          Download {stream}
        </a>
      ))}
    </Timeline>
  );
}
