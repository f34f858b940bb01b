import { chooseComponentEngine, chooseSuitableImageSet, listNeededImages } from '../../components/image-sets.ts';
import { listEnabledComponents } from '../../config/enabled-components.ts';
import { findForbiddenEngineMixes } from '../../config/rules.ts';
import type { ClusterConfig, Engine, ImageSetName, RuntimeKind } from '../../config/types.ts';
import type { Component } from '../../protocols/components.ts';
import type { DockerDetection } from '../../runtime/docker/engine/detect.ts';
import { localPrograms } from '../../runtime/process/programs.ts';
import { DevclusterError } from '../../support/errors.ts';

export interface RuntimeChoice {
  runtime: RuntimeKind;
  engine: Engine;
  /** Tells the user what `auto` chose, why, and how to get the alternative; undefined if nothing was left to choose. */
  explanation: string | undefined;
}

type ChoiceSettings = Pick<ClusterConfig, 'runtime' | 'engine' | 'components' | 'images' | 'network'>;

/**
 * Chooses where a new cluster runs (the runtime) and whose servers it uses (the engine). An explicit setting is either
 * used or rejected. `auto` picks from what this machine already has, and never uses the network. Whether an upstream
 * program is installed is checked later, by the runtime.
 * @param docker the detected Docker engine; undefined if the configuration doesn't depend on Docker
 * @throws DevclusterError missing
 */
export function chooseRuntimeAndEngine(config: ChoiceSettings, docker: DockerDetection | undefined): RuntimeChoice {
  if (config.runtime === 'docker' && docker?.available === false) throw docker.error;
  const suitsDocker = docker?.available === true && !needsProcesses(config);
  const inDocker = config.runtime === 'docker' || (config.runtime === 'auto' && suitsDocker);
  const choice = inDocker ? chooseInDocker(config, docker) : chooseAsProcess(config, docker);
  assertEnginesAreCompatible(
    config,
    choice.engine,
    docker?.available ? chooseSuitableImageSet(docker.traits) : undefined,
  );
  return choice;
}

/** Credentials only work with local processes. If other settings need Docker, `withCredentials` names the conflict. */
function needsProcesses(config: ChoiceSettings): boolean {
  if (!config.network.credentials) return false;
  const upstream = listUpstreamComponents(config, config.engine === 'auto' ? 'embedded' : config.engine);
  return upstream.every((component) => localPrograms.includes(component) && !config.components[component].image);
}

/**
 * Rejects combinations of embedded and upstream components that can't work together.
 * @throws DevclusterError usage
 */
function assertEnginesAreCompatible(config: ChoiceSettings, engine: Engine, suitable: ImageSetName | undefined): void {
  const engineFor = (component: Component) =>
    config.components[component].leftOut ? undefined : chooseComponentEngine(config, engine, component, suitable);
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
  const available = docker?.available ? docker : undefined;
  const missing = available ? findMissingImages(config, available) : ['the images'];
  const lacksCgroups = available?.traits.cgroups === 'none';
  const bestEngine = missing.length === 0 && !lacksCgroups ? 'mesos' : 'embedded';
  const engine = config.engine === 'auto' ? bestEngine : config.engine;
  if (
    lacksCgroups &&
    listUpstreamComponents(config, engine, chooseSuitableImageSet(available.traits)).includes('mesos-agent')
  )
    throw new DevclusterError(
      'missing',
      'ENGINE_WITHOUT_CGROUPS',
      "Upstream agents need cgroups, which the Docker engine can't use: it could not end all of their processes",
      {
        hint: 'Rootless Docker can use them on a machine with cgroup v2 whose systemd delegates them to the user. Or use --engine embedded.',
      },
    );
  const picked: string[] = [];
  if (config.runtime === 'auto')
    picked.push(`Docker${available ? ` ${available.version}` : ''} (or --runtime process)`);
  if (config.engine === 'auto') picked.push(describeEngineInDocker(engine, lacksCgroups));
  return { runtime: 'docker', engine, explanation: explainChoice(picked) };
}

function describeEngineInDocker(engine: Engine, lacksCgroups: boolean): string {
  if (engine === 'mesos') return 'the upstream programs (or --engine embedded, which starts faster)';
  if (lacksCgroups) return "the embedded servers (the Docker engine can't use cgroups, which upstream agents need)";
  return 'the embedded servers (or --engine mesos, which pulls the upstream ones)';
}

/** The images that the engine `mesos` would need and the Docker engine doesn't have. */
function findMissingImages(
  config: ChoiceSettings,
  { traits, images }: DockerDetection & { available: true },
): string[] {
  const suitable = chooseSuitableImageSet(traits);
  const needed = listNeededImages(config, 'mesos', suitable).map(({ reference }) => reference);
  return [...new Set(needed)].filter((reference) => !images.has(reference));
}

function chooseAsProcess(config: ChoiceSettings, docker: DockerDetection | undefined): RuntimeChoice {
  const engine = config.engine === 'auto' ? 'embedded' : config.engine;
  const upstream = listUpstreamComponents(config, engine);
  for (const component of upstream)
    if (!localPrograms.includes(component))
      throw needsDockerError(
        config.components[component].engine ? `the engine 'mesos' of ${component}` : `engine: ${engine}`,
        docker,
      );
  const image = upstream.find((component) => config.components[component].image !== undefined);
  if (image) throw needsDockerError(`the image of ${image}`, docker);
  const picked: string[] = [];
  if (config.runtime === 'auto') picked.push(`local processes (${whyNotDocker(docker)})`);
  if (config.engine === 'auto') {
    const exceptions = upstream.length > 0 ? ` for all but ${upstream.join(', ')}` : '';
    picked.push(`the embedded servers${exceptions} (the upstream ones run in Docker)`);
  }
  return { runtime: 'process', engine, explanation: explainChoice(picked) };
}

function whyNotDocker(docker: DockerDetection | undefined): string {
  if (!docker) return 'Docker was not checked';
  return docker.available ? "credentials don't work in Docker" : lowerFirst(docker.reason);
}

function explainChoice(picked: readonly string[]): string | undefined {
  return picked.length > 0 ? `Using ${picked.join(' and ')}` : undefined;
}

function lowerFirst(text: string): string {
  return text.charAt(0).toLowerCase() + text.slice(1);
}

/** Lists the components that run as upstream programs instead of embedded servers. */
export function listUpstreamComponents(
  config: Pick<ClusterConfig, 'components' | 'images'>,
  engine: Engine,
  suitable?: ImageSetName,
): Component[] {
  return listEnabledComponents(config).filter(
    (component) => chooseComponentEngine(config, engine, component, suitable) === 'mesos',
  );
}

function needsDockerError(what: string, docker: DockerDetection | undefined): DevclusterError {
  const why = docker?.available === false ? `, and ${lowerFirst(docker.reason)}` : '';
  return new DevclusterError(
    'missing',
    'ENGINE_MISSING',
    `The upstream programs (${what}) only run in Docker${why}; only the upstream ZooKeeper also runs as a local process`,
    {
      hint: 'Use --runtime docker, or --engine embedded, whose servers implement the same protocols.',
    },
  );
}
