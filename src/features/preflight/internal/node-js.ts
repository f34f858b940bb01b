import { createFinding } from '../findings.ts';
import type { Finding, ParsedDefinition } from '../types.ts';
import { appOf } from '../workloads.ts';
import { listHostCommands } from './host-commands.ts';

/** Matches a program of Node.js where a shell expects a command, also after `exec`, `env` and assignments. */
const nodeJsCommand =
  /(?:^|[;&|(\n])[ \t]*(?:(?:exec|env|\w+=[^\s;&|(]*)[ \t]+){0,20}(node|npm|npx|yarn|pnpm)(?=$|[\s;&|)])/;

/** Finds the commands without an image that need Node.js, which the images of upstream agents lack. */
export function checkNodeJsCommands(workload: ParsedDefinition): Finding[] {
  const app = appOf(workload);
  return listHostCommands(workload).flatMap(({ field, command }) => {
    const program = nodeJsCommand.exec(command)?.[1];
    if (program === undefined) return [];
    const problem = `it runs \`${program}\`, but the upstream agents have no Node.js`;
    const remedy = app
      ? 'Give the app a Docker image with Node.js, such as `container: {type: DOCKER, docker: {image: node}}`.'
      : 'Set `components.mesos-agent.image` in devcluster.yml to an image of Mesos with Node.js.';
    return [createFinding(workload, { kind: 'command', field, problem, remedy })];
  });
}
