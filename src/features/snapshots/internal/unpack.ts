// Unpacks a snapshot's archives beside the volumes that they will replace.

import { messageOf } from '#support/errors';
import { runStep, type StepHandle } from '#support/steps/run-steps';
import { endOfArchive } from '#support/tar/header';
import { type Omission, sanitizeArchive } from '#support/tar/sanitize';
import { formatByteSize } from '#support/text/byte-size';
import { stageVolumeData } from '../../../cluster/data/volumes.ts';
import type { Session } from '../../recovery/session.ts';
import { findNode } from '../../volumes/nodes.ts';
import { assertFreeSpace, createByteCounter } from './copying.ts';
import type { SnapshotReader } from './file.ts';
import type { SnapshotRestorePlan } from './restore-plan.ts';

export interface Source {
  reader: SnapshotReader;
  /** An untrusted file is sanitized. */
  isTrusted: boolean;
}

/** @throws DevclusterError DISK_FULL */
export function assertSnapshotFits({ replacements, nodes }: SnapshotRestorePlan, reader: SnapshotReader): void {
  const neededBytes = replacements.reduce(
    (sum, { saved }) => sum + (saved ? Math.max(saved.bytes, reader.sizeOf(saved)) : 0),
    0,
  );
  // All nodes of a cluster share one disk.
  for (const { node } of replacements)
    assertFreeSpace(neededBytes, findNode(nodes, node).freeBytes, `the disk of ${node}`);
}

/** @returns how many devices, links and privileges of an untrusted file were left out */
export async function unpackSnapshot(session: Session, plan: SnapshotRestorePlan, source: Source): Promise<number> {
  const { progress, signal } = session.context;
  const stage = (step: StepHandle) => stageVolumes(session, plan, source, step);
  const omissions = await runStep(progress, 'unpack the snapshot', stage, { signal });
  for (const warning of describeOmissions(omissions)) progress.warn(warning);
  return omissions.length;
}

async function stageVolumes(
  { context }: Session,
  plan: SnapshotRestorePlan,
  source: Source,
  step: StepHandle,
): Promise<Omission[]> {
  const { reader, isTrusted } = source;
  const omissions: Omission[] = [];
  const totalBytes = plan.replacements.reduce((sum, { saved }) => sum + (saved ? reader.sizeOf(saved) : 0), 0);
  const countBytes = createByteCounter(step, totalBytes);
  for (const { app, node, volume: id, saved } of plan.replacements) {
    const stage = async (keepsAttributes: boolean) => {
      const omitted: Omission[] = [];
      const stored = saved && countBytes(reader.readVolume(saved));
      const archive = stored && !isTrusted ? sanitizeArchive(stored, (omission) => omitted.push(omission)) : stored;
      await stageVolumeData(
        findNode(plan.nodes, node),
        { id, keepsAttributes },
        archive ?? [endOfArchive],
        context.signal,
      );
      for (const omission of omitted) omissions.push(omission);
    };
    await stage(true).catch(async (error: unknown) => {
      // Unless it is root, GNU tar 1.34 can't unpack a read-only file that has an extended attribute.
      if (!messageOf(error).includes('setxattrat')) throw error;
      await stage(false);
      context.progress.warn(
        `The files of ${app} are restored without their extended attributes, which tar can't set here.`,
      );
    });
  }
  step.setResult(formatByteSize(totalBytes));
  return omissions;
}

function describeOmissions(omissions: readonly Omission[]): string[] {
  const subjects: Record<Omission['kind'], string> = {
    device: 'Devices',
    outsideLink: 'Links that may lead out of their volume',
    privilege: 'Setuid bits, setgid bits, capabilities and access control lists',
  };
  return Object.entries(subjects).flatMap(([kind, subject]) => {
    const paths = omissions.flatMap((omission) => (omission.kind === kind ? omission.path : []));
    const more = paths.length > 3 ? ` and ${paths.length - 3} more` : '';
    return paths.length > 0 ? `${subject} aren't restored from a file: ${paths.slice(0, 3).join(', ')}${more}` : [];
  });
}
