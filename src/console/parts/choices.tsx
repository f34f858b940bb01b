import type { ComponentChildren } from 'preact';

interface ChoicesProps<T extends string> {
  label: string;
  /** Values with their labels. */
  options: readonly (readonly [T, ComponentChildren])[];
  chosen: T;
  onChoose(option: NoInfer<T>): void;
}

/** A group of buttons of which one is pressed. */
export function Choices<T extends string>({ label, options, chosen, onChoose }: ChoicesProps<T>) {
  return (
    <fieldset class="choices" aria-label={label}>
      {options.map(([option, content]) => (
        <button key={option} type="button" aria-pressed={option === chosen} onClick={() => onChoose(option)}>
          {content}
        </button>
      ))}
    </fieldset>
  );
}
