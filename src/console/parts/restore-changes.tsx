import { sameJson } from '#support/values/same-json';
import { formatValue } from '../../features/versions/difference-text.ts';
import type { Difference } from '../../features/versions/differences.ts';
import type { RestorePreview } from '../model/restore-preview.ts';
import { Breakable } from './breakable.tsx';
import './restore-changes.css';

/** Lists what a restore will change. Red values go away, and green ones replace them. */
export function RestoreChanges({ preview: { differences, stopsAllInstances, notes } }: { preview: RestorePreview }) {
  return (
    <div class="restore-changes">
      {stopsAllInstances && <p class="stops">That version has 0 instances, so all instances will be stopped.</p>}
      {differences.length > 0 && (
        <ul aria-label="Changes">
          {differences.map((each) => (
            <li key={each.path}>
              <Breakable>{each.path}</Breakable>: <ChangedValue difference={each} />
            </li>
          ))}
        </ul>
      )}
      {notes.map((note) => (
        <p key={note}>{note.split('`').map((part, i) => (i % 2 === 1 ? <code key={i}>{part}</code> : part))}</p>
      ))}
    </div>
  );
}

function ChangedValue({ difference: { kind, before, after } }: { difference: Difference }) {
  if (kind === 'changed' && sameJson(before, after)) return <>differs, and is hidden</>;
  return (
    <>
      {kind === 'added' ? (
        'not set'
      ) : (
        <del>
          <Breakable>{formatValue(before)}</Breakable>
        </del>
      )}
      {' → '}
      {kind === 'removed' ? (
        'not set'
      ) : (
        <ins>
          <Breakable>{formatValue(after)}</Breakable>
        </ins>
      )}
    </>
  );
}
