import { useState } from 'preact/hooks';
import './app.css';
import { toAbsoluteId } from '#protocols/marathon/definition/path-id';
import { isPod } from '../../features/definitions/definition.ts';
import { createApp, createPod } from '../data/actions.ts';
import { drafts } from '../data/drafts.ts';
import { query } from '../data/router.ts';
import { apps, loaded, pods } from '../data/store.ts';
import type { Route } from '../model/routes.ts';
import { Choices } from '../parts/choices.tsx';
import { LoadingFromMarathon } from '../parts/loading.tsx';
import { DefinitionForm } from './definition-form.tsx';

const examples = {
  app: {
    id: '/my-app',
    cmd: 'while true; do date; sleep 1; done',
    instances: 1,
    cpus: 0.1,
    mem: 32,
  },
  pod: {
    id: '/my-pod',
    containers: [
      {
        name: 'main',
        exec: { command: { shell: 'while true; do date; sleep 1; done' } },
        resources: { cpus: 0.1, mem: 32 },
      },
    ],
    networks: [{ mode: 'host' }],
    scaling: { kind: 'fixed', instances: 1 },
  },
};

const kinds = [
  ['app', 'App'],
  ['pod', 'Pod'],
] as const;

/** The id, or with a number behind it if that is taken. */
function findFreeId(id: string): string {
  const isTaken = (each: string) => apps.value.has(each) || pods.value.has(each);
  for (let number = 1; ; number++) {
    const candidate = number === 1 ? id : `${id}-${number}`;
    if (!isTaken(candidate)) return candidate;
  }
}

async function create(kind: 'app' | 'pod', text: string): Promise<Route> {
  const definition = JSON.parse(text) as { id: string };
  await (kind === 'pod' || isPod(definition) ? createPod : createApp)(text);
  return { page: 'app', id: toAbsoluteId(definition.id), tab: 'output' };
}

/** The draft for an app or pod that somebody has removed meanwhile, if there is one. */
export function OrphanedDraft({ id }: { id: string }) {
  const [draft] = useState(drafts.get(id));
  if (!draft) return null;
  const kind = 'containers' in JSON.parse(draft.base) ? 'pod' : 'app';
  const save = (text: string) => create(kind, text);
  return <DefinitionForm name={id} text={draft.base} kind={kind} action="Create it again" proposed onSave={save} />;
}

export function NewPage() {
  const [kind, setKind] = useState<'app' | 'pod'>(query.peek().kind === 'pod' ? 'pod' : 'app');
  if (!loaded.value) return <LoadingFromMarathon what="this form" />;
  return (
    <div class="page">
      <header>
        <h1>New {kind}</h1>
        <Choices label="Kind" options={kinds} chosen={kind} onChoose={setKind} />
      </header>
      <DefinitionForm
        key={kind}
        name={`new ${kind}`}
        text={`${JSON.stringify({ ...examples[kind], id: findFreeId(examples[kind].id) }, null, 2)}\n`}
        kind={kind}
        action="Create"
        proposed
        onSave={(text) => create(kind, text)}
      />
    </div>
  );
}
