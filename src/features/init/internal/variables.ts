// Proposes the `variables` that a repository's templates need.
// Bare words aren't taken for variables, since a declared `PORT` would also replace the key `PORT` in `env`.

import { appFields } from '#protocols/marathon/app-fields';
import { validatePathId } from '#protocols/marathon/definition/path-id';
import { isObject } from '#support/values/is-object';
import { mapStrings } from '#support/values/map-strings';
import { valueAt } from '#support/values/value-at';
import type { VariableValue } from '../../../config/types.ts';
import { isBuiltIn, type Placeholder } from '../../definitions/placeholders.ts';
import { nameSecretVariable } from '../../preflight/secret-variables.ts';
import type { Candidate } from './candidates.ts';
import { type Default, isSecret, isSecretName } from './defaults.ts';
import type { ImageMatch } from './images.ts';

export interface ProposedVariable {
  name: string;
  value: VariableValue;
  origin: 'shell' | 'guess' | { file: string };
}

/** One place in a definition where a variable stands. */
interface Use {
  name: string;
  file: Candidate;
  /** The ways in which the file writes the variable. */
  placeholders: Placeholder[];
  /** Such as `/container/portMappings/0/hostPort`. */
  pointer: string;
  /** The whole value or key. */
  text: string;
}

interface Evidence {
  /** The name of the repository's folder, as a part of an id. */
  name: string;
  images: readonly ImageMatch[];
  findDefaults(name: string): Default[];
}

/** Marathon, Mesos and shells set these for a task. */
const taskVariable =
  /^(PORT(\d*|S|_\w+)|HOST(NAME)?|HOME|PATH|PWD|USER|(MESOS|MARATHON_APP|MARATHON_CONTAINER|LIBPROCESS)_\w+)$/;
const commandField = /\/(cmd|args\/\d+|command(\/value|\/shell|\/argv\/\d+)?)$/;
const textField = /\/((env|environment|labels)\/.+|parameters\/\d+\/value)$/;
const imageField = /\/(docker\/image|image\/id)$/;
const idField = /^(\/(\d+|apps|pods|groups))*\/(id|dependencies\/\d+)$/;

export function proposeVariables(files: readonly Candidate[], evidence: Evidence): ProposedVariable[] {
  const uses = Map.groupBy(files.flatMap(listUses), ({ name }) => name);
  return [...uses].flatMap(([name, all]) => proposeVariable(name, all, evidence) ?? []);
}

const secretHolderField = /\/(credential\/secret|env|environment)$/;

function proposeVariable(name: string, all: readonly Use[], evidence: Evidence): ProposedVariable | undefined {
  const needed = all.filter((use) => needsValue(use, evidence));
  // A field that takes only certain values says most about the variable.
  const use = needed.find(({ pointer }) => !isFreeText(pointer) && !imageField.test(pointer)) ?? needed[0];
  if (!use) return undefined;
  const guess = guessValue(use, evidence.name);
  if (typeof guess === 'string' && all.some(isReadByTask)) return undefined;
  const found = listDefaults(needed, evidence).find(({ value }) => isUsable(value, guess, use));
  const mayBeSecret = isFreeText(use.pointer) || secretHolderField.test(use.pointer);
  const isHidden = found !== undefined && isSecret(mayBeSecret ? name : '', found.value);
  if (mayBeSecret && (isHidden || [name, ...needed.map(findKey)].some(isSecretName))) {
    const env = /^\w+$/.test(name) && !taskVariable.test(name) ? name : nameSecretVariable(name);
    return { name, value: { env }, origin: 'shell' };
  }
  if (!found || isHidden) return { name, value: guess, origin: 'guess' };
  const value = typeof guess === 'number' ? Number(found.value) : (found.value as VariableValue);
  return { name, value, origin: { file: found.file } };
}

const isFreeText = (pointer: string) => textField.test(pointer) || commandField.test(pointer);

const variableReference = /\$\{([\w.-]+)\}/g;

