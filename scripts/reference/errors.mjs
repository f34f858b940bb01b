// Generates docs/reference/errors.md from the table of error codes.
import { code, formatPage, formatTable } from './markdown.mjs';

const introduction = `Every error has a code that stays the same in later versions. Its message and hint may change, so scripts should
test the code. A command prints it with \`--json\`, as \`error.code\`, and the library has it as the \`code\` of a
\`DevclusterError\`. The [exit code](../cli.md) of a command tells only the kind of error.`;

/** @param {Record<string, Record<string, string>>} errorCodes meanings by topic and code */
export function formatErrorReference(errorCodes) {
  const sections = Object.entries(errorCodes).flatMap(([topic, meanings]) => {
    const rows = Object.entries(meanings).map(([name, meaning]) => [code(name), meaning]);
    return [`## ${topic}`, formatTable(['Code', 'Meaning'], rows)];
  });
  return formatPage('Error codes', 'src/support/error-codes.ts', [introduction, ...sections]);
}
