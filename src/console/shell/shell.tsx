import { FitAddon } from '@xterm/addon-fit';
import { Terminal } from '@xterm/xterm';
import { useEffect, useRef, useState } from 'preact/hooks';
import './shell.css';
import { withSheets } from './sheets.ts';

/** The server's messages besides the terminal's bytes. */
type ServerMessage = { exit: number } | { error: string };

/** A shell in a task. */
export function Shell({ taskId }: { taskId: string }) {
  const box = useRef<HTMLDivElement>(null);
  const [endMessage, setEndMessage] = useState<string>();
  // A new number makes the effect below open another shell.
  const [sessionNumber, setSessionNumber] = useState(0);
  useEffect(() => {
    const element = box.current as HTMLDivElement;
    const style = getComputedStyle(element);
    const terminal = new Terminal({
      fontFamily: style.fontFamily,
      fontSize: 13,
      theme: { background: style.backgroundColor, foreground: style.color, cursor: style.color },
      screenReaderMode: true,
    });
    const fit = new FitAddon();
    terminal.loadAddon(fit);
    const removeSheets = withSheets(() => terminal.open(element));
    const socket = new WebSocket(new URL(`api/tasks/${encodeURIComponent(taskId)}/shell`, location.href));
    socket.binaryType = 'arraybuffer';
    const encoder = new TextEncoder();
    const send = (data: string | Uint8Array<ArrayBuffer>) => {
      if (socket.readyState === WebSocket.OPEN) socket.send(data);
    };
    const resize = () => {
      fit.fit();
      send(JSON.stringify({ resize: [terminal.cols, terminal.rows] }));
    };
    const observer = new ResizeObserver(resize);
    observer.observe(element);
    terminal.onData((typed) => send(encoder.encode(typed)));
    socket.onopen = () => {
      resize();
      terminal.focus();
    };
    socket.onmessage = ({ data }: MessageEvent<string | ArrayBuffer>) => {
      if (typeof data !== 'string') return terminal.write(new Uint8Array(data));
      const message = JSON.parse(data) as ServerMessage;
      setEndMessage('error' in message ? message.error : `The shell exited with ${message.exit}.`);
    };
    socket.onclose = () =>
      setEndMessage((earlierMessage) => earlierMessage ?? 'The connection to the shell has ended.');
    return () => {
      observer.disconnect();
      socket.close();
      terminal.dispose();
      removeSheets();
    };
  }, [taskId, sessionNumber]);
  return (
    <div class="shell">
      {endMessage !== undefined && (
        <div class="line" role="status">
          {endMessage}
          <button
            type="button"
            class="button small"
            onClick={() => {
              setEndMessage(undefined);
              setSessionNumber(sessionNumber + 1);
            }}
          >
            New shell
          </button>
        </div>
      )}
      <div class="shell-box" ref={box} />
    </div>
  );
}
