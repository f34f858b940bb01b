// Reads a catalog entry: a folder with the Marathon definition of a service such as Postgres, and an optional
// README.md.
import { basename, join, resolve } from 'node:path';
import * as z from 'zod/mini';
import { isValidSegment } from '#protocols/marathon/definition/path-id';
import { DevclusterError, messageOf, systemCode } from '#support/errors';
import { readTextFile } from '#support/files/text-file';
import { describeSchemaIssues, restoreSpelling } from '../../config/file.ts';
import { readYaml } from '../../config/yaml.ts';
import { versionRules } from './internal/data-versions.ts';

const optionNames = z.array(z.string());

/** What an entry says about the data in its persistent volumes. */
const dataSchema = z.strictObject({
  /** The options that apply only when the data is created, for both runtimes or for each. */
  initialOptions: z.optional(
    z.union([optionNames, z.strictObject({ docker: z.optional(optionNames), process: z.optional(optionNames) })]),
  ),
  /** Which versions can open the data. By default, all can. */
  versions: z.optional(z.enum(versionRules)),
  /** One of the `programs` that prints its version and exits when it is run with `--version`. */
  versionProgram: z.optional(z.string()),
  /** Whether both runtimes lay out the data in the same way. */
  portable: z.optional(z.boolean()),
  /** Whether a local process finds its data only at the address at which it has written it. */
  tiedToAddress: z.optional(z.boolean()),
});

/**
 * The front matter of an entry's README.md, which is YAML between two lines of `---`. Without it, the defaults apply.
 */
const frontMatterSchema = z.strictObject({
  /** A one-line description for `catalog list`. */
  summary: z._default(z.string(), ''),
  /** The template of the URL at which tasks connect: `redis://{{host}}:{{options.port}}`. */
  url: z.optional(z.string()),
  /** Options with their defaults; definitions use them as `{{options.NAME}}`. */
  options: z._default(z.record(z.string(), z.union([z.string(), z.number(), z.boolean()])), {}),
  /** The programs that the entry needs with the process runtime. `{{programs.NAME}}` is the path of one. */
  programs: z._default(z.array(z.string()), []),
  /** Folders to search for the programs besides the PATH. `*` stands for any name, such as a version. */
  folders: z._default(z.array(z.string()), []),
  /** The command that installs the programs. */
  install: z.optional(z.string()),
  data: z.optional(dataSchema),
});

type FrontMatter = z.infer<typeof frontMatterSchema>;

export interface CatalogEntry extends FrontMatter {
  name: string;
  folder: string;
  /** Whether the folder is a temporary clone, which is deleted after the entry has been read. */
  isCopy?: true;
  /** The text of README.md without its front matter. */
  page: string;
}

/** The folder's name as a valid app name: `Meine_Küche` becomes `meine-kuche`. */
export function nameEntryInFolder(folder: string): string {
  const name = basename(resolve(folder));
  if (isValidSegment(name)) return name;
  const plain = name.normalize('NFD').replace(/\p{M}/gu, '').toLowerCase();
  return plain.replace(/[^a-z0-9]+/g, '-').replace(/^-|-$/g, '') || name;
}

/** Matches front matter only at the beginning, possibly below an HTML comment, because `---` may occur again later. */
const frontMatterPattern = /^((?:\s|<!--.*?-->)*---[ \t]*\n)(.*?\n)?---[ \t]*(?:\n|$)/s;

/** @throws DevclusterError usage, with the file and line of each error in the front matter */
export async function readEntry(folder: string): Promise<CatalogEntry> {
  const file = join(folder, 'README.md');
  const text = await readTextFile(file).catch((error: unknown) => {
    if (systemCode(error) === 'ENOENT') return '';
    throw new DevclusterError('usage', 'FILE_NOT_READABLE', `Can't read ${file}: ${messageOf(error)}`, {
      hint: "It is the entry's page, an ordinary file of text; an entry may also be without one.",
      cause: error,
    });
  });
  const [whole = '', above = '', head = ''] = frontMatterPattern.exec(text) ?? [];
  // Pad the YAML with empty lines, so that errors have the line numbers of README.md.
  const yaml = readYaml(above.replace(/[^\n]/g, '') + head);
  const value = restoreSpelling(frontMatterSchema, yaml) ?? {};
  const parsed = yaml.errors.length > 0 ? undefined : frontMatterSchema.safeParse(value);
  const issues = parsed?.success
    ? findUnknownNames(parsed.data)
    : describeSchemaIssues({ schema: frontMatterSchema, root: value }, parsed?.error.issues ?? []);
  if (parsed?.success && issues.length === 0)
    return { ...parsed.data, name: nameEntryInFolder(folder), folder, page: text.slice(whole.length).trim() };
  const errors = parsed
    ? issues.map(({ path, key, message }) => ({ ...yaml.locate(path, key), message: `${path.join('.')}: ${message}` }))
    : yaml.errors;
  throw new DevclusterError(
    'usage',
    'BAD_CATALOG_ENTRY',
    errors.map(({ line, message }) => `${file}:${line}: ${message}`).join('\n'),
    { hint: 'docs/data/catalog.md lists the keys of the front matter.', details: errors },
  );
}

/** Finds the names in `data` that aren't among the entry's options and programs. */
function findUnknownNames({ data = {}, options, programs }: FrontMatter) {
  const { initialOptions = [], versionProgram } = data;
  const check = (key: string, names: (string | undefined)[], list: string, known: string[]) =>
    names
      .filter((name) => name !== undefined && !known.includes(name))
      .map((name) => ({ path: ['data', key], key: false, message: `'${name}' is not among the ${list}` }));
  return [
    ...check('initialOptions', Object.values(initialOptions).flat(), 'options', Object.keys(options)),
    ...check('versionProgram', [versionProgram], 'programs', programs),
  ];
}
