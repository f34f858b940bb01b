// Finds any number of values in one pass over a text, by the algorithm of Aho and Corasick. The automaton is built while
// texts are read, since most texts only visit a few of its states.
import type { Span } from './spans.ts';

/** Returns the parts of a text that the values cover, in order. Occurrences that overlap are one span. */
export type ValueFinder = (text: string) => Span[];

/** A state stands for a prefix that some values share. */
interface State {
  readonly length: number;
  readonly values: readonly string[];
  /** The states of the longer prefixes. Most states have one value, and so need no map. */
  next: Map<number, State> | State | undefined;
  /** The state of the prefix's longest proper suffix. It is set at the first visit, and the root has none. */
  fallback: State | undefined;
  /** The length of the longest value with which the prefix ends. */
  matchLength: number;
}

export function createValueFinder(values: Iterable<string>): ValueFinder {
  const root = createState(0, [...new Set(values)].filter(Boolean));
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
    const child = findChild(state, code);
    if (child && !child.fallback) {
      child.fallback = state.fallback ? advance(state.fallback, code) : state;
      child.matchLength ||= child.fallback.matchLength;
    }
    if (child || !state.fallback) return child ?? state;
  }
}

function findChild(state: State, code: number): State | undefined {
  const { length, values } = state;
  if (values.length === 1 && values[0]!.charCodeAt(length) !== code) return undefined;
  state.next ??= values.length === 1 ? createState(length + 1, values) : createChildren(state);
  return state.next instanceof Map ? state.next.get(code) : state.next;
}

function createChildren({ length, values }: State): Map<number, State> {
  const longer = values.filter((value) => value.length > length);
  const groups = Map.groupBy(longer, (value) => value.charCodeAt(length));
  return new Map([...groups].map(([code, group]) => [code, createState(length + 1, group)]));
}

function createState(length: number, values: readonly string[]): State {
  const matchLength = values.some((value) => value.length === length) ? length : 0;
  return { length, values, next: undefined, fallback: undefined, matchLength };
}
