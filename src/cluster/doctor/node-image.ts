import type { EngineInfo } from '../../runtime/docker/engine/client.ts';
import type { DockerEngine } from '../../runtime/docker/engine/engine.ts';
import { hasImage, officialSource, preferredImage } from '../../runtime/docker/images/embedded-image.ts';
import { failureFile, readFailure } from '../../runtime/docker/images/failed-checks.ts';
import { describeUnusable } from '../../runtime/docker/images/provide.ts';
import type { StatePaths } from '../../runtime/paths.ts';
import type { DoctorFinding } from './check.ts';

/** Reports the result of the check that the nodes' image had when it was built; builds nothing. */
export async function checkNodeImage(
  engine: DockerEngine,
  engineInfo: EngineInfo,
  paths: StatePaths,
): Promise<DoctorFinding> {
  const { reference, source } = preferredImage(engineInfo);
  const origin = source.kind === 'machine' ? "with this machine's Node.js" : `based on ${source.base}`;
  if (await engine.with((docker) => hasImage(docker, reference)))
    return { state: 'ok', title: `The Docker image for nodes, ${origin}, works (${reference})` };
  const file = failureFile(paths, engineInfo, reference);
  const reason = await readFailure(file);
  if (reason === undefined)
    return { state: 'note', title: `The next \`up\` in Docker builds the image for nodes, ${origin}` };
  const retry = `To check it again, remove ${file}.`;
  if (source.kind !== 'machine')
    return { state: 'warning', title: `An image ${origin} can't run devcluster: ${reason}`, hint: retry };
  return {
    state: 'warning',
    title: describeUnusable(reason),
    hint: `New clusters run as local processes, or with --runtime docker on ${officialSource.base}; existing ones keep their last working image. ${retry}`,
  };
}
