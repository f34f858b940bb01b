// npm run test:frameworks -- NAME: runs a real framework on a cluster of three nodes, takes the leading master from it, and
// waits for its end. Its programs are found by variables; without them it says what is missing.
//
// Frameworks in Java are built with Mesos' jar 1.11.0: Chronos and Singularity with Java 8, and Kafka with Java 17 and
// Scala 2.11. ArangoDB's needs the `Resources` class of Mesos 1.0.4, and runs without HAProxy, with a stub as its
// database. Spark is tested as PySpark in client mode.
import { spawn } from 'node:child_process';
import { startCluster } from '../../dist/fixture.js';
import { frameworks } from './known.mjs';

const [name, ...rest] = process.argv.slice(2);
const known = Object.hasOwn(frameworks, name ?? '') ? frameworks[name] : undefined;
if (!known || rest.length > 0) fail(`usage: npm run test:frameworks -- ${Object.keys(frameworks).join('|')}`);
const missing = Object.keys(known.programs).filter((variable) => !process.env[variable]);
if (missing.length > 0)
  fail([`${name} needs:`, ...missing.map((variable) => `  ${variable}  ${known.programs[variable]}`)].join('\n'));

// Some need a minute of their own to start, and more on a busy machine.
const timeoutMs = 600_000;
const cluster = await startCluster({ nodes: 3, ...known.cluster });
let program;
try {
  const before = new Set((await registered()).map(({ id }) => id));
  program = start();
  const { id } = await step('registered', async () =>
    (await registered()).find((framework) => !before.has(framework.id)),
  );
  await step('runs tasks', async () => (await find(id))?.tasks.some(({ state }) => state === 'TASK_RUNNING'));
  if (!known.knowsOneMaster) await loseMaster(id);
  const code = await program.ended;
  if (known.ended ? !known.ended.test(program.output()) : code !== 0) throw new Error(`it ended with ${code}`);
  await step('ended', async () => !(await find(id))?.connected);
} catch (error) {
  console.error(`${program?.output().split('\n').slice(-40).join('\n')}\n✖ ${error.message}`);
  process.exitCode = 1;
} finally {
  program?.kill();
  await cluster.stop();
}

async function loseMaster(id) {
  const leader = await leadingNode();
  await leader.partition();
  await step(`lost the leading master, on ${leader.name}`, async () => {
    const next = await leadingNode();
    return next && next !== leader;
  });
  await leader.heal();
  await step('registered with the next master as the same framework', async () => (await find(id))?.connected);
}

function start() {
  const [file, ...args] = known.command(process.env, {
    cluster,
    mesos: cluster.environment.MESOS_MASTER_URL,
    zookeeper: cluster.environment.MESOS_MASTER,
  });
  const child = spawn(file, args, { env: { ...process.env, ...cluster.environment }, detached: true });
  let output = '';
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding('utf8').on('data', (text) => {
      output = (output + text).slice(-1_000_000);
    });
  const ended = new Promise((resolve, reject) => child.once('error', reject).once('close', resolve));
  ended.catch(() => {});
  return {
    ended,
    output: () => output,
    kill() {
      if (child.exitCode === null && child.signalCode === null && child.pid) process.kill(-child.pid, 'SIGKILL');
    },
  };
}

/** Waits until it is so, or the program has ended. */
async function step(what, condition) {
  const gone = program.ended.then((code) => {
    throw new Error(`it ended with ${code} before it had ${what}`);
  });
  gone.catch(() => {});
  const waited = cluster.waitFor(condition, { timeoutMs });
  const result = await (what === 'ended' ? waited : Promise.race([waited, gone]));
  console.log(`✔ ${what}`);
  return result;
}

/** Asks all masters, as the one that led may be cut off. */
async function ask(path) {
  for (const { address } of cluster.nodes) {
    const url = `http://${address}:5050`;
    const answer = await fetch(`${url}${path}`, { redirect: 'manual', signal: AbortSignal.timeout(2000) }).catch(
      () => undefined,
    );
    if (answer?.status === 200) return { address, body: await answer.json() };
  }
  return undefined;
}

async function registered() {
  return (await ask('/frameworks'))?.body.frameworks ?? [];
}

async function find(id) {
  return (await registered()).find((framework) => framework.id === id);
}

async function leadingNode() {
  const state = await ask('/state');
  return state && cluster.nodes.find(({ address }) => address === state.address);
}

function fail(text) {
  console.error(text);
  process.exit(2);
}
