import { withArchive } from '../docker/images/archive.ts';
import { folder, link, script, text, tool, topLinks } from '../docker/images/laptop-files.ts';

export const probeImage = 'devcluster-test/probe:1';
export const probeImageWithWorkdir = 'devcluster-test/probe:workdir';

/** `probe [ADDRESS:]PORT PATH…` prints its report, serves it by HTTP, and says when it gets SIGTERM. */
const probe = `#!/bin/sh
listen=\${1:-$PORT}
[ $# = 0 ] || shift
trap 'echo got-SIGTERM >&2; exit' TERM
www=$(mktemp -d)
describe() {
  if [ -d "$1" ]; then touch "$1/written" 2>/dev/null && echo writable folder || echo read-only folder
  elif [ -f "$1" ]; then echo file
  else echo missing; fi
}
report=$({
  printf 'directory=%s\\0user=%s\\0' "$(pwd)" "$(id -u):$(id -g)"
  for path in /mnt/mesos/sandbox "$@"; do printf 'file %s=%s\\0' "$path" "$(describe "$path")"; done
  cat /proc/$$/environ
} | base64 -w0)
echo "report:$report" > "$www/index.html"
httpd -f -p "$listen" -h "$www" &
cat "$www/index.html"
while :; do sleep 3600 & wait $!; done
`;

const applets = 'sh base64 cat httpd id mktemp sleep touch wget'.split(' ');

/** An archive of the probe's images, made of this machine's BusyBox. */
export function withProbeImages(use: Parameters<typeof withArchive>[2]): Promise<void> {
  const files = [
    ...topLinks(),
    ...tool('busybox'),
    ...applets.map((name) => link(`usr/bin/${name}`, 'busybox')),
    script('usr/bin/probe', probe),
    text('etc/passwd', 'root:x:0:0::/:/bin/sh\nnobody:x:65534:65534::/:/bin/sh\n'),
    folder('tmp', 0o1777),
    folder('app'),
  ];
  const config = { Env: ['PATH=/usr/bin:/bin'], Cmd: ['probe'] };
  const images = [
    { tag: probeImage, layers: ['probe'], config },
    { tag: probeImageWithWorkdir, layers: ['probe'], config: { ...config, WorkingDir: '/app' } },
  ];
  return withArchive(images, { probe: files }, use);
}

/** The first report in a log: the variables, `directory`, `user` and each `file PATH`. */
export function readReport(log: string): Record<string, string> | undefined {
  const [, encoded] = /report:([\w+/=]+)/.exec(log) ?? [];
  if (encoded === undefined) return undefined;
  const entries = Buffer.from(encoded, 'base64').toString().split('\0').filter(Boolean);
  return Object.fromEntries(entries.map((entry) => entry.split(/=(.*)/s, 2)));
}
