import { json } from '@codemirror/lang-json';
import { MergeView, unifiedMergeView } from '@codemirror/merge';
import { EditorState } from '@codemirror/state';
import { EditorView } from '@codemirror/view';
import { useEffect, useRef } from 'preact/hooks';
import { isNarrow } from '../parts/window-width.ts';
import { createShadowMount, editorTheme } from './theme.ts';

/** Two texts with their differences marked and unchanged parts folded: side by side, or in one column on a phone. */
export function Comparison({ before, after }: { before: string; after: string }) {
  const box = useRef<HTMLDivElement>(null);
  useEffect(() => {
    const side = (doc: string, label: string) => ({
      doc,
      extensions: [
        json(),
        EditorView.lineWrapping,
        EditorState.readOnly.of(true),
        EditorView.contentAttributes.of({ 'aria-label': label }),
        editorTheme,
      ],
    });
    const mount = createShadowMount(box.current as HTMLDivElement);
    const collapseUnchanged = { margin: 2, minSize: 4 };
    const { doc, extensions } = side(after, 'Changes');
    const view = isNarrow.value
      ? new EditorView({
          ...mount,
          doc,
          extensions: [extensions, unifiedMergeView({ original: before, mergeControls: false, collapseUnchanged })],
        })
      : new MergeView({ ...mount, a: side(before, 'Left side'), b: side(after, 'Right side'), collapseUnchanged });
    return () => view.destroy();
  }, [before, after, isNarrow.value]);
  return <div class="editor comparison" ref={box} />;
}
