// Lists what others rely on in a working tree: the names of commands, options, settings, variables, exports and
// fields. test/released/record-interface.mjs records it for a release, and
// test/unit/scripts/surface.test.ts says what has gone since.
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { API, SymbolFlags } from 'typescript/sync';
import { parse } from 'yaml';
import { listSourceFiles } from '../parts.mjs';

/** @returns {Promise<Record<string, Record<string, string[]>>>} names by what they belong to, by the kind of that */
export async function surfaceOf(root) {
  const read = (file) => readFile(join(root, file), 'utf8');
  const load = (file) => import(pathToFileURL(join(root, file)).href);
  const { commands } = await load('src/cli/commands.ts');
  const { globalOptions } = await load('src/cli/parsing/parse.ts');
  const { overridesFromEnv } = await load('src/config/overrides.ts');
  const { exitCodes } = await load('common/support/src/errors.ts');
  const action = parse(await read('action.yml'));
  const { exports, bin } = JSON.parse(await read('package.json'));
  // Every variable seems to be set, so all that are read are found.
  const everything = new Proxy({}, { get: (_, name) => name });
  return {
    commands: {
      'every command': globalOptions.flatMap(optionNames),
      ...Object.fromEntries(commands.map((command) => [command.name, commandNames(command)])),
    },
    configuration: {
      'devcluster.yml': settingsIn(JSON.parse(await read('schema/devcluster.schema.json'))),
      variables: overridesFromEnv(everything).map(({ source }) => source),
    },
    errors: {
      'exit codes': Object.entries(exitCodes).map(([kind, code]) => `${kind}: ${code}`),
      codes: await errorCodes(root, Object.keys(exitCodes)),
    },
    action: { inputs: Object.keys(action.inputs), outputs: Object.keys(action.outputs) },
    package: { exports: Object.keys(exports), programs: Object.keys(bin) },
    library: exportedNames(root),
  };
}

function commandNames({ arguments: positional = [], options = [] }) {
  const places = positional.flatMap(({ required, variadic, choices = [] }, i) => {
    const place = `argument ${i + 1}`;
    const traits = [
      ...(required ? [] : [`${place} may be missing`]),
      ...(variadic ? [`${place} may be repeated`] : []),
    ];
    return [place, ...traits, ...choices.map((choice) => `${place}: ${choice}`)];
  });
  return [...places, ...options.flatMap(optionNames)];
}

/** `-f, --follow` as `-f` and `--follow`, and `--pull <when>` as `--pull …` with its values. */
function optionNames({ flags, choices = [] }) {
  const value = /[<[]/.test(flags) ? ' …' : '';
  const names = flags.match(/(?<![\w-])--?[a-z][\w-]*/gi);
  return [...names.map((name) => `${name}${value}`), ...choices.map((choice) => `${names.at(-1)} ${choice}`)];
}

/** Paths such as `nodes[].cpus`, and values where only some are allowed. */
function settingsIn({ properties = {}, items, anyOf = [], enum: values = [], additionalProperties }, path = '') {
  const inside = Object.entries(properties).flatMap(([name, schema]) => {
    const at = path ? `${path}.${name}` : name;
    return [at, ...settingsIn(schema, at)];
  });
  const others = typeof additionalProperties === 'object' ? settingsIn(additionalProperties, `${path}.*`) : [];
  return [
    ...new Set([
      ...values.map((value) => `${path}: ${value}`),
      ...inside,
      ...others,
      ...(items ? settingsIn(items, `${path}[]`) : []),
      ...anyOf.flatMap((schema) => settingsIn(schema, path)),
    ]),
  ];
}

/** Codes are written behind an error's kind, as the first argument of a subclass, or in the type of a variable `code`. */
async function errorCodes(root, kinds) {
  const behindKind = new RegExp(`(?:'(?:${kinds.join('|')})',|new \\w+Error\\()\\s*'([A-Z_]+)'`, 'g');
  const files = listSourceFiles(root).filter((name) => name.endsWith('.ts'));
  const codes = files.map(async (name) => {
    const text = await readFile(join(root, name), 'utf8');
    const types = [...text.matchAll(/\bcode: ('[A-Z_]+'(?: \| '[A-Z_]+')*)/g)];
    return [...text.matchAll(behindKind)]
      .map(([, code]) => code)
      .concat(types.flatMap(([, union]) => union.match(/[A-Z_]+/g)));
  });
  return [...new Set((await Promise.all(codes)).flat())].sort();
}

/** The fields of everything that the library exports, and the fields in these. */
function exportedNames(root) {
  const api = new API({ cwd: root });
  try {
    const config = join(root, 'tsconfig.types.json');
    const { program, checker } = api.createSnapshot({ openProjects: [config] }).getConfiguredProject(config);
    const entry = checker.getSymbolAtLocation(program.getSourceFile(join(root, 'src/fixture/index.ts')));
    const exported = checker.getExportsOfModule(entry).map((symbol) => {
      const original = symbol.flags & SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;
      const isType = original.flags & (SymbolFlags.Class | SymbolFlags.Interface | SymbolFlags.TypeAlias);
      return [symbol.name, isType ? checker.getDeclaredTypeOfSymbol(original) : undefined];
    });
    const known = new Set(exported.flatMap(([, type]) => type?.id ?? []));
    return Object.fromEntries(exported.map(([name, type]) => [name, type ? fieldsOf(checker, type, known) : []]));
  } finally {
    api.close();
  }
}

/** @param known types whose fields are listed elsewhere */
function fieldsOf(checker, type, known, path = '') {
  return checker.getPropertiesOfType(type).flatMap((property) => {
    // Symbols have numbers in their names.
    const name = property.name.replace(/^__@(\w+)@\d+$/, '[$1]');
    let inner = checker.getNonNullableType(checker.getTypeOfSymbol(property));
    let at = `${path}${name}`;
    while (checker.isArrayType(inner)) {
      inner = checker.getTypeArguments(inner)[0];
      at += '[]';
    }
    const isOurs = inner.isObjectType() && !known.has(inner.id) && isDeclaredIn(inner, '/src/');
    return [at, ...(isOurs ? fieldsOf(checker, inner, new Set([...known, inner.id]), `${at}.`) : [])];
  });
}

function isDeclaredIn(type, folder) {
  return type.getSymbol()?.declarations.some(({ path }) => path.includes(folder) && !path.includes('/node_modules/'));
}
