/** Recognises common reasons why an app or a job fails at start-up from its output, and suggests a fix. */

import { noteMarkers } from '#protocols/devcluster/markers';
import { adaptCommands } from '#support/command-lines';
import { amendError, type DevclusterError } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import { formatShellLine, quoteShellWord } from '#support/processes/shell-quoting';
import type { MarathonClient } from '../../clients/marathon.ts';
import type { ClusterPlan } from '../../topology/types.ts';
import type { FailedDeployment } from './deployment-error.ts';

/** Messages of interpreters, launchers and shells about a file that doesn't exist where they start. */
const missingFile = new RegExp(
  [
    "ENOENT|no such file|cannot find module|can't (?:cd|open)|unable to access|could not find or load|\\./\\S+: not found",
    // go, make, cargo, Maven, Python.
    'go\\.mod file not found|no makefile|no rule to make|could not find `Cargo|no POM in this|no module named',
  ].join('|'),
  'i',
);
const missingProgram = new RegExp(`: not found|${noteMarkers.missingProgram}`, 'i');
const permissionDenied = /EACCES|permission denied/i;

const listAdvice = () => ({
  variable:
    'A secret can be a file instead of a variable: `"container": { "type": "MESOS", "volumes": [{ "containerPath": "secrets/x", "secret": "{{secret.NAME}}" }] }`.',
  user: "The app's user can't pass the folders above its sandbox, which are only root's, so absolute paths fail there. Copy what it needs: `d=$(mktemp -d) && cp -R . $d && cd $d && …`.",
  process: 'Tasks start in an empty folder; `cd {{folder}} && …` runs a command beside its definition.',
  docker: adaptCommands(
    'Nodes in Docker have none of your files and few programs. Give the app an image and your folder: `"container": { "type": "DOCKER", "docker": { "image": "node:26", "parameters": [{ "key": "init", "value": "true" }] }, "volumes": [{ "hostPath": "{{folder}}", "containerPath": "/app", "mode": "RW" }] }`, with a command that begins with `cd /app && …`. Or build an image with your files, which {{image}} does, or set `runtime: process` in devcluster.yml, which gives a new cluster this machine\'s programs and network.',
  ),
});

function lacksFiles(output: string, runtime: ClusterPlan['runtime']): boolean {
  return missingFile.test(output) || (runtime === 'docker' && missingProgram.test(output));
}

/**
 * Advice for a failed job without an image, if it lacks something that only the user's own folder has.
 * @param output the end of what it wrote
 */
export function jobAdvice(
  command: readonly string[],
  output: string,
  runtime: ClusterPlan['runtime'],
  folder: string,
): string | undefined {
  if (!lacksFiles(output, runtime)) return undefined;
  const line = formatShellLine(command);
  if (runtime === 'docker')
    return adaptCommands`Nodes in Docker have none of your files and few programs. Use an image that has them: \`devcluster job run --image IMAGE -- ${line}\`, or a task of an app: \`devcluster exec APP -- ${line}\`. To pass one file, add --stdin and redirect it with <.`;
  if (command.some((word) => word.includes(folder))) return undefined;
  const commandInFolder = quoteShellWord(`cd ${formatShellLine([folder])} && exec ${line}`);
  return adaptCommands`Jobs start in an empty folder. To run it in this one: \`devcluster job run -- sh -c ${commandInFolder}\``;
}

/**
 * Adds advice to a deployment's error if an app failed to start for a well-known reason, such as files that are only in
 * the user's folder.
 * @param isOwnedByRoot whether root owns the cluster, so that tasks have their app's user
 */
export async function withStartAdvice(
  error: DevclusterError & { details: FailedDeployment },
  marathon: Pick<MarathonClient, 'app'>,
  runtime: ClusterPlan['runtime'],
  isOwnedByRoot = process.getuid?.() === 0,
): Promise<DevclusterError> {
  const withAdvice = (advice: string) => amendError(error, { hint: [advice, error.hint].filter(Boolean).join('\n') });
  for (const diagnosis of error.details.troubles) {
    if (diagnosis.kind !== 'ended') continue;
    if (diagnosis.reason.type === 'variables-too-long') return withAdvice(listAdvice().variable);
    const output = diagnosis.lines.join('\n');
    const lacksFile = lacksFiles(output, runtime);
    const isDenied = runtime === 'process' && isOwnedByRoot && permissionDenied.test(output);
    if (!lacksFile && !isDenied) continue;
    const app = await marathon.app(diagnosis.app).catch(fallBackTo(undefined));
    const changesFolder = runtime === 'process' && /^\s*cd ['"]?\//.test(app?.cmd ?? '');
    const topic = isDenied && app?.user ? 'user' : lacksFile && runtime;
    // The advice is only for a shell command without an image that doesn't already change to a folder of its own.
    if (!app?.cmd || app.container?.docker || changesFolder || !topic) continue;
    return withAdvice(listAdvice()[topic]);
  }
  return error;
}
