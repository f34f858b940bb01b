import type { Component } from '#protocols/devcluster/components';
import { DevclusterError, valueOr } from '#support/errors';
import { formatEngineOption, formatRuntimeOption } from '#support/wording';
import {
  chooseComponentEngine,
  chooseSuitableImageSet,
  clusterdTags,
  listNeededImages,
  listUpstreamComponents,
} from '../../components/image-sets.ts';
import { createIsolationError, isIsolated } from '../../config/isolation.ts';
import { findForbiddenEngineMixes } from '../../config/rules.ts';
import type { ClusterConfig, Engine, ImageSetName, RuntimeKind } from '../../config/types.ts';
import type { DockerDetection } from '../../runtime/docker/engine/detect.ts';
import { localPrograms } from '../../runtime/process/programs.ts';
import { listUpstreamDnsGaps } from './dns-settings.ts';

export interface RuntimeChoice {
  runtime: RuntimeKind;
  engine: Engine;
  /** Tells the user what `auto` chose, and why; undefined if nothing was left to choose. */
  explanation: string | undefined;
}

type ChoiceSettings = Pick<ClusterConfig, 'runtime' | 'engine' | 'components' | 'images' | 'network'> & {
  /** What in the project can't start as local processes, which the explanation then doesn't offer. */
  dockerNeed?: string | undefined;
};

/**
 * Chooses where a new cluster runs (the runtime) and whose servers it uses (the engine). An explicit setting is either
 * used or rejected. `auto` picks from what this machine already has, and never uses the network. Whether an upstream
 * program is installed is checked later, by the runtime.
 * @param docker the detected Docker engine; undefined if the configuration doesn't depend on Docker
 * @throws DevclusterError missing
 */
export function chooseRuntimeAndEngine(config: ChoiceSettings, docker: DockerDetection | undefined): RuntimeChoice {
  if (config.runtime === 'docker' && docker?.available === false) throw docker.error;
  const prefersProcesses = docker?.available !== true || needsProcesses(config) || avoidsTunnel(config, docker);
  const suitsDocker = docker?.available === true && (isIsolated(config) || !prefersProcesses);
  const inDocker = config.runtime === 'docker' || (config.runtime === 'auto' && suitsDocker);
  const choice = inDocker ? chooseInDocker(config, docker) : chooseAsProcess(config, docker);
  assertEnginesAreCompatible(
    config,
    choice.engine,
    docker?.available ? chooseSuitableImageSet(docker.traits) : undefined,
  );
  return choice;
}

/** Like `chooseRuntimeAndEngine`, but `auto` takes the embedded servers if only they can run the project. */
export async function chooseForProject(
  config: ClusterConfig & ChoiceSettings,
  docker: DockerDetection | undefined,
  findObstacle?: (imageSet: ImageSetName) => Promise<string | undefined>,
): Promise<RuntimeChoice> {
  const choice = chooseRuntimeAndEngine(config, docker);
  if (config.engine !== 'auto' || choice.engine !== 'mesos' || !docker?.available) return choice;
  // The settings of single components may rule the embedded servers out.
  const embedded = valueOr(() => chooseRuntimeAndEngine({ ...config, engine: 'embedded' }, docker), undefined);
  if (!embedded) return choice;
  const obstacle = findObstacleInSettings(config) ?? (await findObstacle?.(chooseSuitableImageSet(docker.traits)));
  if (!obstacle) return choice;
  const start = embedded.explanation ? `${embedded.explanation} and` : 'Using';
  return { ...embedded, explanation: `${start} the embedded servers, since ${obstacle}` };
}

/** Names a setting that only the embedded servers can follow. */
function findObstacleInSettings({ seed, network, components }: ClusterConfig): string | undefined {
  if (seed !== undefined) return "the upstream programs can't use a seed";
  const { engine, leftOut } = components['mesos-dns'];
  if (engine || leftOut) return undefined;
  const [gap] = listUpstreamDnsGaps(network);
  return gap && `the upstream Mesos-DNS ${gap}`;
}

/**
 * Whether `auto` must choose local processes, because credentials only work there. If other settings need Docker, this
 * is false, and `withCredentials` reports the conflict later.
 */
