import { type Diagnostic, forEachDiagnostic } from '@codemirror/lint';
import { Decoration, type DecorationSet, type EditorView, ViewPlugin, type ViewUpdate } from '@codemirror/view';

/**
 * The messages are attributes that CSS displays, since the editor would take text nodes for a part of the definition.
 */
function buildDecorations({ state }: EditorView): DecorationSet {
  const byLine = new Map<number, Diagnostic>();
  forEachDiagnostic(state, (diagnostic, position) => {
    const { from } = state.doc.lineAt(position);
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
export const inlineDiagnostics = ViewPlugin.fromClass(
  class {
    decorations: DecorationSet;
    constructor(view: EditorView) {
      this.decorations = buildDecorations(view);
    }
    update({ view }: ViewUpdate): void {
      this.decorations = buildDecorations(view);
    }
  },
  { decorations: ({ decorations }) => decorations },
);
