// Finds the values that a repository itself gives to the variables of its templates.
import { basename, dirname } from 'node:path';
import { valueOr } from '#support/errors';
import { isObject } from '#support/values/is-object';
import { readYaml } from '../../../config/yaml.ts';
import { secretName } from '../../preflight/find-addresses.ts';
import type { Candidate } from './candidates.ts';
import { findStage, productionStage } from './names.ts';
import { type Repository, readText } from './repository.ts';

export interface Default {
  value: unknown;
  file: string;
}

/** Makefiles, shell scripts and the files of CI systems. */
export const scriptFile =
  /(^|\/)((GNU)?[Mm]akefile|[Jj]ustfile|Jenkinsfile[^/]*|[^/]+\.(mk|sh|bash)|\.?(travis|gitlab-ci|drone|circle|wercker|bitbucket-pipelines|azure-pipelines|buildspec)\.ya?ml|\.(circleci|github\/workflows)\/[^/]+)$/;
const dotenvFile = /(^|[/.])env(rc|\.[\w.-]+)?$|(^|\/)([^/]*(deploy|marathon|gradle)[^/]*\.properties|[^/]+\.tfvars)$/;
const valuesFile =
  /(^|[/._-])(settings|config|values|vars|variables|defaults?|env|param(eter)?s|options|local|dev|development|staging)([._-][^/]*)?\.(json|ya?ml)$|(^|\/)(group_vars|vars|defaults)\/[^.]+(\.ya?ml)?$/;

/** Parsing is slow, and files of settings are small. */
const maxValuesLength = 64 << 10;
/** Only this many files are read: those that are nearest to the definitions. */
const maxSources = 300;

export const isSecretName = (name: string) =>
  secretName.test(name) || /SECRET_?(KEY|ACCESS)|(ACCESS|API)_?KEY/i.test(name);

const secretWord = /SECRET|PASSW|CREDENTIAL|PRIVATE|TOKEN|SALT|WEBHOOK|DSN/i;
const longAlphanumericRun = /[A-Za-z\d+]{20,}/g;
/** Matches the start of Stripe's keys, Slack's tokens and UUIDs. */
const knownKeyFormat = /\b([sr]k_(live|test)_|xox\w-|[\da-f]{8}(-[\da-f]{4}){3}-)/i;
const embeddedCredential = /:\/\/[^\s/]*@|(pass(word|wd)?|pwd|secret|token|key)\s*[=:]|PRIVATE KEY/i;

/** Whether a value may be a secret, by its name, by a password in a URL, or by a long run of letters and digits. */
export function isSecret(name: string, value: unknown = ''): boolean {
  if (isSecretName(name) || secretWord.test(name)) return true;
  if (typeof value === 'object') return Object.entries(value ?? {}).some(([key, member]) => isSecret(key, member));
  const hasToken = (String(value).match(longAlphanumericRun) ?? []).some((run) => /\d/.test(run));
  const hasKeyFormat = knownKeyFormat.test(String(value));
  return hasToken || hasKeyFormat || embeddedCredential.test(String(value));
}

const assignmentLine = /^[ \t]*(?:(?:export|def|readonly|-) +)?(?:env\.)?([A-Za-z_][\w.-]*)[ \t]*(?:[?:]?=|: )(.*)$/gm;
const variableWithDefault = /\$\{(\w+):?[-=]([^{}\n]{0,200})\}/g;
const quotedText = /^(["'])(.*)\1$/;
const onlyVariableWithDefault = /^\$\{\w+:?-([^{}]*)\}$/;

/** Lists `NAME=value` in shell scripts, Makefiles, Groovy and .env files, `NAME: value`, and `${NAME:-value}`. */
export function listAssignments(text: string): [name: string, value: string][] {
  const lines = text.matchAll(assignmentLine);
  const fallbacks = text.matchAll(variableWithDefault);
  return [...lines, ...fallbacks].map(([, name = '', value = '']) => {
    const bare = value.trim().replace(/\s#.*/, '').trim();
    const unquoted = quotedText.exec(bare)?.[2] ?? bare;
    return [name, onlyVariableWithDefault.exec(unquoted)?.[1] ?? unquoted];
  });
}

/** Returns a function that lists a variable's values, the most suitable first. Files for production aren't read. */
export function createDefaultsFinder(repository: Repository, definitions: Candidate[]): (name: string) => Default[] {
  const paths = definitions.map(({ path }) => path);
  const isAbove = (file: string) => dirname(file) === '.' || paths.some((path) => path.startsWith(`${dirname(file)}/`));
  const rankOf = (path: string) => 100 * findStage(path) + 10 * Number(!isAbove(path)) + Number(scriptFile.test(path));
  const sources = repository.files
    .filter((path) => [dotenvFile, valuesFile, scriptFile].some((pattern) => pattern.test(path)))
    .filter((path) => findStage(path) !== productionStage && !paths.includes(path))
    .map((file) => ({ file, rank: rankOf(file) }))
    .sort((a, b) => a.rank - b.rank)
    .slice(0, maxSources)
    .map(({ file }) => ({ file, text: readText(repository, file) ?? '' }))
    .filter(({ text }) => text.length <= maxValuesLength);
  const parsed = new Map<string, [string, unknown][]>();
  return (name) =>
    sources
      .filter(({ text }) => text.includes(name.split('.').at(-1)!))
      .flatMap(({ file, text }) => {
        const values = parsed
          .getOrInsertComputed(file, () => listValues(file, text))
          .flatMap(([key, value]) => (key === name && isLiteral(value) ? [value] : []));
        // A CI file may set a variable once for each stage.
        return values.sort((a, b) => findStage(String(a)) - findStage(String(b))).map((value) => ({ value, file }));
      });
}

const isLiteral = (value: unknown) => value !== null && value !== '' && !/[$`]|\{\{/.test(JSON.stringify(value));

function listValues(file: string, text: string): [string, unknown][] {
  if (valuesFile.test(file) && !scriptFile.test(file))
    return flatten(
      valueOr(() => (basename(file).endsWith('.json') ? JSON.parse(text) : readYaml(text).asSpelled), undefined),
    );
  // In a CI file, keys in lower case such as `image` and `name` are the CI system's own.
  return listAssignments(text).filter(([name]) => !/\.ya?ml$/.test(file) || name === name.toUpperCase());
}

/** Lists all members by their dotted paths. The config.json of a DC/OS package is a JSON schema with defaults. */
function flatten(value: unknown, prefix = ''): [string, unknown][] {
  const members = isObject(value) && isObject(value.properties) ? value.properties : value;
  return Object.entries(isObject(members) ? members : {}).flatMap(([key, member]): [string, unknown][] => [
    [prefix + key, isObject(member) && 'type' in member ? (member.default ?? null) : member],
    ...flatten(member, `${prefix}${key}.`),
  ]);
}
