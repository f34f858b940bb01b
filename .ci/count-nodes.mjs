// node .ci/count-nodes.mjs: prints a line for each node that starts on this machine, until it is ended. A node host names
// its cluster and node in its process title, so /proc shows the nodes of all users, also those in containers.
import { readdirSync, readFileSync } from 'node:fs';

const intervalMs = 250;
const nodeTitle = /^devcluster: \S+ node-\d+/;

/** A new process can become a node host, which sets its title only after Node.js has started. */
const mayBecomeNode = (commandLine, looks) => looks < 4 || commandLine.includes('node-host.cjs');

/** Maps each process to how often it has been read, or to `Infinity` once it is known whether it is a node. */
let looksByPid = new Map(listPids().map((pid) => [pid, Infinity]));

function listPids() {
  return readdirSync('/proc').filter((name) => /^\d+$/.test(name));
}

function readCommandLine(pid) {
  try {
    return readFileSync(`/proc/${pid}/cmdline`, 'latin1');
  } catch {
    return '';
  }
}

/** A node's child has its parent's title between `fork` and `exec`. */
function hasParentsTitle(pid, title) {
  try {
    const [, parent] = /^PPid:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'latin1'));
    return readCommandLine(parent) === title;
  } catch {
    return false;
  }
}

function inspectProcess(pid, looks) {
  if (looks === Infinity) return looks;
  const commandLine = readCommandLine(pid);
  const title = nodeTitle.exec(commandLine)?.[0];
  if (title === undefined) return mayBecomeNode(commandLine, looks) ? looks + 1 : Infinity;
  if (!hasParentsTitle(pid, commandLine)) console.log(title);
  return Infinity;
}

setInterval(() => {
  looksByPid = new Map(listPids().map((pid) => [pid, inspectProcess(pid, looksByPid.get(pid) ?? 0)]));
}, intervalMs);
