// node test/released/build-last.mjs FOLDER: builds the last release for compare.mjs. It needs no packages, so it can
// run while this version is being installed.
import { exitOnSignals, runInterruptibly } from './interruption.mjs';
import { buildCommit, listReleases } from './releases.mjs';

const [folder] = process.argv.slice(2);
if (!folder) {
  console.error('Name the folder for the build');
  process.exit(2);
}
exitOnSignals();
await runInterruptibly((signal) => buildCommit(listReleases().at(-1), folder, signal));
