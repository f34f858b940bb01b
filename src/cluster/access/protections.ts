// Finds the protections that a cluster should have and lacks. `up`, `status` and `doctor` report them, even on a machine
// with one user, since web pages reach upstream programs too.

import { adaptCommands } from '#support/command-lines';
import { isPublished } from '../../config/defaults.ts';
import { canIdentifyPeers, othersHaveLogins } from '../../runtime/process/access.ts';
import type { AccessProblems } from '../../runtime/types.ts';
import { needsGate } from '../../topology/services.ts';
import type { PlannedRecord } from '../state/record.ts';
import { credentialsOf } from './credentials.ts';

export type ProtectedCluster = Pick<PlannedRecord, 'config' | 'plan'>;

export interface MissingProtection {
  name: 'gate' | 'user-check';
  title: string;
  hint: string;
}

/** Why a cluster can't have a gate. */
export type GateObstacle = 'local-processes' | 'published-address' | 'published-ports';

/** @param hasUncheckedUsers tells whether this machine has other users whose connections it can't identify */
export function findMissingProtections(
  cluster: ProtectedCluster,
  problems: AccessProblems = {},
  hasUncheckedUsers = () => !canIdentifyPeers() && othersHaveLogins(),
): MissingProtection[] {
  if (cluster.config.network.share || credentialsOf(cluster.plan)) return [];
  const { gateProblem, natLookupLacks } = problems;
  const gate = gateProblem === undefined ? findMissingGate(cluster) : describeFailedGate(gateProblem);
  const userCheck = natLookupLacks ? describeWeakUserCheck(natLookupLacks) : findOpenTunnel(cluster, hasUncheckedUsers);
  return [gate, userCheck].filter((each) => each !== undefined);
}

/** Words the warning for `run`, the library and Compose files, which print no notes on access. */
export function describeMissingGate(cluster: ProtectedCluster, problems?: AccessProblems): string | undefined {
  const gate = findMissingProtections(cluster, problems).find(({ name }) => name === 'gate');
  return gate && `${gate.title}.`;
}

function findMissingGate({ config, plan }: ProtectedCluster): MissingProtection | undefined {
  if (!plan.nodes.some(needsGate)) return undefined;
  if (plan.runtime === 'process') return describeImpossibleGate('local-processes');
  if (isPublished(config.network)) return describeImpossibleGate('published-address');
  if (!plan.portForwarder) return describeImpossibleGate('published-ports');
  return {
    name: 'gate',
    title: 'The upstream programs have no gate against other users and web pages yet',
    hint: adaptCommands('Run `devcluster up`.'),
  };
}

export function describeImpossibleGate(obstacle: GateObstacle): MissingProtection {
  const cause = {
    'local-processes': 'they run outside Docker',
    'published-address': 'network.publish opens them to other machines',
    'published-ports': 'this Docker publishes their ports',
  }[obstacle];
  return {
    name: 'gate',
    title: `The upstream programs have no gate against other users and web pages, since ${cause}`,
    hint: adaptCommands("Run `devcluster stop` while you don't need them, or use the embedded servers."),
  };
}

function describeFailedGate(problem: string): MissingProtection {
  return {
    name: 'gate',
    title: `The gate that would refuse other users and web pages isn't running: ${problem}`,
    hint: adaptCommands(
      "It needs Perl, and the kernel's nf_tables and nf_conntrack_netlink. With those, run `devcluster stop`, and then `devcluster up`.",
    ),
  };
}

export function describeWeakUserCheck(lacking: NonNullable<AccessProblems['natLookupLacks']>): MissingProtection {
  const [need, remedy] =
    lacking === 'perl'
      ? ['Perl', adaptCommands('Install Perl. Then run `devcluster up`.')]
      : [
          "the kernel's connection tracking",
          adaptCommands('Load the module nf_conntrack_netlink. Then run `devcluster stop` and `devcluster up`.'),
        ];
  return {
    name: 'user-check',
    title: `Without ${need}, a cluster in Docker can take another user's connection for yours`,
    hint: remedy,
  };
}

/** The embedded servers refuse web pages themselves, so an open tunnel only matters if the machine has other users. */
function findOpenTunnel({ plan }: ProtectedCluster, hasUncheckedUsers: () => boolean): MissingProtection | undefined {
  if (!plan.portForwarder?.isTunneled || !hasUncheckedUsers()) return undefined;
  return {
    name: 'user-check',
    title: "This system doesn't show which user makes a connection, so the cluster's tunnel admits all of its users",
    hint: adaptCommands("Run `devcluster stop` while you don't need the cluster."),
  };
}
