// The hook that follows a growing file in a task's sandbox.
import { useEffect, useRef, useState } from 'preact/hooks';
import { messageOf } from '../../support/errors.ts';
import { appendText, type LogLines, noLines } from '../model/log-lines.ts';
import { followFile } from './follow-file.ts';
import { fileReader, type Sandbox } from './sandbox.ts';

/** The text of a growing file. */
export interface FileOutput {
  log: LogLines;
  /** How many bytes before the first line aren't shown. */
  skipped: number;
  /** Whether the file's initial content has been read completely. */
  isLoaded: boolean;
  error?: string;
}

const noOutput: FileOutput = { log: noLines, skipped: 0, isLoaded: false };

/** @param live whether more may still be written */
export function useFollowedFile({ agentId, path }: Sandbox, file: string, live: boolean): FileOutput {
  const [output, setOutput] = useState(noOutput);
  const isLive = useRef(live);
  isLive.current = live;
  useEffect(() => {
    const controller = new AbortController();
    const { signal } = controller;
    const fail = (error: unknown) => {
      if (!signal.aborted) setOutput((old) => ({ ...old, error: messageOf(error) }));
    };
    setOutput(noOutput);
    followFile(fileReader({ agentId, path }, signal), file, {
      signal,
      live: () => isLive.current,
      onSkipped: (skipped) => setOutput((old) => ({ ...old, skipped })),
      // An empty text means that the initial content has been read, which `known` records.
      onText: (text) =>
        setOutput((old) =>
          text === '' && old.isLoaded
            ? old
            : { log: appendText(old.log, text), skipped: old.skipped, isLoaded: old.isLoaded || text === '' },
        ),
      onFailure: fail,
    }).catch(fail);
    return () => controller.abort();
  }, [agentId, path, file]);
  return output;
}
