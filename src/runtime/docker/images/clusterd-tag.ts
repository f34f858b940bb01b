// Chooses the tag of clusterd's image. A project's lock file, a machine or a mirror may have only `latest`.
// Agents get wide privileges, so their image shouldn't change unnoticed, as `latest` can. But the versioned tag is known
// only from the fork's Makefile, so `up` looks for both, and stores its choice in the allocation. Giving one image the
// other's tag would be simpler, but `status` would then report a version that doesn't run.
import type Docker from 'dockerode';
import { withDeadline } from '#support/async/deadline';
import { untilAborted } from '#support/async/promises';
import { sleep } from '#support/async/retry';
import type { Variables } from '#support/processes/variables';
import { clusterdTags, findClusterdReference } from '../../../components/image-sets.ts';
import { pinsFileIn, statePaths } from '../../paths.ts';
import type { ClusterdTagRequest } from '../../types.ts';
import { credentialsFor } from './credentials.ts';
import { readPins } from './lock-file.ts';
import { findImage } from './pull.ts';
import { parseReference } from './reference.ts';

/** A registry that doesn't respond in this time is left to the pull, which explains what is wrong. */
const registryTimeoutMs = 30_000;
/** A registry's errors may be temporary, so it is asked again for this long. */
const retryMs = 2_000;

/** Takes a tag that the lock file pins, else one that is pulled, else one that the registry has; the tested one first. */
export async function chooseClusterdTag(docker: Docker, env: Variables, request: ClusterdTagRequest): Promise<string> {
  const { config, imageSet, configFolder, policy, signal } = request;
  const references = clusterdTags.flatMap((tag) => findClusterdReference(config, imageSet, tag) ?? []);
  if (references.length === 0) return clusterdTags[0];
  // Masters and agents should run the same version.
  if ([config.components['mesos-master'], config.components['mesos-agent']].some(({ version }) => version === 'latest'))
    return 'latest';
  const findTag = async (find: (reference: string) => unknown) => {
    const found = await untilAborted(Promise.all(references.map(find)), signal);
    return clusterdTags.find((_, i) => found[i]);
  };
  // With `never`, the lock file doesn't apply. An invalid one is reported by the pull.
  const pinsFile = pinsFileIn(configFolder, statePaths(env));
  const pins = policy === 'never' ? undefined : await readPins(pinsFile).catch(() => undefined);
  const tag = (await findTag((each) => pins?.[each])) ?? (await findTag((each) => findImage(docker, each)));
  if (tag || policy === undefined || policy === 'never') return tag ?? clusterdTags[0];
  const authconfig = await credentialsFor(parseReference(references[0]!).registry, env);
  const queryRegistry = (reference: string) => {
    const entry = docker.getImage(reference).distribution({ authconfig });
    return withDeadline(entry, performance.now() + registryTimeoutMs, Error).catch(() => undefined);
  };
  for (const endsAt = performance.now() + retryMs; ; await sleep(500, signal)) {
    const published = await findTag(queryRegistry);
    if (published || performance.now() > endsAt) return published ?? clusterdTags[0];
  }
}
