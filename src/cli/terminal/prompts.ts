// The prompts are imported one by one, because inquirer's combined package would add an editor and more to the bundle.
import checkboxPrompt from '@inquirer/checkbox';
import confirmPrompt from '@inquirer/confirm';
import inputPrompt from '@inquirer/input';
import passwordPrompt from '@inquirer/password';
import selectPrompt from '@inquirer/select';
import { wrapText } from './wrap.ts';

/** The room for the mark before a question, and for "(Y/n)" and a short answer after it. */
const reservedColumns = 12;

/** Wraps the question, which inquirer would break within a word. It goes to stderr, so that stdout only has results. */
function adaptPrompt<Prompt extends (config: never, context?: never) => unknown>(prompt: Prompt): Prompt {
  const wrap = (message: string) => wrapText(message, (process.stderr.columns || Infinity) - reservedColumns);
  return ((config: { message: string }, context?: object) =>
    prompt(
      { ...config, message: wrap(config.message) } as never,
      { output: process.stderr, ...context } as never,
    )) as unknown as Prompt;
}

export const checkbox = adaptPrompt(checkboxPrompt);
export const confirm = adaptPrompt(confirmPrompt);
export const input = adaptPrompt(inputPrompt);
export const password = adaptPrompt(passwordPrompt);
export const select = adaptPrompt(selectPrompt);
