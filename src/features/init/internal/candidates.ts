// Recognises Marathon definitions and their templates by their content.

import { appFields, legacyAppFields } from '#protocols/marathon/app-fields';
import { DevclusterError } from '#support/errors';
import { isObject } from '#support/values/is-object';
import type { Json } from '#support/values/map-strings';
import { allApps, toDefinitions } from '../../definitions/definition.ts';
import { FileError } from '../../definitions/file-error.ts';
import { toDefinitionText } from '../../definitions/files.ts';
import { isLargeData } from '../../definitions/large-yaml.ts';
import { type DefinitionText, parseDefinitionText } from '../../definitions/parse.ts';
import { lacksId } from '../../definitions/patches.ts';
import { findPlaceholders, type Placeholder } from '../../definitions/placeholders.ts';
import { maxFileBytes, type Repository, readStart, readText } from './repository.ts';

/** A file that defines apps. In `document` and `apps`, every placeholder is written as `${NAME}`. */
export interface Candidate extends DefinitionText {
  /** Whether the user has named the file itself, rather than its folder. */
  isNamed: boolean;
  /** Whether the file states an id. If it doesn't, its path serves as the id. */
  hasId: boolean;
  placeholders: Placeholder[];
  document: Json;
  apps: ReturnType<typeof allApps>;
}

/** A file that a user may expect among the definitions, with the reason why it was left out. */
export interface LeftOut {
  path: string;
  reason: string;
  /** The chosen file that defines the same app. */
  variantOf?: string;
  error?: DevclusterError;
  /** Whether the file seems to be a definition with an error, rather than another program's file. */
  isBroken?: boolean;
  /** How much of a definition the file lacks, from 0 to 3. Above 0, the file is only listed if no app is found. */
  distance?: number;
}

type ParseResult =
  { kind: 'definition'; candidate: Candidate } | { kind: 'error'; error: DevclusterError } | { kind: 'other' };

