// What commands print with --json, errors included, reduced to exit codes and the types of fields.
// record-interface.mjs records that for a release, and test/integration/released-outputs.test.ts compares.
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

const sleeper = { cmd: 'echo started; exec sleep 1000', cpus: 0.1, mem: 16 };
const files = {
  'web.json': { ...sleeper, id: '/shop/web', labels: { team: 'shop' }, portDefinitions: [{ port: 0, name: 'http' }] },
  'changed.json': { ...sleeper, id: '/shop/web', mem: 32 },
  'invalid.json': { id: 'Inv', cpus: -1 },
  'oversized.json': { ...sleeper, id: '/oversized', cpus: 1000 },
  'failing.json': { ...sleeper, id: '/failing', cmd: 'echo broken >&2; exit 3', healthChecks: [{ protocol: 'TCP' }] },
  'wrong.yml': { nodes: 'many' },
  'template.json': { ...sleeper, id: '/templated', mem: '{{MEM}}', env: { GREETING: '{{GREETING}}' } },
  'variables.yml': { variables: { MEM: 24, GREETING: 'hello' } },
  'image.json': { ...sleeper, id: '/built', container: { type: 'DOCKER', docker: { image: 'registry.invalid/x' } } },
  'db.json': {
    ...sleeper,
    id: '/data/db',
    cmd: 'echo row >data/rows; exec sleep 1000',
    role: 'data',
    container: { type: 'MESOS', volumes: [{ containerPath: 'data', mode: 'RW', persistent: { size: 10 } }] },
  },
  'build.yml': { build: [{ app: '/built', context: 'absent' }] },
};

/** Command lines in their order. A remark after `#` tells repeated ones apart. Add lines, but change none. */
const commands = [
  'version',
  'status # no cluster',
  'apps # no cluster',
  'generate config',
  'generate config --config wrong.yml',
  'up --nodes 1 --no-samples',
  'list',
  'env',
  'open',
  'generate inventory',
  'secret set PASSWORD',
  'secret list',
  'target add shared http://127.0.0.1:1',
  'target list',
  'samples list',
  'catalog list',
  'deploy web.json --dry-run',
  'deploy web.json',
  'status',
  'apps --tasks',
  'logs /shop/web',
  'dns marathon.mesos',
  'diff changed.json',
  'scale /shop/web 2',
  'update /shop/web --set mem=24',
  'history /shop/web',
  'open /shop/web',
  'intercept /shop/web -- false',
  'intercept /unknown -- true',
  'diff template.json --config variables.yml',
  'deploy image.json --config build.yml',
  'remove /shop/web',
  'deploy changed.json --no-wait',
  'scale /unknown 1',
  'scale /shop/web many',
  'deploy missing.json',
  'deploy invalid.json',
  'deploy failing.json --timeout 30',
  'remove /failing --force',
  'deploy oversized.json --timeout 10',
  'scale /oversized 2 --timeout 10',
  'snapshot save # no volume',
  'deploy db.json',
  'snapshot save seeded',
  'snapshot list',
  'snapshot restore seeded',
  'snapshot restore unknown',
  'snapshot remove seeded',
  'status /data/db',
  'stop /data/db',
  'start /data/db',
  'trash list',
  'trash empty',
  'support-bundle -o bundle.tgz',
  'node kill node-9',
  'stop node-1/marathon',
  'status # no leader',
  'down',
  'prune',
];

/**
 * Runs all commands on a new cluster of local processes.
 * @param {{ folder: string, run(args: string[], input: string): Promise<{ code: number, stdout: string }> }} place
 * @returns {Promise<Record<string, Record<string, string[]>>>} for each command line, the types by the fields' paths
 */
export async function shapesOfOutputs({ folder, run }) {
  for (const [name, content] of Object.entries(files)) await writeFile(join(folder, name), JSON.stringify(content));
  const shapes = {};
  for (const line of commands) {
    const [command, ...rest] = line.split(' #')[0].split(' ');
    // The options come first, since words after `--` belong to another program.
    const args = rest.includes('--') ? [command, '--json', '--yes', ...rest] : [command, ...rest, '--json', '--yes'];
    const { code, stdout } = await run(args, 's3cret');
    if (line.startsWith('up ') && code !== 0) throw new Error(`devcluster ${line}: ${stdout}`);
    shapes[line] = shapeOf(code, stdout);
  }
  return shapes;
}

/** @returns such as `{ 'exit code': ['0'], '.nodes[].name': ['string'] }`; an error's code counts as a type */
export function shapeOf(code, stdout) {
  const shape = { 'exit code': [String(code)] };
  const add = (path, value) => {
    // Only a busy machine gives that.
    if (path === '.nodes[].warning') return;
    const type = value === null ? 'null' : Array.isArray(value) ? 'array' : typeof value;
    shape[path] = [...new Set([...(shape[path] ?? []), path === '.error.code' ? value : type])].sort();
    if (type === 'array') for (const item of value) add(`${path}[]`, item);
    if (type === 'object') for (const [name, member] of Object.entries(value)) add(`${path}.${name}`, member);
  };
  // A result is indented, and a stream has a document on each line.
  for (const text of stdout.split(/\n(?=[[{])/)) if (text.trim() !== '') add('', JSON.parse(text));
  return shape;
}

/**
 * Lists each field that is gone or has a new type. New fields and commands are no difference.
 * @returns {{ text: string, names: string[] }[]} with the names that an upgrade note must have: the command, and either
 * the field or the new code
 */
export function differences(released, now) {
  return Object.entries(released).flatMap(([line, shape]) => {
    const [command] = line.split(' ');
    const gone = Object.keys(shape).filter((path) => !now[line]?.[path]);
    const isInGone = (path) => gone.some((outer) => path.startsWith(`${outer}.`) || path.startsWith(`${outer}[`));
    return Object.entries(shape).flatMap(([path, types]) => {
      const found = now[line]?.[path];
      // A key that is an app's id is named by the field that has it.
      const field =
        path
          .replace(/\.\/[^.]*$/, '')
          .match(/[\w-]+/g)
          ?.slice(-1) ?? [];
      if (!found) return isInGone(path) ? [] : [{ text: `${line}: ${path} is gone`, names: [command, ...field] }];
      if (found.every((type) => types.includes(type))) return [];
      const names = [command, ...(['exit code', '.error.code'].includes(path) ? found : field)];
      return [{ text: `${line}: ${path} is ${found.join(' or ')}, not ${types.join(' or ')}`, names }];
    });
  });
}
