import type { Evidence } from '../../../src/features/diagnosis/evidence.ts';

type Groups = Required<Evidence>;

/** The members of all groups of `Evidence`, side by side. */
export type FakeSources = Partial<
  Groups['mesos'] & Groups['nodes'] & Groups['local'] & Groups['agents'] & Groups['dns'] & Groups['monitors']
> &
  Pick<Evidence, 'faultOf' | 'secrets' | 'projectApps' | 'onFailure' | 'refusedConnections'>;

const nothing = async () => undefined;
const none = async () => [];

/** Creates evidence in which the sources that a test doesn't give find nothing. */
export function createFakeEvidence(sources: FakeSources = {}): Evidence {
  const {
    lines = none,
    checkFailure = nothing,
    capacities = none,
    ends = nothing,
    absent = async () => ({ names: [], isAll: false }),
    nodeAt = () => undefined,
    hasLeft = () => false,
    createNodeFinder = nothing,
    findLimit = nothing,
    blockedLookups = none,
    nameserverChange = () => undefined,
    inspect,
    failureOutput = nothing,
    probe = nothing,
    domain,
    failedLookups = none,
    failedRequests = none,
    memoryExcesses = none,
    ...ungrouped
  } = sources;
  return {
    mesos: { lines, checkFailure, capacities, ends },
    nodes: { absent, nodeAt, hasLeft },
    local: { createNodeFinder, findLimit, blockedLookups, nameserverChange },
    ...(inspect && { agents: { inspect, failureOutput, probe } }),
    dns: { domain, failedLookups },
    monitors: { failedRequests, memoryExcesses },
    ...ungrouped,
  };
}
