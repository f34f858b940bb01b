// Saves definitions under `deploy --watch`, and checks that only the edited app changes.
import { isDeepStrictEqual } from 'node:util';
import { expect } from 'vitest';
import { interruptCommands } from '../../integration/in-process.ts';
import { listAllowedKinds } from './model.ts';
import { editDefinition, readDesired, readFile, writeFile } from './project.ts';
import { checkJobRuns, checkTasks, listAllowedJobCounts, refreshRunning, type Sequence } from './sequence.ts';

/** The whole project must be deployed. @param changeApp runs another command between the saves */
export async function checkSaves(sequence: Sequence, changeApp: (id: string) => Promise<void>): Promise<void> {
  const { project, backend } = sequence;
  const files = project.files.filter((file) => file.startsWith('definitions/'));
  let output = '';
  const checkSave = async (save: () => string) => {
    const earlier = readDesired(project);
    output = '';
    sequence.log.push(save());
    await expect.poll(() => output).toContain('{"deployment"');
    const before = await refreshRunning(sequence);
    const edited = readDesired(project).filter((app, i) => !isDeepStrictEqual(app, earlier[i]));
    const circumstances = { requiredCode: undefined, mayReplace: false };
    const allowed = new Map(
      edited.map((app) => [app.id, listAllowedKinds({ ...app, ...circumstances }, before.get(app.id))]),
    );
    checkTasks(sequence, before, 'the save needs', allowed);
    checkJobRuns(sequence, edited.length > 0 ? listAllowedJobCounts(sequence, before) : [0]);
  };
  const startWatching = () => {
    void backend.run(['deploy', '--watch', '--json'], (text) => (output += text));
    return '$ deploy --watch';
  };
  const saveUnchanged = (file: string) => {
    writeFile(project, file, readFile(project, file));
    return `save ${file} unchanged`;
  };
  try {
    await checkSave(startWatching);
    for (const id of ['/web', project.pick([...sequence.running.keys()].sort())]) {
      await changeApp(id);
      await checkSave(() => saveUnchanged(project.pick(files)));
      await checkSave(() => editDefinition(project, project.pick(['variable', 'instances']), project.pick(files)));
    }
  } finally {
    await interruptCommands(project.folder);
  }
}
