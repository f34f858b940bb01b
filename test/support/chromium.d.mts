import type { Browser } from 'playwright-core';

/** The browser of tests: what DEVCLUSTER_CHROMIUM names, or the first one on the PATH. */
export const program: string | undefined;

/** @throws Error where there is none */
export function launch(executablePath?: string, args?: string[]): Promise<Browser>;
