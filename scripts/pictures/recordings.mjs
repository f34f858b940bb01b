// Records the daily loop on a terminal, as an animated picture in docs/images/.
//
//   node scripts/pictures/recordings.mjs
//
// The program is the real one, on a pseudo-terminal that a little Python program holds; needs `npm run build`, git and
// python3. It runs in a state folder of its own, and what it made is removed afterwards.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { createScreen, toSvg } from './terminal-svg.mjs';

const columns = 100;
const root = fileURLToPath(new URL('../..', import.meta.url));
const stateHome = await mkdtemp(join(tmpdir(), 'devcluster-recording-'));
const project = join(stateHome, 'shop');
// Found on the PATH, so that it calls itself by its name alone.
const bin = join(stateHome, 'bin', 'devcluster');
await mkdir(dirname(bin));
await symlink(join(root, 'bin', 'devcluster.js'), bin);
const { NO_COLOR: _, ...inherited } = process.env;
const env = {
  ...inherited,
  PATH: `${dirname(bin)}:${process.env.PATH}`,
  XDG_STATE_HOME: stateHome,
  DEVCLUSTER_RUNTIME: 'process',
  TERM: 'xterm-256color',
};

/** SIGINT for the holder becomes Ctrl-C on the terminal. */
const holder = `
import fcntl, os, pty, signal, struct, sys, termios
pid, terminal = pty.fork()
if pid == 0:
    fcntl.ioctl(0, termios.TIOCSWINSZ, struct.pack('HHHH', int(sys.argv[1]), ${columns}, 0, 0))
    os.execvp(sys.argv[2], sys.argv[2:])
signal.signal(signal.SIGINT, lambda *_: os.write(terminal, b'\\x03'))
while True:
    try:
        drawn = os.read(terminal, 65536)
    except OSError:
        break
    if not drawn:
        break
    os.write(1, drawn)
os._exit(os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]) & 255)
`;

try {
  await recordDailyLoop();
} finally {
  execFileSync(process.execPath, [bin, 'down', '--all', '--delete-data', '--quiet'], { env, stdio: 'ignore' });
  await rm(stateHome, { recursive: true, force: true });
}

async function recordDailyLoop() {
  const saveServer = (greeting) =>
    writeFile(
      join(project, 'server.sh'),
      `echo "${greeting}"\nexec node -e "http.createServer((q, s) => s.end()).listen($PORT0, '$HOST')"\n`,
    );
  const app = { id: '/shop', cmd: 'cd {{folder}} && exec sh server.sh', cpus: 0.1, mem: 64 };
  await mkdir(project);
  await saveServer('listening');
  await writeFile(join(project, 'marathon.json'), JSON.stringify({ ...app, healthChecks: [{ path: '/' }] }));
  await writeFile(
    join(project, 'devcluster.yml'),
    'name: shop\nruntime: process\nsamples: false\napps: [marathon.json]\n',
  );
  const git =
    'git init -q && git add . && git -c user.name=a -c user.email=a@example.com commit -q --no-gpg-sign -m first';
  execFileSync('sh', ['-c', git], { cwd: project });

  const recorder = createRecorder(project, 22);
  await (await recorder.start('up')).ended;
  // The pauses give a viewer time to read.
  await setTimeout(3000);
  await recorder.clear();
  const watch = await recorder.start('deploy', '--watch');
  const saves = [
    ['listening, with a new cart', /with a new cart/],
    [`\${DATABASE_URL:?is not set}`, /hint:/],
    ['listening, with a database', /with a database/],
  ];
  try {
    await recorder.waitFor(/listening/);
    for (const [greeting, result] of saves) {
      await setTimeout(2500);
      await saveServer(greeting);
      await recorder.waitFor(result);
    }
    await setTimeout(1500);
    await recorder.save('daily-loop', 'devcluster up, and devcluster deploy --watch');
  } finally {
    watch.interrupt();
    await watch.ended.catch(() => {});
  }
}

/** Creates a screen on which commands run, and which keeps each of its states as a frame. */
function createRecorder(cwd, rows) {
  const screen = createScreen(columns, rows);
  const startedAt = performance.now();
  const frames = [];
  const write = async (text) => {
    await screen.write(text);
    frames.push({ at: frames.length === 0 ? 0 : (performance.now() - startedAt) / 1000, lines: screen.lines() });
  };
  const readText = () => screen.lines().map((cells) => cells.map(({ char }) => char).join(''));
  const follow = async (child, title) => {
    const closed = once(child, 'close');
    for await (const chunk of child.stdout.setEncoding('utf8')) await write(chunk);
    const [code] = await closed;
    if (code !== 0) throw new Error(`${title} ended with ${code}:\n${readText().join('\n')}`);
  };
  return {
    clear: () => screen.write('\x1b[2J\x1b[H'),
    async start(...command) {
      const title = `devcluster ${command.join(' ')}`;
      await write(`$ ${title}\r\n`);
      const args = ['-c', holder, String(rows), process.execPath, bin, ...command];
      const child = spawn('python3', args, { cwd, env, stdio: ['ignore', 'pipe', 'inherit'] });
      return { ended: follow(child, title), interrupt: () => child.kill('SIGINT') };
    },
    async waitFor(pattern) {
      for (const deadline = performance.now() + 60_000; !pattern.test(readText().join('\n')); await setTimeout(50))
        if (performance.now() > deadline) throw new Error(`The screen lacks ${pattern}:\n${readText().join('\n')}`);
    },
    async save(name, title) {
      const file = join(root, 'docs', 'images', `${name}.svg`);
      await writeFile(file, toSvg(frames, { columns, rows, title }));
      console.log(`${file}: ${frames.length} frames, ${frames.at(-1).at.toFixed(2)} s`);
    },
  };
}
