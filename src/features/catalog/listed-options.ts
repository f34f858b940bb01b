// Remembers which options devcluster.yml has set for an entry, which tells a deleted one from one of `catalog add --set`.
import { hash } from 'node:crypto';
import { join } from 'node:path';
import { makeFolder, readTextIfExists, writeFileAtomic } from '#support/files/file-io';
import type { Variables } from '#support/processes/variables';
import { statePaths } from '../../runtime/paths.ts';

/**
 * A deployment that fails may have applied some of the options, so the earlier names are only dropped after a success.
 * @param deploy receives the names that were set before
 */
export async function withListedOptions<T>(
  env: Variables,
  { cluster, entry, names }: { cluster: string; entry: string; names: readonly string[] },
  deploy: (earlier: string[]) => Promise<T>,
): Promise<T> {
  const folder = join(statePaths(env).cluster(cluster).folder, 'catalog-options');
  const file = join(folder, hash('sha256', entry));
  const earlier = (await readTextIfExists(file))?.match(/.+/g) ?? [];
  const write = async (list: readonly string[]) => {
    await makeFolder(folder);
    await writeFileAtomic(file, list.join('\n'));
  };
  const all = [...new Set([...earlier, ...names])];
  if (all.length > earlier.length) await write(all);
  const result = await deploy(earlier);
  if (all.length > names.length) await write(names);
  return result;
}
