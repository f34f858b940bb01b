// A proposal runs a command or a server that the definitions don't name, so `init` only activates it with consent.

import { sanitizeForTerminal } from '#support/text/terminal-text';
import { proposalMarker } from '../builds/proposal-hint.ts';
import type { Finding } from '../preflight/types.ts';
import { formatProposal, formatStep, type ProposedBuild } from './internal/proposal-file.ts';
import type { ConfigProposal } from './internal/propose-config.ts';

type Proposals = ConfigProposal & { build: ProposedBuild[] };

export interface ProposalSummary {
  title: string;
  /** The lines of devcluster.yml. */
  lines: string[];
  caveats: string[];
  /** A script or a target of make may do anything, so it always stays a comment. */
  isAcceptable: boolean;
}

const scriptCaveat =
  "This runs the repository's own script or removes tracked files, so it stays a comment. Check it before you uncomment it.";

const commentOrBlankLine = /^\s*(#|$)/;

export function summarizeProposals({ build, services }: Proposals): ProposalSummary[] {
  const steps = build.flatMap(({ app, step }) => {
    if (!step) return [];
    const { isKnownGoal: isAcceptable } = step;
    return {
      title: `a build step for ${app}`,
      lines: formatStep(step),
      caveats: isAcceptable ? [] : [scriptCaveat],
      isAcceptable,
    };
  });
  const servers = services.map(({ title, findings, caveats }) => {
    const lines = formatProposal({ solved: findings, unsolved: [] }).filter((line) => !commentOrBlankLine.test(line));
    return { title, lines, caveats, isAcceptable: true };
  });
  return [...steps, ...servers];
}

export function formatSummary({ title, lines, caveats }: Omit<ProposalSummary, 'isAcceptable'>): string {
  const withoutComments = lines.map((line) => line.split(` # ${proposalMarker} `)[0]!);
  return [`Proposed: ${title}`, ...withoutComments, ...caveats]
    .map((line) => sanitizeForTerminal(line, false))
    .join('\n  ');
}

/** Describes the proposals that were written as comments, and how to activate them. */
export function listOpenProposals(summaries: readonly ProposalSummary[], isAccepted: boolean, file: string): string[] {
  const scripts = summaries.filter((each) => !each.isAcceptable).map(({ title }) => title);
  const unaccepted = `The proposals are comments in ${file}. Uncomment them, or add --accept-proposals --yes to the same command, which overwrites the file and your edits.`;
  const heading = `these proposals run a script; read it, then uncomment \`before\` in ${file}:`;
  return [
    ...(!isAccepted && summaries.length > scripts.length ? [unaccepted] : []),
    ...(scripts.length > 0 ? [[heading, ...scripts].join('\n  ')] : []),
  ];
}

/** Adds the proposals to the configuration, as settings or as comments, in place of the examples for the same hosts. */
export function applyProposals<T extends Proposals>(proposal: T, isAccepted: boolean): T {
  const { build, services, solved, unsolved } = proposal;
  const findService = (finding: Finding) => services.find((each) => each.settles(finding));
  const pointAtProposal = (finding: Finding): Finding[] => {
    const service = findService(finding);
    if (!service) return [finding];
    const remedy = `To use ${service.title}, uncomment its proposed lines in devcluster.yml.`;
    return isAccepted ? [] : [{ ...finding, remedy, isExample: false }];
  };
  return {
    ...proposal,
    build: build.map(({ step, ...item }) => ({
      ...item,
      step: step && { ...step, isExample: !(isAccepted && step.isKnownGoal) },
    })),
    solved: [
      ...solved.filter((finding) => !(isAccepted && finding.kind === 'secret' && findService(finding))),
      ...services.flatMap(({ findings }) => findings).map((finding) => ({ ...finding, isExample: !isAccepted })),
    ],
    unsolved: unsolved.flatMap(pointAtProposal),
  };
}
