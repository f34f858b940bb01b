/** The grace periods that a command has requested for the tasks of some volumes; see protocols/graceful-stops.ts. */
import type { GracefulStopRequest, GracefulStopResult, VolumeStop } from '../../../protocols/graceful-stops.ts';
import type { Clock } from '../../../support/time/clock.ts';

export interface GracefulStops {
  request(request: GracefulStopRequest): void;
  /** Returns the least grace period of a task with these volumes, or undefined if none is requested. */
  findGraceMs(volumeIds: readonly string[]): number | undefined;
  recordForcedKill(volumeIds: readonly string[], graceMs: number): void;
  withdraw(): GracefulStopResult;
}

/** The kills follow their request within this time, even if another Marathon has to take over first. */
const requestLifetimeMs = 60_000;

export function createGracefulStops(clock: Clock): GracefulStops {
  let volumes: (VolumeStop & { graceMs: number })[] = [];
  let expiresAt = 0;
  const selectVolumes = (ids: readonly string[]) => volumes.filter(({ id }) => ids.includes(id));
  return {
    request(request) {
      volumes = request.volumes.map(({ id, graceMs }) => ({ id, graceMs }));
      expiresAt = clock.monotonic() + requestLifetimeMs;
    },
    findGraceMs(volumeIds) {
      const periods = selectVolumes(volumeIds).map(({ graceMs }) => graceMs);
      return periods.length > 0 && clock.monotonic() < expiresAt ? Math.max(...periods) : undefined;
    },
    recordForcedKill(volumeIds, graceMs) {
      for (const volume of selectVolumes(volumeIds)) volume.killedAfterMs = graceMs;
    },
    withdraw() {
      const result = { volumes: volumes.map(({ graceMs: _, ...volume }) => volume) };
      volumes = [];
      return result;
    },
  };
}
