import { expect, it } from 'vitest';
import { isSnapshotOfDown } from '../../../../src/features/snapshots/down-snapshots.ts';

const ofDown = { cluster: 'shop-fix', isAutomatic: false, undo: {} };
const time = '2026-03-01-140509';

it.each([
  `down-${time}`,
  `down-${time}-2`,
  `down-${time}-trash-0a1b2c`,
  `down-${time}-shop-fix-2-trash-0a1b2c`,
  `undo-${time}`,
])('takes %s for a snapshot of `down`, unless the user has saved it', (name) => {
  const headers = [ofDown, { cluster: 'shop-fix', isAutomatic: true }, { cluster: 'shop-fix', isAutomatic: false }];
  expect(headers.map((header) => isSnapshotOfDown(name, header))).toEqual([true, true, false]);
});

it.each(['mine', 'down-precious', `down-${time}-keep`, `old-down-${time}`])(
  "takes a file that was renamed to %s for the user's own",
  (name) => expect(isSnapshotOfDown(name, ofDown)).toBe(false),
);