function listUses(file: Candidate): Use[] {
  const byName = Map.groupBy(
    file.placeholders.filter((each) => !isBuiltIn(each)),
    ({ name }) => name,
  );
  const uses: Use[] = [];
  mapStrings(file.document, (text, pointer) => {
    for (const [, name = ''] of text.matchAll(variableReference))
      if (byName.has(name)) uses.push({ name, file, placeholders: byName.get(name)!, pointer, text });
    return text;
  });
  return uses;
}

const unquotedYamlImage = /image: +[^\w\s"']/;
const unquotedJsonImage = /"image"\s*:\s*[^\s"{]|"image"\s*:\s*\{\{/;
const goTemplateStart = /^\{\{ *\./;
/** Docker fills in the Go templates of a log tag, `--format` and `inspect -f` itself. */
const dockerTemplateOption = /^tag=|--format|inspect -f/;
const upperCaseName = /^[A-Z][A-Z\d_]{2,}$/;
/** Matches `$NAME` and `${NAME}`, but not `${{ NAME }}`. */
const shellSyntax = /^\$(?!\{\{)/;
const shellCommandOption = /["\s]-\w?c\b/;

/** Whether a deployment script replaces the placeholder, rather than the task's shell, Docker or the app itself. */
function needsValue(use: Use, { images }: Evidence): boolean {
  const { name, file, placeholders, pointer, text } = use;
  if (imageField.test(pointer)) {
    const isBuilt = images.some((match) => match.use.file === file.path && match.use.image === text);
    // A file can't be parsed while a placeholder stands outside of quotes.
    return !isBuilt || (file.isYaml ? unquotedYamlImage : unquotedJsonImage).test(file.text);
  }
  if (!isFreeText(pointer)) return true;
  if (placeholders.every((each) => goTemplateStart.test(each.text)) && dockerTemplateOption.test(text)) return false;
  const isWhole = text.replace(/^[\w.-]+=/, '') === `\${${name}}`;
  if (placeholders.every(({ isAmbiguous }) => isAmbiguous) && !isWhole && !upperCaseName.test(name)) return false;
  if (!placeholders.every((each) => shellSyntax.test(each.text))) return true;
  // Arguments reach a shell only through an option such as `sh -c`.
  const isForShell =
    commandField.test(pointer) && !(/\/args\/\d+$/.test(pointer) && !shellCommandOption.test(file.text));
  return !isForShell && !taskVariable.test(name) && !isSetForTask(use) && (isWhole || !name.includes('.'));
}

/** Whether a command reads one of the task's own variables, which a declared variable of that name would replace. */
function isReadByTask(use: Use): boolean {
  const hasShellSyntax = use.placeholders.some(({ text }) => text.startsWith('$'));
  return hasShellSyntax && commandField.test(use.pointer) && (taskVariable.test(use.name) || isSetForTask(use));
}

/** Whether the app's own `env` has the variable. In `"STAGE": "${STAGE}"`, the value still has to come from outside. */
function isSetForTask({ name, file }: Use): boolean {
  const values = file.apps.map(({ definition }) => valueAt(definition.env ?? definition.environment, [name]));
  return values.some((value) => value !== undefined && !String(value).includes(`\${${name}}`));
}

const urlUpToPassword = /:\/\/[^\s/@]*:$/;
const trailingKey = /([\w.-]{1,100})[= ]$/;

/** Returns the name under which a task gets the value: `DB_PASSWORD` in `DB_PASSWORD=${x}`, or its key in `env`. */
function findKey({ name, pointer, text }: Use): string {
  const before = text.slice(0, text.indexOf(`\${${name}}`));
  if (urlUpToPassword.test(before) && text.includes('}@')) return 'PASSWORD';
  return trailingKey.exec(before)?.[1] ?? (before === '' ? pointer.split('/').at(-1)! : '');
}

const taskPortField = /\/(containerPort|healthChecks\/\d+\/port)$/;

function listDefaults(uses: readonly Use[], { images, findDefaults }: Evidence): Default[] {
  const { name, file, placeholders } = uses[0]!;
  const isTaskPort = uses.some(({ pointer }) => taskPortField.test(pointer));
  const dockerfiles = isTaskPort ? images.filter(({ use }) => use.file === file.path) : [];
  return [
    ...placeholders.map(({ fallback }) => ({ value: fallback, file: file.path })),
    ...findDefaults(name),
    ...dockerfiles.map(({ dockerfile }) => ({ value: dockerfile.port, file: dockerfile.path })),
  ].filter(({ value }) => value !== undefined);
}

/** Whether a value from the repository is valid where the variable stands, as the guess is. */
function isUsable(value: unknown, guess: VariableValue, { pointer }: Use): boolean {
  if (typeof guess === 'number') return /^\d+(\.\d+)?$/.test(String(value));
  if (typeof guess === 'boolean') return /^(true|false)$/.test(String(value));
  if (typeof guess === 'object') return Array.isArray(guess) ? Array.isArray(value) : isObject(value);
  return typeof value !== 'object' && (!idField.test(pointer) || validatePathId(String(value)).length === 0);
}

/** The stand-ins for a whole value, by the end of its path. The numbers are Marathon's defaults. */
const standIns: readonly (readonly [RegExp, VariableValue])[] = [
  ...(
    ['cpus', 'mem', 'disk', 'gpus', 'instances', 'backoffFactor', 'backoffSeconds', 'maxLaunchDelaySeconds'] as const
  ).map((field) => [new RegExp(`/${field}$`), appFields[field].default] as const),
  [/(Port|\/port|\/ports\/\d+|\/portIndex|\/number)$/, 0],
  [/Capacity$/, 1],
  [/\/gracePeriodSeconds$/, 300],
  [/\/intervalSeconds$/, 60],
  [/Seconds$/, 20],
  [/\/maxConsecutiveFailures$/, 3],
  [/\/size$/, 100],
  [/\/(forcePull(Image)?|privileged|requirePorts|extract|executable|cache|tty)$/, false],
  [/\/(env|environment|labels|secrets|upgradeStrategy)$/, {}],
  [
    /\/(args|constraints|dependencies|fetch|uris|ports|parameters|volumes|networks|\w+(Checks|Mappings|Definitions|Roles))$/,
    [],
  ],
  [/\/network$/, 'BRIDGE'],
  [/\/networks\/\d+\/mode$/, 'container/bridge'],
  [/\/volumes\/\d+\/mode$/, 'RW'],
  [/\/container\/type$/, 'DOCKER'],
  [/\/constraints\/\d+\/1$/, 'UNLIKE'],
  [/\/path$/, '/'],
  [/(Mappings|Definitions)\/\d+\/protocol$/, 'tcp'],
  [/Checks\/\d+\/protocol$/, 'TCP'],
  [/\/(role|acceptedResourceRoles\/\d+)$/, '*'],
  // The preflight check proposes a patch that removes a missing file.
  [/\/(uri|uris\/\d+)$/, 'file:///nonexistent'],
];

const nameField = /\/(name|networkName|source|\w+Path|constraints\/\d+\/\d)$/;

function guessValue({ name, pointer, text }: Use, folderName: string): VariableValue {
  const [isWhole, followsColon] = [text === `\${${name}}`, text.endsWith(`:\${${name}}`)];
  if (/\/labels\/VIP_?\d+$/i.test(pointer)) return followsColon ? 80 : folderName + (isWhole ? ':80' : '');
  if (isFreeText(pointer)) return '';
  if (imageField.test(pointer)) return followsColon ? 'latest' : folderName;
  const standIn = isWhole ? standIns.find(([pattern]) => pattern.test(pointer)) : undefined;
  if (standIn) return standIn[1];
  // Marathon rejects empty names.
  const isName = idField.test(pointer) || nameField.test(pointer);
  return isName ? folderName : '';
}
