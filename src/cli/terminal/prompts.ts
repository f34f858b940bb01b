// The prompts are imported one by one, because inquirer's combined package would add an editor and more to the bundle.
import confirmPrompt from '@inquirer/confirm';
import inputPrompt from '@inquirer/input';
import passwordPrompt from '@inquirer/password';
import selectPrompt from '@inquirer/select';
import { wrapText } from './wrap.ts';

/** The room for the mark before a question, and for "(Y/n)" and a short answer after it. */
const reservedColumns = 12;

/** inquirer would break a question in the middle of a word. */
function withWrappedQuestion<Prompt extends (config: never, context?: never) => unknown>(prompt: Prompt): Prompt {
  const wrap = (message: string) => wrapText(message, (process.stderr.columns || Infinity) - reservedColumns);
  return ((config: { message: string }, context: never) =>
    prompt({ ...config, message: wrap(config.message) } as never, context)) as unknown as Prompt;
}

export const confirm = withWrappedQuestion(confirmPrompt);
export const input = withWrappedQuestion(inputPrompt);
export const password = withWrappedQuestion(passwordPrompt);
export const select = withWrappedQuestion(selectPrompt);
