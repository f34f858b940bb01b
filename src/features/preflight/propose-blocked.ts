import type { ClusterConfig } from '../../config/types.ts';
import { findBlockingPattern } from '../../protocols/blocked-names.ts';
import { setting } from './findings.ts';
import { isValidFix, type Proposal } from './propose.ts';
import type { Finding } from './types.ts';

/**
 * Adds the host names that lead out of the cluster to `network.blocked`.
 * @param isExample whether they are only written as comments
 */
export function blockOutsideNames<T extends Proposal>(proposal: T, { network }: ClusterConfig, isExample: boolean): T {
  const blocked = proposal.unsolved.map((finding) => {
    const host = findUnservedHost(finding);
    if (host === undefined || host.endsWith(`.${network.domain}`)) return undefined;
    if (findBlockingPattern(host, network.blocked ?? []) !== undefined) return undefined;
    const problem = `${host} is listed under network.blocked, since it may lead to production`;
    const entry = { ...finding, problem, fix: setting(['network', 'blocked'], [host]), isExample };
    return isValidFix(entry) ? entry : undefined;
  });
  return {
    ...proposal,
    solved: [...proposal.solved, ...blocked.filter((entry) => entry !== undefined)],
    unsolved: proposal.unsolved.map((each, i) => ({
      ...each,
      problem: (!isExample && blocked[i]?.problem) || each.problem,
    })),
  };
}

/** Returns the host of a finding whose fix is an alias that only the user can complete. */
export function findUnservedHost({ fix, isExample }: Finding): string | undefined {
  return isExample && fix?.type === 'setting' && fix.path[1] === 'aliases' ? fix.path[2] : undefined;
}
