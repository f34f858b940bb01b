import { useState } from 'preact/hooks';
import type { AppInfo, EnvValue, Task } from '#protocols/marathon/types';
import { maskSecrets } from '#support/secrets/mask';
import { maskCheck } from '../../features/definitions/masked-values.ts';
import { findNodeName } from '../data/addresses.ts';
import { formatDate, formatState } from '../model/format.ts';
import type { TaskRow } from '../model/tasks.ts';
import { Breakable } from '../parts/breakable.tsx';
import { DescriptionList } from '../parts/description-list.tsx';

/** The environment of a task: the definition's variables, and those that Marathon adds. */
export function Environment({ env, task }: { env: Readonly<Record<string, EnvValue>>; task: TaskRow }) {
  const marathonVariables: [string, string][] = [
    ...(task.host === undefined ? [] : [['HOST', task.host] as [string, string]]),
    ...task.ports.map((port, i): [string, string] => [`PORT${i}`, String(port)]),
    ['MESOS_TASK_ID', task.id],
  ];
  return (
    <div class="content-scroll padded">
      <h3>From its definition</h3>
      {Object.keys(env).length === 0 ? (
        <p class="soft">
          Nothing. Variables in <code>env</code> of the definition appear here.
        </p>
      ) : (
        <DescriptionList
          kind="mono"
          entries={Object.entries(env).map(([name, value]) => [name, <Value key={name} name={name} value={value} />])}
        />
      )}
      <h3>From Marathon, among others</h3>
      <DescriptionList kind="mono" entries={marathonVariables} />
    </div>
  );
}

/** A value that looks like a secret is hidden until it is clicked, since others may see the screen. */
function Value({ name, value }: { name: string; value: EnvValue }) {
  const [isRevealed, setRevealed] = useState(false);
  if (typeof value !== 'string') return <>the secret {value.secret}</>;
  if (isRevealed || maskSecrets({ name, value }).value === value) return <Breakable>{value}</Breakable>;
  return (
    <button type="button" class="link" onClick={() => setRevealed(true)}>
      Show<span class="unseen"> {name}</span>
    </button>
  );
}

function classOfHealth(result: Task['healthCheckResults'][number] | undefined): string {
  if (result?.alive) return 'condition good';
  return result?.lastFailure ? 'condition bad' : 'soft';
}

export function Details({ row, task, app }: { row: TaskRow; task: Task | undefined; app: AppInfo | undefined }) {
  const entries: [string, string | undefined][] = [
    ['State', formatState(row.state)],
    ['Task', row.id],
    ['Node', findNodeName(row.host ?? '', row.agentId)],
    ['Agent', row.agentId],
    ['Addresses', task?.ipAddresses.map(({ ipAddress }) => ipAddress).join(', ')],
    ['Ports', row.ports.join(', ') || undefined],
    ['Started', row.startedAt === undefined ? undefined : formatDate(row.startedAt)],
    ['Ended', row.endedAt === undefined ? undefined : formatDate(row.endedAt)],
    ['Version', task?.version],
  ];
  return (
    <div class="content-scroll padded">
      <DescriptionList entries={entries.filter(([, value]) => value)} />
      {(app?.healthChecks ?? []).map((check, i) => {
        const result = task?.healthCheckResults[i];
        return (
          <section key={JSON.stringify(check)}>
            <h3>
              Health check: {check.protocol} {app && maskCheck(check.command?.value ?? check.path ?? '', app)}
            </h3>
            <p class={classOfHealth(result)}>
              {result?.alive ? 'healthy' : (result?.lastFailureCause ?? 'Not checked yet.')}
            </p>
            <p class="soft">
              Every {check.intervalSeconds} s, up to {check.timeoutSeconds} s for an answer; failures of the first{' '}
              {check.gracePeriodSeconds} s don’t count.
            </p>
          </section>
        );
      })}
    </div>
  );
}
