// A fault needs the cluster's lock, which is a socket in the state folder. Containers lack that folder, so in Docker
// the console only shows the command.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import type { ConsoleSettings, NodeActionResult } from '#protocols/devcluster/console';
import { keepFetchSettingsVariable } from '#protocols/devcluster/fetch-settings';
import { valueOr } from '#support/errors';
import { HttpError, type HttpResult } from '#support/http/server';
import { packageRoot } from '#support/package/package-root';
import { commonHeaders } from './browser-security.ts';
import { describeMissingInstallation } from './installation.ts';

/** The actions on nodes, with their commands. */
const commands: Readonly<Record<string, readonly string[]>> = {
  start: ['start'],
  ...Object.fromEntries(['kill', 'pause', 'resume', 'partition', 'heal'].map((fault) => [fault, ['node', fault]])),
};

/**
 * This response means that the action is complete. For the console's own node it is sent earlier, since that node may
 * be about to end.
 */
const accepted: HttpResult = { status: 202, headers: commonHeaders, body: {} };

/**
 * Injects a fault into a node, or undoes one, by running the devcluster command, which also takes the cluster's lock.
 * @throws HttpError with the command's own message
 */
export async function runNodeAction(
  { cluster, nodesDir, node: ownNode }: ConsoleSettings,
  { node = '', action = '' }: Readonly<Record<string, string>>,
): Promise<HttpResult> {
  const command = Object.hasOwn(commands, action) ? commands[action] : undefined;
  if (!command) throw new HttpError(404, { message: `There is no action '${action}' for nodes` });
  // `faults` is true if this console may inject faults, and otherwise a sentence that says why it may not.
  if (nodesDir === undefined || cluster.faults !== true)
    throw new HttpError(501, {
      message: cluster.faults === true ? "This console doesn't control nodes" : cluster.faults,
    });
  const missingInstallation = describeMissingInstallation();
  if (missingInstallation) throw new HttpError(501, missingInstallation);
  // A name that begins with a hyphen would be taken for an option.
  const args = ['--json', '--cluster', cluster.name, ...command, '--', node];
  const { PATH, HOME, USER } = process.env;
  const child = spawn(process.execPath, [join(packageRoot(), 'bin', 'devcluster.js'), ...args], {
    cwd: nodesDir,
    // The command must survive if it kills the node of this console.
    detached: true,
    stdio: ['ignore', 'pipe', 'ignore'],
    // `nodesDir` is $XDG_STATE_HOME/devcluster/<cluster>/nodes.
    env: { PATH, HOME, USER, XDG_STATE_HOME: join(nodesDir, '../../..'), [keepFetchSettingsVariable]: '1' },
  });
  await once(child, 'spawn');
  if (node === ownNode) return accepted;
  let output = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    output += text;
  });
  const [code] = (await once(child, 'close')) as [number | null];
  return toActionResponse(code ?? 1, output);
}

/** A start has succeeded even if apps aren't back, since the page explains each of those. @throws HttpError */
export function toActionResponse(exitCode: number, output: string): HttpResult {
  if (exitCode === 0) return accepted;
  const { code, message, hint, details } = parseCommandError(output);
  if (code === 'APPS_NOT_BACK')
    return { ...accepted, body: { waitingApps: details?.apps ?? [] } satisfies NodeActionResult };
  throw new HttpError(statusByExitCode[exitCode] ?? 500, { message, ...(hint === undefined ? {} : { hint }) });
}

/** The HTTP status for each exit code of the command. */
const statusByExitCode: Readonly<Record<number, number>> = { 2: 400, 3: 501, 4: 504, 5: 404, 6: 409 };

interface CommandError {
  code?: string;
  message: string;
  hint?: string;
  details?: { apps?: string[] };
}

function parseCommandError(output: string): CommandError {
  const error = valueOr(() => (JSON.parse(output) as { error?: CommandError }).error, undefined);
  return error ?? { message: output.trim() || 'The command failed without a message' };
}
