// Writes the table of the variables that override settings into docs/reference/environment-variables.md.
import { code, withTable } from './markdown.mjs';

const valuesByKind = { boolean: '`true` or `false`', nodes: 'a number', choices: 'names, separated by commas' };

export function withOverrides(text, settingRows) {
  const rows = settingRows
    .filter(([, { variable }]) => variable)
    .map(([path, { variable, kind, choices, isKept }]) => {
      const value = kind === 'choice' ? choices.map(code).join(', ') : (valuesByKind[kind] ?? kind);
      return [code(variable), code(path), value, isKept ? 'yes' : ''];
    });
  return withTable(text, 'settings', ['Variable', 'Key', 'Value', 'Kept'], rows);
}
