/** What the routes of the trash and of the volumes have in common. */
import type { Resource } from '../../../protocols/mesos/types.ts';
import { valueOr } from '../../../support/errors.ts';
import { HttpError, type HttpRequest } from '../../../support/http/server.ts';
import type { Trash } from './trash.ts';

/** What an agent knows of its persistent volumes. */
export interface VolumeState {
  /** The agent's resources, which include its volumes. */
  listResources(): readonly Resource[];
  isInUse(id: string): boolean;
}

/** The volumes and the trash of a node. An embedded agent provides them, or the sidecar of an upstream one. */
export interface VolumeStore {
  trash: Trash;
  readVolumes(): Promise<VolumeState>;
}

export const persistenceIdOf = ({ disk }: Resource): string => disk?.persistence?.id ?? '';

export async function readJsonBody<T>(request: HttpRequest): Promise<Partial<T>> {
  const text = (await request.body()).toString('utf8');
  return valueOr(() => ({ ...JSON.parse(text) }), {});
}

export function assertVolumeIsUnused(state: VolumeState, id: string): void {
  if (state.isInUse(id)) throw new HttpError(409, `A task uses the volume '${id}'`);
}
