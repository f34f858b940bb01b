import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { resolveClusterName } from '../cluster/open-cluster.ts';
import type { Context } from '../commands.ts';
import { type BundleFile, collectBundle } from '../exports/support-bundle.ts';
import type { Style } from '../table/spec.ts';
import { writeNewFile } from '../terminal/output.ts';
import { formatTable } from '../terminal/table.ts';

/** `support-bundle`: writes a .tar.gz with everything that others need to help, without secrets. */
export async function run(context: Context<'support-bundle'>): Promise<void> {
  const name = await resolveClusterName(context);
  const collected = await collectBundle(context, name, context.options.appOutput === true);
  const files = [
    { name: 'CONTENTS.txt', content: `${formatContents(collected, { columns: Infinity })}\n`, removed: 0 },
    ...collected,
  ];
  const time = new Date().toISOString().replace(/\D/g, '').slice(0, 14);
  const folder = `devcluster-${name}-${time}`;
  const file = context.options.output ?? `${folder}.tar.gz`;
  const content = gzipSync(await createTarArchive(folder, files));
  await writeNewFile(context, file, content, 0o600);
  const removed = collected.reduce((sum, each) => sum + each.removed, 0);
  context.output.result(
    { file, files: files.map((each) => each.name), removed },
    [
      `Wrote ${file} (${Math.ceil(content.length / 1024)} kB):`,
      '',
      formatContents(collected, context.output.style),
      '',
      `${removed} values that looked secret were removed. What looks like nothing special can't be told from`,
      'other text, so look through the files before you pass them on.',
    ].join('\n'),
  );
}

function formatContents(files: readonly BundleFile[], style: Pick<Style, 'columns'>): string {
  const rows = files.map(({ name, content, removed }) => [name, String(Buffer.byteLength(content)), String(removed)]);
  return formatTable([['FILE', 'BYTES', 'VALUES REMOVED'], ...rows], style);
}

async function createTarArchive(folder: string, files: readonly BundleFile[]): Promise<Buffer> {
  const { pack: createPack } = await import('tar-stream');
  const archive = createPack();
  for (const { name, content } of files) archive.entry({ name: `${folder}/${name}`, mode: 0o600 }, content);
  archive.finalize();
  return buffer(archive);
}
