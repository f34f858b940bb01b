import { readFile } from 'node:fs/promises';
import { arch, platform, release } from 'node:os';
import { join } from 'node:path';
import { messageOf } from '#support/errors';
import { httpCall } from '#support/http/client';
import { packageRoot } from '#support/package/package-root';
import { removedMarker } from '#support/secrets/uri-credentials';
import { cutUrls } from '#support/secrets/url-tokens';
import { type Json, mapStrings } from '#support/values/map-strings';
import { openCluster } from '../../cluster/context.ts';
import { runChecks } from '../../cluster/doctor/doctor.ts';
import { listClusters } from '../../cluster/list.ts';
import { type ClusterRecord, isPlanned } from '../../cluster/state/record.ts';
import { toStoredNames } from '../../cluster/state/stored-names.ts';
import { fetchClusterStatus } from '../../cluster/status.ts';
import { createDiagnoser } from '../../features/app-state/observe.ts';
import { readRedaction, redact } from '../../features/reports/redaction.ts';
import { type CollectedOutput, collectTaskOutput, formatTasksLog } from '../../features/reports/write.ts';
import type { LogLine } from '../../runtime/types.ts';
import { toClusterContext } from '../cluster/open-cluster.ts';
import type { CommandContext } from '../table/spec.ts';
import { jsonText } from '../terminal/output.ts';

/** A file of a bundle, with the number of values that were removed from it. */
export interface BundleFile {
  name: string;
  content: string;
  removed: number;
}

/** A document, or the text of a log, before secrets are removed. */
interface RawFile {
  name: string;
  content: unknown;
}

const logLines = 2000;
const requestTimeoutMs = 3000;
const loggedPath = /( method=\S+ (?:host=\S+ )?path=)\S+/g;

/** The API paths whose responses go into the bundle, by service and file name. */
const apiPaths = {
  marathon: {
    apps: '/v2/apps?embed=apps.tasks&embed=apps.lastTaskFailure',
    queue: '/v2/queue',
    deployments: '/v2/deployments',
    info: '/v2/info',
  },
  mesos: { state: '/state', metrics: '/metrics/snapshot' },
} as const;

/**
 * Collects a cluster's state and logs for a bug report, with secrets removed. A file that can't be collected contains
 * the error instead, since bundles are made when things are broken.
 */
export async function collectBundle(
  context: CommandContext,
  name: string,
  hasAppOutput: boolean,
): Promise<BundleFile[]> {
  const record = await toClusterContext(context)
    .records.read(name)
    .catch(() => undefined);
  const [files, output] = await Promise.all([
    collectRaw(context, name, record),
    hasAppOutput ? collectAppOutput(context, name) : undefined,
  ]);
  // This comes last, so that it knows all the tasks that the files mention.
  const redaction = await readRedaction({
    env: context.env,
    cluster: name,
    record,
    isStrict: true,
    onUnreadableSecret: (error) =>
      context.progress.warn(`The bundle may show secrets, since not all of them can be read: ${messageOf(error)}`),
  });
  // A list of texts would be read as the arguments of a command.
  const redacted = await redact({ contents: files.map(({ content }) => ({ content })), output }, redaction);
  const bundle = redacted.contents.map(({ content }, i) => toBundleFile(files[i]!.name, content));
  if (redacted.output) bundle.push(toBundleFile('tasks.log', formatTasksLog(redacted.output).trimEnd()));
  return bundle.sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** No pattern recognises every token in a URL, so all URLs lose their paths, as do the requests in the load balancer's log. */
function toBundleFile(name: string, content: unknown): BundleFile {
  const cut = mapStrings(content as Json, (text) => cutUrls(text).replace(loggedPath, `$1${removedMarker}`));
  const text = typeof cut === 'string' ? cut : jsonText(cut, 2);
  return { name, content: `${text}\n`, removed: text.split(removedMarker).length - 1 };
}

/** The output includes that of pods, and of the apps that tests have removed. */
async function collectAppOutput(context: CommandContext, name: string): Promise<CollectedOutput> {
  try {
    const { record } = await openCluster(toClusterContext(context), name, { allowsIncompatibleNodes: true });
    return await collectTaskOutput({ record, env: context.env, group: '/' }, Promise.resolve([]));
  } catch (error) {
    return { output: [], problems: [`the output can't be read: ${messageOf(error)}`] };
  }
}

async function collectRaw(
  context: CommandContext,
  name: string,
  record: ClusterRecord | undefined,
): Promise<RawFile[]> {
  const clusterContext = toClusterContext(context);
  const collectDocument = async (file: string, fetchContent: () => Promise<unknown>): Promise<RawFile> => ({
    name: file,
    content: await fetchContent().catch((error: unknown) => ({ error: messageOf(error) })),
  });
  const files = [
    collectDocument('versions.json', collectVersions),
    collectDocument('doctor.json', () => runChecks({ root: clusterContext.records.paths.root, env: context.env })),
    collectDocument('clusters.json', () => listClusters(clusterContext)),
    collectDocument('status.json', () => fetchClusterStatus(clusterContext, name, createDiagnoser(context))),
  ];
  if (record) files.push(collectDocument('record.json', async () => toStoredNames(record)));
  if (isPlanned(record)) {
    const { plan } = record;
    for (const service of (['marathon', 'mesos'] as const).filter((name) => plan.endpoints[name].length > 0))
      for (const [what, path] of Object.entries(apiPaths[service]))
        files.push(
          collectDocument(`${service}/${what}.json`, () => fetchFromAnyInstance(plan.endpoints[service], path)),
        );
    const runtime = await clusterContext.runtime(record.runtime).catch(() => undefined);
    for (const node of runtime ? plan.nodes : [])
      files.push(
        collectLog(node.name, runtime!.logs(plan, { node }, { tail: logLines, follow: false, signal: context.signal })),
      );
  }
  return Promise.all(files);
}

async function collectLog(node: string, log: AsyncIterable<LogLine>): Promise<RawFile> {
  const lines: string[] = [];
  try {
    for await (const { source, text } of log) lines.push(`${source} ${text}`);
  } catch (error) {
    lines.push(`the logs can't be read: ${messageOf(error)}`);
  }
  return { name: `logs/${node}.log`, content: lines.join('\n') };
}

async function collectVersions(): Promise<object> {
  const { version } = JSON.parse(await readFile(join(packageRoot(), 'package.json'), 'utf8')) as { version: string };
  return { devcluster: version, node: process.versions, platform: platform(), release: release(), arch: arch() };
}

async function fetchFromAnyInstance(urls: readonly string[], path: string): Promise<unknown> {
  let failure: unknown = new Error('there is no address to ask');
  for (const url of urls)
    try {
      const reply = await httpCall(url + path, { timeoutMs: requestTimeoutMs, maxRedirects: 2 });
      return JSON.parse(reply.body.toString('utf8'));
    } catch (error) {
      failure = error;
    }
  throw failure;
}
