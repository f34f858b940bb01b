import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';

interface VirtualRowsProps {
  count: number;
  /** The height of every row in pixels. */
  height: number;
  row(index: number): ComponentChildren;
}

/** Rows rendered beyond the window, so that scrolling doesn't show gaps. */
const overscanRows = 12;

/** A long list that renders only its visible rows. It scrolls with its nearest scrollable ancestor. */
export function VirtualRows({ count, height, row }: VirtualRowsProps) {
  const box = useRef<HTMLDivElement>(null);
  const [[first, last], setRange] = useState<readonly [number, number]>([0, 40]);
  useLayoutEffect(() => {
    const updateRange = () => {
      const top = box.current?.getBoundingClientRect().top ?? 0;
      const from = Math.max(0, Math.floor(-top / height) - overscanRows);
      const to = Math.ceil((innerHeight - top) / height) + overscanRows;
      // Rendered again only when the spare rows are used up.
      setRange((old) =>
        Math.abs(old[0] - from) < overscanRows / 2 && Math.abs(old[1] - to) < overscanRows / 2 ? old : [from, to],
      );
    };
    updateRange();
    // In the capture phase, since scroll events don't bubble.
    document.addEventListener('scroll', updateRange, { capture: true, passive: true });
    addEventListener('resize', updateRange);
    return () => {
      document.removeEventListener('scroll', updateRange, { capture: true });
      removeEventListener('resize', updateRange);
    };
  }, [height]);
  const end = Math.min(count, last);
  const begin = Math.min(first, Math.max(0, end - 1));
  return (
    <div ref={box} class="virtual" role="rowgroup" style={{ height: `${count * height}px` }}>
      <div style={{ transform: `translateY(${begin * height}px)` }} role="presentation">
        {Array.from({ length: Math.max(0, end - begin) }, (_, i) => row(begin + i))}
      </div>
    </div>
  );
}