/** Matches `app.json`, `app.yml.prod`, `app.j2` and `Marathonfile`. */
const dataFile = /\.(json|ya?ml)([._-][^/]*)?$|\.(te?mpl|tpl|template|mustache|j2|hbs|erb|marathon)$|marathonfile$/i;
/** Matches `app.json.bak`, `app.json.sh`, `app.json~`, `.#app.json` and `devcluster.yml`. */
const otherFile = /\.(bak|orig|old|swp|gz|md|sh|[jt]s|py|rb|go|map|snap)$|~$|(^|\/)(\.[#_][^/]*|devcluster\.ya?ml)$/i;
const likelyName = /(marathon|dcos)[^/]*\.(json|ya?ml)[^/]*$/i; // `marathon-prod.json`, but not `marathon/app.json`

const keyPattern = (names: string) => new RegExp(String.raw`\b(?:${names})["']?\s*:`); // `"id":`, `'id':`, `id:`
const contentKey = keyPattern('cmd|args|containers?|cpus');
const idKey = keyPattern('id');
const resourceKey = keyPattern('cpus|mem|instances');
const dockerKey = /^container:|"docker"\s*:\s*\{/m; // `container:` in YAML, `"docker": {` in JSON
const topLevelYamlKey = /^(?:- +| {2})?["']?(?:id|apps?)["']?:/m; // `id:`, `- id:`, `apps:`
const hasOwnId = ({ text, isYaml }: DefinitionText) => idKey.test(text) && (!isYaml || topLevelYamlKey.test(text));
/** Chronos' jobs have a `command` with a `schedule` or `parents`, and Metronome's have `run`. */
const isJob = (text: string) =>
  /"run"\s*:\s*\{/.test(text) || (/"command"\s*:/.test(text) && /"(schedule|parents)"\s*:/.test(text));

/** A definition has one of its content keys within this many bytes. Most files are rejected without reading more. */
const startBytes = 16 << 10;

const podFields = ['containers', 'scaling', 'scheduling', 'volumes', 'environment'];
const knownFields = new Set(['id', ...podFields, ...Object.keys(appFields), ...legacyAppFields]);

/**
 * Finds the definitions among the files for which `isSearched` holds.
 * @param expected the files that `deploy` would read. A broken one is reported, however little of it is left.
 */
export async function findCandidates(
  repository: Repository,
  isSearched: (path: string) => boolean,
  expected: ReadonlySet<string> = new Set(),
): Promise<{ candidates: Candidate[]; leftOut: LeftOut[] }> {
  const buffer = Buffer.allocUnsafe(startBytes);
  const isData = (path: string) => dataFile.test(path) && !otherFile.test(path) && isSearched(path);
  const startOf = (path: string) => readStart(repository, path, buffer).toString('latin1');
  const hasAppKeys = (text: string) => [idKey, contentKey, resourceKey].every((key) => key.test(text));
  const candidates: Candidate[] = [];
  const leftOut: LeftOut[] = repository.fixtures
    .filter((path) => (likelyName.test(path) ? isSearched(path) : isData(path) && hasAppKeys(startOf(path))))
    .map((path) => ({ path, reason: 'in a folder of tests' }));
  const mayDefine = (path: string) => expected.has(path) || likelyName.test(path) || contentKey.test(startOf(path));
  for (const path of repository.files.filter(isData).filter(mayDefine)) {
    const text = readText(repository, path);
    if (text === undefined) {
      const reason = `larger than ${maxFileBytes >> 20} MB; name it to use it`;
      leftOut.push({ path, reason, distance: likelyName.test(path) ? 0 : 1 });
      continue;
    }
    const source = toDefinitionText(path, text);
    const result = await parseIfPromising(source, expected.has(path));
    if (result.kind === 'definition') candidates.push(result.candidate);
    else leftOut.push(explainLeftOut(source, result, expected.has(path)));
  }
  return { candidates, leftOut };
}

/** Parses a file if it may be a definition. The kind `other` means that it was skipped, or holds no apps. */
async function parseIfPromising(source: DefinitionText, isExpected: boolean): Promise<ParseResult> {
  const { path, text, isYaml } = source;
  const isPromising = isExpected || hasOwnId(source) || dockerKey.test(text);
  if (!likelyName.test(path) && (!isPromising || (isYaml && isLargeData(text)))) return { kind: 'other' };
  try {
    const candidate = await parseCandidate(source, false);
    const definesApps = candidate.apps.length > 0 && candidate.apps.every(isApp);
    return definesApps ? { kind: 'definition', candidate } : { kind: 'other' };
  } catch (error) {
    if (!(error instanceof DevclusterError)) throw error;
    return { kind: 'error', error };
  }
}

/** Gives the most specific reason: the file is a job, has an error that concerns the user, or lacks part of an app. */
function explainLeftOut(source: DefinitionText, result: ParseResult, isExpected: boolean): LeftOut {
  const { path, text } = source;
  const [hasLikelyName, hasId, hasResources] = [likelyName.test(path), hasOwnId(source), resourceKey.test(text)];
  if (hasResources && isJob(text)) return { path, reason: 'a job for Chronos or Metronome' };
  if (result.kind === 'error') {
    const { error } = result;
    const isBroken = isBrokenDefinition(source, error);
    const isReported = hasLikelyName || (hasId && hasResources) || (isExpected && isBroken);
    const reason = error instanceof FileError ? error.describeAs('it') : error.message;
    if (isReported) return { path, reason, error, isBroken };
  }
  const distance = hasLikelyName ? 0 : 3 - Number(hasId) - Number(hasResources);
  const reasonWithId = "it defines no app with `cmd` or `container`, or has other programs' fields";
  const reasonWithoutId = contentKey.test(text) ? 'it has no `id`' : 'it defines no app';
  return { path, reason: hasId ? reasonWithId : reasonWithoutId, distance };
}

function isBrokenDefinition(source: DefinitionText, error: DevclusterError): boolean {
  // A syntax error has details. A well-formed file without an id may belong to another program.
  const isWithoutId = error.code === 'NOT_A_DEFINITION' && error.details === undefined;
  // Other programs' files may have tags or several values, so a syntax error only counts beside a definition's keys.
  const isAppJson = !source.isYaml && (source.text.trim() === '' || keyPattern('cmd|container').test(source.text));
  return isAppJson || (!isWithoutId && (hasOwnId(source) || likelyName.test(source.path)));
}

/** Mesos' tasks and other programs' records have an `id` and a `container` too, but mostly fields of their own. */
function isApp({ definition }: Candidate['apps'][number]): boolean {
  const keys = Object.keys(definition);
  const has = (pattern: RegExp) => keys.some((key) => pattern.test(key));
  const { containers = [] } = definition;
  if (!Array.isArray(containers) || !containers.every(isObject)) return false;
  const isTask = has(/^(state|statuses|(slave|agent|framework)_id|requestId)$/);
  const runsSomething = has(/^(cmd|containers?)$/) || (has(/^args$/) && has(/^(cpus|mem|instances)$/));
  return runsSomething && !isTask && keys.filter((key) => knownFields.has(key)).length > keys.length / 2;
}

/** @throws DevclusterError usage if the text isn't a definition, whatever its variables are */
export async function parseCandidate(source: DefinitionText, isNamed: boolean): Promise<Candidate> {
  const placeholders = findPlaceholders(source.text);
  const declared = Object.fromEntries(placeholders.map(({ name }) => [name, `\${${name}}`]));
  const { document: written } = await parseDefinitionText(source, { declared, env: {} });
  const document = lacksId(written) ? { ...written, id: source.path } : written;
  const apps = allApps(toDefinitions(source.path, document));
  return { ...source, isNamed, hasId: document === written, placeholders, document, apps };
}
