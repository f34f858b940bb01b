import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { execa } from 'execa';
import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { toYaml } from '#support/text/yaml-writer';
import { toKubernetesName } from '../../src/features/kubernetes/names.ts';
import { createDockerWorkspace, type DockerWorkspace } from '../docker/cluster.ts';
import { testEngine } from '../docker/test-engine.ts';
import { anyText, inEveryPlace } from '../support/yaml-texts.ts';
import { type Case, cases, released } from './cases.ts';
import { apply, isReady, kubectl, list, namespace, type Pod } from './kubectl.ts';
import { probeImage, probeImageWithWorkdir, readReport, withProbeImages } from './probe.ts';

type Seen = Record<string, string | number | boolean>;

/** Ids and addresses: they must be there, with any value. */
const anyValue =
  /^(HOST|PORTS?\d*|PORT_.*|ENDPOINT_.*|EP_.*|MARATHON_APP_VERSION|MESOS_(TASK_ID|EXECUTOR_ID|CONTAINER_NAME))$/;
/** What only an agent, a kubelet or a shell sets, and names with a port that was chosen. */
const ignored =
  /^(MESOS_(?!SANDBOX|TASK_ID|CONTAINER_NAME).*|LIBPROCESS_.*|KUBERNETES_.*|HOSTNAME|HOME|SHLVL|(OLD)?PWD|PORT_(?!10101|53)\d+)$/;

const eventually = <T>(attempt: () => Promise<T>) => vi.waitFor(attempt, { timeout: 120_000, interval: 2000 });

let workspace: DockerWorkspace;

beforeAll(async () => {
  await withProbeImages((archive) => testEngine.load(archive));
  const load = process.env.DEVCLUSTER_KUBERNETES_LOAD ?? '';
  await withProbeImages(async (archive) => void (await execa(load, { shell: true, input: await buffer(archive) })));
  workspace = await createDockerWorkspace();
  await kubectl(['create', 'namespace', namespace]);
  await eventually(() => kubectl(['get', 'serviceaccount', 'default']));
});

afterAll(async () => {
  await Promise.all([workspace?.close(), kubectl(['delete', 'namespace', namespace, '--ignore-not-found'])]);
  for (const image of [probeImage, probeImageWithWorkdir]) await testEngine.call('DELETE', `/images/${image}`);
});

/** Writes the definitions to files, and converts them. */
async function generate(definitions: readonly { id: string }[]) {
  const files = definitions.map(({ id }) => join(workspace.folder, `${toKubernetesName(id)}.json`));
  await Promise.all(files.map((file, i) => writeFile(file, JSON.stringify(definitions[i]))));
  const { code, stdout, stderr } = await workspace.spawn('generate', 'kubernetes', ...files);
  expect(code, stderr).toBe(0);
  return { files, manifests: stdout, warnings: stderr.split('\n') };
}

const mostOnOneNode = (nodes: readonly unknown[]) =>
  Math.max(...nodes.map((node) => nodes.filter((other) => other === node).length));

function reportOf(read: () => Promise<string>): Promise<Record<string, string>> {
  return eventually(async () => {
    const log = await read();
    const report = readReport(log);
    if (!report) throw new Error(`no report in: ${log}`);
    return report;
  });
}

/** `deploy` has waited until it was ready, and would have failed if it crashed. */
async function onMesos({ definition: { id, constraints }, port, upstream }: Case): Promise<Seen> {
  const logs = async (...options: string[]) => (await workspace.spawn('logs', id, ...options)).stdout;
  const report = await reportOf(logs);
  const url = `http://${report.HOST}:${port ?? report.PORT0 ?? report.EP_HOST_WEB}`;
  const answer = await fetch(url).then((reply) => reply.text(), String);
  const hosts = constraints ? (await logs()).match(/report:.*/g)?.map((line) => readReport(line)?.HOST) : undefined;
  await workspace.spawn('scale', id, '0', '--json').json();
  return {
    ...report,
    ready: true,
    restarts: 0,
    answers: readReport(answer)?.MARATHON_APP_ID === id,
    ...(hosts && { mostOnOneNode: mostOnOneNode(hosts) }),
    gotSigterm: (await logs('--finished')).includes('got-SIGTERM'),
    ...upstream,
  };
}

