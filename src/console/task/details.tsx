import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import type { PodJson } from '#protocols/marathon/pods';
import type { AppJson, Health, Task } from '#protocols/marathon/types';
import { maskCheck } from '../../features/definitions/masked-values.ts';
import { lastCheckFailure } from '../../features/tasks/files.ts';
import { findNodeName } from '../data/addresses.ts';
import { isUpToDate } from '../data/coverage.ts';
import { fileReader, type Sandbox } from '../data/sandbox.ts';
import { workloads } from '../data/store.ts';
import { readTaskDefinition } from '../data/versions.ts';
import { formatDate, formatState } from '../model/format.ts';
import { listTaskVariables, selectTaskSettings, type TaskCheck, type TaskVariable } from '../model/task-versions.ts';
import type { TaskRow } from '../model/tasks.ts';
import { Breakable } from '../parts/breakable.tsx';
import { DescriptionList } from '../parts/description-list.tsx';
import { Loading } from '../parts/loading.tsx';
import { useResource } from '../parts/use-resource.ts';

interface TaskProps {
  /** The id of the task's app or pod. */
  appId: string;
  row: TaskRow;
}

/** Loads the definition that the task was started with, which may not be the current one. */
function TaskDefinition({
  appId,
  row,
  children,
}: TaskProps & { children(definition: AppJson | PodJson): ComponentChildren }) {
  const { value, error } = useResource(
    async (signal) => ({ definition: await readTaskDefinition(appId, row, signal) }),
    [row.id],
  );
  if (!value) return error ? <p class="soft">{error}</p> : <Loading what="its definition" />;
  if (!value.definition) return <p class="soft">Marathon no longer has the version of this task.</p>;
  return (
    <>
      {row.version === undefined && (
        <p class="soft">Marathon has forgotten this task. By its age, it ran the version {value.definition.version}.</p>
      )}
      {children(value.definition)}
    </>
  );
}

/** The environment of a task: its definition's variables, and those that Marathon adds. */
export function Environment({ appId, row }: TaskProps) {
  // The ports of a pod are in variables that are named after its endpoints.
  const ports = row.container === undefined ? row.ports : [];
  const marathonVariables: [string, string][] = [
    ...(row.host === undefined ? [] : [['HOST', row.host] as [string, string]]),
    ...ports.map((port, i): [string, string] => [`PORT${i}`, String(port)]),
    ['MESOS_TASK_ID', row.id],
  ];
  return (
    <div class="content-scroll padded">
      <h3>From its definition</h3>
      <TaskDefinition appId={appId} row={row}>
        {(definition) => <Variables variables={listTaskVariables(definition, row.container)} />}
      </TaskDefinition>
      <h3>From Marathon, among others</h3>
      <DescriptionList kind="mono" entries={marathonVariables} />
    </div>
  );
}

function Variables({ variables }: { variables: readonly TaskVariable[] }) {
  if (variables.length === 0) return <p class="soft">It has no variables.</p>;
  return (
    <DescriptionList kind="mono" entries={variables.map((each) => [each.name, <Value key={each.name} {...each} />])} />
  );
}

/** A value that looks like a secret is hidden until it is clicked, since others may see the screen. */
function Value({ name, value, isSecret }: TaskVariable) {
  const [isRevealed, setRevealed] = useState(false);
  if (typeof value !== 'string') return <>the secret {value.secret}</>;
  if (isRevealed || !isSecret) return <Breakable>{value}</Breakable>;
  return (
    <button type="button" class="link" onClick={() => setRevealed(true)}>
      Show<span class="unseen"> {name}</span>
    </button>
  );
}

interface DetailsProps extends TaskProps {
  /** Marathon's entry, if it is the current task of an app. */
  task: Task | undefined;
  sandbox: Sandbox | undefined;
}

export function Details({ appId, row, task, sandbox }: DetailsProps) {
  const entries: [string, string | undefined][] = [
    ['State', formatState(row.state)],
    ['Task', row.id],
    ['Node', findNodeName(row.host ?? '', row.agentId)],
    ['Agent', row.agentId],
    ['Addresses', task?.ipAddresses.map(({ ipAddress }) => ipAddress).join(', ')],
    ['Ports', row.ports.join(', ') || undefined],
    ['Started', row.startedAt === undefined ? undefined : formatDate(row.startedAt)],
    ['Ended', row.endedAt === undefined ? undefined : formatDate(row.endedAt)],
    ['Version', row.version],
  ];
  return (
    <div class="content-scroll padded">
      <DescriptionList entries={entries.filter(([, value]) => value)} />
      <TaskDefinition appId={appId} row={row}>
        {(definition) =>
          selectTaskSettings(definition, row.container).checks.map((check, i) => (
            <Check key={i} {...{ check, definition, row, sandbox }} result={task?.healthCheckResults[i]} />
          ))
        }
      </TaskDefinition>
    </div>
  );
}

interface CheckProps extends Pick<DetailsProps, 'row' | 'sandbox'> {
  check: TaskCheck;
  definition: AppJson | PodJson;
  result: Health | undefined;
}

function Check({ check, definition, row, sandbox, result }: CheckProps) {
  const isHealthy = row.container === undefined ? readHealth(row, result) : row.healthy;
  // Marathon doesn't learn why a check of Mesos fails. The agent writes that to the task's stderr.
  const readsFailure = row.live && isHealthy !== true && /^(MESOS_|COMMAND)/.test(check.protocol);
  const { value: failure } = useResource(
    async (signal) => (readsFailure && sandbox ? lastCheckFailure(fileReader(sandbox, signal)) : undefined),
    [readsFailure, sandbox?.path],
    readsFailure,
  );
  const cause = failure ? `The check ${failure}` : result?.lastFailureCause;
  return (
    <section>
      <h3>
        Health check: {check.protocol} {maskCheck(check.subject, definition)}
      </h3>
      <CheckResult taskId={row.id} isHealthy={isHealthy} cause={cause && maskCheck(cause, definition)} />
      <p class="soft">
        Every {check.intervalSeconds} s, up to {check.timeoutSeconds} s for an answer; failures of the first{' '}
        {check.gracePeriodSeconds} s don’t count.
      </p>
    </section>
  );
}

function readHealth({ live }: TaskRow, result: Health | undefined): boolean | undefined {
  return live && (result?.alive || result?.lastFailure) ? result.alive : undefined;
}

function CheckResult({
  taskId,
  isHealthy,
  cause,
}: {
  taskId: string;
  isHealthy: boolean | undefined;
  cause: string | undefined;
}) {
  if (isHealthy === undefined) return <p class="soft">{cause || 'There is no result.'}</p>;
  if (!isHealthy) return <p class="condition bad">{cause || 'The check fails.'}</p>;
  if (workloads.value.some(({ unseenTaskIds }) => unseenTaskIds.includes(taskId)))
    return <p class="condition unknown">unknown</p>;
  return isUpToDate.value ? <p class="condition good">healthy</p> : <p class="condition checking">checking</p>;
}
