// Words the ways out if a project and its cluster need different runtimes.
import { adviseRecreation } from '#support/recreation-advice';
import { chooseWording, formatRuntimeOption } from '#support/wording';
import type { RuntimeKind } from '../../config/types.ts';

/** Says how to keep a cluster in its runtime, and how to move it to the other one. */
export function adviseOnRuntime(runtime: RuntimeKind): string {
  const keep =
    runtime === 'process'
      ? `Its data is untouched. A project runs in Docker by default. To keep the local processes, which can reach production, use ${formatRuntimeOption('process')}.`
      : 'To keep the cluster as it is, undo that change, or use another name with -c.';
  const move = `To move it ${runtime === 'process' ? 'to' : 'out of'} Docker, ${adviseRecreation()}\nMost of the catalog's databases only open in their own runtime, so dump them first, as with pg_dump.`;
  return `${keep}\n${chooseWording({ cli: move, library: 'Or use another name.' })}`;
}

/** @param need such as `{{folder}} in /web` */
export function describeFolderConflict(need: string): string {
  return `${need} doesn't work in Docker: that app has no image, and the nodes don't have your files`;
}

export function adviseOnFolderConflict(): string {
  return `Give the app an image, and copy the folder into that, or mount it under \`container.volumes\`. Or use ${formatRuntimeOption('process')}, and apps reach everything that this machine reaches, including production.`;
}