async function onKubernetes({ definition: { id, constraints }, port, warned }: Case): Promise<Seen> {
  const name = toKubernetesName(id);
  const isUp = (pod: Pod) => (warned?.ready ? pod.status.phase === 'Running' : isReady(pod));
  const pods = await eventually(async () => {
    const all = await list<Pod>('pods', '-l', `app=${name}`);
    if (!all.some(isUp)) throw new Error(`no pod is up: ${JSON.stringify(all.map(({ status }) => status))}`);
    return all;
  });
  const pod = pods.find(isUp) as Pod;
  const logs = ['logs', pod.metadata.name, '-c', pod.spec.containers[0]?.name ?? ''];
  const report = await reportOf(() => kubectl(logs));
  const [service] = await list<{ spec: { clusterIP: string; ports: { port: number }[] } }>(
    'services',
    '-l',
    `app=${name}`,
  );
  const url = `http://${service?.spec.clusterIP}:${port ?? service?.spec.ports[0]?.port}`;
  const answer = await kubectl(['exec', 'client', '--', 'wget', '-qO-', url]).catch(String);
  // The pod serves for five more seconds, by when its log is being followed.
  const [lastLog] = await Promise.all([
    kubectl([...logs, '--follow']),
    kubectl(['delete', 'deployments,statefulsets', '-l', `app=${name}`]),
  ]);
  return {
    ...report,
    ready: isReady(pod),
    restarts: Math.max(...(pod.status.containerStatuses ?? []).map(({ restartCount }) => restartCount)),
    answers: readReport(answer)?.MARATHON_APP_ID === id,
    ...(constraints ? { mostOnOneNode: mostOnOneNode(pods.flatMap(({ spec }) => spec.nodeName ?? [])) } : {}),
    gotSigterm: lastLog.includes('got-SIGTERM'),
  };
}

function comparable(seen: Seen, warned: readonly string[]): Seen {
  const entries = Object.entries(seen).filter(([key]) => !ignored.test(key) && !warned.includes(key));
  return Object.fromEntries(entries.map(([key, value]) => [key, anyValue.test(key) ? value !== '' : value]));
}

describe('on Mesos and on Kubernetes', () => {
  let warnings: string[];

  beforeAll(async () => {
    const generated = await generate(cases.map(({ definition }) => definition));
    warnings = generated.warnings;
    await kubectl(['run', 'client', `--image=${probeImage}`, '--', 'probe', '80']);
    // As a warning asks.
    expect(warnings.join()).toContain('kubectl create configmap fetched-app-conf --from-file=file=');
    await kubectl(['create', 'configmap', 'fetched-app-conf', '--from-literal=file=fetched']);
    await workspace.spawn('up', '--json').json();
    const isPod = (_: string, i: number) => cases[i]?.definition.containers !== undefined;
    await workspace.spawn('deploy', ...generated.files.filter((file, i) => !isPod(file, i)), '--json').json();
    // `deploy` would wait for all of a pod's containers to run.
    await workspace.spawn('deploy', '--no-wait', ...generated.files.filter(isPod), '--json').json();
    await apply(generated.manifests);
    await kubectl(['wait', '--for=condition=Ready', 'pod/client', '--timeout=120s']);
  });

  it('the instances of a StatefulSet have names', async () => {
    const ask = ['exec', 'client', '--', 'wget', '-qO-', 'http://data-owner-1.data-owner-headless:8080'];
    expect((await reportOf(() => kubectl(ask))).MESOS_TASK_ID).toBe('data-owner-1');
  });

  it.concurrent.each(cases)('$definition.id behaves the same, or has a warning', async (each) => {
    const [mesos, kubernetes] = await Promise.all([onMesos(each), onKubernetes(each)]);
    const warned = Object.entries(each.warned ?? {});
    const keys = warned.map(([key]) => key);
    expect(comparable(kubernetes, keys)).toEqual(comparable(mesos, keys));
    // Two failures would be the same too.
    expect(mesos).toMatchObject({ gotSigterm: true, answers: !keys.includes('ready') });
    for (const [key, warning] of warned) {
      expect(kubernetes[key]).not.toEqual(mesos[key]);
      expect(warnings.filter((line) => line.includes(`${each.definition.id}: `)).join()).toMatch(warning);
    }
  });
});

it('manifests of 7d0d0a0 are updated as the manual says, and keep their data', async () => {
  await apply(await readFile(join(import.meta.dirname, '../fixtures/kubernetes/7d0d0a0/kept.yaml'), 'utf8'));
  const inPod = (command: string) => kubectl(['exec', 'kept-0', '--', 'sh', '-c', command]);
  await eventually(() => inPod('echo old > /var/data/file'));
  const { manifests } = await generate(released);
  await kubectl(['delete', 'statefulset/kept', 'service/kept-dns']);
  await apply(manifests);
  expect(await eventually(() => inPod('cat $MESOS_SANDBOX/data/file /var/data/file'))).toBe('old\nold');
  expect(await list('services', '-l', 'app=kept-dns')).toMatchObject([
    {
      spec: {
        ports: [
          { port: 53, protocol: 'TCP' },
          { port: 53, protocol: 'UDP' },
        ],
      },
    },
  ]);
});

it('kubectl reads any string as it was written', async () => {
  const texts = await fc.sample(anyText, { numRuns: 2000 });
  const document = {
    apiVersion: 'test/v1',
    kind: 'Texts',
    metadata: { name: 'texts' },
    texts: texts.map(inEveryPlace),
  };
  const written = toYaml(document, { comments: texts.map((text) => ({ text, at: [] })), oneLineItemsOf: ['env'] });
  const read = await kubectl(['annotate', '--local', '-f', '-', '-o', 'json', 'read=yes'], written);
  expect(JSON.parse(read).texts).toEqual(document.texts);
});
