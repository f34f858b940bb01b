// Hints are shown by the command line and by the library, whose users have neither its options nor its commands. A hint
// takes the phrases that differ from here.
//
// An error has no second field for the library's hint, since hints are copied between errors and joined as strings.

import { adaptCommands } from './command-lines.ts';
import { adviseRecreation } from './recreation-advice.ts';

/** The build defines this in the library's bundles only. */
declare const isLibraryBundle: true | undefined;

/** Chooses the text for the program that is running. */
export function chooseWording(texts: { cli: string; library: string }): string {
  return typeof isLibraryBundle === 'undefined' ? texts.cli : texts.library;
}

/** Whether the user has `deploy --watch` in front of them. It holds for the whole process, like the command adapter. */
let deploysSaves = false;

/** Runs `deploy --watch`, during which hints ask for a save instead of a deployment. */
export async function withSaveWording<T>(watch: () => Promise<T>): Promise<T> {
  deploysSaves = true;
  try {
    return await watch();
  } finally {
    deploysSaves = false;
  }
}

/** Chooses how a hint asks for the next deployment. A hint that needs more than a save names its command instead. */
export function chooseDeployWording(texts: { deploy: string; save: string }): string {
  return deploysSaves ? texts.save : texts.deploy;
}

/** Says how to repeat a deployment whose files need no change. @param deploy the words without `--watch` */
export function describeNextAttempt(deploy: string): string {
  return chooseDeployWording({ deploy, save: "save one of the app's files" });
}

/** Whether the command acts on a target. It holds for the whole process, like the command adapter. */
let actsOnTarget = false;

/** Runs a command that acts on a target, during which hints leave out the settings of the user's own cluster. */
export async function withTargetWording<T>(command: () => Promise<T>): Promise<T> {
  actsOnTarget = true;
  try {
    return await command();
  } finally {
    actsOnTarget = false;
  }
}

/**
 * Chooses the advice for the command's destination. A target never gets `patches`, `variables`, `apps`, `build` or the
 * cluster's settings, so every text that names one of them and can appear for a target needs this choice.
 */
export function chooseDestinationWording(texts: { cluster: string; target: string }): string {
  return actsOnTarget ? texts.target : texts.cluster;
}

/** Says how a placeholder gets its value where `variables` don't apply. */
export function adviseFillingIn(name = 'NAME'): string {
  return `Write "{{env.${name}}}" for a variable of your shell, or fill in the file with your deployment script, and use its output.`;
}

/** Formats how the user selects a runtime: as `--runtime docker`, or as `runtime: 'docker'`. */
export function formatRuntimeOption(runtime: string): string {
  // Only the file also decides for colleagues and for other commands. A project needs no key for Docker.
  const cli =
    runtime === 'process'
      ? '`runtime: process` in devcluster.yml (or start with --runtime process)'
      : `--runtime ${runtime}`;
  return chooseWording({ cli, library: `\`runtime: '${runtime}'\`` });
}

/** Formats how the user selects an engine: as `--engine mesos`, or as `engine: 'mesos'`. */
export function formatEngineOption(engine: string): string {
  return chooseWording({ cli: `--engine ${engine}`, library: `\`engine: '${engine}'\`` });
}

/** Names the place of the cluster's settings. */
export function nameSettings(): string {
  return chooseWording({ cli: 'devcluster.yml', library: "the cluster's options" });
}

/** Names what shows the state of nodes and services. */
export function nameStatusCommand(): string {
  return chooseWording({ cli: adaptCommands('`devcluster status`'), library: 'cluster.status()' });
}

/** Names what limits the time for starting a cluster. */
export function nameStartTimeout(): string {
  return chooseWording({ cli: '--timeout', library: '`timeouts.up`' });
}

/** Says how to repeat a start that has failed. */
export function describeNextStart(): string {
  return chooseWording({ cli: adaptCommands('run `devcluster up` again'), library: 'start the cluster again' });
}

/** Says how to get containers if the cluster runs tasks as processes. */
export function describeMoveToDocker(): string {
  const up = adaptCommands('`devcluster up --runtime docker`');
  const cli = `use a cluster in Docker, with another name or in place of this one. To replace it, ${adviseRecreation(up)}`;
  return chooseWording({ cli, library: "start the cluster with `runtime: 'docker'`." });
}
