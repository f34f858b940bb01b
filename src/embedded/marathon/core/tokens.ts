import { schedule } from './agenda.ts';
import { reconsiderDemand } from './demand.ts';
import type { Marathon } from './state.ts';

/**
 * Takes the token that each launch needs. Tokens limit the rate of launches (`--launch_tokens`): they are refilled
 * periodically, and one returns whenever a task starts running.
 * @returns false if no token is left
 */
export function takeToken(marathon: Marathon): boolean {
  const { tokens } = marathon;
  if (tokens.left === 0) return false;
  tokens.left--;
  if (!tokens.refilling) schedule(marathon, marathon.options.launchTokenRefreshMs, { do: 'refill tokens' });
  tokens.refilling = true;
  return true;
}

export function giveTokenBack(marathon: Marathon): void {
  add(marathon, 1);
}

export function refillTokens(marathon: Marathon): void {
  marathon.tokens.refilling = false;
  add(marathon, marathon.options.launchTokens);
}

function add(marathon: Marathon, count: number): void {
  const { tokens, options } = marathon;
  const wasEmpty = tokens.left === 0;
  tokens.left = Math.min(options.launchTokens, tokens.left + count);
  if (wasEmpty && tokens.left > 0) reconsiderDemand(marathon, true);
}
