// Passes an entry's password on to the deployed apps that got another one from `{{catalog.NAME.…}}`.

import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import { adaptCommands } from '#support/command-lines';
import { messageOf } from '#support/errors';
import { sameJson } from '#support/values/same-json';
import type { JournalSwap } from '../../cluster/state/snapshot-journal.ts';
import { entryNameOf } from '../catalog/installed.ts';
import { readLogins, refillLogins } from '../catalog/logins.ts';
import { adoptPassword, readEntryPassword } from '../catalog/password.ts';
import { catalogGroup } from '../definitions/own-groups.ts';
import type { WorkloadDefinition } from '../definitions/shape.ts';
import type { ScalableApp } from './inventory.ts';
import { fetchApps, type Session } from './session.ts';
import { planEdit, type StoppedApp, startApps, submitChange, waitUntilRunning } from './stop-and-start-apps.ts';

/** The ids of the apps that are starting. */
export interface Restarts {
  /** These were stopped. */
  started: string[];
  /** These ran, and get another password. */
  updated: string[];
}

/**
 * Starts the stopped apps, and gives all apps the passwords that the entries have then. It can be repeated.
 * @param restoredLabels the labels that describe restored data, by the ids of the apps that have it now
 */
export async function startWithLogins(
  session: Session,
  stopped: readonly StoppedApp[] = [],
  restoredLabels: JournalSwap['labels'] = {},
): Promise<Restarts> {
  const apps = [...(await fetchApps(session)).values()];
  const desired = planDefinitions(apps, stopped, restoredLabels);
  const started = await startApps(session, stopped, desired);
  const outdated = apps.filter(
    ({ id, definition }) => !stopped.some(({ app }) => app.id === id) && !sameJson(definition, desired.get(id)),
  );
  const updates = await Promise.all(outdated.map((app) => updateApp(session, app, desired.get(app.id)!)));
  return { started, updated: updates.flat() };
}

function planDefinitions(
  apps: readonly ScalableApp[],
  stopped: readonly StoppedApp[],
  restoredLabels: JournalSwap['labels'],
): Map<string, WorkloadDefinition> {
  const definitions = new Map(apps.map(({ id, definition }) => [id, definition]));
  for (const [restoredId, labels] of Object.entries(restoredLabels)) {
    // An entry may be a group, whose other apps have the password too.
    const entry = `${catalogGroup}/${entryNameOf(restoredId)}`;
    for (const [id, definition] of definitions)
      if (isIdInGroup(id, entry)) definitions.set(id, withPasswordOf(labels, definition));
  }
  for (const { app, labels } of stopped) if (labels) definitions.set(app.id, { ...definitions.get(app.id)!, labels });
  const logins = readLogins([...definitions.values()]);
  return new Map([...definitions].map(([id, definition]) => [id, refillLogins(definition, logins)]));
}

function withPasswordOf(labels: StoppedApp['labels'], app: WorkloadDefinition): WorkloadDefinition {
  const [password, former] = [readEntryPassword({ labels }), readEntryPassword(app)];
  return password && former && password !== former ? adoptPassword(app, password) : app;
}

/** The entry has its password by now, so an app that another command is deploying doesn't fail this one. */
async function updateApp(session: Session, app: ScalableApp, desired: WorkloadDefinition): Promise<string[]> {
  const { progress } = session.context;
  try {
    await submitChange(session, planEdit(app, desired, app.instances));
  } catch (error) {
    progress.warn(
      adaptCommands`${app.id} still has an entry's former password: ${messageOf(error)}\n\`devcluster deploy\` gives it the present one.`,
    );
    return [];
  }
  progress.note(`${app.id} gets the password that its catalog entry has now`);
  return app.instances > 0 ? [app.id] : [];
}

/** Call this once the entries run. The apps may have failed before, so their failure is only a warning. */
export async function waitForUpdatedApps(session: Session, updated: readonly string[]): Promise<void> {
  await waitUntilRunning(session, updated).catch((error: unknown) => {
    session.context.signal.throwIfAborted();
    session.context.progress.warn(messageOf(error));
  });
}
