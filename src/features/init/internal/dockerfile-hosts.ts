// Finds the hosts that an image's own variables name. The preflight check only sees the variables of definitions.

import { type Instruction, listAssignedValues } from '../../builds/dockerfile-syntax.ts';
import { interpolate } from '../../builds/interpolate.ts';
import { findAddressesInVariable } from '../../preflight/find-addresses.ts';
import type { ImageMatch } from './images.ts';

/** Lists the hosts in `ENV`, except in variables that the app's definition sets too. */
export function listDockerfileHosts({ use, dockerfile, build }: ImageMatch): { variable: string; host: string }[] {
  const env = Object.fromEntries(readImageVariables(dockerfile.instructions, build));
  return Object.keys(env)
    .filter((variable) => !use.variables.includes(variable))
    .flatMap((variable) => findAddressesInVariable(variable, env).map(({ host }) => ({ variable, host })));
}

/** Returns the variables of the stage that is built, with those that it inherits from earlier stages. */
function readImageVariables(
  instructions: readonly Instruction[],
  { args = {}, target }: ImageMatch['build'],
): Map<string, string> {
  const stages = new Map<string, Map<string, string>>();
  const values = new Map<string, string>();
  let env = new Map<string, string>();
  for (const instruction of instructions) {
    if (instruction.keyword === 'FROM') {
      const [base = '', , name] = instruction.words.map((word) => word.toLowerCase());
      env = new Map(stages.get(base));
      if (name) stages.set(name, env);
    }
    for (const [name, value] of listAssignedValues(instruction, args as Record<string, string>)) {
      values.set(name, interpolate(value, values));
      if (instruction.keyword === 'ENV') env.set(name, values.get(name)!);
    }
  }
  return stages.get(target?.toLowerCase() ?? '') ?? env;
}
