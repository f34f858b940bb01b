// Finds out what the host machine lacks to build and run User-Mode Linux.
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { findProgram } from '../support/find-program.mjs';

const programsByPackage = {
  apt: ['apt-get'],
  e2fsprogs: ['mkfs.ext4'],
  iproute2: ['ip'],
  mmdebstrap: ['mmdebstrap'],
  'openssh-client': ['ssh', 'ssh-keygen'],
  'util-linux': ['nsenter', 'setpriv', 'taskset', 'unshare'],
};

/** @returns {string[]} */
export function listMissingRequirements() {
  if (process.platform !== 'linux' || process.arch !== 'x64') return ['Linux on amd64'];
  // The PATH of other users lacks some of the programs even if they are installed.
  if (process.getuid() !== 0) return ['root'];
  const packages = Object.keys(programsByPackage).filter((name) => !programsByPackage[name].every(findProgram));
  const isUnshareDenied = spawnSync('unshare', ['--net', '--pid', '--fork', '--mount-proc', 'true']).status > 0;
  return [
    packages.length > 0 && `these Debian packages: ${packages.join(' ')}`,
    !existsSync('/dev/net/tun') && 'the device /dev/net/tun',
    isUnshareDenied && 'the permission to create namespaces',
  ].filter(Boolean);
}
