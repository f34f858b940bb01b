import { type DoctorInput, runChecks } from '../../cluster/doctor/doctor.ts';
import { loadConfig } from '../../config/load.ts';
import { exitCodes } from '../../support/errors.ts';
import type { Context } from '../commands.ts';
import { measureTrash } from '../full-disk.ts';
import { openCluster, toClusterContext } from '../open-cluster.ts';

/** Loads the configuration for the checks of images. Its errors are ignored here, since other commands report them. */
async function tryLoadConfig(context: Context<'doctor'>): Promise<Pick<DoctorInput, 'config'>> {
  try {
    const { config } = await loadConfig({ cwd: context.cwd, env: context.env, file: context.globals.config });
    return { config };
  } catch {
    return {};
  }
}

/** `doctor`: checks this machine for what clusters need. A check that can't be made is reported instead of thrown. */
export async function run(context: Context<'doctor'>): Promise<number> {
  const { records } = toClusterContext(context);
  const checks = await runChecks({
    root: records.paths.root,
    trashBytes: () => measureTrash(context),
    plan: (await openCluster(context).catch(() => undefined))?.plan,
    env: context.env,
    network: context.options.network === true,
    ...(await tryLoadConfig(context)),
  });
  const { style } = context.output;
  const mark = { ok: style.green('✔'), note: style.cyan('·'), warning: style.yellow('!'), failure: style.red('✖') };
  const lines = checks.flatMap(({ state, title, hint }) => [
    `${mark[state]} ${title}`,
    ...(hint && state !== 'ok' ? [`  ${style.dim(hint)}`] : []),
  ]);
  const healthy = checks.every(({ state }) => state !== 'failure');
  context.output.result({ healthy, checks }, lines.join('\n'));
  return healthy ? exitCodes.ok : exitCodes.missing;
}
