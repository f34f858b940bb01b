import { accessSync, constants, existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { systemCode } from '../errors.ts';

/**
 * Whether a program wasn't started because it doesn't exist. A search of the PATH that finds nothing ends with EACCES
 * instead of ENOENT if it has passed a folder that the user may not search; see execvp(3).
 */
export function isMissingProgram(error: unknown, program: string, path = process.env.PATH): boolean {
  const code = systemCode(error);
  return code === 'ENOENT' || (code === 'EACCES' && isNotOnPath(program, path));
}

/** Whether no folder of the PATH has a file of that name. Names with a slash aren't searched, and never count. */
export function isNotOnPath(program: string, path = ''): boolean {
  return !program.includes('/') && !path.split(delimiter).some((folder) => existsSync(join(folder, program)));
}

/** Whether this user lacks the permission to search a folder; false for one that doesn't exist. */
export function isUnsearchable(folder: string): boolean {
  try {
    accessSync(folder, constants.X_OK);
    return false;
  } catch (error) {
    return systemCode(error) === 'EACCES';
  }
}
