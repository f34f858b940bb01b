/** Creates findings, and puts them into words. */

import { adaptCommands } from '#support/command-lines';
import { isObject } from '#support/values/is-object';
import { type HostAccess, isolationRemedy } from '../../config/host-access.ts';
import type { Finding, Fix, ParsedDefinition, PatchEdits } from './types.ts';

type Details = Omit<Finding, 'file' | 'app' | 'remedy'> & { remedy?: string };

/** Creates a finding. Unless it has a remedy of its own, the remedy describes its fix. */
export function createFinding({ id, file }: Pick<ParsedDefinition, 'id' | 'file'>, details: Details): Finding {
  return { file, app: id, ...details, remedy: details.remedy ?? describeFix(details.fix, id) };
}

/** Creates the fix that sets a key of devcluster.yml. */
export const setting = (path: readonly string[], value: unknown): Fix => ({ type: 'setting', path, value });

/** Creates the fix that adds a patch for the finding's app to devcluster.yml. */
export const patch = (edits: PatchEdits): Fix => ({ type: 'patch', edits });

/** The path of a list's item, with quotes where the selector needs them. */
export function itemPath(list: string, selector: string): string {
  return /[[\]"]/.test(selector) ? `${list}[${JSON.stringify(selector)}]` : `${list}[${selector}]`;
}

/** Says where to make an edit that has no automatic fix. */
export const manualEditRemedy = 'Correct the definition, or change the field with `patches` in devcluster.yml.';

export function describeFix(fix: Fix | undefined, app: string): string {
  if (fix?.type === 'patch') return `Add \`${formatInline({ app, ...fix.edits })}\` to \`patches\` in devcluster.yml.`;
  if (fix?.type !== 'setting') return manualEditRemedy;
  const [key, ...inner] = fix.path;
  const value = inner.reduceRight((nested, name) => ({ [name]: nested }), fix.value);
  const ifPresent = isObject(value) ? ` (merge it if \`${key}\` exists)` : '';
  return adaptCommands`Add \`${key}: ${formatInline(value)}\` to devcluster.yml${ifPresent}, and run \`devcluster up\`.`;
}

/** Rewords a finding for a command that reads no definition, such as `scale`, and so wouldn't apply a patch. */
export function withoutPatchAdvice(finding: Finding): Finding {
  const { app, field, fix, remedy } = finding;
  if (fix && fix.type !== 'patch') return finding;
  const instances = fix?.edits.set?.instances;
  const advice =
    typeof instances === 'number'
      ? adaptCommands`Run \`devcluster scale ${app} ${String(instances)}\`, or add \`nodes\` in devcluster.yml and run \`devcluster up\`.`
      : `Deploy the app with \`${field}\` changed or removed.`;
  return { ...finding, remedy: remedy.replace(describeFix(fix, app), () => advice) };
}

/** Formats a value as YAML on one line. The YAML library would take most of the check's time for this. */
export function formatInline(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(formatInline).join(', ')}]`;
  if (isObject(value)) {
    const members = Object.entries(value).filter(([, member]) => member !== undefined);
    return `{${members.map(([key, member]) => `${formatInline(key)}: ${formatInline(member)}`).join(', ')}}`;
  }
  const isPlain = typeof value === 'string' && /^(?!(true|false|null)$)[a-z/][\w./-]*$/i.test(value);
  return isPlain ? value : JSON.stringify(value);
}

/** Formats one paragraph for each remedy, with a line for each finding that the remedy solves. */
export function formatFindings(findings: readonly Finding[]): string[] {
  const describe = ({ file, app, field, problem }: Finding) => [file, app, field, problem].filter(Boolean).join(': ');
  const paragraphs = [...Map.groupBy(shareStandInRemedy(findings), formatRemedy)];
  const firstOpen = paragraphs.findIndex(([remedy]) => remedy.endsWith(isolationRemedy));
  return paragraphs.map(([remedy, solved], i) => {
    const advice = i > firstOpen ? remedy.replace(` ${isolationRemedy}`, '') : remedy;
    return [...new Set(solved.map(describe)), advice].join('\n  ');
  });
}

/** Gives several hosts that need a stand-in the same remedy, so that they share a paragraph. */
function shareStandInRemedy(findings: readonly Finding[]): readonly Finding[] {
  const needsStandIn = ({ app, fix, isExample, remedy }: Finding) =>
    isExample && fix?.type === 'setting' && fix.path[1] === 'aliases' && remedy.startsWith(describeFix(fix, app));
  if (new Set(findings.filter(needsStandIn).map(({ host }) => host)).size < 2) return findings;
  const hasHttps = findings.some(({ fix }) => fix?.type === 'setting' && String(fix.path[2]).startsWith('https://'));
  const lines = hasHttps ? '`HOST: /APP` or `https://HOST: /APP`' : '`HOST: /APP`';
  const remedy = adaptCommands`For each host that an app needs, add ${lines} under \`network.aliases\` in devcluster.yml, and run \`devcluster up\`. Replace APP by the app that stands in for it.`;
  return findings.map((each) => (needsStandIn(each) ? { ...each, remedy } : each));
}

/** The fields of a finding that `--json` promises. */
export function findingToJson(finding: Finding): object {
  const { kind, file, app, field, problem } = finding;
  return { kind, file, app, field, problem, remedy: formatRemedy(finding) };
}

/** Leaves out the addresses that an isolated cluster refuses. Only proposals and other checks need their findings. */
export function omitRefusedAddresses(findings: readonly Finding[]): Finding[] {
  return findings.filter(({ access }) => access !== 'refused');
}

const accessNotes: Partial<Record<HostAccess, string>> = {
  open: isolationRemedy,
  listed: '`network.allowed` lists this host.',
  'by-address': '`network.allowed` refuses this host unless it resolves to a listed address.',
  'by-name': '`network.allowed` refuses this host unless it has the address of a listed name.',
};

function formatRemedy({ remedy, access }: Finding): string {
  const note = access && accessNotes[access];
  return note ? `${remedy} ${note}` : remedy;
}
