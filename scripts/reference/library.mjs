// Generates docs/reference/library.md from the library's declarations and their doc comments.
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { parseAst } from 'vite';
import { code, endSentence, formatPage } from './markdown.mjs';

const introduction = `This page lists what the package exports, with the members of each type. [Testing](../testing.md) explains how the parts
work together. Errors are instances of \`DevclusterError\`, with one of the [error codes](errors.md). \`RawConfig\` stands for
the [settings of devcluster.yml](configuration.md).`;

/** @param {string} root the project's folder */
export function formatLibraryReference(root) {
  const { exports } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  const listed = new Set();
  const sections = Object.entries(exports).flatMap(([subpath, { types }]) => {
    if (!types) return [];
    const entry = join(root, types.replace(/^\.\/dist\/types\/(.*)\.d\.ts$/, 'src/$1.ts'));
    const declarations = listExports(entry).filter(({ node }) => !listed.has(node) && listed.add(node));
    const sorted = declarations.toSorted((a, b) => rankOf(a) - rankOf(b) || a.name.localeCompare(b.name, 'en'));
    return [`## ${code(join('devcluster', subpath))}`, ...sorted.flatMap(formatDeclaration)];
  });
  return formatPage('The library', 'the doc comments in src/fixture', [introduction, ...sections]);
}

/** What most readers look for comes first, then the other functions, then types and classes. */
function rankOf({ name, node }) {
  const first = ['startCluster', 'StartOptions', 'Cluster'];
  if (first.includes(name)) return first.indexOf(name) - first.length;
  return ['FunctionDeclaration', 'VariableDeclaration'].includes(node.type) ? 0 : 1;
}

const modules = new Map();

function parseModule(file) {
  if (!modules.has(file)) {
    const source = readFileSync(file, 'utf8');
    modules.set(file, { file, source, statements: parseAst(source, { lang: 'ts' }).body });
  }
  return modules.get(file);
}

const nameOf = (node) => (node.id ?? node.declarations?.[0].id)?.name;

/** Lists the public declarations that a module exports, and follows those that it exports from other modules. */
function listExports(file) {
  const module = parseModule(file);
  const names = module.statements
    .filter(({ type }) => type === 'ExportNamedDeclaration')
    .flatMap(({ declaration, specifiers }) =>
      declaration ? nameOf(declaration) : specifiers.map((s) => s.local.name),
    );
  return names.flatMap((name) => findDeclaration(module, name) ?? []).filter(({ comment }) => isPublic(comment));
}

/** Finds a declaration in the module or, through its imports and exports, in another file of the project. */
function findDeclaration(module, name) {
  for (const statement of module.statements) {
    const node = statement.declaration ?? statement;
    if (nameOf(node) === name) return { name, node, module, comment: readComment(module, statement) };
    const from = statement.source?.value;
    const specifier = from?.startsWith('.') && statement.specifiers?.find(({ local }) => local.name === name);
    if (specifier)
      return findDeclaration(parseModule(join(dirname(module.file), from)), specifier.imported?.name ?? name);
  }
  return undefined;
}

/** Returns the doc comment before a node as one line. Line comments, such as the linter's, may stand between them. */
function readComment({ source }, node) {
  const before = source
    .slice(0, node.start)
    .trimEnd()
    .replace(/(\n *\/\/.*)+$/, '');
  if (!before.endsWith('*/')) return '';
  const text = before.slice(before.lastIndexOf('/**') + 3, -2);
  return text
    .replace(/\s*\n\s*\*?/g, ' ')
    .replace(/ +/g, ' ')
    .replace(/\{@link ([^}]+)\}/g, '`$1`')
    .trim();
}

const isPublic = (comment) => !comment.includes('@internal');

/** A name such as `DevclusterError` keeps its capital. */
const lowerFirstWord = (text) => text.replace(/^[A-Z](?![a-z]*[A-Z])/, (first) => first.toLowerCase());

/** Turns the tags of a doc comment into sentences. */
function formatComment(comment) {
  const labels = { returns: 'Returns', throws: 'Throws', default: 'Default:' };
  const [text, ...tags] = comment.split(/ ?@(?=(?:param|returns|throws|deprecated|default|public)\b)/);
  const sentences = tags.map((tag) => {
    const [, name, rest] = /^(\w+) ?(.*)$/.exec(tag);
    if (name === 'param') return rest.replace(/^(\w+)/, '`$1`:');
    if (name === 'deprecated') return `Deprecated. ${rest}`;
    return name in labels ? `${labels[name]} ${lowerFirstWord(rest)}` : '';
  });
  return [text, ...sentences].filter(Boolean).map(endSentence).join(' ');
}

function formatDeclaration({ name, node, module, comment }) {
  const members = listMembers(node, module);
  const signature = formatSignature(node, module);
  const hasSignature = members.length === 0 || / extends /.test(signature);
  return [`### ${name}`, hasSignature && `\`\`\`ts\n${signature}\n\`\`\``, formatComment(comment), members.join('\n')];
}

/** Returns the source of a declaration or member without its implementation and default values. */
function formatSignature(node, { source }) {
  const implementation = node.body ?? node.value?.body ?? node.value ?? node.declarations?.[0].init.body;
  return source
    .slice(node.start, implementation?.start ?? node.end)
    .replace(/\/\*\*.*?\*\//gs, '')
    .replace(/\s+/g, ' ')
    .replace(/(\w+): (\w+) = (\{\}|\w+\(\))/g, '$1?: $2')
    .replace(/\( /g, '(')
    .replace(/, \)/g, ')')
    .replace(/^(readonly|async) |( =>?|;)? ?$/g, '');
}

/** Lists the members of an interface or class, including those of the project's interfaces that it simply extends. */
function listMembers(node, module) {
  if (!['TSInterfaceDeclaration', 'ClassDeclaration'].includes(node.type)) return [];
  const own = node.body.body
    .filter((member) => member.kind !== 'constructor' && member.key?.type !== 'PrivateIdentifier')
    .map((member) => ({ member, comment: readComment(module, member) }))
    .filter(({ comment }) => isPublic(comment))
    .map(({ member, comment }) => [`- ${code(formatSignature(member, module))}`, formatComment(comment)])
    .map((parts) => parts.filter(Boolean).join('\\\n  '));
  const bases = (node.extends ?? []).flatMap(({ expression }) => findDeclaration(module, expression.name) ?? []);
  return [...own, ...bases.flatMap((base) => listMembers(base.node, base.module))];
}
