import type { ComponentChildren } from 'preact';
import { useEffect, useId, useRef, useState } from 'preact/hooks';
import { cluster } from '../data/store.ts';
import { Breakable } from './breakable.tsx';

interface DialogProps {
  title: string;
  /** The label of the button that confirms. */
  action: string;
  danger?: boolean;
  /** Whether there is nothing to confirm yet. */
  isDisabled?: boolean;
  children: ComponentChildren;
  /** The dialog closes when this has ended, even after a failure, since it would cover the notice. */
  onDo(): Promise<unknown>;
  onClose(): void;
}

/** Asks for confirmation; Escape and the browser's Back cancel. */
export function Dialog({ title, action, danger, isDisabled = false, children, onDo, onClose }: DialogProps) {
  const dialog = useRef<HTMLDialogElement>(null);
  const [busy, setBusy] = useState(false);
  const heading = useId();
  const target = cluster.value?.target;
  useEffect(() => dialog.current?.showModal(), []);
  return (
    <dialog ref={dialog} aria-labelledby={heading} onClose={onClose}>
      <form
        method="dialog"
        onSubmit={async (event) => {
          event.preventDefault();
          setBusy(true);
          await onDo();
          dialog.current?.close();
        }}
      >
        <h2 id={heading}>
          <Breakable>{title}</Breakable>
        </h2>
        {target !== undefined && (
          <p>
            <Breakable>This changes the target {target}, which other people may use.</Breakable>
          </p>
        )}
        {children}
        <footer>
          <button type="button" class="button" onClick={() => dialog.current?.close()}>
            Cancel
          </button>
          <button
            type="submit"
            class={`button ${danger ? 'danger' : 'main'}`}
            disabled={busy || isDisabled}
            aria-busy={busy}
          >
            {action}
          </button>
        </footer>
      </form>
    </dialog>
  );
}
