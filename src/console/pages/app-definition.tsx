import { replaceApp, replacePod } from '../data/actions.ts';
import { readPods, readSomeApps } from '../data/marathon.ts';
import { apps, pods } from '../data/store.ts';
import { formatDefinition } from '../model/definitions.ts';
import { DefinitionForm } from './definition-form.tsx';

/** Shows and edits the definition of an app or pod. */
export function DefinitionTab({ id }: { id: string }) {
  const app = apps.value.get(id);
  const pod = pods.value.get(id);
  const definition = app ?? pod?.spec;
  if (!definition) return null;
  const latest = async () => {
    const stored = app ? (await readSomeApps([id])).get(id) : (await readPods()).get(id)?.spec;
    if (!stored) throw new Error(`${id} has been removed meanwhile`);
    return formatDefinition(stored);
  };
  return (
    <DefinitionForm
      name={id}
      text={formatDefinition(definition)}
      kind={app ? 'app' : 'pod'}
      action="Save and deploy"
      fetchLatest={latest}
      onSave={async (text, force) => {
        await (app ? replaceApp : replacePod)(id, text, force);
        // The effects of the change show at the tasks.
        return { page: 'app', id, tab: 'output' };
      }}
    />
  );
}
