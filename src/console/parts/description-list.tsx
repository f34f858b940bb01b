import { type ComponentChildren, Fragment } from 'preact';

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
          <dt>{name}</dt>
          <dd>{value}</dd>
        </Fragment>
      ))}
    </dl>
  );
}
