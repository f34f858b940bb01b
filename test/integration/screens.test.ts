// What commands leave on the screen of a terminal. test/docker/screens.test.ts has the commands that build images.
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect } from 'vitest';
import { block, commandsOf } from '../support/manual.ts';
import { countMessage } from '../support/screen.ts';
import { skippedWithout } from '../support/skipped.ts';
import { removeApps } from './cleanup.ts';
import { it } from './fixture.ts';
import { createTypist, expectUrlsToAnswer } from './typist.ts';
import { createWorkspace, type Workspace } from './workspace.ts';

const none = skippedWithout('python3', 'screens') || skippedWithout('git', 'screens');
const ctrlC = '\u0003';
const server = `http.createServer((_, response) => response.end('hi')).listen(process.env.PORT0, process.env.HOST)`;
/** Also listens where the check MESOS_HTTP calls, and logs each request. */
const loggingServer = `for (const host of new Set([process.env.HOST, '127.0.0.1'])) http.createServer((request, response) => { console.log(request.url); response.end('hi') }).listen(process.env.PORT0, host)`;
const tourCommands = [
  'devcluster deploy my-app.json',
  'devcluster open /my-app',
  'devcluster apps',
  'devcluster logs /my-app',
  'devcluster update /my-app --set env.COLOR=tomato',
  'devcluster rollback /my-app',
];
const healthChecks = [{ protocol: 'HTTP', path: '/', intervalSeconds: 1 }];

/** The narrow window is the stricter one. The tables of `up` and `apps`, whose layout depends on the width, get both. */
const [wide, narrow] = [80, 50];

