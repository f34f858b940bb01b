// A `docker` program for the tests of builds, whose engine consists of a few files beside it.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { onTestFinished, vi } from 'vitest';
import { imageLabels } from '../../../../src/features/builds/image.ts';
import { createRepository, type Files } from '../../cli/init-repository.ts';

/**
 * - `base`: the id of the base image
 * - `image`: the layer of the image that has the name, and `next` that of the next build
 * - `details`: the output of `image inspect`
 * - `help`: the output of `build --help`
 * - `busy`: makes `info` and the inspection of a name fail
 * - `offline`: makes builds and pushes fail
 * - `held`: makes builds and pushes wait while it exists
 */
type EngineFile = 'base' | 'image' | 'next' | 'details' | 'help' | 'offline' | 'busy' | 'held';

const script = `#!/bin/sh
cd "\${0%/*}"
show() { [ -f "$1" ] && read -r line < "$1" && echo "$line"; }
# Each temporary tag has a file of its own, and all other names share one.
file() { case "$1" in *-building.*) rest=\${1#*-building.}; echo "building.\${rest%% *}" ;; *) echo image ;; esac; }
echo "docker $1" >> calls
case "$*" in
  'build --help') show help || : ;;
  info*) [ ! -f busy ] && echo engine-id ;;
  build* | push*)
    printf '%s\\n' "$@" > arguments
    echo "step $BUILD_SECRET_0"
    while [ -f held ]; do /bin/sleep 0.02; done
    [ -f offline ] && exit 1
    case "$*" in *--pull*) echo sha256:newer > base ;; esac
    [ -f base ] || echo sha256:pulled > base
    [ "$1" = push ] || { show next || echo one; } > "$(file "$*")" ;;
  tag\\ sha256:*) echo "\${2#sha256:}" > "$(file "$3")" ;;
  tag*) layer=$(show "$(file "$2")") && echo "$layer" > "$(file "$3")" ;;
  rmi*) : > "$(file "$*")" ;;
  *' -- '*) show base ;;
  *--format*)
    [ -f busy ] && exit 1
    layer=$(show "$(file "$*")") || { echo 'Error: No such image' >&2; exit 1; }
    printf '{"Id": "sha256:%s", "RootFS": {"Layers": ["%s"]}, "Config": {}}' "$layer" "$layer" ;;
  *) show details || echo '[{"Parent": "sha256:step", "Config": {"Labels": {"${imageLabels.source}": "web"}}}]' ;;
esac
`;

/** Creates a folder with these files, and makes the scripted `docker` the only program on the PATH. */
export async function createScriptedDocker(files: Files) {
  const folder = await createRepository(files);
  const engine = join(folder, '..');
  writeFileSync(join(engine, 'docker'), script, { mode: 0o755 });
  vi.stubEnv('PATH', engine);
  onTestFinished(() => void vi.unstubAllEnvs());
  return {
    folder,
    engine,
    set: (file: EngineFile, line = '') => writeFileSync(join(engine, file), `${line}\n`),
    /** Returns the programs that were started since the last call, such as `docker build`. */
    takeCalls() {
      const calls = readFileSync(join(engine, 'calls'), 'utf8').split('\n').filter(Boolean);
      writeFileSync(join(engine, 'calls'), '');
      return calls;
    },
    /** Returns the arguments of the last build or push. */
    readArguments: () => readFileSync(join(engine, 'arguments'), 'utf8').trimEnd().split('\n'),
  };
}
