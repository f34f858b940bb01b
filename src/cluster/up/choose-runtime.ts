import { listHttpsAliases } from '#protocols/devcluster/aliases';
import type { Component } from '#protocols/devcluster/components';
import { DevclusterError } from '#support/errors';
import { formatEngineOption, formatRuntimeOption } from '#support/wording';
import { chooseComponentEngine, chooseSuitableImageSet, listUpstreamComponents } from '../../components/image-sets.ts';
import { resolveEngine } from '../../config/defaults.ts';
import { createIsolationError, isIsolated } from '../../config/isolation.ts';
import { findForbiddenEngineMixes } from '../../config/rules.ts';
import type { ClusterConfig, Engine, ImageSetName, RuntimeKind } from '../../config/types.ts';
import type { DockerDetection } from '../../runtime/docker/engine/detect.ts';
import { isDockerTimeout } from '../../runtime/docker/engine/errors.ts';
import { localPrograms } from '../../runtime/process/programs.ts';
import { assertNoHttpsAliases, describeLocalProcesses } from './https-alias-needs.ts';
import { adviseOnFolderConflict, describeFolderConflict } from './runtime-advice.ts';

export interface RuntimeChoice {
  runtime: RuntimeKind;
  engine: Engine;
  /** Tells the user what `auto` chose, and why; undefined if nothing was left to choose. */
  explanation: string | undefined;
}

/** What in a project only works in one of the runtimes, each within a sentence. */
export interface RuntimeNeeds {
  /** Such as `the image of /web`. */
  docker?: string | undefined;
  /** An app without an image that uses `{{folder}}`, which nodes in Docker don't have. */
  process?: string | undefined;
}

type ChoiceSettings = Pick<ClusterConfig, 'runtime' | 'engine' | 'components' | 'images' | 'network'> & {
  needs?: RuntimeNeeds;
};

/**
 * Chooses where a new cluster runs (the runtime) and whose servers it uses (the engine). An explicit setting is either
 * used or rejected. `runtime: auto` takes Docker if it runs, since only Docker isolates. `up`, `run` and the library all ask here. Whether an
 * upstream program is installed is checked later, by the runtime.
 * @param docker the detected Docker engine; undefined if the configuration doesn't depend on Docker
 * @throws DevclusterError missing
 */
export function chooseRuntimeAndEngine(config: ChoiceSettings, docker: DockerDetection | undefined): RuntimeChoice {
  if (config.runtime === 'docker' && docker?.available === false) throw docker.error;
  const prefersProcesses = docker?.available !== true || needsProcesses(config) || avoidsDocker(config, docker);
  const suitsDocker = docker?.available === true && (findSettingForDocker(config) !== undefined || !prefersProcesses);
  const inDocker = config.runtime === 'docker' || (config.runtime === 'auto' && suitsDocker);
  // A slow Docker may well be able to isolate the cluster.
  if (docker?.available === false && isDockerTimeout(docker.error) && !needsProcesses(config)) throw docker.error;
  const choice = inDocker ? chooseInDocker(config, docker) : chooseAsProcess(config, docker);
  assertEnginesAreCompatible(
    config,
    choice.engine,
    docker?.available ? chooseSuitableImageSet(docker.traits) : undefined,
  );
  return choice;
}

/** Names a setting that only works in Docker, within a sentence. */
function findSettingForDocker(config: ChoiceSettings): string | undefined {
  if (isIsolated(config)) return '`network.allowed`';
  return listHttpsAliases(config.network.aliases).length > 0 ? 'the https:// aliases' : undefined;
}

/** @throws DevclusterError NEEDS_LOCAL_PROCESSES */
export function assertDockerSuits({ runtime }: Pick<ClusterConfig, 'runtime'>, needs: RuntimeNeeds): void {
  if (runtime !== 'docker' || needs.process === undefined) return;
  throw new DevclusterError('missing', 'NEEDS_LOCAL_PROCESSES', describeFolderConflict(needs.process), {
    hint: adviseOnFolderConflict(),
  });
}

/**
 * Whether `auto` must choose local processes, because credentials only work there. If other settings need Docker, this
 * is false, and `withCredentials` reports the conflict later.
 */
function needsProcesses(config: ChoiceSettings): boolean {
  return Boolean(config.network.credentials) && canServersRunAsProcesses(config);
}

/** Tasks behind a tunnel can't see this machine's files, so `auto` only tunnels for a project that needs Docker. */
function avoidsDocker(config: ChoiceSettings, docker: DockerDetection): boolean {
  const hasReason = config.needs?.process !== undefined || wouldTunnel(config, docker);
  return hasReason && config.needs?.docker === undefined && canServersRunAsProcesses(config);
}

/** Whether a new cluster in Docker would be reached through a tunnel. */
export function wouldTunnel({ network }: Pick<ClusterConfig, 'network'>, docker: DockerDetection | undefined): boolean {
  return docker?.available === true && docker.needsTunnel === true && network.publish === undefined;
}

function canServersRunAsProcesses(config: ChoiceSettings): boolean {
  const upstream = listUpstreamComponents(config, resolveEngine(config));
  return upstream.every((component) => localPrograms.includes(component) && !config.components[component].image);
}

