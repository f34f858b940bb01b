// Combines and replaces parts of a text by their positions.

/** A part of a text, from `start` up to but without `end`. */
export interface Span {
  start: number;
  end: number;
}

/** Sorts spans, and joins those that overlap. */
export function mergeSpans(spans: readonly Span[]): Span[] {
  const merged: Span[] = [];
  for (const { start, end } of spans.toSorted((a, b) => a.start - b.start)) {
    const last = merged.at(-1);
    if (last && start < last.end) last.end = Math.max(last.end, end);
    else merged.push({ start, end });
  }
  return merged;
}

/** Replaces each part of a text that any of the spans covers. */
export function replaceSpans(text: string, spans: readonly Span[], replace: (part: string) => string): string {
  let [result, position] = ['', 0];
  for (const { start, end } of mergeSpans(spans)) {
    result += text.slice(position, start) + replace(text.slice(start, end));
    position = end;
  }
  return result + text.slice(position);
}
