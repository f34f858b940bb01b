import { signal } from '@preact/signals';
import { messageOf } from '#support/errors';
import { changeWarnings, RequestError } from '../data/requests.ts';
import { deployments } from '../data/store.ts';
import { describeFields } from '../model/definitions.ts';
import { describeLock } from '../model/deployments.ts';
import { ActionButton } from './action-button.tsx';

interface Notice {
  id: number;
  tone: 'good' | 'bad';
  text: string;
  hint?: string | undefined;
  /** Something else that the user can do about it. */
  action?: { title: string; run(): Promise<unknown> } | undefined;
}

const notices = signal<readonly Notice[]>([]);
let lastNoticeId = 0;
const briefMs = 5000;

// An error notice stays until the user closes it, or until shortly after the user has left the page.
addEventListener('hashchange', () => {
  for (const { id } of notices.peek()) setTimeout(dismiss, briefMs, id);
});

changeWarnings.subscribe((warnings) => {
  for (const text of warnings) showNotice({ tone: 'bad', text });
});

export function showNotice(notice: Omit<Notice, 'id'>): void {
  const id = ++lastNoticeId;
  notices.value = [...notices.peek(), { ...notice, id }].slice(-4);
  if (notice.tone === 'good') setTimeout(dismiss, briefMs, id);
}

function dismiss(id: number): void {
  notices.value = notices.peek().filter((notice) => notice.id !== id);
}

/**
 * Does what the user requested, and reports the result. If a deployment locks the app, it offers to force the change.
 * @param successText the message on success, in the past tense
 * @param action resolves to false if the user has changed their mind
 * @returns whether it succeeded
 */
export async function performAction(
  successText: string | ((result: unknown) => string),
  action: (force: boolean) => Promise<unknown>,
  force = false,
): Promise<boolean> {
  try {
    const result = await action(force);
    if (result === false) return false;
    showNotice({ tone: 'good', text: typeof successText === 'string' ? successText : successText(result) });
    return true;
  } catch (error) {
    const canForce = error instanceof RequestError && error.lockedBy.length > 0 && !force;
    showNotice({
      tone: 'bad',
      text: canForce ? describeLock(error.lockedBy, deployments.peek()) : describeFailure(error),
      hint: error instanceof RequestError ? error.hint : undefined,
      action: canForce
        ? { title: 'Stop it and do this', run: () => performAction(successText, action, true) }
        : undefined,
    });
    return false;
  }
}

function describeFailure(error: unknown): string {
  return (error instanceof RequestError && describeFields(error.fields)) || messageOf(error);
}

export function Notices() {
  return (
    <div class="notices" role="status">
      {notices.value.map((notice) => (
        <div key={notice.id} class={`notice ${notice.tone}`}>
          <div class="grow">
            <div class={`condition ${notice.tone}`}>{notice.text}</div>
            {notice.hint && <div class="soft">{notice.hint}</div>}
            {notice.action && (
              <ActionButton class="button small" onClick={() => notice.action?.run().then(() => dismiss(notice.id))}>
                {notice.action.title}
              </ActionButton>
            )}
          </div>
          <button type="button" class="button plain small" onClick={() => dismiss(notice.id)}>
            Close
          </button>
        </div>
      ))}
    </div>
  );
}
