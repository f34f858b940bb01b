import { execa } from 'execa';

export const namespace = `devcluster-test-${process.pid}`;

/** Runs kubectl in the test's namespace. @returns its output */
export async function kubectl(args: readonly string[], input = ''): Promise<string> {
  return (await execa('kubectl', ['--namespace', namespace, ...args], { input })).stdout;
}

export const apply = (manifests: string) => kubectl(['apply', '-f', '-'], manifests);

export interface Pod {
  metadata: { name: string; labels?: { app?: string } };
  spec: { nodeName?: string; containers: { name: string }[] };
  status: { phase: string; containerStatuses?: { ready: boolean; restartCount: number }[] };
}

export const isReady = ({ status }: Pod) => status.containerStatuses?.every(({ ready }) => ready) ?? false;

export async function list<T>(...what: string[]): Promise<T[]> {
  return JSON.parse(await kubectl(['get', ...what, '-o', 'json'])).items;
}
