import { execFile } from 'node:child_process';
import { deadlineSeconds } from '../support/deadline.ts';

/** What curl exits with when a service closes the connection of a user whom it doesn't serve, before, while or after it asks. */
export const refusals = [7, 52, 55, 56];

/** Requests a page as a user of this machine, which only root can. @returns curl's exit code */
export function askAs(user: number, url: string): Promise<unknown> {
  return new Promise((resolve) => {
    const question = ['--silent', '--fail', '--max-time', deadlineSeconds, url];
    execFile('curl', question, { uid: user, gid: user, cwd: '/' }, (error) => resolve(error?.code ?? 0));
  });
}
