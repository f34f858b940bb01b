// Recognises secrets that nobody has listed, by their names, positions and formats.
import { userInfoPatterns } from './uri-credentials.ts';

/**
 * Parts of names that mark a value as secret. The short ones also occur inside other words, so their neighbours are
 * checked.
 */
const secretWord =
  'password|passwd|passphrase|secret|token|credential|cookie|(?:pass|(?<=[a-z_])(?<!old)pwd|(?<![a-z])auth)(?![a-z])|(?:api|access|private|encryption|signing|master|license)[_-]?key';
const secretName = new RegExp(`${secretWord}|authorization`, 'i');

/** Whether the name of a variable, field or option marks its value as secret. */
export function isSecretName(name: string): boolean {
  return secretName.test(name);
}

/** A shell word: quoted, partly quoted, or plain; also in JSON within a string. */
const word = String.raw`(?:"(?:[^"\\]|\\.)*"|'[^']*'|\\.|[^\s"'\\&;|<>])+`;

const userOption = '(?:-u|--(?:proxy-)?user)';
const userAndGroupIds = String.raw`\d+:\d+`;
/** A port, a mapping of ports, or one of Marathon's variables for a port. */
const port = String.raw`(?:[\d.:]+(?:/(?:tcp|udp))?|\$PORT\d*)`;

/** Options that are about secrets but take none, such as `--auth-method`, `--password-stdin` and `--no-password`. */
const descriptiveOption = String.raw`--(?:(?:no|skip)-[\w-]{1,60}|auth-(?:local|host)|[\w-]{1,60}-(?:method|mechanism|mode|type|stdin|file|ttl|timeout))`;
/** An option after which a secret follows. */
const secretOption = String.raw`--?[\w-]{0,60}?(?:${secretWord})[\w-]{0,60}`;
/** Any long option, except one that would take the option after it for a secret, and so hide a `-p` from its pattern. */
const plainOption = String.raw`(?!${secretOption}\s+-)--[a-z-]+`;
/** A connecting word, a method of authentication, another option or a duration. Any other value may be a misplaced secret. */
const plainValue = String.raw`(?:and|or|to|is|for|with|the|true|false|none|trust|peer|basic|md5|scram-sha-\d+|${plainOption}|\d{1,5}[smhd]?)`;
/** Follows a name, and fails if that is a descriptive option with a plain value. The cheapest test comes first. */
const unlessDescriptive = String.raw`(?!(?=[=\s])(?<=(?:^|[\s"'])${descriptiveOption})(?:=|\s+)${plainValue}[,.)]?["']?(?:[\s;]|$))`;

/**
 * Where secrets appear in commands, addresses, headers and logs. Each pattern ends with the group `secret`, which is
 * removed. All repetitions are bounded, or end at the first character that doesn't match, since logs have long lines.
 */
export const secretPatterns: readonly RegExp[] = [
  /-----BEGIN [A-Z ]{0,30}PRIVATE KEY-----(?<secret>[\s\S]{1,20000}?)(?=-----END|$)/g,
  ...userInfoPatterns,
  // user:password@tcp(host:3306)/database
  /:(?<secret>[^\s"'@:]{1,500})(?=@(?:tcp|unix)\()/g,
  compilePattern(String.raw`authorization["'\\]*\s*[:=]\s*["'\\]*(?:[a-z]{3,20}\s+)?(?<secret>[^\s"'\\]+)`),
  /\bbearer\s+(?<secret>[\w.~+/=-]{6,})/gi,
  // "PASSWORD=of several words", then --password=…, PASSWORD=…, "password": …, and --password …
  compilePattern(String.raw`(["'])[\w.-]{0,60}?(?:${secretWord})[\w.-]{0,60}=(?<secret>[^"'\n]+)(?=\1)`),
  compilePattern(String.raw`(?:${secretWord})[\w.-]{0,60}${unlessDescriptive}["'\\]*\s*[=:]\s*(?<secret>${word})`),
  // In --auth --token X, the next pattern takes the second option for the secret, and so would miss X.
  compilePattern(
    String.raw`(?<=^|[\s"'])${secretOption}(?=\s+${secretOption}${unlessDescriptive}\s+[^\s-])\s+\S+\s+(?<secret>${word})`,
  ),
  compilePattern(
    String.raw`(?<=(?:^|[\s"'])--?[\w-]{0,60})(?:${secretWord})[\w-]{0,60}${unlessDescriptive}\s+(?<secret>${word})`,
  ),
  // curl -u user:password, but not docker run -u 1000:1000
  compilePattern(String.raw`(?<=^|[\s"'])${userOption}[\s=]*(["'])[^\s:"']{1,200}:(?<secret>[^\n]+?)(?=\1)`),
  compilePattern(
    String.raw`(?<=^|[\s"'])${userOption}[\s=]*(?!${userAndGroupIds}\b)[^\s:"']{1,200}:(?<secret>${word})`,
  ),
  // -p password, but not ports, and not mkdir -p; mysql -ppassword; redis-cli -a password
  compilePattern(String.raw`(?<!mkdir )(?<=^|[\s"'])-p\s+(?!${port}(?:[\s"']|$))(?<secret>${word})`),
  compilePattern(String.raw`-p(?<=(?:mysql|mariadb|sshpass)[^\n|;&]{0,200}\s-p)(?<secret>${word})`),
  compilePattern(String.raw`-a(?<=redis-cli\s[^\n|;&]{0,200}-a)\s+(?<secret>${word})`),
  // Recognised by their format: tokens of GitHub, GitLab, Slack, npm, AWS and Google, and signed ones (JWT).
  /\b(?<secret>(?:gh[pousr]_|github_pat_|glpat-|xox[a-z]-|npm_|AKIA|AIza|sk-)[\w-]{12,}|eyJ[\w-]{8,}\.[\w-]{8,}\.[\w-]*)/g,
];

function compilePattern(source: string): RegExp {
  return new RegExp(source, 'gi');
}

/** Arguments after which a secret follows. */
export const secretOptionPattern = new RegExp(`^(?:-p|--?[\\w-]*(?:${secretWord})[\\w-]*)$`, 'i');
export const userOptionPattern = new RegExp(`^${userOption}$`);
/** Such an option together with a value that is no secret. No port has six digits. */
export const harmlessOptionPattern = new RegExp(
  String.raw`^(?:-p (?!\d{6})${port}|${userOption} ${userAndGroupIds}|${descriptiveOption} ${plainValue})$`,
);
