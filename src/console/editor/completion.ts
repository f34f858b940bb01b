import { type CompletionContext, type CompletionResult, snippet } from '@codemirror/autocomplete';
import type { SyntaxNode } from '@lezer/common';
import { fieldAt, templateOf } from './fields.ts';
import { pathAround, textOf, treeUpTo } from './json-paths.ts';

/** Completes the names of missing members, with their descriptions, and the values of those that have only a few. */
export function completeDefinition(context: CompletionContext): CompletionResult | null {
  const word = context.matchBefore(/"?[\w-]*/);
  if (!word || (word.from === word.to && !context.explicit)) return null;
  const tree = treeUpTo(context.state, context.state.doc.length);
  const colon = colonBefore(context, word.from);
  if (colon !== undefined) {
    const property = enclosing(tree.resolveInner(colon, 1), 'Property');
    return property && completeValue(context, word.from, property);
  }
  const object = enclosing(tree.resolveInner(context.pos, -1), 'Object');
  if (!object) return null;
  return completeName(context, word.from, object);
}

/** The position of the colon if a value begins here. */
function colonBefore(context: CompletionContext, from: number): number | undefined {
  const length = /:\s*$/.exec(context.state.sliceDoc(Math.max(0, from - 100), from))?.[0].length;
  return length === undefined ? undefined : from - length;
}

function enclosing(node: SyntaxNode | null, name: string): SyntaxNode | null {
  let at = node;
  while (at && at.name !== name) at = at.parent;
  return at;
}

function completeValue(context: CompletionContext, from: number, property: SyntaxNode): CompletionResult | null {
  const values = fieldAt(pathAround(context.state, property))?.values;
  if (!values) return null;
  const to = afterQuote(context);
  return {
    from,
    options: values.map((value) => ({
      label: JSON.stringify(value),
      type: 'enum',
      apply: replace(JSON.stringify(value), to),
    })),
  };
}

function completeName(context: CompletionContext, from: number, object: SyntaxNode): CompletionResult | null {
  const members = fieldAt(pathAround(context.state, object))?.members;
  if (!members) return null;
  const existingNames = new Set(
    object.getChildren('Property').flatMap((property) => {
      const name = property.getChild('PropertyName');
      return name && !(name.from <= context.pos && context.pos <= name.to) ? textOf(context.state, name) : [];
    }),
  );
  const to = afterQuote(context);
  const hasValue = /^\s*:/.test(context.state.sliceDoc(to, to + 20));
  return {
    from,
    options: Object.entries(members)
      .filter(([name]) => !existingNames.has(name))
      .map(([name, field], i) => ({
        label: `"${name}"`,
        detail: field.means,
        type: 'property',
        boost: -i,
        apply: hasValue
          ? replace(`"${name}"`, to)
          : replace(`"${name}": \${${escapeSnippet(templateOf(name, field))}}`, to),
      })),
  };
}

/** The editor has closed a quote that was typed; the closing one is replaced too. */
function afterQuote({ state, pos }: CompletionContext): number {
  return state.sliceDoc(pos, pos + 1) === '"' ? pos + 1 : pos;
}

function replace(text: string, to: number): ReturnType<typeof snippet> {
  const put = snippet(text);
  return (editor, completion, from, end) => put(editor, completion, from, Math.max(to, end));
}

function escapeSnippet(text: string): string {
  return text.replace(/[{}]/g, '\\$&');
}
