import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';

interface ActionButtonProps {
  class: string;
  title?: string | undefined;
  disabled?: boolean;
  children: ComponentChildren;
  onClick(): unknown;
}

/** A button that shows that it is working, and ignores further clicks, until the promise of `onClick` has settled. */
export function ActionButton({ onClick, ...attributes }: ActionButtonProps) {
  const [isBusy, setBusy] = useState(false);
  const runAction = async ({ detail: clickCount }: MouseEvent) => {
    // The response may arrive between the two clicks of a double click.
    if (isBusy || clickCount > 1) return;
    setBusy(true);
    try {
      await onClick();
    } finally {
      setBusy(false);
    }
  };
  // A button with the attribute `disabled` would lose the keyboard's focus.
  return <button {...attributes} type="button" aria-busy={isBusy} onClick={runAction} />;
}
