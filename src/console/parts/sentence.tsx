import type { Trouble } from '../../apps/troubles/trouble.ts';
import type { FoundTrouble } from '../data/store.ts';
import { secondsLeft } from '../model/workloads.ts';
import { now } from './time.tsx';

/** A sentence in which backticks mark the output of programs. */
export function Sentence({ text }: { text: string }) {
  return <>{text.split('`').map((part, i) => (i % 2 === 1 ? <code key={i}>{part}</code> : part))}</>;
}

/** Why an app doesn't run, without what changes with each attempt. */
export function Why({ trouble: { sentence } }: { trouble: Trouble }) {
  return <Sentence text={capital(sentence.replace(/ after \d+ starts(?=[,;]|$)|; next try in \d+ s$/g, ''))} />;
}

/** When an app whose tasks end is started again. */
export function NextTry({ trouble }: { trouble: FoundTrouble }) {
  if (trouble.kind !== 'ended') return null;
  const left = secondsLeft(trouble, trouble.nextTrySeconds > 0 ? (now.value - trouble.foundAt) / 1000 : 0);
  return <span class="countdown">{left > 0 ? `next try in ${left} s` : 'trying again'}</span>;
}

export function toneOf(trouble: Trouble): 'failing' | 'waiting' | 'starting' {
  if (trouble.kind === 'ended' || trouble.kind === 'unhealthy') return 'failing';
  return trouble.kind === 'unplaced' ? 'waiting' : 'starting';
}

function capital(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}
