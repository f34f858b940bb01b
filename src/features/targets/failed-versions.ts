// Remembers the versions that commands have seen fail on a Marathon that keeps no such record itself. A version is a time
// in milliseconds, so it needs no address to be unique, and one target may be reached by several URLs.
import { mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { valueOr } from '#support/errors';
import { writeFileAtomicSync } from '#support/files/file-io';

interface FailedVersion {
  /** The id of an app or a pod. */
  app: string;
  version: string;
  /** Why the version has failed. */
  failure: string;
}

/** No method throws, since a full disk must not hide a deployment's own error. */
export interface FailedVersions {
  list(): FailedVersion[];
  /** Records the apps of one deployment that have failed, with their reasons by id. */
  record(version: string, failures: Readonly<Record<string, string>>): void;
  forget(version: string, app: string): void;
}

export const maxFailedDeployments = 500;

/** @param folder contains a file for each failed deployment, so that concurrent commands keep each other's records */
export function openFailedVersions(folder: string): FailedVersions {
  const fileOf = (version: string) => join(folder, encodeURIComponent(version));
  const listVersions = () => valueOr(() => readdirSync(folder).map(decodeURIComponent).sort(), []);
  const read = (version: string): Record<string, string> => ({
    ...valueOr(() => JSON.parse(readFileSync(fileOf(version), 'utf8')), {}),
  });
  const record: FailedVersions['record'] = (version, failures) =>
    valueOr(() => {
      mkdirSync(folder, { recursive: true, mode: 0o700 });
      writeFileAtomicSync(fileOf(version), JSON.stringify(failures));
      for (const old of listVersions().slice(0, -maxFailedDeployments)) rmSync(fileOf(old), { force: true });
    }, undefined);
  return {
    list: () =>
      listVersions().flatMap((version) =>
        Object.entries(read(version)).map(([app, failure]) => ({ app, version, failure: String(failure) })),
      ),
    record,
    forget(version, app) {
      const { [app]: _, ...others } = read(version);
      record(version, others);
    },
  };
}
