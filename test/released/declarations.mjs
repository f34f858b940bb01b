// The declarations of a built package as one small file of ambient modules, so that they compile beside today's sources.
import { readFileSync } from 'node:fs';
import { join, posix } from 'node:path';

/**
 * @param {string} clone @param {string} commit the prefix of the modules' names
 * @returns the statements that the package's exports need, without comments
 */
export function declarationsOf(clone, commit) {
  const { exports } = JSON.parse(readFileSync(join(clone, 'package.json'), 'utf8'));
  const modules = new Map();
  const load = (name) => {
    if (!modules.has(name)) modules.set(name, statementsOf(clone, commit, name));
    return modules.get(name);
  };
  const keep = (module, name) => {
    for (const statement of load(module)) {
      if (statement.isKept || (name !== undefined && statement.name !== name)) continue;
      statement.isKept = true;
      if (statement.from) keep(statement.from, statement.original);
      else for (const [word] of statement.text.matchAll(/[\w$]+/g)) keep(module, word);
      for (const [, from, used] of statement.text.matchAll(new RegExp(`import\\('${commit}/(.+?)'\\)\\.(\\w+)`, 'g')))
        keep(from, used);
    }
  };
  for (const { types } of Object.values(exports)) if (types) keep(/dist\/types\/(.*)\.d\.ts$/.exec(types)[1]);
  return [...modules]
    .map(([name, statements]) => {
      const kept = statements.filter(({ isKept }) => isKept).map(({ text }) => text);
      return `declare module '${commit}/${name}' {\n${kept.join('\n')}\n}\n`;
    })
    .join('');
}

/** The compiler starts each statement at the start of a line. Imports and exports are split into one for each name. */
function statementsOf(clone, commit, module) {
  const text = readFileSync(join(clone, 'dist/types', `${module}.d.ts`), 'utf8')
    .replace(/^ *\/\*\*.*?\*\/\n/gms, '')
    .replace(/['"](\.[^'"]+)\.ts['"]/g, (_, path) => `'${commit}/${posix.join(posix.dirname(module), path)}'`);
  return text.split(/\n(?=[a-z])/).flatMap((statement) => {
    // Additions to other packages' modules would clash with today's.
    if (/^declare module|^export \{\};/.test(statement)) return [];
    const [, verb, list, source] = /^(import|export) (?:type )?\{(.*)\} from '(.*)'/.exec(statement) ?? [];
    if (verb === undefined) {
      const name = /(?:interface|type|class|function|const) ([\w$]+)/.exec(statement)?.[1];
      return [
        {
          name,
          text: statement
            .replace(/^(export )?declare /, '$1')
            .replace(/\s+/g, ' ')
            .trim(),
        },
      ];
    }
    return list.match(/[\w$][^,]*/g).map((item) => {
      const [original, name = original] = item
        .trim()
        .replace(/^type /, '')
        .split(' as ');
      const from = source.startsWith(`${commit}/`) ? source.slice(commit.length + 1) : undefined;
      return { name, original, from, text: `${verb} { ${item.trim().replace(/^type /, '')} } from '${source}';` };
    });
  });
}
