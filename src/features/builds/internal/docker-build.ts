// Runs `docker build`, and explains its failures.
// Unlike BuildKit, the classic builder doesn't notice when a dangling symbolic link in the context gets a new target.
import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import type { Variables } from '#support/processes/variables';
import { maskSecrets } from '#support/secrets/mask';
import { quoteBuildLog } from '#support/text/error-line';
import { repositoryOf } from '#support/text/image-name';
import { chooseDestinationWording, chooseWording, nameSettings } from '#support/wording';
import { classifyDockerFault, describeDockerRemedy } from '../docker-faults.ts';
import { formatStateFolderLabel, type ImageSource, imageLabels } from '../image.ts';
import { fetchEngineLabel } from '../inspect-image.ts';
import { type ProgramOptions, queryDocker, runDocker } from '../run-docker.ts';
import { readCredentials } from './build-credentials.ts';
import { explainMissingSource, sourceMissing } from './missing-source.ts';

export interface DockerBuildOptions extends Required<Pick<ProgramOptions, 'onLine' | 'signal'>> {
  env: Variables;
  /** Checks for newer base images. */
  pull: boolean;
}

/** Matches what Docker's client says if it can't reach the engine; the third wording is that of version 29. */
const engineUnreachable =
  /cannot connect to the docker daemon|error during connect|(?:failed|while trying) to connect to the docker (?:API|daemon)/i;

/** Matches what the classic builder and BuildKit say if the command of `RUN` fails. */
const commandFailed = /returned a non-zero code|did not complete successfully|executor failed running/;

/** How many of the last lines of a failed build are shown. */
const lastLines = 15;

/**
 * Builds an image under `tag`. Labels and errors have its final `name`.
 * @throws DevclusterError missing: no docker, or it doesn't answer; deployment: the Dockerfile fails
 */
export async function runBuild(
  name: string,
  source: ImageSource,
  options: DockerBuildOptions,
  tag: string,
): Promise<void> {
  const { folder, dockerfile, target, platform } = source;
  const { flags, variables, values } = readCredentials(source, options.env);
  const { code, lines } = await runDocker(
    [
      'build',
      ...(options.pull ? ['--pull'] : []),
      ...['--tag', tag, '--label', `${imageLabels.source}=${repositoryOf(name)}`],
      ...['--label', formatStateFolderLabel(options.env)],
      ...(await chooseBuilderFlags(name, flags)),
      ...flags,
      ...(target === undefined ? [] : [`--target=${target}`]),
      ...(platform === undefined ? [] : [`--platform=${platform}`]),
      ...['--file', dockerfile, folder],
    ],
    {
      signal: options.signal,
      variables,
      onLine: (line) => options.onLine(maskSecrets(line, { known: values, onlyKnown: true })),
    },
  );
  if (code !== 0) throw await createBuildError(name, source, maskSecrets(lines, { known: values, onlyKnown: true }));
}

/** `docker build` is the classic builder, BuildKit or buildx, and only its help says which. */
async function chooseBuilderFlags(name: string, flags: readonly string[]): Promise<string[]> {
  const help = await queryDocker(['build', '--help']);
  // Without any help, the builder may be BuildKit, whose images only the label ties to this engine.
  if (help === '' || help.includes('--secret')) {
    const engine = await fetchEngineLabel();
    // Without --load, a builder of buildx other than the default one keeps the image to itself.
    return [...(help.includes('--load') ? ['--load'] : []), `--label=${imageLabels.engine}=${engine}`];
  }
  if (flags.some((flag) => /^--(secret|ssh)=/.test(flag)))
    throw new DevclusterError(
      'missing',
      'NO_BUILDKIT',
      `${repositoryOf(name)} needs BuildKit for \`secrets\` and \`ssh\``,
      {
        hint: "Install Docker's plugin buildx, and unset DOCKER_BUILDKIT. Before Docker 23, set DOCKER_BUILDKIT=1 instead.",
      },
    );
  // Otherwise the container of a failed step stays.
  return ['--force-rm'];
}

async function createBuildError(name: string, source: ImageSource, lines: string[]): Promise<DevclusterError> {
  const { folder, dockerfile } = source;
  // Before the build begins, Docker may advise installing buildx, which would read like the remedy.
  const start = lines.findIndex((line) => line.startsWith('Sending build context'));
  const last = lines.slice(Math.max(0, start)).slice(-lastLines);
  const reason = last.find((line) => engineUnreachable.test(line));
  if (reason) {
    const isDenied = /permission denied/i.test(reason);
    const message = `Docker ${isDenied ? "can't be used" : "isn't running"}, so ${name} can't be built\n${reason}`;
    return new DevclusterError('missing', 'NO_DOCKER', message, {
      hint: adaptCommands`${isDenied ? "Join Docker's group" : 'Start Docker'}, then try again; \`devcluster doctor\` checks it.`,
    });
  }
  const verbose = chooseWording({ cli: '--verbose', library: '`docker build`' });
  const remedy = last.some((line) => sourceMissing.test(line))
    ? await explainMissingSource(source, last).catch(fallBackTo(undefined))
    : findBuildFaultRemedy(last);
  const otherContext = chooseDestinationWording({
    cluster: `; \`build\` in ${nameSettings()} can set another one`,
    target: '',
  });
  const hint = `Correct ${dockerfile} or the files that it uses; nothing that needs the image was deployed. ${verbose} shows the build's whole output. The build context is ${folder}${otherContext}.`;
  return new DevclusterError(
    'deployment',
    'IMAGE_BUILD_FAILED',
    `Building ${repositoryOf(name)} failed. ${quoteBuildLog(selectFailedStep(lines), last)}`,
    { hint: remedy ?? hint, details: { image: name, lines: last } },
  );
}

/** A command of the Dockerfile may print the same errors as Docker, so they only count if no command has failed. */
function findBuildFaultRemedy(lines: readonly string[]): string | undefined {
  if (lines.some((line) => commandFailed.test(line))) return undefined;
  // Docker's own error comes last, apart from the link to Docker Desktop.
  const error = lines.findLast((line) => line.trim() !== '' && !line.startsWith('View build details'));
  const fault = classifyDockerFault(error ?? '');
  return fault && `${describeDockerRemedy(fault)} Nothing that needs the image was deployed.`;
}

/** Steps that succeed may print errors too. BuildKit numbers its lines, and the classic builder runs steps in turn. */
function selectFailedStep(lines: readonly string[]): string[] {
  const step = lines.find((line) => /^#\d+ ERROR: (process|executor)/.test(line))?.split(' ')[0];
  if (step) return lines.filter((line) => line.startsWith(`${step} `));
  return lines.slice(lines.findLastIndex((line) => /^Step \d+\/\d+ :/.test(line)) + 1);
}
