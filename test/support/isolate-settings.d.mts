export function isolateSettings(): NodeJS.ProcessEnv;
export function isolateGit(): void;
