import { useState } from 'preact/hooks';
import { Breakable } from './breakable.tsx';

/** A text that people need elsewhere, such as a command. */
export function Copyable({ text }: { text: string }) {
  const [copied, setCopied] = useState(false);
  return (
    <span class="copyable">
      <code>
        <Breakable>{text}</Breakable>
      </code>
      <button
        type="button"
        class="button plain small"
        aria-label={`Copy ${text}`}
        onClick={async ({ currentTarget }) => {
          const codeElement = currentTarget.previousElementSibling as Element;
          // Browsers offer the clipboard only to local pages and over HTTPS. Elsewhere the text is at least selected.
          await navigator.clipboard?.writeText(text).then(
            () => setCopied(true),
            () => {},
          );
          getSelection()?.selectAllChildren(codeElement);
        }}
        onBlur={() => setCopied(false)}
      >
        {copied ? 'Copied' : 'Copy'}
      </button>
    </span>
  );
}
