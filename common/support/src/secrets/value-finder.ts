// Finds any number of values in one pass over a text, by the algorithm of Aho and Corasick. The automaton is built while
// texts are read, since most texts only visit a few of its states.
import type { Span } from './spans.ts';

/** Returns the parts of a text that the values cover, in order. Occurrences that overlap are one span. */
export type ValueFinder = (text: string) => Span[];

/** A state stands for a prefix that some values share. */
interface State {
  readonly length: number;
  readonly values: string[];
  children?: Map<number, State>;
  /** The state of the prefix's longest proper suffix. It is set at the first visit, and the root has none. */
  fallback?: State;
  /** The length of the longest value with which the prefix ends. */
  matchLength: number;
}

export function createValueFinder(values: Iterable<string>): ValueFinder {
  const root: State = { length: 0, values: [...new Set(values)].filter(Boolean), matchLength: 0 };
  if (root.values.length === 0) return () => [];
  return (text) => {
    const spans: Span[] = [];
    let state = root;
    for (let end = 1; end <= text.length; end++) {
      state = advance(state, text.charCodeAt(end - 1));
      if (state.matchLength === 0) continue;
      let start = end - state.matchLength;
      while (start < (spans.at(-1)?.end ?? 0)) start = Math.min(start, spans.pop()!.start);
      spans.push({ start, end });
    }
    return spans;
  };
}

function advance(from: State, code: number): State {
  for (let state = from; ; state = state.fallback) {
    state.children ??= createChildren(state);
    const child = state.children.get(code);
    if (child && !child.fallback) {
      child.fallback = state.fallback ? advance(state.fallback, code) : state;
      child.matchLength ||= child.fallback.matchLength;
    }
    if (child || !state.fallback) return child ?? state;
  }
}

function createChildren({ length, values }: State): Map<number, State> {
  const children = new Map<number, State>();
  for (const value of values) {
    if (value.length === length) continue;
    const code = value.charCodeAt(length);
    const child = children.get(code) ?? { length: length + 1, values: [], matchLength: 0 };
    children.set(code, child);
    child.values.push(value);
    if (value.length === child.length) child.matchLength = child.length;
  }
  return children;
}
