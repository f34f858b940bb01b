// Plans batches without a cluster, for the tests of what carries them out.
import type { Preparation } from '../../src/config/types.ts';
import { allApps, isPod } from '../../src/features/definitions/definition.ts';
import { planBatches } from '../../src/features/deploy/plan-batches.ts';
import type { AppStep, DefinitionFiles, DeployRequest, OrderFacts } from '../../src/features/deploy/types.ts';

interface RequestOptions {
  /** By default, all apps are new. */
  steps?: readonly (Pick<AppStep, 'id' | 'change'> & Partial<AppStep>)[];
  prepare?: readonly Preparation[] | undefined;
  /** Without these, the batches run in turn. */
  facts?: Partial<OrderFacts> | undefined;
}

const actionKinds = { none: 'keep', update: 'replace', create: 'create', remove: 'remove' } as const;

export function buildRequest(definitions: DefinitionFiles, options: RequestOptions = {}): DeployRequest {
  const apps = definitions.flatMap(allApps);
  const { steps = apps.map(({ id }) => ({ id, change: 'create' as const })), prepare = [], facts } = options;
  const completeSteps = steps.map((step) => ({
    action: { kind: actionKinds[step.change], instances: { before: 1, after: 1 }, reasons: [], dependsOnBuild: false },
    isPod: apps.some(({ id, definition }) => id === step.id && isPod(definition)),
    jobs: prepare.filter(({ app }) => app === step.id),
    ...step,
  }));
  const orderFacts = facts && {
    namedIds: new Map(),
    lockedIds: [],
    usedPortCount: 0,
    crowdedIds: new Set<string>(),
    ...facts,
  };
  return { definitions, batches: planBatches(definitions, completeSteps, orderFacts), orderFacts };
}
