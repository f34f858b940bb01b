import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { parentOf, splitPathId, toAbsoluteId } from '#protocols/marathon/definition/path-id';
import { suggestRoleEdit } from '#protocols/marathon/definition/role-hint';
import { findUnknownFields } from '#protocols/marathon/definition/unknown-fields';
import type { FieldErrors } from '#protocols/marathon/types';
import { messageOf } from '#support/errors';
import { findJsonSyntaxError } from '#support/text/json-syntax';
import { isObject } from '#support/values/is-object';
import { isGroup } from '../../features/definitions/definition.ts';
import { drafts } from '../data/drafts.ts';
import { RequestError } from '../data/requests.ts';
import { createGuardedNavigate, route } from '../data/router.ts';
import { deployments } from '../data/store.ts';
import { UnknownOutcomeError } from '../data/submit-once.ts';
import { describeFields, locateIdConflict } from '../model/definitions.ts';
import { describeLock } from '../model/deployments.ts';
import { formatRoute, type Route } from '../model/routes.ts';
import { toEffect } from '../model/upgrade-risk.ts';
import { submitChange } from '../parts/change.tsx';
import { Comparison } from '../parts/comparison.tsx';
import { showNotice } from '../parts/notices.tsx';
import { onDemand } from '../parts/on-demand.tsx';
import { Sentence } from '../parts/sentence.tsx';

const JsonEditor = onDemand('the editor', () =>
  import('../editor/json-editor.tsx').then((module) => module.JsonEditor),
);

interface DefinitionFormProps {
  /** The key of its draft: the id, or a special name for a new app. */
  name: string;
  /** The current definition. */
  text: string;
  kind: 'app' | 'pod';
  /** The label of the button. */
  action: string;
  /** Whether the text is a template for a new app, which can be saved unchanged. */
  proposed?: boolean;
  /** Fetches the current definition, to detect changes by others. New apps don't need it. */
  fetchLatest?(): Promise<string>;
  /** Saves the text. @returns the page to open then @throws RequestError with the server's reasons */
  onSave(text: string, force: boolean): Promise<Route>;
}

/** The objections that the user has overruled. Each has a button of its own, which overrules no other. */
interface SaveOptions {
  force?: boolean;
  ignoring?: boolean;
  overwriting?: boolean;
}

interface SaveError {
  message: string;
  hint?: string | undefined;
  fields: readonly FieldErrors[];
  /** Marathon would ignore some fields, which are probably misspelt. */
  ignored?: boolean;
  /** Deployments of other apps are in the way. */
  locked?: boolean;
  /** The app that already has the id. */
  existing?: string;
  /** The id that the definition of an existing app has got instead of its own. */
  newId?: string;
  /** What somebody else has saved meanwhile. */
  theirs?: string;
}

const noErrors: readonly FieldErrors[] = [];