describe.skipIf(none)('a terminal', () => {
  let workspace: Workspace;
  let typist: ReturnType<typeof createTypist>;
  let project: string;
  const save = (name: string, content: string | object) =>
    writeFileSync(join(project, name), typeof content === 'string' ? content : JSON.stringify(content));
  const saveApp = (name: string, fields: object = {}) =>
    save(`${name}.json`, {
      id: `/${name}`,
      cpus: 0.1,
      mem: 32,
      cmd: `exec node -e "${server}"`,
      healthChecks,
      ...fields,
    });

  function createProject(): void {
    project = mkdtempSync(join(workspace.folder, 'project-'));
    openWindow(narrow);
  }

  function openWindow(columns: number): void {
    typist = createTypist(workspace, { columns, cwd: project });
  }

  describe('without a cluster', () => {
    beforeEach(async () => {
      workspace = await createWorkspace();
      createProject();
    });
    afterEach(() => workspace.close());

    it.for([wide, narrow])(
      "the tour from `up` to `down` breaks no line, and shows the apps' stable URLs (%i columns)",
      async (columns) => {
        openWindow(columns);
        const terminal = typist.start('devcluster up');
        const text = await typist.finish(terminal);
        expect(await expectUrlsToAnswer(workspace, text)).toHaveLength(4);
        expect(text.indexOf('.localhost')).toBeLessThan(text.indexOf('Console'));
        expect(text).toMatch(/\nCluster '\S+' is ready in [\d.]+ s$/);
        expect(await terminal.screen.countRows()).toBeLessThan(40);

        saveApp('my-app', {
          instances: 2,
          cmd: `exec node -e "${loggingServer}"`,
          healthChecks: [{ protocol: 'MESOS_HTTP', path: '/', intervalSeconds: 1 }],
        });
        const url = /http:\/\/my-app\.[\w-]+\.localhost:\d+\//;
        for (const command of tourCommands) {
          const screen = await typist.run(command);
          if (/ (deploy|apps|open)\b/.test(command)) expect(screen).toMatch(url);
          if (/ deploy /.test(command)) await expectUrlsToAnswer(workspace, screen);
        }

        const lines = commandsOf(block('openAndDown')).map((line) => line.replace('npx ', ''));
        expect(await typist.run(lines.join('; '))).toMatch(/^http:.*is removed/s);
      },
    );

    it('Ctrl-C during `up` says that it cleans up', async () => {
      save('devcluster.yml', { nodes: 1, samples: false, apps: ['never.json'] });
      saveApp('never', { cmd: 'exec sleep 1000' });
      const up = typist.start('exec devcluster up');
      await up.sees('1 running');
      up.type(ctrlC);
      const text = await typist.finish(up, 130);
      expect(text).toMatch(/^warning: interrupted, cleaning up/m);
      expect(text).toMatch(/\nerror: Interrupted by SIGINT$/);
    });

    it('`onboard` leaves its questions with their answers, and the next commands', async () => {
      const onboard = typist.start('DEVCLUSTER_NODES=1 devcluster onboard');
      await onboard.sees('(Y/n)');
      onboard.type('n\r');
      await onboard.sees('example app');
      onboard.type('y\r');
      const text = await typist.finish(onboard);
      expect(countMessage(text, 'Write a devcluster.yml into this folder? No')).toBe(1);
      expect(countMessage(text, 'Write a small example app into marathon.json, and run it? Yes')).toBe(1);
      expect(text).toContain('devcluster logs /hello -f');
      await expectUrlsToAnswer(workspace, text);
    });
  });

  describe('with a cluster', () => {
    beforeAll(async () => {
      workspace = await createWorkspace();
      // Some screens are about the warnings of misspelt fields.
      writeFileSync(join(workspace.folder, 'devcluster.yml'), 'strict: false');
      await workspace.run('up', '--nodes', '1', '--json').json();
    });
    beforeEach(createProject);
    afterEach(() => removeApps(workspace, (id) => !id.startsWith('/samples/')));
    afterAll(() => workspace.close());

    it('`env` keeps its lines, which a shell reads', async () => {
      const terminal = typist.start('devcluster env');
      await terminal.ended;
      expect(`${await terminal.screen.read()}\n`).toBe((await workspace.run('env')).stdout);
    });

    it('a failed deployment shows each message once, and `apps` fits its restarts', async () => {
      saveApp('crash', { cmd: 'echo no database >&2; exit 3', backoffSeconds: 0, backoffFactor: 1, instnaces: 1 });
      // After a save, the terminal shows the misspelt field in full again.
      const screen = await typist.compareWithPipe('touch crash.json; devcluster deploy crash.json', 7);
      expect(countMessage(screen, '`no database`'), screen).toBe(1);
      for (const columns of [wide, narrow]) {
        openWindow(columns);
        expect(await typist.run('devcluster apps; devcluster apps --tasks')).toMatch(/^APP +RUNNING +HEALTH +RESTARTS/);
      }
      await typist.run('devcluster events --since 1h; devcluster remove /crash');
    });

    it('a repeated failure updates its line, which stays after Ctrl-C', async () => {
      // Each task runs until the test lets it end, so the deployment doesn't give up first.
      const flag = join(project, 'may-crash');
      const cmd = `echo no database >&2; until rm '${flag}' 2>/dev/null; do sleep 0.1; done; exit 3`;
      saveApp('again', { cmd, backoffSeconds: 0 });
      const deployment = typist.start('exec devcluster deploy again.json');
      for (const text of [/exited with 3/, /\(start\s+2\)/]) {
        writeFileSync(flag, '');
        await deployment.sees(text);
      }
      deployment.type(ctrlC);
      const screen = await typist.finish(deployment, 130);
      expect(screen.replace(/\s+/g, ' ').match(/exited with 3[^`]*/g), screen).toEqual(['exited with 3 (start 2): ']);
    });

    it('`deploy --watch` prints one line for a save, above a status that leaves nothing', async () => {
      for (const name of ['api', 'web']) {
        mkdirSync(join(project, name));
        save(`${name}/server.js`, `const http = require('node:http'); ${server}`);
        save(`${name}/marathon.json`, {
          id: `/${name}`,
          cpus: 0.1,
          mem: 32,
          cmd: 'exec node {{folder}}/server.js',
          healthChecks,
          unknown: 1,
        });
      }
      execFileSync(
        'sh',
        ['-c', 'git init -q && git add . && git -c user.name=t -c user.email=t@localhost commit -qm a'],
        { cwd: project },
      );
      const watch = typist.start('exec devcluster deploy --watch api/marathon.json web/marathon.json');
      const status = /\n +✔ \/api +running +http:\S+ +✔ \/web +running +http:\S+$/;
      await expect.poll(() => watch.screen.read()).toMatch(/^ {2}\/web +http:/m);
      await expect.poll(() => watch.screen.read()).toMatch(status);
      const before = (await watch.screen.read()).replace(status, '');
      await expectUrlsToAnswer(workspace, before);
      // The task writes while the deployment's spinner turns, and only listens once both have been shown.
      const gate = `${project}.may-listen`;
      save(
        'web/server.js',
        `const http = require('node:http'); console.log('warming');
          const listen = () => require('node:fs').existsSync('${gate}') ? ${server} : setTimeout(listen, 50);
          listen();`,
      );
      await expect.poll(() => watch.screen.read()).toMatch(/… \/web +deploying/);
      await expect.poll(() => watch.screen.read()).toMatch(/^web {2}warming$/m);
      writeFileSync(gate, '');
      await watch.sees('server.js)');
      watch.type('\r\r\rtyped');
      // Only the layout shows that the command has noticed a resize: the URL follows the state, or is indented below it.
      await watch.resize(120);
      await watch.sees(/✔ \/web +running {2}http:/);
      await watch.resize(narrow);
      await watch.sees(/✔ \/web +running {4,}http:/);
      watch.type(ctrlC);
      const added = (await typist.finish(watch, 130)).slice(before.length).replace(/\n +/g, ' ').trim().split('\n');
      expect(added).toEqual([
        expect.stringMatching(/^web {2}warming$/),
        expect.stringMatching(/^✔ deploy \/web in [\d.]+ s \(saved: web\/server\.js\)$/),
      ]);
    });

    it('`deploy --watch` says that an app is unchanged at its start', async () => {
      saveApp('web');
      await typist.run('devcluster deploy web.json');
      const watch = typist.start('exec devcluster deploy --watch web.json');
      await watch.sees(/deploy \/web in [\d.]+ s/);
      watch.type(ctrlC);
      expect(await typist.finish(watch, 130)).toMatch(/^✔ deploy \/web in [\d.]+ s \(unchanged\)$/m);
    });

    it("`deploy --watch` prints a crashed app's trace once", async () => {
      // Without a backoff, all tasks could end before their output is followed. So the first one waits until it is shown.
      const flag = join(workspace.folder, 'trace-is-shown');
      const cmd = `seq -f frame-%g 3 >&2; echo DB_URL is not set >&2; until [ -e '${flag}' ]; do sleep 0.2; done; exit 1`;
      saveApp('tracing', { cmd, backoffSeconds: 0 });
      const watch = typist.start('exec devcluster deploy --watch tracing.json');
      await watch.sees('frame-3');
      writeFileSync(flag, '');
      await watch.sees(/^(?=.*same output 1 more time).*error: The deployment of \/tracing fails:.*hint: /s);
      await expect.poll(() => watch.screen.read()).toMatch(/✖ \/tracing +crashing .*\d+× exited with 1/);
      watch.type(ctrlC);
      const screen = await typist.finish(watch, 130);
      expect(screen).toMatch(/^tracing {2}frame-2$/m);
      expect(screen).not.toContain('✖ /tracing:');
      expect(screen.match(/same output/g)).toHaveLength(1);
      expect(screen).toMatch(/Fix it and\s+save,/);
      expect(screen).not.toMatch(/^ +frame-2$/m);
      expect(screen).toMatch(/^ +Fix: Set DB_URL/m);
    });

    it("`intercept` shows the app's URL and the command's output", async () => {
      saveApp('my-app');
      await workspace.with({ folder: project }).run('deploy', 'my-app.json', '--json').json();
      save('local.js', `const http = require('node:http'); ${server}; console.log('local')`);
      const interception = typist.start('exec devcluster intercept /my-app -- node local.js');
      await interception.sees(/^local\r?$/m);
      await expectUrlsToAnswer(workspace, await interception.screen.read());
      interception.type(ctrlC);
      expect(await typist.finish(interception, 130)).toMatch(/\nlocal\n\^C\n.*\/my-app is no longer intercepted$/s);
    });

    it('`deploy` says that waiting is probably in vain, until Ctrl-C', async () => {
      const limits = { delaySeconds: 0, gracePeriodSeconds: 0, maxConsecutiveFailures: 1 };
      saveApp('sick', {
        cmd: 'exec sleep 1000',
        healthChecks: [{ protocol: 'COMMAND', command: { value: 'false' }, ...limits }],
      });
      const deployment = typist.start('exec devcluster deploy sick.json');
      await deployment.sees(/in vain: \d+ tasks.*Up to \d+ s are left\. Ctrl-C ends/s);
      deployment.type(ctrlC);
      expect(await typist.finish(deployment, 130)).not.toContain('in vain');
    });

    it('a resized window, Enter and Ctrl-C leave no spinner, and erase no earlier line', async () => {
      const id = 'slow-app-with-a-name-that-fills-the-row';
      saveApp(id, { cmd: 'exec sleep 1000' });
      const deployment = typist.start(`echo first; exec devcluster deploy ${id}.json`);
      const seesSpinner = async () => {
        // A frame may have been on its way while the window changed.
        for (let frames = 0; frames < 3; frames++) await deployment.sees(/[⠀-⣿] deploy/);
      };
      await seesSpinner();
      await expect.poll(async () => (await workspace.run('apps')).stdout).toMatch(/^\/slow-\S+ +1\/1/m);
      for (const width of [30, 120, narrow]) {
        await deployment.resize(width);
        await seesSpinner();
      }
      deployment.type('\r');
      await seesSpinner();
      deployment.type(ctrlC);
      const text = await typist.finish(deployment, 130);
      expect(text).toMatch(/^first\n/);
      expect(countMessage(text, 'goes on without this command')).toBe(1);
    });
  });
});

it.skipIf(none)('`init --from` points at its open items in its last line', async ({ workspace }) => {
  const initFor = (cmd: string) => {
    writeFileSync(join(workspace.folder, 'web.json'), JSON.stringify({ id: '/web', cmd }));
    return createTypist(workspace).run('devcluster init --from web.json --yes');
  };
  expect(await initFor('serve http://api.example.com')).toMatch(/Check the open item, then run: devcluster up$/);
  expect(await initFor('serve')).toMatch(/Next: devcluster up$/);
});
