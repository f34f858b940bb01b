import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import './log-view.css';
import { formatByteSize } from '#support/text/byte-size';
import { query, setQuery } from '../data/router.ts';
import { plural } from '../model/format.ts';
import { findLines, type LogLine, splitMatches } from '../model/log-lines.ts';
import { Loading } from './loading.tsx';

interface LogViewProps {
  lines: readonly LogLine[];
  label: string;
  /** Shown if there is no text; undefined as long as that isn't known. */
  empty: string | undefined;
  /** Whether the text is read from its beginning, like a file, and not from its end. */
  startsAtTop?: boolean;
  /** Other controls above the text, at the beginning and the end. */
  before?: ComponentChildren;
  after?: ComponentChildren;
}

const lineHeight = 18;
/** Lines that are rendered beyond the visible ones, so that scrolling doesn't show gaps. */
const overscanLines = 20;

/** A growing text. It scrolls with new lines until the user scrolls up, and can be searched and paused. */
export function LogView({ lines: current, label, empty, startsAtTop = false, before, after }: LogViewProps) {
  const { search: searchText = '' } = query.value;
  const [pausedLines, setPausedLines] = useState<readonly LogLine[]>();
  const [wrapped, setWrapped] = useState(true);
  const [match, setMatch] = useState(0);
  const lines = pausedLines ?? current;
  const matches = useMemo(() => findLines(lines, searchText), [lines, searchText]);
  // `match` steps through the matches in both directions, and wraps around. -1 is the last match.
  const matchLine =
    matches.length > 0 ? matches[((match % matches.length) + matches.length) % matches.length] : undefined;
  const missedCount = pausedLines ? (current.at(-1)?.number ?? 0) - (pausedLines.at(-1)?.number ?? 0) : 0;
  return (
    <div class="log">
      <div class="log-bar">
        {before}
        <search class="line">
          <input
            class="field"
            type="search"
            placeholder="Search the output"
            aria-label="Search the output"
            value={searchText}
            onInput={(event) => {
              setQuery({ search: event.currentTarget.value });
              setMatch(-1);
            }}
            onKeyDown={(event) => {
              if (event.key !== 'Enter') return;
              setMatch(match + (event.shiftKey ? 1 : -1));
            }}
          />
          {searchText !== '' && (
            <span class="small soft" role="status">
              {matches.length === 0 ? 'no matches in the lines shown' : `in ${plural(matches.length, 'line')}`}
            </span>
          )}
        </search>
        <span class="grow" />
        <button type="button" class="button small" aria-pressed={wrapped} onClick={() => setWrapped(!wrapped)}>
          Wrap
        </button>
        <button
          type="button"
          class="button small"
          aria-pressed={pausedLines !== undefined}
          onClick={() => setPausedLines(pausedLines ? undefined : current)}
        >
          {pausedLines ? `Resume${missedCount > 0 ? ` (+${missedCount})` : ''}` : 'Pause'}
        </button>
        {after}
      </div>
      {lines.length === 0 && empty === undefined && <Loading />}
      {lines.length === 0 && empty !== undefined && <p class="empty">{empty}</p>}
      {lines.length > 0 && <Lines {...{ lines, label, startsAtTop, wrapped, searchText, matchLine }} />}
    </div>
  );
}

interface LinesProps {
  lines: readonly LogLine[];
  label: string;
  startsAtTop: boolean;
  wrapped: boolean;
  searchText: string;
  /** The line of the current match. */
  matchLine: number | undefined;
}

function Lines({ lines, label, startsAtTop, wrapped, searchText, matchLine }: LinesProps) {
  const box = useRef<HTMLDivElement>(null);
  const isFollowing = useRef(!startsAtTop);
  const [size, setSize] = useState({ columns: 120, height: 400 });
  const [top, setTop] = useState(0);
  const columns = wrapped ? size.columns : Number.POSITIVE_INFINITY;
  const tops = useMemo(() => topsOf(lines, columns), [lines, columns]);
  useLayoutEffect(() => {
    const element = box.current as HTMLDivElement;
    const measure = () => {
      const probe = element.querySelector<HTMLElement>('.log-probe');
      const characterWidth = (probe?.offsetWidth ?? 720) / 100;
      setSize({
        columns: Math.max(20, Math.floor((element.clientWidth - 26) / characterWidth)),
        height: element.clientHeight,
      });
    };
    const observer = new ResizeObserver(measure);
    observer.observe(element);
    return () => observer.disconnect();
  }, []);
  const previousLines = useRef(lines);
  useLayoutEffect(() => {
    const dropped = (lines[0]?.number ?? 0) - (previousLines.current[0]?.number ?? 0);
    // Compensate for dropped lines, so that the text that the user is reading doesn't move.
    if (dropped > 0 && !isFollowing.current && box.current)
      box.current.scrollTop -= topsOf(previousLines.current.slice(0, dropped), columns).at(-1) ?? 0;
    previousLines.current = lines;
  }, [lines]);
  useLayoutEffect(() => {
    if (isFollowing.current && box.current) box.current.scrollTop = box.current.scrollHeight;
  }, [tops, size.height]);
  useLayoutEffect(() => {
    if (matchLine === undefined || !box.current) return;
    isFollowing.current = false;
    box.current.scrollTop = (tops[matchLine] ?? 0) - box.current.clientHeight / 2;
  }, [matchLine, tops]);
  const first = Math.max(0, indexAt(tops, top) - overscanLines);
  const last = Math.min(lines.length, indexAt(tops, top + size.height) + overscanLines);
  return (
    <div
      ref={box}
      class={`log-lines ${wrapped ? 'wrapped' : ''}`}
      // biome-ignore lint/a11y/noNoninteractiveTabindex: without it a keyboard can't scroll the text
      tabIndex={0}
      role="region"
      aria-label={label}
      onScroll={({ currentTarget: { scrollTop, clientHeight, scrollHeight } }) => {
        isFollowing.current = scrollTop + clientHeight >= scrollHeight - lineHeight;
        setTop(scrollTop);
      }}
    >
      <span class="log-probe" aria-hidden="true">
        {'0'.repeat(100)}
      </span>

      <div style={{ height: `${tops.at(-1)}px` }}>
        <div style={{ transform: `translateY(${tops[first]}px)` }}>
          {lines.slice(first, last).map((line, i) => (
            <div key={line.number} class={first + i === matchLine ? 'log-line found' : 'log-line'}>
              {splitMatches(line.text, searchText).map((part, j) => (j % 2 === 1 ? <mark key={j}>{part}</mark> : part))}
              {line.cut > 0 && <em> … {formatByteSize(line.cut, 'file')} more</em>}
              {'\n'}
            </div>
          ))}
        </div>
      </div>
    </div>
  );
}

/**
 * The top of each line in pixels, and the total height. The text is monospaced, so lines wrap after a fixed number of
 * characters.
 */
function topsOf(lines: readonly LogLine[], columns: number): Float64Array {
  const tops = new Float64Array(lines.length + 1);
  for (const [i, { text, cut }] of lines.entries()) {
    const length = text.length + (cut > 0 ? 20 : 0);
    tops[i + 1] = (tops[i] as number) + Math.max(1, Math.ceil(length / columns)) * lineHeight;
  }
  return tops;
}

/** The index of the line at this height. */
function indexAt(tops: Float64Array, height: number): number {
  let [low, high] = [0, tops.length - 1];
  while (low < high) {
    const middle = (low + high + 1) >> 1;
    if ((tops[middle] as number) <= height) low = middle;
    else high = middle - 1;
  }
  return low;
}
