// Chromium for tests, benches and the documentation's pictures.
import { chromium } from 'playwright-core';
import { findProgram } from './find-program.mjs';

const find = (names) => process.env.DEVCLUSTER_CHROMIUM ?? names.map(findProgram).find((path) => path !== undefined);
const browsers = ['chromium', 'chromium-browser', 'google-chrome'];
const headlessShells = ['chromium-headless-shell', 'chrome-headless-shell'];

/** For tests. The headless shell has no window around each page, which takes more time than most tests. */
export const program = find([...headlessShells, ...browsers]);

/** By default the whole browser, as users have it. */
export async function launch(executablePath = find([...browsers, ...headlessShells]), args = []) {
  if (!executablePath) throw new Error('There is no chromium on the PATH, nor in DEVCLUSTER_CHROMIUM');
  // Playwright's own time limit for the start is switched off, since a busy machine may exceed it.
  // Chromium refuses its sandbox to root. Nothing but the console and the tests' own apps is opened in it.
  return chromium.launch({ executablePath, args, chromiumSandbox: process.getuid?.() !== 0, timeout: 0 });
}
