// The prompts are imported one by one, because inquirer's combined package would add an editor and more to the bundle.
export { default as confirm } from '@inquirer/confirm';
export { default as input } from '@inquirer/input';
export { default as password } from '@inquirer/password';
export { default as select } from '@inquirer/select';
