import { DevclusterError } from '#support/errors';
import type { NameSettings } from '../app-index/names.ts';

export interface SelectionRequest {
  /** The ids of apps, pods and groups, as the user has typed them. */
  ids: readonly string[];
  /** Files and folders that are named beside the ids, and deployed as a whole. */
  files?: readonly string[];
  /** Whether the ids are taken as they are: those that the project lacks are ignored, and nothing that they need is added. */
  isExact?: boolean;
  /** Is given what is selected and why, before anything is built. */
  report(selection: Selection): void;
}

export interface SelectionOptions extends SelectionRequest {
  network: NameSettings;
  /** The instances of the apps and pods that are deployed. If it is present, those that are only needed stay as they are. */
  deployedInstances?: ReadonlyMap<string, number> | undefined;
}

export interface Selection {
  /** The apps and pods to deploy. */
  ids: ReadonlySet<string>;
  /** The apps and pods that weren't named, but that the named ones need. */
  needed: NeededApp[];
  /** The number of the project's apps and pods that are neither named nor needed. */
  leftOutCount: number;
}

export interface NeededApp {
  id: string;
  neededBy: string;
  /** The field of `neededBy` that has the app's address. It is absent for a dependency. */
  field?: string;
  /** The `https://` alias that leads to the app, if that is why it is needed. */
  standsInFor?: string;
  /** It is present if the app is deployed, and stays as it is. */
  keptInstances?: number;
}

/** An argument is none of the project's ids. Each command has its own words and code for that. */
export class UnknownIdError extends DevclusterError {
  readonly argument: string;

  constructor(argument: string, hint: string) {
    super('usage', 'USAGE', `${argument} is none of the project's apps, pods and groups`, { hint });
    this.argument = argument;
  }
}
