import { basename } from 'node:path';
import { adaptCommands } from '#support/command-lines';
import { unisolatedNote } from '../../config/isolation.ts';
import type { InitSettings } from '../../features/init/init-file.ts';
import {
  type InitProposal,
  listSecretVariables,
  proposeAdditions,
  proposeNewConfig,
  type Sources,
  writeProposedConfig,
} from '../../features/init/init-from.ts';
import {
  applyProposals,
  formatSummary,
  listOpenProposals,
  summarizeProposals,
} from '../../features/init/init-proposals.ts';
import { findingToJson, formatFindings, omitRefusedAddresses } from '../../features/preflight/findings.ts';
import type { Finding } from '../../features/preflight/types.ts';
import type { CommandContext } from '../table/spec.ts';
import { withOpenItems } from './open-items.ts';
import { printSearchReport } from './search-report.ts';

type InitContext = CommandContext<{
  build?: boolean | undefined;
  isolate?: boolean | undefined;
  acceptProposals?: boolean | undefined;
}>;

/**
 * `init --from`: writes a configuration with which these definitions run unchanged, and lists what is still open.
 * @param confirmProposals asks whether the proposals that were printed are accepted
 */
export async function writeConfigFor(
  context: InitContext,
  file: string,
  paths: readonly string[],
  chosen: InitSettings,
  confirmProposals = async () => false,
): Promise<void> {
  const { result, openCount } = await withOpenItems(context, (collecting) =>
    proposeAndWrite(collecting, file, paths, chosen, confirmProposals),
  );
  const { document, appCount, secrets } = result;
  const nextStep = describeNextStep(secrets, openCount);
  context.output.result(
    document,
    adaptCommands`Wrote ${basename(file)} for ${appCount} ${appCount === 1 ? 'app' : 'apps'}. ${nextStep}: devcluster up`,
  );
}

function describeNextStep(secrets: readonly string[], openCount: number): string {
  const items = openCount === 1 ? 'the open item' : `the ${openCount} open items`;
  if (secrets.length === 0) return openCount > 0 ? `Check ${items}, then run` : 'Next';
  return `Set ${secrets.join(', ')} for the secrets, ${openCount > 0 ? `check ${items}, ` : ''}then run`;
}

/** @returns the document for `--json`, and what the last line of text mentions */
async function proposeAndWrite(
  context: InitContext,
  file: string,
  paths: readonly string[],
  chosen: InitSettings,
  confirmProposals: () => Promise<boolean>,
): Promise<{ document: object; appCount: number; secrets: string[] }> {
  const { options, progress } = context;
  const offered = await proposeNewConfig(context, toSources(context, paths), chosen);
  printSearchReport(context, offered.report);
  const summaries = summarizeProposals(offered);
  for (const summary of summaries) progress.note(formatSummary(summary));
  const isAcceptable = summaries.some((each) => each.isAcceptable);
  const isAccepted = isAcceptable && (options.acceptProposals === true || (await confirmProposals()));
  const proposal = applyProposals(offered, isAccepted);
  await writeProposedConfig(context, proposal, file, chosen);
  for (const item of listOpenProposals(summaries, isAccepted, basename(file))) progress.warn(item);
  printFindings(context, proposal, basename(file));
  const { name, nodes, runtime, engine } = chosen;
  const { apps, appCount } = proposal;
  const proposals = summaries.map(({ title, lines, isAcceptable }) => ({
    title,
    lines,
    active: isAccepted && isAcceptable,
  }));
  const findings = omitRefusedAddresses(proposal.unsolved).map(findingToJson);
  const document = { file, name, nodes, runtime, engine, samples: false, apps, findings, proposals };
  return { document, appCount, secrets: await listSecretVariables(proposal) };
}

function toSources({ options }: InitContext, paths: readonly string[]): Sources {
  return { paths, build: options.build === true, isolate: options.isolate };
}

function printFindings({ progress }: InitContext, proposal: InitProposal, fileName: string): void {
  const [{ solved }, unsolved] = [proposal, omitRefusedAddresses(proposal.unsolved)];
  const removedFiles = solved.filter(({ kind }) => kind === 'uri').map(({ field }) => field);
  for (const field of new Set(removedFiles)) progress.note(`A patch removes ${field}, which nodes can't fetch.`);
  const refusedHosts = new Set(proposal.unsolved.flatMap(({ access, host }) => (access === 'refused' && host) || []));
  if (refusedHosts.size > 0)
    progress.note(
      `Apps won't reach these outside hosts until you replace them or list them in \`network.allowed\`: ${[...refusedHosts].join(', ')}`,
    );
  for (const paragraph of formatFindings(omitViolations(unsolved))) progress.warn(paragraph);
  warnOfViolations(progress, proposal, fileName);
  if (unsolved.some(({ isExample }) => isExample))
    progress.note(`${fileName} has commented examples for the items below. Uncomment and complete them.`);
  if (!proposal.allowed) progress.note(unisolatedNote);
}

/** These findings are among the proposal's `violations`, which share one item. */
const omitViolations = (findings: readonly Finding[]) => findings.filter(({ failsUpstream }) => !failsUpstream);

function warnOfViolations(progress: InitContext['progress'], { violations }: InitProposal, fileName: string): void {
  if (violations.length === 0) return;
  const heading = `Marathon 1.11 would refuse, ignore or never finish these, so ${fileName} needs \`strict: false\` until you correct them:`;
  progress.warn([heading, ...violations].join('\n').replaceAll('\n', '\n  '));
}

/** Prints what an existing configuration lacks for these definitions. */
export async function printAdditions(context: InitContext, file: string, paths: readonly string[]): Promise<void> {
  const { options, progress } = context;
  const sources = toSources(context, paths);
  const { proposal, lines } = await proposeAdditions(context, sources, file, options.acceptProposals === true);
  printSearchReport(context, proposal.report);
  for (const service of proposal.services) progress.note(formatSummary({ ...service, lines: [] }));
  const unsolved = omitViolations(omitRefusedAddresses(proposal.unsolved));
  for (const paragraph of formatFindings(unsolved)) progress.warn(paragraph);
  warnOfViolations(progress, proposal, basename(file));
  const additions = `Add this to ${basename(file)}, under the keys that it has already:\n\n${lines.join('\n').trim()}\n`;
  progress.note(lines.length > 0 ? additions : `${basename(file)} has all that these definitions need.`);
}
