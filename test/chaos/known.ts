import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type * as fc from 'fast-check';
import type { User } from './user.ts';

/** An app or a pod, as the user was last told. */
export interface Run {
  /** In its variable VERSION. */
  version: number;
  instances: number;
  isPod?: true;
  /** The version that wrote the first row of its data, if it keeps any. */
  firstRow?: number;
}

/** What the user has been told, and so what has to be true. */
export interface Known {
  /** By id. */
  runs: Map<string, Run>;
  /** What ran with the data that is in the trash, by the id there. */
  trash: Map<string, { app: string; run: Run }>;
  /** What happened to the node that is away, if one is. */
  away: string | undefined;
  stopped: boolean;
  /** The number of changes so far, which makes each of them different. */
  changes: number;
  /** What each agent offers. */
  cpus: number;
  /** The number of the network that the laptop is in. */
  network: number;
  /** Whether the last step has ended by checking the whole cluster. */
  isChecked: boolean;
}

export const newCluster = (): Known => ({
  runs: new Map(),
  trash: new Map(),
  away: undefined,
  stopped: false,
  changes: 0,
  cpus: 4,
  network: 0,
  isChecked: false,
});

export type Step = fc.AsyncCommand<Known, User>;

/** @param canMeet whether it makes sense in that state */
export function step(
  text: string,
  canMeet: (known: Known) => boolean,
  run: (known: Known, user: User) => Promise<void>,
): Step {
  return {
    check: canMeet,
    toString: () => text,
    async run(known, user) {
      known.isChecked = false;
      const begun = performance.now();
      const note = (what: string) => user.notes(`${((performance.now() - begun) / 1000).toFixed(1)} s  ${what}`);
      await run(known, user).catch((error: unknown) => {
        note(`${text}: ${error}`);
        throw error;
      });
      note(text);
    },
  };
}

export const isUp = ({ stopped }: Known) => !stopped;
/** Data stays on its node, so what keeps any can't be changed while that may be away. */
export const isWhole = ({ stopped, away }: Known) => !stopped && away === undefined;

/** With a node away there is room for two of a kind on the others, so all of them can always run. */
export const most = 2;

/** What every task does in the end. */
export const idle = 'exec sleep 100000';
/** What a task does that keeps data in a volume `data`. */
export const writing = `echo $VERSION >> data/rows && ${idle}`;
export const volume = {
  type: 'MESOS',
  volumes: [{ containerPath: 'data', mode: 'RW', persistent: { size: 10 } }],
};

export const small = { cpus: 0.1, mem: 16 };

/** Writes a definition into a file. @returns its name */
export async function write(user: User, name: string, definition: object): Promise<string> {
  await writeFile(join(user.workspace.folder, name), JSON.stringify(definition));
  return name;
}
