import type { ErrorCode } from '../support/errors.ts';
import type { ComponentContext } from './context.ts';
import type { NodeSite, Probe, ServicePlan } from './types.ts';

/** A service's own answer. */
export type Health =
  | {
      ready: true;
      leader: boolean;
      register?: Register;
      /** Problems that don't keep it from working, as parts of sentences. */
      troubles?: readonly string[];
    }
  /** @property reason why it isn't, as a part of a sentence */
  | { ready: false; reason: string };

/** What the leading master knows about its cluster. */
export interface Register {
  /** `host:port` of the registered and active agents. */
  agents: ReadonlySet<string>;
  frameworks: readonly { name: string; active: boolean }[];
  tasksRunning: number;
}

/** How services of a component appear in the leading master's register. */
interface Registration {
  /** Whether each service registers, so that none has to be asked; otherwise, one registers for all of them. */
  each: boolean;
  isIn(register: Register, site: NodeSite): boolean;
  /** Why a service that isn't registered isn't ready. */
  missing: string;
}

/** Numbers by name; null if unknown. */
export type Figures = Readonly<Record<string, number | null>>;

/** A known failure of a real program, with its remedy. */
export interface Sign {
  code: ErrorCode;
  /** Matches its log, or the reason why it ended. */
  text: RegExp;
  hint: string;
}

export interface ProbeLimits {
  timeoutMs: number;
  signal?: AbortSignal;
}

/**
 * How to configure a component, and how to check whether it is ready. Everything else is in the table of components.
 * @template At the address for readiness checks
 */
export interface ComponentDefinition<At extends Probe = Probe> {
  plan(context: ComponentContext): ServicePlan<At>;
  /** Asks a service, in its own protocol, whether it works. @throws network errors */
  probe(at: At, limits: ProbeLimits, site: NodeSite): Promise<Health>;
  /** Whether its leader keeps the cluster's register, so that it is only ready once there is a leader. */
  keepsRegister?: true;
  registration?: Registration;
  /** Figures for `status`, besides the leader. @param leader undefined if there is none */
  figures?(leader: { url: string; register?: Register } | undefined, limits: ProbeLimits): Promise<Figures>;
  /** Known failures of its real program; the first match counts. */
  signs?: readonly Sign[];
  /** Environment variables for programs besides the addresses of its ports. @param zookeeper `host:port,…` */
  variables?(zookeeper: string): Record<string, string>;
}

export function notReady(reason: string): Health {
  return { ready: false, reason };
}
