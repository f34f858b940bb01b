import { systemCode } from '#support/errors';

/** These codes stand for Marathon's statuses from 400 to 499, and for a change that wasn't sent. */
const refusalCodes = [
  'UPGRADE_NOT_REPLACED',
  'MARATHON_CONFLICT',
  'MARATHON_INVALID',
  'MARATHON_NOT_FOUND',
  'MARATHON_REFUSED',
];

/** Whether the error proves that Marathon hasn't stored a change, so that the preparations for it can be undone. */
export function isRefusal(error: unknown): boolean {
  return refusalCodes.includes(systemCode(error) ?? '');
}
