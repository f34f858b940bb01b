// This program stops the tasks in a node's container. Its arguments are the agent's work folder, and each `TaskStop` as
// JSON. It prints each `TaskStopResult` as a line of JSON.
import type { TaskStop } from '../task-stops.ts';
import { stopProcessTasks } from './stop-tasks.ts';

// With `node -e`, no script's path precedes the arguments.
const [workDir = '', ...tasks] = process.argv.slice(1);
// The command that reads the output may have been interrupted.
process.stdout.on('error', () => {});
void stopProcessTasks({
  workDir,
  tasks: tasks.map((task) => JSON.parse(task) as TaskStop),
  onEnded: (result) => process.stdout.write(`${JSON.stringify(result)}\n`),
});
