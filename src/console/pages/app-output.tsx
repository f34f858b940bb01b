import { sandboxOf } from '../data/sandbox.ts';
import { apps, frameworkId, pods } from '../data/store.ts';
import { useAllOutput } from '../data/task-output.ts';
import { allLines } from '../model/log-lines.ts';
import { listTaskRows } from '../model/tasks.ts';
import { LogView } from '../parts/log-view.tsx';

/** The output of all instances in one stream. */
export function OutputTab({ id }: { id: string }) {
  const [app, pod] = [apps.value.get(id), pods.value.get(id)];
  const framework = frameworkId.value;
  const tasks = listTaskRows(app, pod);
  const sources = tasks.flatMap(({ id: task, name, agentId, executorId, folder, live }) =>
    agentId === undefined || framework === undefined
      ? []
      : [
          {
            id: task,
            name: name.replace(/, .*/, ''),
            live,
            sandbox: sandboxOf(agentId, framework, executorId, folder),
          },
        ],
  );
  const { log, isLoaded } = useAllOutput(sources);
  const emptyText = sources.length === 0 ? 'No instance runs.' : 'They have written nothing yet.';
  return (
    <section class="panel filling" aria-label="Output of all instances">
      <LogView
        lines={allLines(log)}
        label="Output of all instances"
        empty={isLoaded || sources.length === 0 ? emptyText : undefined}
      />
    </section>
  );
}
