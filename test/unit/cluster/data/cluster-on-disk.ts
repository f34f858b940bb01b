// A recorded cluster whose nodes don't run, with an agent's folder that a test fills.

import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { TrashEntry } from '#protocols/devcluster/trash';
import { defaultAgentFolder } from '#protocols/mesos/agent-folder';
import { dataFolder, writeEntry } from '#protocols/mesos/trash-folder';
import type { Resource } from '#protocols/mesos/types';
import type { PlannedRecord } from '../../../../src/cluster/state/record.ts';
import { statePaths } from '../../../../src/runtime/paths.ts';
import { servicesOf } from '../../../../src/topology/services.ts';
import { createProject } from '../../cli/recorded-cluster.ts';
import { type Responses, stubCluster } from '../../cli/stubbed-cluster.ts';
import { createEntry, volumeOf } from '../../features/fake-data-cluster.ts';
import { recordProgress } from '../../features/recorded-progress.ts';
import { fakeRuntime } from '../fakes.ts';

export function writeFile(path: string, content: string): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, content);
}

/** Writes what an embedded agent would. Each volume and each removal has the file `rows`, with `rows of APP`. */
export function createAgentFolder(path: string) {
  const resources: Resource[] = [];
  const appendToJournal = (...entries: object[]) => {
    mkdirSync(join(path, 'meta'), { recursive: true });
    appendFileSync(join(path, 'meta/journal'), entries.map((entry) => `${JSON.stringify(entry)}\n`).join(''));
  };
  return {
    path,
    resources,
    /** @returns the volume's folder */
    addVolume(app: string, { isEmpty = false, isInUse = false } = {}): string {
      const id = volumeOf(app);
      const reservations = [{ type: 'DYNAMIC' as const, role: 'data' }];
      const resource: Resource = { name: 'disk', type: 'SCALAR', reservations, disk: { persistence: { id } } };
      resources.push(resource);
      appendToJournal({ k: 'agent', info: { id: { value: 'agent' } } }, { k: 'resources', resources });
      if (isInUse)
        appendToJournal(
          { k: 'framework', id: 'f', info: {} },
          { k: 'executor', kind: 'command', fid: 'f', directory: path, info: { executor_id: { value: id } } },
          { k: 'task', fid: 'f', eid: id, container: id, info: { task_id: { value: id }, resources: [resource] } },
        );
      const folder = join(path, 'volumes/roles/data', id);
      mkdirSync(folder, { recursive: true });
      if (!isEmpty) writeFile(join(folder, 'rows'), `rows of ${app}`);
      return folder;
    },
    addRemoval(app: string, fields: Partial<TrashEntry> = {}): void {
      const entry = createEntry(app, fields);
      writeEntry(path, entry);
      writeFile(join(dataFolder(path, entry.id), 'rows'), `rows of ${app}`);
    },
  };
}

export async function createClusterOnDisk(edit?: (record: PlannedRecord) => void, responses: Responses = {}) {
  const project = await createProject();
  Object.assign(project.env, { PATH: process.env.PATH });
  const paths = statePaths(project.env);
  const locateFolder = (node: string) => defaultAgentFolder(paths.cluster('test').node(node).dataDir);
  const { record, plan } = await stubCluster(project, responses, (recorded) => {
    recorded.plan.nodes[0]!.agentDir = locateFolder('node-1');
    edit?.(recorded);
  });
  const { progress, warnings } = recordProgress();
  const interrupt = new AbortController();
  const context = { ...project, progress, signal: interrupt.signal };
  const cluster = { record, plan, runtime: fakeRuntime() };
  const folder = createAgentFolder(plan.nodes[0]!.agentDir);
  return { project, paths, context, cluster, folder, locateFolder, warnings, interrupt };
}

export function useUpstreamAgents({ plan }: PlannedRecord): void {
  for (const service of plan.nodes.flatMap(servicesOf))
    if (service.component === 'mesos-agent') service.engine = 'mesos';
  for (const { units } of plan.nodes) Object.assign(units[0]!, { sidecar: {} });
}
