// Runs in network and mount namespaces of its own, and changes the machine there as laptop.ts asks it to. When its
// parent ends, it does too, and the namespaces with their mounts go with their last process.
import { execFileSync } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { appendFileSync, mkdirSync, readlinkSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import packet from 'dns-packet';

for (const kind of ['mnt', 'net'])
  if (readlinkSync(`/proc/self/ns/${kind}`) === readlinkSync(`/proc/${process.ppid}/ns/${kind}`))
    throw new Error(`this would change the real machine: it needs a ${kind} namespace of its own`);

const run = (program, ...args) => execFileSync(program, args);
let filler;
let nameserver;

const operations = {
  /** Mounts a small disk at `disk`, and makes /etc writable without touching the real one. */
  setUp({ disk, scratch }) {
    run('ip', 'link', 'set', 'lo', 'up');
    for (const folder of [disk, scratch]) {
      mkdirSync(folder, { recursive: true });
      run('mount', '-t', 'tmpfs', '-o', 'size=128m,nr_inodes=20000,mode=700', 'tmpfs', folder);
    }
    const [upper, work] = ['upper', 'work'].map((name) => join(scratch, name));
    for (const folder of [upper, work]) mkdirSync(folder);
    run('mount', '-t', 'overlay', '-o', `lowerdir=/etc,upperdir=${upper},workdir=${work}`, 'overlay', '/etc');
    filler = join(disk, 'filler');
  },

  /** Replaces the file as network managers do, or removes it. */
  setResolvConf({ nameservers }) {
    if (!nameservers) return rmSync('/etc/resolv.conf', { force: true });
    writeFileSync('/etc/resolv.conf.new', nameservers.map((address) => `nameserver ${address}\n`).join(''));
    renameSync('/etc/resolv.conf.new', '/etc/resolv.conf');
  },

  /** Starts the only nameserver, which has `answer` for every name. Nothing else outside of 127/8 has a route. */
  async connect({ address, answer }) {
    operations.disconnect();
    run('ip', 'address', 'add', `${address}/32`, 'dev', 'lo');
    const socket = createSocket('udp4', (query, from) => {
      const { id, questions } = packet.decode(query);
      const answers = questions.flatMap(({ name, type }) =>
        type === 'A' ? [{ name, type, ttl: 0, data: answer }] : [],
      );
      const flags = packet.RECURSION_DESIRED | packet.RECURSION_AVAILABLE;
      socket.send(packet.encode({ type: 'response', id, flags, questions, answers }), from.port, from.address);
    });
    await once(socket.bind(53, address), 'listening');
    nameserver = { address, socket };
  },

  disconnect() {
    if (!nameserver) return;
    nameserver.socket.close();
    run('ip', 'address', 'del', `${nameserver.address}/32`, 'dev', 'lo');
    nameserver = undefined;
  },

  fillDisk({ what }) {
    mkdirSync(filler);
    const block = Buffer.alloc(what === 'bytes' ? 1 << 20 : 0);
    try {
      for (let i = 0; ; i++) appendFileSync(join(filler, `${i}`), block);
    } catch (error) {
      if (error.code !== 'ENOSPC') throw error;
    }
  },

  freeDisk: () => rmSync(filler, { recursive: true }),

  async request({ url, method }) {
    const answer = await fetch(url, { method, signal: AbortSignal.timeout(10_000) });
    return answer.text();
  },
};

process.on('disconnect', () => process.exit());
process.on('message', async ({ id, operation, options }) => {
  try {
    process.send({ id, result: await operations[operation](options) });
  } catch (error) {
    process.send({ id, error: `${operation}: ${error.cause ?? error}` });
  }
});
