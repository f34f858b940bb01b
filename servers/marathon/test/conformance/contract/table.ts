import type { Area } from './fact.ts';

/** The facts that don't fully hold, as the Markdown of docs/development/marathon.md. */
export function tableOf(areas: readonly Area[]): string {
  const all = areas.flatMap(({ facts }) => facts);
  const rows = areas.flatMap(({ title, facts }) =>
    facts.flatMap((fact) => {
      const difference = 'missing' in fact ? fact.missing : fact.partly;
      return difference === undefined ? [] : [`|${[title, difference].map(cell).join('|')}|`];
    }),
  );
  return [
    '',
    '## Where the contract differs',
    '',
    `\`servers/marathon/test/conformance/contract/\` lists ${all.length} facts about the upstream Marathon, with their tests. All hold`,
    'here, apart from these differences:',
    '',
    '|Area|Difference|',
    '|---|---|',
    ...rows,
    '',
  ].join('\n');
}

function cell(text: string): string {
  return text.replaceAll('|', '\\|').replaceAll('\n', ' ');
}