function needsProcesses(config: ChoiceSettings): boolean {
  return Boolean(config.network.credentials) && canServersRunAsProcesses(config);
}

/** `auto` only tunnels for a project that needs Docker, since tasks there can't see this machine's files. */
function avoidsTunnel(config: ChoiceSettings, docker: DockerDetection): boolean {
  return wouldTunnel(config, docker) && config.dockerNeed === undefined && canServersRunAsProcesses(config);
}

/** Whether a new cluster in Docker would be reached through a tunnel. */
export function wouldTunnel({ network }: Pick<ClusterConfig, 'network'>, docker: DockerDetection | undefined): boolean {
  return docker?.available === true && docker.needsTunnel === true && network.publish === undefined;
}

function canServersRunAsProcesses(config: ChoiceSettings): boolean {
  const upstream = listUpstreamComponents(config, config.engine === 'auto' ? 'embedded' : config.engine);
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
  const hasAllImages = usableDocker !== undefined && hasUpstreamImages(config, usableDocker);
  const lacksCgroups = usableDocker?.traits.cgroups === 'none';
  // `auto` only chooses the upstream programs (the engine `mesos`) if they can run without a download.
  const bestEngine = hasAllImages && !lacksCgroups ? 'mesos' : 'embedded';
  const engine = config.engine === 'auto' ? bestEngine : config.engine;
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
  const need = isIsolated(config) ? '`network.allowed`' : config.dockerNeed;
  const reason = need ? `for ${need}` : 'or --runtime process';
  if (config.runtime === 'auto')
    autoChoices.push(`Docker${usableDocker ? ` ${usableDocker.version}` : ''} (${reason})`);
  if (config.engine === 'auto') autoChoices.push(describeEngineInDocker(engine, hasAllImages));
  return { runtime: 'docker', engine, explanation: explainChoice(autoChoices) };
}

/** Mentions the upstream programs only to users who have pulled their images. */
function describeEngineInDocker(engine: Engine, hasAllImages: boolean): string {
  if (engine === 'mesos')
    return (
      'the upstream programs, which lack `intercept`, full diagnoses, and secrets outside Docker apps ' +
      '(`engine: embedded` in devcluster.yml, or --engine embedded, keeps the embedded servers)'
    );
  if (hasAllImages) return "the embedded servers (the Docker engine can't use cgroups, which upstream agents need)";
  return 'the embedded servers';
}

/** Whether the Docker engine has all images that the engine `mesos` would need. */
function hasUpstreamImages(config: ChoiceSettings, { traits, images }: DockerDetection & { available: true }): boolean {
  const listImages = (tag: string) => listNeededImages(config, 'mesos', chooseSuitableImageSet(traits), tag);
  return clusterdTags.some((tag) => listImages(tag).every(({ reference }) => images?.has(reference)));
}

function chooseAsProcess(config: ChoiceSettings, docker: DockerDetection | undefined): RuntimeChoice {
  if (isIsolated(config)) throw createProcessRuntimeError(config, docker);
  const engine = config.engine === 'auto' ? 'embedded' : config.engine;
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
  if (config.engine === 'auto') {
    const exceptions = upstreamComponents.length > 0 ? ` for all but ${upstreamComponents.join(', ')}` : '';
    autoChoices.push(`the embedded servers${exceptions}`);
  }
  return { runtime: 'process', engine, explanation: explainChoice(autoChoices) };
}

function createProcessRuntimeError({ runtime }: ChoiceSettings, docker: DockerDetection | undefined): DevclusterError {
  if (runtime === 'auto' && docker?.available === false)
    return createIsolationError(`it needs Docker, and ${lowerFirst(docker.reason)}`, 'Start Docker, or install it');
  return createIsolationError("local processes share this machine's network", `Use ${formatRuntimeOption('docker')}`);
}

function whyNotDocker(config: ChoiceSettings, docker: DockerDetection | undefined): string {
  if (!docker) return 'Docker was not checked';
  if (!docker.available) return lowerFirst(docker.reason);
  return config.network.credentials ? "credentials don't work in Docker" : `or ${formatRuntimeOption('docker')}`;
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
