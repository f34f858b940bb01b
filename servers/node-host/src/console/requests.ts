/** Collects an app's requests from the logs of the load balancers and consoles, which proxies/request-log.ts writes. */
import { text } from 'node:stream/consumers';
import {
  type AppRequests,
  type ConsoleSettings,
  type LoggedRequest,
  searchedLines,
} from '#protocols/devcluster/console';
import { parseTaskId } from '#protocols/devcluster/console-activity';
import { createTimeoutSignal } from '#support/async/timeout-signal';
import { messageOf, valueOr } from '#support/errors';
import { parseFilter } from '#support/text/word-filter';
import type { Clock } from '#support/time/clock';
import { commonHeaders } from './browser-security.ts';
import { openLog } from './logs.ts';

const maxRequests = 200;

export async function serveAppRequests(settings: ConsoleSettings, query: URLSearchParams, clock: Clock) {
  const [app, matches] = [query.get('app') ?? '', buildRequestFilter(query.get('filter') ?? '')];
  const range = { lines: searchedLines, bytes: 1_500_000, follows: false, signal: createTimeoutSignal(10_000), clock };
  const problems: string[] = [];
  const readLog = async (node: string, component: string) => {
    const log = await openLog(settings, { node, component }, range)
      .then(text)
      .catch((error: unknown) => void problems.push(`The requests through ${node} are missing: ${messageOf(error)}.`));
    // The last line may be incomplete.
    const lines = log?.split('\n').slice(-searchedLines - 1, -1) ?? [];
    return lines.reverse().flatMap((line) => parseRequest(line, node, app) ?? []);
  };
  const readLogs = (parameter: string, component: string) =>
    [...new Set(query.get(parameter)?.split(',').filter(Boolean))].map((node) => readLog(node, component));
  const matching = (await Promise.all([...readLogs('nodes', 'load-balancer'), ...readLogs('consoles', 'console')]))
    .flat()
    .filter(matches)
    .sort((a, b) => Date.parse(b.at) - Date.parse(a.at));
  const body: AppRequests = {
    requests: matching.slice(0, maxRequests),
    total: matching.length,
    problems: [...new Set(problems)].sort(),
  };
  return { status: 200, headers: commonHeaders, body };
}

/** A term such as `200` only matches the status, since paths and ports may have the same digits. */
function buildRequestFilter(filter: string): (request: LoggedRequest) => boolean {
  const terms = parseFilter(filter);
  return ({ method, host, path, status, node }) => {
    const line = `${method} ${path} ${status} ${node} ${method} ${host}${path} ${status}`.toLowerCase();
    const hasTerm = (term: string) => (/^[1-5]\d\d$/.test(term) ? status === term : line.includes(term));
    return terms.every((term) => hasTerm(term.text) !== term.isExcluded);
  };
}

/** @returns undefined unless the line is about a request to this app */
function parseRequest(line: string, node: string, app: string): LoggedRequest | undefined {
  const [, at = '', rest = ''] = /^(\S+) INFO +\S+: request( .*)/s.exec(line) ?? [];
  const fields: Record<string, string> = {};
  // Clients choose the host and the path. The logger quotes values with spaces or `=`, so they can't pass for fields.
  for (const [, key = '', value = ''] of rest.matchAll(/ (\w+)=("(?:[^"\\]|\\.)*"|\S*)/g))
    fields[key] = value.startsWith('"') ? valueOr(() => JSON.parse(value), value) : value;
  const { method = '', host = '', path = '', status = '', time = '', task = '' } = fields;
  // A request to a VIP is logged with the VIP's name, and only its task names the app.
  const isForApp = fields.app === app || parseTaskId(task)?.app === app;
  return isForApp && !Number.isNaN(Date.parse(at)) ? { at, node, method, host, path, status, time, task } : undefined;
}
