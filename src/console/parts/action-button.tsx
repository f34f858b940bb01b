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
  const runAction = async () => {
    if (isBusy) return;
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
