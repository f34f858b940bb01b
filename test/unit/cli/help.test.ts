import { expect, it, onTestFinished } from 'vitest';
import { runCli } from '../../../src/cli/run-cli.ts';
import { joinTemplate, setCommandAdapter } from '../../../src/support/command-lines.ts';

it.each(['npx devcluster', '/home/anna/projects/tools/devcluster/bin/devcluster.js'])(
  'wraps the help at 80 columns if the program is called as %s',
  async (programName) => {
    onTestFinished(() => setCommandAdapter(joinTemplate));
    let help = '';
    const stdout = { write: (text: string) => (help += text) };
    const handleInterrupts = () => new AbortController().signal;
    const io = { programName, cwd: '/', env: {}, stdout, stderr: stdout, setCommandAdapter, handleInterrupts };
    await runCli(['--help'], io);
    const introduction = help.slice(help.indexOf('New here?'), help.indexOf('Everyday:'));
    expect(introduction.split('\n').filter((line) => line.length > 80)).toEqual([]);
    expect(introduction.match(/`.*?`/g)).toEqual([`\`${programName} up\``, `\`${programName} onboard\``]);
  },
);
