import { type ComponentChildren, Fragment } from 'preact';
import { Breakable } from './breakable.tsx';

/** A list of names with their values. @param kind its CSS classes */
export function DescriptionList({
  entries,
  kind = '',
}: {
  entries: readonly (readonly [string, ComponentChildren])[];
  kind?: string;
}) {
  return (
    <dl class={`facts ${kind}`}>
      {entries.map(([name, value]) => (
        <Fragment key={name}>
          <dt>
            <Breakable>{name}</Breakable>
          </dt>
          <dd>
            <Breakable>{value}</Breakable>
          </dd>
        </Fragment>
      ))}
    </dl>
  );
}
