import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { expect, it, onTestFinished, vi } from 'vitest';
import { describeMissingFileEvents, type WatchSetup } from '../../../../src/cli/deploying/file-event-notes.ts';
import type { Live } from '../../../../src/config/types.ts';
import { createProject, startCommand } from '../recorded-cluster.ts';
import { stubCluster } from '../stubbed-cluster.ts';

const [ninePType, ext4Type] = [0x01021997, 0xef53];
const linux: WatchSetup = { platform: 'linux', isWsl: false, paths: [], daemon: undefined, builds: [] };
const colimaSocket = '/Users/anna/.colima/default/docker.sock';

function createMac(socket: string, live: Partial<Live> = { cmd: 'nodemon' }, context?: string): WatchSetup {
  const daemon = { address: 'unix:///var/run/docker.sock', resolvedAddress: `unix://${socket}`, context };
  return { ...linux, platform: 'darwin', daemon, builds: [{ app: '/web', live: { folders: {}, ...live } }] };
}

it.for([
  ['Colima', colimaSocket],
  ['Colima', '/Users/anna/.config/colima/work/docker.sock'],
  ['Colima', '/opt/vm/docker.sock', 'colima-work'],
  ['Rancher Desktop', '/Users/anna/.rd/docker.sock'],
  ['Rancher Desktop', '/opt/vm/docker.sock', 'rancher-desktop'],
])('names the remedy for a reloader under %s at %s', ([product, socket, context]) => {
  const note = describeMissingFileEvents(createMac(socket!, undefined, context));
  expect(note).toMatch(new RegExp(`^.*${product}.*/web.*restart: true.*$`));
});

it.for<[string, WatchSetup]>([
  ['Docker Desktop', createMac('/Users/anna/.docker/run/docker.sock', undefined, 'desktop-linux')],
  ['Colima on Linux', { ...createMac(colimaSocket), platform: 'linux' }],
  ['a command that each save restarts', createMac(colimaSocket, { cmd: 'serve', restart: true })],
  ['an app that reads its files for each request', createMac(colimaSocket, { restart: false })],
  ["WSL's own file system", { ...linux, isWsl: true, paths: [{ path: '/home/anna', fileSystemType: ext4Type }] }],
  ['9p outside WSL', { ...linux, paths: [{ path: '/share', fileSystemType: ninePType }] }],
])('has no note for %s', ([, setup]) => {
  expect(describeMissingFileEvents(setup)).toBeUndefined();
});

it('tells at the start of --watch that the project is on a Windows drive', async () => {
  const project = await createProject({ 'marathon.json': { id: '/web', cmd: 'serve' } });
  await stubCluster(project);
  vi.stubEnv('WSL_DISTRO_NAME', 'Ubuntu');
  const spy = vi.spyOn(fs, 'statfsSync').mockReturnValue({ ...fs.statfsSync('/'), type: ninePType });
  syncBuiltinESMExports();
  onTestFinished(() => {
    vi.unstubAllEnvs();
    spy.mockRestore();
    syncBuiltinESMExports();
  });
  const { output } = startCommand(project, 'deploy', '--watch');
  await expect.poll(() => output.stderr, { interval: 10 }).toContain('Each save is deployed');
  expect(output.stderr).toMatch(/is on a Windows drive.*Move the project into WSL/);
});