/** A form for writing or changing a definition, with the server's errors shown at the fields. */
export function DefinitionForm({ name, text, kind, action, proposed, fetchLatest, onSave }: DefinitionFormProps) {
  // Changes made elsewhere show up as long as nothing was typed here.
  const [baseText, setBaseText] = useState(drafts.get(name)?.base ?? text);
  const [draftText, setDraftText] = useState(drafts.get(name)?.written ?? text);
  const [saveError, setSaveError] = useState<SaveError>();
  const [overruled, setOverruled] = useState<SaveOptions>({});
  const [busy, setBusy] = useState(false);
  /** Counts the resets of the editor. */
  const [resetCount, setResetCount] = useState(0);
  const isEdited = draftText !== baseText;
  if (!isEdited && baseText !== text) {
    setBaseText(text);
    setDraftText(text);
    setResetCount(resetCount + 1);
  }
  const write = (next: string) => {
    // The error was about the text before this change.
    setSaveError(undefined);
    setDraftText(next);
    if (next === baseText) drafts.delete(name);
    else drafts.set(name, { base: baseText, written: next });
  };
  const save = async (options: SaveOptions = {}) => {
    setOverruled(options);
    const draftError = findDraftError(draftText, proposed ? undefined : name, options);
    if (draftError) return setSaveError(draftError);
    const navigateIfStillHere = createGuardedNavigate();
    const startRoute = route.peek();
    setBusy(true);
    setSaveError(undefined);
    const send = async (force: boolean) => {
      const theirs = options.overwriting ? undefined : await fetchLatest?.();
      if (theirs !== undefined && theirs !== baseText)
        return setSaveError({ message: 'It has been changed since you began', fields: noErrors, theirs });
      const next = await onSave(draftText, force);
      if (drafts.get(name)?.written === draftText) drafts.delete(name);
      navigateIfStillHere(next);
    };
    try {
      const question = proposed ? `Create ${readId(draftText) ?? `this ${kind}`}?` : `Change ${name}?`;
      const effects = proposed ? [] : [toEffect(JSON.parse(text), JSON.parse(draftText))];
      await submitChange({ question, action, effects, send }, options.force === true);
    } catch (error) {
      setSaveError(toSaveError(error, draftText));
      // The user has left the form and can't see its error, so show a notice.
      if (route.peek() !== startRoute) showNotice({ tone: 'bad', text: describeFailedSave(name, error) });
    }
    setBusy(false);
  };
  const reset = (to: string) => {
    setSaveError(undefined);
    setBaseText(to);
    setDraftText(to);
    drafts.delete(name);
    setResetCount(resetCount + 1);
  };
  const moveToNew = () => {
    drafts.set(`new ${kind}`, { base: '', written: draftText });
    reset(text);
  };
  return (
    <section class="panel editor-panel" aria-label="Definition">
      <header>
        <button
          type="button"
          class="button main"
          disabled={busy || !(isEdited || proposed)}
          aria-busy={busy}
          onClick={() => save()}
        >
          {action}
        </button>
        {isEdited && (
          <button type="button" class="button" onClick={() => reset(text)}>
            Undo changes
          </button>
        )}
        {isEdited && (
          <strong class="small">
            Draft, not saved{!proposed && baseText !== text && '; the definition has been changed elsewhere since'}
          </strong>
        )}
        <span class="soft small">Ctrl+Space suggests fields and values, Ctrl+S saves</span>
      </header>
      {saveError && (
        <SaveErrorPanel
          saveError={saveError}
          action={action}
          draftText={draftText}
          onSave={(options) => save({ ...overruled, ...options })}
          onReset={reset}
        >
          {/* The link would replace an unsaved definition in New. */}
          {saveError.newId !== undefined && !drafts.has(`new ${kind}`) && (
            <a href={`#/new?kind=${kind}`} onClick={moveToNew}>
              Create {saveError.newId} as a new {kind}
            </a>
          )}
        </SaveErrorPanel>
      )}
      <JsonEditor
        key={resetCount}
        text={draftText}
        label={`Definition of the ${kind}`}
        // The editor marks ignored fields by itself.
        errors={saveError && !saveError.ignored ? saveError.fields : noErrors}
        app={kind === 'app'}
        onChange={write}
        onSave={() => busy || save()}
      />
    </section>
  );
}

interface SaveErrorPanelProps {
  saveError: SaveError;
  /** The label of the form's button. */
  action: string;
  /** The text in the editor. */
  draftText: string;
  children: ComponentChildren;
  onSave(options: SaveOptions): void;
  onReset(text: string): void;
}

