// Words the notices of how long a deployment is still awaited, and whether in vain. They are short, since they stay on the screen.
import type { KillCause, RepeatedKills } from './repeated-kills.ts';

/** What becomes of a deployment that the user does or doesn't wait for. */
export interface WaitOutlook {
  secondsLeft: number;
  /** Whether a failed deployment is rolled back. */
  rollsBack: boolean;
  /** What Ctrl-C does, if that is more than ending the command. */
  interruptEffect: string | undefined;
}

const causeTexts: Record<KillCause, string> = {
  memory: 'for memory',
  signal: '(perhaps for memory)',
  'health-check': 'as unhealthy',
};

/** @returns undefined if no app has repeated kills */
export function formatKillNotice(kills: readonly RepeatedKills[], outlook: WaitOutlook): string | undefined {
  if (kills.length === 0) return undefined;
  const causes = kills.flatMap((each) => each.causes);
  const apps = kills.map(({ app }) => app).join(', ');
  const reasons = [...new Set(causes)].map((cause) => causeTexts[cause]).join(' or ');
  return `  Waiting is probably in vain: ${causes.length} tasks of ${apps} were killed ${reasons}.\n${formatTimeLeft(outlook)}`;
}

export function formatTimeLeft(outlook: WaitOutlook): string {
  const { rollsBack, interruptEffect = 'ends the wait; Marathon keeps trying' } = outlook;
  // Repeated crashes can end the wait before its timeout.
  const timeLeft = `${Math.max(0, Math.ceil(outlook.secondsLeft))} s`;
  return rollsBack
    ? `  Up to ${timeLeft} are left until the rollback. Ctrl-C skips that, and ${interruptEffect}.`
    : `  Up to ${timeLeft} are left. Ctrl-C ${interruptEffect}.`;
}
