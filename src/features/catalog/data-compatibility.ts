// Decides whether an installed catalog entry can use data that was saved earlier, or on another cluster.
import { adaptCommands } from '#support/command-lines';
import { quoteShellWord } from '#support/processes/shell-quoting';
import type { EntryDataInfo } from './data-info.ts';
import { entryNameOf } from './installed.ts';
import { judgeVersion } from './internal/data-versions.ts';

export interface EntryDataComparison {
  /** Reasons not to restore the data. All have the same hint, which resolves them together. */
  conflicts: { message: string; hint: string }[];
  warnings: string[];
}

interface Findings {
  conflicts?: string[];
  warnings?: string[];
}

const runtimePhrases = { docker: 'in Docker', process: 'as a local process' } as const;

/**
 * Compares saved data with the entry that would open it. Passwords have different salts, so `adoptRestoredData` compares
 * them.
 * @param id the id of the entry's app
 */
export function compareEntryData(id: string, saved: EntryDataInfo, current: EntryDataInfo): EntryDataComparison {
  const findings: Findings[] =
    saved.entry === current.entry
      ? [compareRuntimes, compareVersions, compareOptions, compareAddresses].map((compare) =>
          compare(id, saved, current),
        )
      : [{ conflicts: [`The saved data of ${id} is that of ${saved.entry}, but ${id} is ${current.entry} now`] }];
  return {
    conflicts: findings
      .flatMap(({ conflicts = [] }) => conflicts)
      .map((message) => ({ message, hint: describeRemedy(id, saved, current) })),
    warnings: findings.flatMap(({ warnings = [] }) => warnings),
  };
}

function compareRuntimes(id: string, saved: EntryDataInfo, current: EntryDataInfo): Findings {
  if (saved.runtime === current.runtime || current.rules?.isPortable) return {};
  const cause = `${id} ran ${runtimePhrases[saved.runtime]} when its data was saved, and runs ${runtimePhrases[current.runtime]} now`;
  return current.rules
    ? { conflicts: [`${cause}, where it lays out its files differently`] }
    : { warnings: [`${cause}. It only finds the data if it keeps its files in the same places.`] };
}

function compareVersions(id: string, { dataVersion }: EntryDataInfo, current: EntryDataInfo): Findings {
  const { programVersion, rules } = current;
  const cause = `The saved data of ${id} is from version ${dataVersion}`;
  switch (judgeVersion(current, dataVersion, programVersion)) {
    case 'compatible':
      return {};
    case 'incompatible':
      return { conflicts: [`${cause}, which version ${programVersion} can't open`] };
    case 'upgrade':
      return { warnings: [`${cause}. Version ${programVersion} converts it, unless the two are too far apart.`] };
    case 'unknown': {
      const limit = rules?.versions === 'same-major' ? 'another major version' : 'a newer version';
      return { warnings: [`The version of ${id} can't be checked. It won't open the data of ${limit}.`] };
    }
  }
}

/**
 * Users may have created a database by hand and then set the option, so one value in common is enough. An entry's own
 * data is therefore always accepted.
 */
function compareOptions(id: string, saved: EntryDataInfo, current: EntryDataInfo): Findings {
  const findings: Required<Findings> = { conflicts: [], warnings: [] };
  for (const { name, initial, configured } of current.options) {
    const before = saved.options.find((option) => option.name === name);
    if (!before || before.initial === configured) continue;
    const cause = `The saved data of ${id} was created with ${name} '${before.initial}', but the option is '${configured}'`;
    const hasCommonValue = [before.initial, before.configured].some((value) => [initial, configured].includes(value));
    if (hasCommonValue)
      findings.warnings.push(
        `${cause}, which applies only to new data. Set it to '${before.initial}' if the URL doesn't work.`,
      );
    else findings.conflicts.push(cause);
  }
  return findings;
}

function compareAddresses(id: string, saved: EntryDataInfo, current: EntryDataInfo): Findings {
  if (!saved.address || !current.address || saved.address === current.address) return {};
  return {
    warnings: [
      `${id} keeps its data under its node's address, which was ${saved.address} and is ${current.address} now, so it will start empty.`,
    ],
  };
}

/** Says how to get an entry that is like the one whose data was saved. */
function describeRemedy(id: string, saved: EntryDataInfo, current: EntryDataInfo): string {
  const name = entryNameOf(id);
  const { rules } = saved.entry === current.entry ? current : saved;
  const runtime = rules?.isPortable ? current.runtime : saved.runtime;
  const version = rules?.versions && saved.dataVersion;
  const settings = [
    ...saved.options.map((option) => `${option.name}=${option.initial}`),
    ...(version && runtime === 'docker' ? [`version=${version}`] : []),
  ];
  const addArguments = [
    quoteIfNeeded(rules?.isBuiltIn ? saved.entry : `./PATH/TO/${saved.entry}`),
    ...(name === saved.entry ? [] : [`--name ${name}`]),
    ...settings.map((setting) => `--set ${quoteIfNeeded(setting)}`),
  ].join(' ');
  const needsProgram =
    version &&
    runtime === 'process' &&
    judgeVersion({ entry: saved.entry, rules }, version, current.programVersion) !== 'compatible';
  return [
    ...(needsProgram ? [`Put version ${version} of ${rules.versionProgram ?? saved.entry} first on the PATH.`] : []),
    runtime === current.runtime
      ? adaptCommands`Run \`devcluster catalog remove ${name}\`, which moves its present data to the trash,`
      : adaptCommands`Run \`devcluster snapshot save\` if you need the cluster's present data, and \`devcluster down --delete-data\`, which deletes it with all that a snapshot lacks, such as the trash and secrets without a source. Then run \`devcluster up --runtime ${runtime}\``,
    adaptCommands`and \`devcluster catalog add ${addArguments}\`. Then restore again.`,
    ...(settings.length > 0 ? ['If devcluster.yml lists the entry, first set these options there too.'] : []),
  ].join(' ');
}

function quoteIfNeeded(word: string): string {
  return /^[\w./=-]+$/.test(word) ? word : quoteShellWord(word);
}
