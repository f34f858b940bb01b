// Hooks that follow the growing output files of tasks.
import { useEffect, useRef, useState } from 'preact/hooks';
import { appendText, type LogLines, noLines } from '../model/log-lines.ts';
import { followFile } from './follow-file.ts';
import { messageOf } from './requests.ts';
import { fileReader, type Sandbox } from './sandbox.ts';

/** The text of a growing file. */
export interface FileOutput {
  log: LogLines;
  /** How many bytes before the first line aren't shown. */
  skipped: number;
  /** Whether the file's initial content has been read completely. */
  known: boolean;
  error?: string;
}

const noOutput: FileOutput = { log: noLines, skipped: 0, known: false };

/** @param live whether more may still be written */
export function useFollowedFile({ agentId, path }: Sandbox, file: string, live: boolean): FileOutput {
  const [output, setOutput] = useState(noOutput);
  const isLive = useRef(live);
  isLive.current = live;
  useEffect(() => {
    const ended = new AbortController();
    const { signal } = ended;
    const fail = (error: unknown) => {
      if (!signal.aborted) setOutput((old) => ({ ...old, error: messageOf(error) }));
    };
    setOutput(noOutput);
    followFile(fileReader({ agentId, path }, signal), file, {
      signal,
      live: () => isLive.current,
      onSkipped: (skipped) => setOutput((old) => ({ ...old, skipped })),
      onText: (text) =>
        setOutput((old) =>
          text === '' && old.known
            ? old
            : { log: appendText(old.log, text), skipped: old.skipped, known: old.known || text === '' },
        ),
      onFailure: fail,
    }).catch(fail);
    return () => ended.abort();
  }, [agentId, path, file]);
  return output;
}

/** A task whose output is one of several in a stream. */
export interface OutputSource {
  id: string;
  /** The prefix of the task's lines. */
  name: string;
  sandbox: Sandbox;
  live: boolean;
}

/** The output of several tasks in the order in which it arrives, each line after its task's name. */
export function useAllOutput(sources: readonly OutputSource[]): Pick<FileOutput, 'log' | 'known'> {
  const [output, setOutput] = useState<Pick<FileOutput, 'log' | 'known'>>(noOutput);
  const current = useRef(sources);
  current.current = sources;
  const [followed] = useState(() => new Map<string, AbortController>());
  useEffect(() => {
    for (const { id, name, sandbox } of sources) {
      if (followed.has(id)) continue;
      const ended = new AbortController();
      const { signal } = ended;
      followed.set(id, ended);
      for (const file of ['stdout', 'stderr']) {
        let open = '';
        const add = (text: string) => {
          const lines = (open + text).split('\n');
          open = lines.pop() ?? '';
          const whole = lines.map((line) => `${name}  ${line}\n`).join('');
          setOutput((old) => (whole === '' && old.known ? old : { log: appendText(old.log, whole), known: true }));
        };
        followFile(fileReader(sandbox, signal), file, {
          signal,
          live: () => current.current.some((each) => each.id === id && each.live),
          onSkipped: () => {},
          onText: add,
          onFailure: () => {},
        })
          .then(() => open !== '' && add('\n'))
          .catch(() => {});
      }
    }
  }, [sources.map(({ id }) => id).join()]);
  useEffect(
    () => () => {
      for (const each of followed.values()) each.abort();
    },
    [],
  );
  return output;
}
