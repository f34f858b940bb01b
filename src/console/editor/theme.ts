import { HighlightStyle, syntaxHighlighting } from '@codemirror/language';
import { EditorView } from '@codemirror/view';
import { tags } from '@lezer/highlight';

/** The editor in the colours of the page. */
export const editorTheme = [
  EditorView.theme({
    '&': { height: '100%', fontSize: '0.8125rem', backgroundColor: 'var(--surface)', color: 'var(--text)' },
    '&.cm-focused': { outline: 'none' },
    '.cm-scroller': { fontFamily: 'var(--font-mono)', lineHeight: '1.55', overflow: 'auto' },
    '.cm-content': { caretColor: 'var(--accent)', padding: '8px 0' },
    '.cm-cursor': { borderLeftColor: 'var(--accent)', borderLeftWidth: '2px' },
    '.cm-gutters': { backgroundColor: 'var(--surface)', color: 'var(--text-soft)', border: 'none' },
    '.cm-activeLine, .cm-activeLineGutter': { backgroundColor: 'var(--hover)' },
    '&.cm-focused > .cm-scroller > .cm-selectionLayer .cm-selectionBackground, .cm-selectionBackground': {
      backgroundColor: 'var(--selected)',
    },
    '.cm-tooltip': {
      border: '1px solid var(--line-strong)',
      borderRadius: 'var(--radius)',
      backgroundColor: 'var(--surface-raised)',
      color: 'var(--text)',
      boxShadow: 'var(--shadow-raised)',
      overflow: 'hidden',
    },
    '.cm-tooltip-autocomplete > ul > li': { padding: '3px 8px' },
    '.cm-tooltip-autocomplete > ul > li[aria-selected]': { backgroundColor: 'var(--selected)', color: 'var(--text)' },
    '.cm-completionDetail': { color: 'var(--text-soft)', fontStyle: 'normal', fontFamily: 'var(--font)' },
    '.cm-panels': { backgroundColor: 'var(--surface-sunken)', color: 'var(--text)', borderColor: 'var(--line)' },
    '.cm-diagnostic': { padding: '4px 10px' },
    '[data-words]::after': {
      content: 'attr(data-words)',
      marginLeft: '2em',
      color: 'var(--bad)',
      fontFamily: 'var(--font)',
      fontSize: '0.75rem',
    },
    '.cm-words-warning::after': { color: 'var(--warn)' },
    '.cm-changedLine, .cm-insertedLine': { backgroundColor: 'var(--good-surface) !important' },
    '.cm-deletedChunk, &.cm-merge-a .cm-changedLine': { backgroundColor: 'var(--bad-surface) !important' },
    '.cm-collapsedLines:before, .cm-collapsedLines:after': { content: '""' },
    '.cm-collapsedLines': { background: 'var(--surface-sunken)', color: 'var(--text-soft)' },
  }),
  syntaxHighlighting(
    HighlightStyle.define([
      { tag: tags.propertyName, color: 'var(--accent)' },
      { tag: tags.string, color: 'var(--good)' },
      { tag: [tags.number, tags.bool, tags.null], color: 'var(--warn)' },
    ]),
  ),
];

/**
 * Creates the shadow root in which to mount an editor. There CodeMirror uses constructed style sheets; elsewhere it
 * would add `<style>` elements, which the page's content security policy forbids.
 */
export function createShadowMount(box: HTMLElement): { parent: ShadowRoot; root: ShadowRoot } {
  const root = box.shadowRoot ?? box.attachShadow({ mode: 'open' });
  root.replaceChildren();
  return { parent: root, root };
}
