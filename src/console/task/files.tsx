import { useState } from 'preact/hooks';
import { formatByteSize } from '#support/text/byte-size';
import { downloadUrl, type FileEntry, listFolder, readFileStart, type Sandbox } from '../data/sandbox.ts';
import { previewBytes, previewFile } from '../model/file-preview.ts';
import { Breakable } from '../parts/breakable.tsx';
import { Loading } from '../parts/loading.tsx';
import { LogView } from '../parts/log-view.tsx';
import { Ago } from '../parts/time.tsx';
import { useResource } from '../parts/use-resource.ts';

/** The files in a task's sandbox, with previews. */
export function Files({ sandbox }: { sandbox: Sandbox }) {
  const [folder, setFolder] = useState('');
  const [file, setFile] = useState<FileEntry>();
  const isListShown = file === undefined;
  const { value: entries, error } = useResource(
    (signal) => listFolder(sandbox.agentId, sandbox.path + folder, signal),
    [sandbox.agentId, sandbox.path, folder],
    isListShown,
  );
  if (file) return <Content sandbox={sandbox} file={file} onBack={() => setFile(undefined)} />;
  return (
    <div class="content-scroll">
      <Breadcrumbs folder={folder} onOpen={setFolder} />
      {error && <p class="empty">{error}</p>}
      {!entries && !error && <Loading what="the files" />}
      {!error && entries?.length === 0 && <p class="empty">Nothing is in here.</p>}
      {!error && entries && entries.length > 0 && (
        <table class="table files">
          <thead>
            <tr>
              <th>Name</th>
              <th class="number">Size</th>
              <th class="number">Modified</th>
              <th>Permissions</th>
              <th>
                <span class="unseen">Download</span>
              </th>
            </tr>
          </thead>
          <tbody>
            {entries.map((entry) => (
              <Entry
                key={entry.path}
                entry={entry}
                agentId={sandbox.agentId}
                onOpen={() => (isFolder(entry) ? setFolder(`${folder}/${nameOf(entry)}`) : setFile(entry))}
              />
            ))}
          </tbody>
        </table>
      )}
    </div>
  );
}

function Breadcrumbs({ folder, onOpen }: { folder: string; onOpen(folder: string): void }) {
  const parts = folder.split('/').slice(1);
  return (
    <nav class="line place" aria-label="Folder">
      <button type="button" class="button plain small" onClick={() => onOpen('')}>
        Sandbox
      </button>
      {parts.map((part, i) => (
        <button
          key={i}
          type="button"
          class="button plain small"
          onClick={() => onOpen(`/${parts.slice(0, i + 1).join('/')}`)}
        >
          / {part}
        </button>
      ))}
    </nav>
  );
}

function Entry({ entry, agentId, onOpen }: { entry: FileEntry; agentId: string; onOpen(): void }) {
  // Agents serve no pipes or sockets, and only list a link as such if it leads out of the sandbox, as a secret's does.
  const isFile = entry.mode.startsWith('-');
  const name = <Breakable>{nameOf(entry)}</Breakable>;
  return (
    <tr>
      <td>
        {isFile || isFolder(entry) ? (
          <button type="button" class="link" onClick={onOpen}>
            {name}
            {isFolder(entry) && '/'}
          </button>
        ) : (
          name
        )}
        {entry.mode.startsWith('l') && <span class="soft"> leads out of the sandbox</span>}
      </td>
      <td class="number">{isFile && formatByteSize(entry.size, 'file')}</td>
      <td class="number soft">
        <Ago time={entry.mtime * 1000} />
      </td>
      <td class="soft mono">{entry.mode}</td>
      <td class="number">
        {isFile && (
          <a href={downloadUrl(agentId, entry.path)} download={nameOf(entry)}>
            Download
          </a>
        )}
      </td>
    </tr>
  );
}

function Content({ sandbox, file, onBack }: { sandbox: Sandbox; file: FileEntry; onBack(): void }) {
  const { value, error } = useResource(
    async (signal) => previewFile(await readFileStart(sandbox.agentId, file.path, previewBytes, signal), file.size),
    [sandbox.agentId, file.path],
  );
  return (
    <LogView
      lines={value?.lines ?? []}
      startsAtTop
      label={nameOf(file)}
      empty={error ?? value?.emptyText}
      before={
        <>
          <button type="button" class="button small" onClick={onBack}>
            ← Files
          </button>
          <strong>{nameOf(file)}</strong>
          <span class="soft small">
            {formatByteSize(file.size, 'file')}
            {value?.part && `, ${value.part}`}
          </span>
        </>
      }
      after={
        <a class="button small" href={downloadUrl(sandbox.agentId, file.path)} download={nameOf(file)}>
          Download
        </a>
      }
    />
  );
}

function nameOf({ path }: FileEntry): string {
  return path.slice(path.lastIndexOf('/') + 1);
}

function isFolder({ mode }: FileEntry): boolean {
  return mode.startsWith('d');
}
