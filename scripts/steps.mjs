import { spawn } from 'node:child_process';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const root = fileURLToPath(new URL('..', import.meta.url));

/**
 * Runs shell commands side by side in the project's folder, and prints the output of those that fail.
 * @param {Record<string, string>} steps commands by their names
 * @returns {Promise<boolean>} whether all succeeded
 */
export async function runSteps(steps) {
  const env = { ...process.env, PATH: [join(root, 'node_modules', '.bin'), process.env.PATH].join(delimiter) };
  const results = await Promise.all(
    Object.entries(steps).map(async ([name, command]) => {
      const child = spawn(command, { cwd: root, env, shell: true, stdio: ['ignore', 'pipe', 'pipe'] });
      const output = [];
      for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => output.push(chunk));
      const code = await new Promise((resolve, reject) => child.on('close', resolve).on('error', reject));
      if (code !== 0) console.error(`✖ ${name}: ${command}\n${Buffer.concat(output)}`);
      return code === 0;
    }),
  );
  const passed = Object.keys(steps).filter((_, i) => results[i]);
  if (passed.length > 0) console.log(`✔ ${passed.join(', ')}`);
  return results.every(Boolean);
}
