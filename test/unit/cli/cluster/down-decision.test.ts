import { describe, expect, it } from 'vitest';
import { type DownForm, decideDown, type Loss } from '../../../../src/cli/cluster/down-decision.ts';

const plain: DownForm = { target: 'own', keepsData: false, isWatched: true, showsResult: true };
const empty: Loss = { cluster: 'shop', data: [], secrets: [] };
const running: Loss = { ...empty, data: ['the volumes of /db'], prediction: { kind: 'possible', gaps: [] } };
const stopped: Loss = {
  ...running,
  startCommand: 'start',
  prediction: { kind: 'possible', gaps: [], readsDisks: true },
};
const states = {
  empty,
  running,
  stopped,
  kept: { ...stopped, startCommand: 'up' },
  secrets: { ...empty, secrets: ['KEY'] },
  both: { ...running, secrets: ['KEY'] },
  partial: { ...running, prediction: { kind: 'possible', gaps: ['a disk'] } },
  noFiles: { ...running, prediction: { kind: 'unneeded' } },
  unreadable: { ...stopped, prediction: { kind: 'impossible', reason: 'It is broken' } },
  unlisted: { ...empty, readError: 'It is damaged' },
  lostDaemon: { ...empty, lostDaemon: 'unix:///old.sock' },
} satisfies Record<string, Loss>;

type State = keyof typeof states;

function decide(form: Partial<DownForm>, state: State) {
  const { purpose, messages, countdown } = decideDown({ ...plain, ...form }, [states[state]]);
  return { saves: purpose?.kind, countdown, text: messages.map(({ text }) => text).join('\n') };
}

const undos = { running: 'undo', both: 'undo', partial: 'undo', stopped: 'undoFromDisks', kept: 'undoFromDisks' };
const always = Object.fromEntries(Object.keys(states).map((state) => [state, 'otherCheckout']));

describe.each<[string, Partial<DownForm>, Partial<Record<State, string>>, 'always' | 'never' | 'for losses']>([
  ['in a terminal', {}, undos, 'for losses'],
  ['with -c', { target: 'named' }, {}, 'for losses'],
  ['with --all', { target: 'all' }, {}, 'for losses'],
  ['with redirected output', { showsResult: false }, {}, 'for losses'],
  ['of a temporary cluster', { isTemporary: true }, {}, 'for losses'],
  ['with --yes, --json or --quiet, or in a script', { isWatched: false }, {}, 'never'],
  ['with -c in a script', { target: 'named', isWatched: false }, {}, 'never'],
  ['with --all in a script', { target: 'all', isWatched: false }, {}, 'never'],
  ['with --keep-data', { keepsData: true }, {}, 'never'],
  ['with --keep-data and --all', { keepsData: true, target: 'all' }, {}, 'never'],
  ['of a shared cluster', { isShared: true }, always, 'never'],
  ['of a shared cluster with --keep-data', { isShared: true, keepsData: true }, {}, 'never'],
  ['in another checkout', { isShared: true, isOfOtherProject: true }, always, 'always'],
  ["in another checkout's script", { isShared: true, isOfOtherProject: true, isWatched: false }, always, 'never'],
])('`down` %s', (_, form, saved, waits) => {
  it.each(Object.keys(states) as State[])(`saves what it should and waits ${waits}: %s`, (state) => {
    const { saves, countdown, text } = decide(form, state);
    expect(saves).toBe(saved[state]);
    expect(countdown !== undefined).toBe(waits === 'always' || (waits === 'for losses' && state !== 'empty'));
    expect(text).toMatch(countdown ? /can('t)? be undone/ : /^$/);
    if (!saves) expect(text).not.toContain('can be undone');
  });
});

it.each<[Partial<DownForm>, State, string]>([
  [{ target: 'named' }, 'running', 'first:\n  devcluster snapshot save -c shop'],
  [{ target: 'all' }, 'stopped', 'first:\n  devcluster start -c shop\n  devcluster snapshot save -c shop'],
  [{ showsResult: false }, 'kept', 'first:\n  devcluster up\n  devcluster snapshot save'],
  [{}, 'unreadable', 'It is broken.\nTo save the volumes first:\n  devcluster start\n'],
  [{}, 'both', "deletes the secret KEY\nDeleting secrets can't be undone"],
])('`down` with %j explains a loss: %s', (form, state, text) => {
  expect(decide(form, state).text).toContain(text);
});