/**
 * Rejects combinations of embedded and upstream components that can't work together.
 * @throws DevclusterError usage
 */
function assertEnginesAreCompatible(config: ChoiceSettings, engine: Engine, imageSet: ImageSetName | undefined): void {
  const engineFor = (component: Component) =>
    config.components[component].leftOut ? undefined : chooseComponentEngine(config, engine, component, imageSet);
  const engines = {
    'mesos-master': engineFor('mesos-master'),
    'mesos-agent': engineFor('mesos-agent'),
    marathon: engineFor('marathon'),
  };
  const [mix] = findForbiddenEngineMixes(engines);
  if (mix)
    throw new DevclusterError('usage', 'ENGINES_DO_NOT_MIX', `components.${mix.component}.engine: ${mix.message}`, {
      hint: `The default here is '${engine}': set engine: mesos for all components that belong together, or leave it out for ${mix.component}.`,
      details: { engines },
    });
}

function chooseInDocker(config: ChoiceSettings, docker: DockerDetection | undefined): RuntimeChoice {
  const usableDocker = docker?.available ? docker : undefined;
  const lacksCgroups = usableDocker?.traits.cgroups === 'none';
  const engine = resolveEngine(config);
  if (
    lacksCgroups &&
    listUpstreamComponents(config, engine, chooseSuitableImageSet(usableDocker.traits)).includes('mesos-agent')
  )
    throw new DevclusterError(
      'missing',
      'ENGINE_WITHOUT_CGROUPS',
      "Upstream agents need cgroups, which the Docker engine can't use: it could not end all of their processes",
      {
        hint: `Rootless Docker can use them on a machine with cgroup v2 whose systemd delegates them to the user. Or use ${formatEngineOption('embedded')}.`,
      },
    );
  const autoChoices: string[] = [];
  const need = findSettingForDocker(config) ?? config.needs?.docker;
  const reason = need ? `for ${need}` : 'or --runtime process';
  if (config.runtime === 'auto')
    autoChoices.push(`Docker${usableDocker ? ` ${usableDocker.version}` : ''} (${reason})`);
  if (config.engine === 'auto') autoChoices.push(describeDefaultEngine(config));
  return { runtime: 'docker', engine, explanation: explainChoice(autoChoices) };
}

function chooseAsProcess(config: ChoiceSettings, docker: DockerDetection | undefined): RuntimeChoice {
  if (isIsolated(config)) throw createProcessRuntimeError(config, docker);
  assertNoHttpsAliases(config, describeLocalProcesses());
  const engine = resolveEngine(config);
  const upstreamComponents = listUpstreamComponents(config, engine);
  for (const component of upstreamComponents)
    if (!localPrograms.includes(component))
      throw needsDockerError(
        config.components[component].engine ? `the engine 'mesos' of ${component}` : `engine: ${engine}`,
        docker,
      );
  const componentWithImage = upstreamComponents.find((component) => config.components[component].image !== undefined);
  if (componentWithImage) throw needsDockerError(`the image of ${componentWithImage}`, docker);
  const autoChoices: string[] = [];
  if (config.runtime === 'auto') autoChoices.push(`local processes (${whyNotDocker(config, docker)})`);
  if (config.engine === 'auto') autoChoices.push(describeDefaultEngine(config));
  return { runtime: 'process', engine, explanation: explainChoice(autoChoices) };
}

function describeDefaultEngine(config: ChoiceSettings): string {
  const exceptions = listUpstreamComponents(config, 'embedded');
  return `the embedded servers${exceptions.length > 0 ? ` for all but ${exceptions.join(', ')}` : ''}`;
}

function createProcessRuntimeError({ runtime }: ChoiceSettings, docker: DockerDetection | undefined): DevclusterError {
  if (runtime === 'auto' && docker?.available === false)
    return createIsolationError(`it needs Docker, and ${lowerFirst(docker.reason)}`, 'Start Docker, or install it');
  return createIsolationError("local processes share this machine's network", `Use ${formatRuntimeOption('docker')}`);
}

function whyNotDocker(config: ChoiceSettings, docker: DockerDetection | undefined): string {
  if (!docker) return 'Docker was not checked';
  if (!docker.available) return lowerFirst(docker.reason);
  if (config.network.credentials) return "credentials don't work in Docker";
  return config.needs?.process ? `for ${config.needs.process}` : `or ${formatRuntimeOption('docker')}`;
}

function explainChoice(autoChoices: readonly string[]): string | undefined {
  return autoChoices.length > 0 ? `Using ${autoChoices.join(' and ')}` : undefined;
}

function lowerFirst(text: string): string {
  return text.charAt(0).toLowerCase() + text.slice(1);
}

function needsDockerError(what: string, docker: DockerDetection | undefined): DevclusterError {
  const why = docker?.available === false ? `, and ${lowerFirst(docker.reason)}` : '';
  return new DevclusterError(
    'missing',
    'ENGINE_MISSING',
    `The upstream programs (${what}) only run in Docker${why}; only the upstream ZooKeeper also runs as a local process`,
    {
      hint: `Use ${formatRuntimeOption('docker')}, or ${formatEngineOption('embedded')}, whose servers implement the same protocols.`,
    },
  );
}
