import { json } from '@codemirror/lang-json';
import { MergeView } from '@codemirror/merge';
import { EditorState } from '@codemirror/state';
import { EditorView } from '@codemirror/view';
import { useEffect, useRef } from 'preact/hooks';
import { createShadowMount, editorTheme } from './theme.ts';

/** Two texts side by side, with the differences marked and unchanged parts folded. */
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
    const view = new MergeView({
      ...createShadowMount(box.current as HTMLDivElement),
      a: side(before, 'Left side'),
      b: side(after, 'Right side'),
      collapseUnchanged: { margin: 2, minSize: 4 },
    });
    return () => view.destroy();
  }, [before, after]);
  return <div class="editor comparison" ref={box} />;
}
