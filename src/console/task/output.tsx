import { useRef, useState } from 'preact/hooks';
import { downloadUrl, type Sandbox } from '../data/sandbox.ts';
import { type FileOutput, useFollowedFile } from '../data/task-output.ts';
import { allLines, noLines } from '../model/log-lines.ts';
import { Choices } from '../parts/choices.tsx';
import { LogView } from '../parts/log-view.tsx';

const streams = ['stdout', 'stderr'] as const;
type Stream = (typeof streams)[number];

/** The live output of a task. */
export function Output({ sandbox, live, failed }: { sandbox: Sandbox; live: boolean; failed: boolean }) {
  const outputs = {
    stdout: useFollowedFile(sandbox, 'stdout', live),
    stderr: useFollowedFile(sandbox, 'stderr', live),
  };
  const [chosen, choose] = useState<Stream>();
  /** The stream that was shown first stays selected, whatever is written to the other one. */
  const initialStream = useRef<Stream>(undefined);
  initialStream.current ??= firstStream(outputs, failed);
  const stream = chosen ?? initialStream.current ?? 'stdout';
  const { log, skipped, isLoaded, error } = outputs[stream];
  const isDecided =
    (chosen ?? initialStream.current) !== undefined || (outputs.stdout.isLoaded && outputs.stderr.isLoaded);
  const emptyText = live ? `Nothing on ${stream} yet.` : `It wrote nothing on ${stream}.`;
  return (
    <LogView
      key={stream}
      lines={isDecided ? allLines(log) : []}
      label={stream}
      empty={isLoaded ? emptyText : error}
      skipped={skipped}
      before={
        <Choices
          label="Stream"
          options={streams.map((each) => [each, <Title key={each} stream={each} log={outputs[each].log} />])}
          chosen={stream}
          onChoose={choose}
        />
      }
      after={
        <a class="button small" href={downloadUrl(sandbox.agentId, `${sandbox.path}/${stream}`)} download>
          Download
        </a>
      }
    />
  );
}

/**
 * Chooses the stream to show first, once both have been read. For a failed task that is stderr, where programs say why
 * they ended.
 */
function firstStream({ stdout, stderr }: Record<Stream, FileOutput>, failed: boolean): Stream | undefined {
  // `known` means that the file's initial content has been read.
  if (!stdout.isLoaded || !stderr.isLoaded) return undefined;
  if (stderr.log !== noLines && (failed || stdout.log === noLines)) return 'stderr';
  return stdout.log === noLines ? undefined : 'stdout';
}

function Title({ stream, log }: { stream: Stream; log: FileOutput['log'] }) {
  return (
    <>
      {stream}
      <span class="count">{log.next || (log.partialLine.text ? 1 : 0)}</span>
    </>
  );
}