/** Explains why the definition wasn't saved, and offers the ways to go on. */
function SaveErrorPanel({ saveError, action, draftText, children, onSave, onReset }: SaveErrorPanelProps) {
  const { theirs } = saveError;
  return (
    <div class="refusal" role="alert">
      <strong>{saveError.message}</strong>
      {saveError.hint && (
        <p>
          <Sentence text={saveError.hint} />
        </p>
      )}
      <ul>
        {(saveError.existing === undefined ? saveError.fields : []).map(({ path, errors }) => (
          <li key={path}>
            <code>{path}</code> {errors.join('; ')}
          </li>
        ))}
      </ul>
      {saveError.existing !== undefined && (
        <a href={formatRoute({ page: 'app', id: saveError.existing, tab: 'definition' })}>
          Change {saveError.existing} instead
        </a>
      )}
      {children}
      {theirs !== undefined && <Conflict theirs={theirs} mine={draftText} />}
      <div class="line">
        {saveError.ignored && (
          <button type="button" class="button small" onClick={() => onSave({ ignoring: true })}>
            {action} all the same
          </button>
        )}
        {(saveError.locked || theirs !== undefined) && (
          <button
            type="button"
            class="button small"
            onClick={() => onSave(saveError.locked ? { force: true } : { overwriting: true })}
          >
            {saveError.locked ? 'Stop that deployment and save' : 'Save mine all the same'}
          </button>
        )}
        {theirs !== undefined && (
          <button type="button" class="button small" onClick={() => onReset(theirs)}>
            Drop mine
          </button>
        )}
      </div>
    </div>
  );
}

function Conflict({ theirs, mine }: { theirs: string; mine: string }) {
  return (
    <>
      <p>Left: as it is now. Right: yours.</p>
      <div class="conflict">
        <Comparison before={theirs} after={mine} />
      </div>
    </>
  );
}

function describeFailedSave(name: string, error: unknown): string {
  return error instanceof UnknownOutcomeError
    ? error.message
    : `Your draft of ${name} isn’t saved: ${messageOf(error)}`;
}

/** Finds what Marathon would accept, but understand otherwise. @param id that of the existing app or pod */
function findDraftError(text: string, id: string | undefined, { ignoring }: SaveOptions): SaveError | undefined {
  // Marathon would take the last of two members with one name.
  const fault = findJsonSyntaxError(text);
  if (fault) return { message: `The definition is not JSON: ${fault.what}`, fields: noErrors };
  const definition: unknown = JSON.parse(text);
  if (!isObject(definition)) return { message: 'The definition is not an object', fields: noErrors };
  if (id === undefined && isGroup(definition))
    return {
      message: 'This is a group, but the form creates one app or pod',
      hint: 'Create its members one by one, or save it in a file for `devcluster deploy`.',
      fields: noErrors,
    };
  // Marathon would apply the definition to the id in the request's path.
  const newId = readId(text);
  if (id !== undefined && newId !== undefined && newId !== id)
    return {
      message: `The id of ${id} can’t be changed`,
      fields: [{ path: '/id', errors: [`has to stay ${id}`] }],
      newId,
    };
  const fields = findUnknownFields(definition).map(({ path, warning }) => ({ path, errors: [warning] }));
  if (ignoring || fields.length === 0) return undefined;
  return { message: 'Marathon would ignore a part of this', fields, ignored: true };
}

function readId(text: string): string | undefined {
  const { id } = JSON.parse(text) as { id?: unknown };
  return id === undefined ? undefined : toAbsoluteId(String(id));
}

/** @param text the rejected definition, which is valid JSON */
function toSaveError(error: unknown, text: string): SaveError {
  if (!(error instanceof RequestError)) return { message: messageOf(error), fields: noErrors };
  const { message, hint, fields, lockedBy, status } = error;
  if (lockedBy.length > 0) return { message: describeLock(lockedBy, deployments.peek()), fields, locked: true };
  const id = readId(text) ?? '';
  if (status === 409)
    return { message, fields: [{ path: '/id', errors: ['is taken: choose another one'] }], existing: id };
  if (fields.length === 0) return { message, hint, fields };
  // Marathon also says “Invalid JSON” about valid JSON with wrong types.
  return {
    message: 'The definition isn’t valid',
    hint: suggestRoleEdit(describeFields(fields), splitPathId(parentOf(id))[0]) ?? hint,
    fields: fields.map(locateIdConflict),
  };
}
