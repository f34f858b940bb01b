import { listFacts } from '../model/reasons.ts';
import './sentence.css';
import type { Diagnosis } from '../../features/diagnosis/diagnose.ts';
import { formatRemedy } from '../../features/diagnosis/text.ts';
import type { TimedDiagnosis } from '../data/store.ts';
import { secondsLeft } from '../model/workloads.ts';
import { Breakable } from './breakable.tsx';
import { now } from './time.tsx';

/** A sentence in which backticks mark the output of programs. */
export function Sentence({ text }: { text: string }) {
  return <Breakable>{text.split('`').map((part, i) => (i % 2 === 1 ? <code key={i}>{part}</code> : part))}</Breakable>;
}

/** Shows in one sentence why an app doesn't run. */
export function DiagnosisText({ diagnosis }: { diagnosis: Diagnosis }) {
  return <Sentence text={listFacts(diagnosis)[0]} />;
}

/** Shows what else the cluster has seen of a failing task, and the edits that would fix it. */
export function Observations({ diagnosis }: { diagnosis: Diagnosis }) {
  return <Findings facts={listFacts(diagnosis).slice(1)} observations={diagnosis.observations} />;
}

function Findings({ facts, observations = [] }: { facts: readonly string[]; observations: Diagnosis['observations'] }) {
  const toLine = (kind: string) => (text: string) => (
    <span key={text} class={kind}>
      <Sentence text={text} />
    </span>
  );
  const remedies = observations.flatMap((each) => formatRemedy(each) ?? []);
  return (
    <>
      {facts.map(toLine('observation'))}
      {remedies.map(toLine('observation remedy'))}
    </>
  );
}

/** Counts down to the next launch of a crashing app. */
export function NextTry({ diagnosis }: { diagnosis: TimedDiagnosis }) {
  if (diagnosis.kind !== 'ended') return null;
  const left = secondsLeft(diagnosis, diagnosis.nextTrySeconds > 0 ? (now.value - diagnosis.foundAt) / 1000 : 0);
  return <span class="countdown">{left > 0 ? `next try in ${left} s` : 'trying again'}</span>;
}
