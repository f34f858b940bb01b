import { type Diagnostic, forEachDiagnostic } from '@codemirror/lint';
import { Decoration, type DecorationSet, type EditorView, ViewPlugin, type ViewUpdate } from '@codemirror/view';

/**
 * The messages are attributes that CSS displays, since the editor would take text nodes for a part of the definition.
 */
function wordsIn({ state }: EditorView): DecorationSet {
  const byLine = new Map<number, Diagnostic>();
  forEachDiagnostic(state, (diagnostic, place) => {
    const { from } = state.doc.lineAt(place);
    if (!byLine.has(from)) byLine.set(from, diagnostic);
  });
  const lines = [...byLine].sort(([a], [b]) => a - b);
  return Decoration.set(
    lines.map(([from, { message, severity }]) =>
      Decoration.line({ attributes: { class: `cm-words-${severity}`, 'data-words': message } }).range(from),
    ),
  );
}

/** A CodeMirror plugin that shows each line's first diagnostic at the end of that line. */
export const words = ViewPlugin.fromClass(
  class {
    decorations: DecorationSet;
    constructor(view: EditorView) {
      this.decorations = wordsIn(view);
    }
    update({ view }: ViewUpdate): void {
      this.decorations = wordsIn(view);
    }
  },
  { decorations: ({ decorations }) => decorations },
);
