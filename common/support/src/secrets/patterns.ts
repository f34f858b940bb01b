// Recognises secrets that nobody has listed, by their names, positions and formats.
import type { Span } from './spans.ts';
import { uriSecretPatterns } from './uri-credentials.ts';

/**
 * Parts of names that mark a value as secret. The short ones also occur inside other words, so their neighbours are
 * checked.
 */
const secretWord =
  'password|passwd|passphrase|secret|token|credential|cookie|(?:pass|(?<=[a-z_])(?<!old)pwd|(?<![a-z])auth)(?![a-z])|(?:api|access|private|encryption|signing|master|license)[_-]?key';
export const secretNamePattern = new RegExp(`${secretWord}|authorization`, 'i');

/** Whether the name of a variable, field or option marks its value as secret. */
export function isSecretName(name: string): boolean {
  return secretNamePattern.test(name);
}

/** A shell word: quoted, partly quoted, or plain; also in JSON within a string. */
const word = String.raw`(?:"(?:[^"\\]|\\.)*"|'[^']*'|\\.|[^\s"'\\&;|<>])+`;

/** Options that are about secrets but take none, such as `--auth-method`, `--password-stdin` and `--no-password`. */
const descriptiveOption = String.raw`--(?:(?:no|skip)-[\w-]{1,60}|auth-(?:local|host)|[\w-]{1,60}-(?:method|mechanism|mode|type|stdin|file|ttl|timeout))`;
/** A connecting word, a method of authentication, another option or a duration. Any other value may be a misplaced secret. */
const plainValue = String.raw`(?:and|or|to|is|for|with|the|true|false|none|trust|peer|basic|md5|scram-sha-\d+|ping|--[a-z-]+|-[a-z]|\d{1,5}[smhd]?)[,.)]?`;
/** Follows a name, and fails if that is a descriptive option with a plain value. The cheapest test comes first. */
const unlessDescriptive = String.raw`(?!(?==)(?<=(?:^|[\s"'])${descriptiveOption})=${plainValue}["']?(?:[\s;]|$))`;

const secretWordPattern = new RegExp(secretWord, 'i');
/** These well-known options take no value, so a plain word after them is a command or a name. */
const flagPattern = /^--no-(?:auth-warning|password)$/;
const descriptiveOptionPattern = new RegExp(`^${descriptiveOption}$`, 'i');
const plainValuePattern = new RegExp(`^${plainValue}(?:\`[:,.]?)?$`, 'i');

/** Whether a word is an option whose name marks its value as secret. */
export function isSecretOption(text: string): boolean {
  return /^-[\w.-]*[\w-]$/.test(text) && secretWordPattern.test(text);
}

/** Whether an option only describes secrets, and its value is evidently none. */
export function isHarmlessOptionValue(option: string, value: string): boolean {
  if (flagPattern.test(option) && /^[a-z]+(?:`[:,.]?)?$/i.test(value)) return true;
  return descriptiveOptionPattern.test(option) && plainValuePattern.test(value);
}

/**
 * Where secrets appear in assignments, addresses, headers and logs. Each pattern ends with the group `secret`, which is
 * removed. All repetitions are bounded, or end at the first character that doesn't match, since logs have long lines.
 */
const secretPatterns: readonly RegExp[] = [
  /-----BEGIN [A-Z ]{0,30}PRIVATE KEY-----(?<secret>[\s\S]{1,20000}?)(?=-----END|$)/g,
  ...uriSecretPatterns,
  // user:password@tcp(host:3306)/database
  /:(?<secret>[^\s"'@:]{1,500})(?=@(?:tcp|unix)\()/g,
  compilePattern(String.raw`authorization["'\\]*\s*[:=]\s*["'\\]*(?:[a-z]{3,20}\s+)?(?<secret>[^\s"'\\]+)`),
  /\bbearer\s+(?<secret>[\w.~+/=-]{6,})/gi,
  // "PASSWORD=of several words", then --password=…, PASSWORD=… and "password": …
  compilePattern(String.raw`(["'])[\w.-]{0,60}?(?:${secretWord})[\w.-]{0,60}=(?<secret>[^"'\n]+)(?=\1)`),
  compilePattern(String.raw`(?:${secretWord})[\w.-]{0,60}${unlessDescriptive}["'\\]*\s*[=:]\s*(?<secret>${word})`),
  // Recognised by their format: tokens of GitHub, GitLab, Slack, npm, AWS and Google, and signed ones (JWT).
  /\b(?<secret>(?:gh[pousr]_|github_pat_|glpat-|xox[a-z]-|npm_|AKIA|AIza|sk-)[\w-]{12,}|eyJ[\w-]{8,}\.[\w-]{8,}\.[\w-]*)/g,
];

function compilePattern(source: string): RegExp {
  return new RegExp(source, 'gi');
}

/** Finds the secrets in a text that need no option before them. The spans may overlap. */
export function findPatternSecrets(text: string): Span[] {
  const spans: Span[] = [];
  // `matchAll` would copy each pattern for each text. A search that has failed starts again at the beginning.
  for (const pattern of secretPatterns)
    for (let match = pattern.exec(text); match; match = pattern.exec(text))
      spans.push({ start: pattern.lastIndex - match.groups!.secret!.length, end: pattern.lastIndex });
  return spans;
}
