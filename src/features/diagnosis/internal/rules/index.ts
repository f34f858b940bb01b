// The rules that turn evidence into reasons. To add one, write a pure function of a `Situation`, and give it a row.

import type { Observation } from '../../observation.ts';
import { findFailedCheckCommand, findFailedCheckStatus, findMisdirectedCheck, findShortGracePeriod } from './checks.ts';
import {
  findBackgroundProgram,
  findMisplacedOptions,
  findRepeatedEntrypoint,
  findUnexpandedVariable,
} from './command.ts';
import { findFailedLookups, findLocalhostConnection, findWrongPeerPort } from './connections.ts';
import { findRefusedConnections } from './isolation.ts';
import { findFailedDownload, findMemoryKill, findOpenNetwork } from './launch.ts';
import { findNearlyFullDisk, findOutdatedNameservers } from './machine.ts';
import { findMissingVariable, quoteError, quoteLastLines } from './output.ts';
import { findBlockingOldTasks, findUnmetDemand } from './placement.ts';
import { findClosedUrlPort, findLoopbackPort, findNoPort, findOtherPort } from './ports.ts';
import { findUnusableProgram } from './program-file.ts';
import type { RuleResult, Situation } from './types.ts';

interface Rule {
  name: string;
  apply(situation: Situation): RuleResult;
  /** Whether the rule is left out once a rule above it has named an edit. */
  isFallback?: true;
}

/** Observations are shown in this order. */
const rules: readonly Rule[] = [
  { name: 'error', apply: quoteError },
  { name: 'old-tasks', apply: findBlockingOldTasks },
  { name: 'placement', apply: findUnmetDemand, isFallback: true },
  { name: 'download', apply: findFailedDownload },
  { name: 'open-network', apply: findOpenNetwork },
  { name: 'cmd-replaces-entrypoint', apply: findMisplacedOptions },
  { name: 'program-file', apply: findUnusableProgram, isFallback: true },
  { name: 'args-follow-entrypoint', apply: findRepeatedEntrypoint, isFallback: true },
  { name: 'unexpanded-variable', apply: findUnexpandedVariable },
  { name: 'memory', apply: findMemoryKill },
  { name: 'loopback', apply: findLoopbackPort },
  { name: 'other-port', apply: findOtherPort },
  { name: 'url-port', apply: findClosedUrlPort },
  { name: 'check-address', apply: findMisdirectedCheck },
  { name: 'check-command', apply: findFailedCheckCommand },
  { name: 'check-status', apply: findFailedCheckStatus },
  { name: 'missing-variable', apply: findMissingVariable, isFallback: true },
  { name: 'localhost', apply: findLocalhostConnection },
  { name: 'peer-port', apply: findWrongPeerPort },
  { name: 'nameservers', apply: findOutdatedNameservers },
  { name: 'failed-lookup', apply: findFailedLookups },
  { name: 'refused', apply: findRefusedConnections },
  { name: 'background', apply: findBackgroundProgram, isFallback: true },
  { name: 'last-lines', apply: quoteLastLines },
  { name: 'grace-period', apply: findShortGracePeriod },
  { name: 'no-port', apply: findNoPort, isFallback: true },
  { name: 'disk', apply: findNearlyFullDisk, isFallback: true },
];

export function applyRules(situation: Situation): Observation[] {
  const observations: Observation[] = [];
  for (const { name, apply, isFallback } of rules) {
    if (isFallback && observations.some(({ remedy }) => remedy)) continue;
    const result = apply(situation);
    if (result) observations.push({ rule: name, ...result });
  }
  return observations;
}
