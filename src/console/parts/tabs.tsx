import { useLayoutEffect, useRef } from 'preact/hooks';

interface TabsProps<T extends string> {
  label: string;
  tabs: readonly T[];
  titles: Readonly<Record<T, string>>;
  selected: T;
  addressOf(tab: T): string;
}

/** A row of links that scrolls sideways if it doesn't fit, and keeps the selected one in view. */
export function Tabs<T extends string>({ label, tabs, titles, selected, addressOf }: TabsProps<T>) {
  const row = useRef<HTMLElement>(null);
  useLayoutEffect(() => {
    const link = row.current?.querySelector<HTMLElement>('[aria-current]');
    // `scrollIntoView` would also scroll the page.
    if (link) row.current?.scrollTo({ left: link.offsetLeft - (row.current.clientWidth - link.offsetWidth) / 2 });
  }, [selected, tabs.length]);
  return (
    <nav ref={row} class="choices tabs" aria-label={label}>
      {tabs.map((tab) => (
        <a key={tab} href={addressOf(tab)} aria-current={tab === selected ? 'page' : undefined}>
          {titles[tab]}
        </a>
      ))}
    </nav>
  );
}
