import type { ComponentChildren } from 'preact';
import { Breakable } from './breakable.tsx';
import { Loading } from './loading.tsx';
import type { Resource } from './use-resource.ts';

export interface Column<T> {
  title: string;
  /** Aligned to the right. */
  number?: true;
  cell(item: T): ComponentChildren;
}

interface ListingProps<T> {
  label: string;
  items: Resource<readonly T[]>;
  columns: readonly Column<T>[];
  keyOf(item: T): string;
  /** Shown if there are no items. */
  empty: string;
}

/** A table of items from a service. */
export function Listing<T>({ label, items: { value, error }, columns, keyOf, empty }: ListingProps<T>) {
  if (!value) return error ? <p class="panel empty">{error}</p> : <Loading />;
  if (value.length === 0) return <p class="panel empty">{empty}</p>;
  return (
    <section class="panel scrolls" aria-label={label}>
      <table class="table stacks">
        <thead>
          <tr>
            {columns.map(({ title, number }) => (
              <th key={title} class={number && 'number'}>
                {title}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {value.map((item) => (
            <tr key={keyOf(item)}>
              {columns.map(({ title, number, cell }) => (
                <td key={title} class={number && 'number'} data-title={title}>
                  <Breakable>{cell(item)}</Breakable>
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}
