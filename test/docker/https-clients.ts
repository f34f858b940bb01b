// The real HTTPS clients of this machine, for containers that borrow its programs.
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, realpathSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { findProgram } from '../support/find-program.mjs';

export interface HttpsClient {
  name: string;
  /** What to install if the client is missing. */
  needs: string;
  /** The shell command that prints the body at the URL in `$1`, or fails. It is undefined if the client is missing. */
  command: string | undefined;
  /** The folders outside of /usr that it needs. */
  folders?: string[];
}

/** Where containers see the folder of `writeClientPrograms`. */
export const programsFolder = '/clients';

function findPython(module: string): { path: string; prefix: string } | undefined {
  const script = `import sys, ${module}; print(sys.executable); print(sys.base_prefix); print(sys.prefix)`;
  const results = ['python3', '/usr/bin/python3'].map((program) =>
    // Packages in the user's home would be missing in the container.
    spawnSync(program, ['-I', '-c', script], { encoding: 'utf8' }),
  );
  const lines = results.map(({ stdout }) => (stdout ?? '').split('\n'));
  const [path, prefix] = lines.find(([first, base, own]) => first && base === own) ?? [];
  return path && prefix ? { path, prefix } : undefined;
}

const [python, pythonWithRequests] = [findPython('ssl'), findPython('requests')];
const javac = findProgram('javac');
const javaHome = javac && dirname(dirname(realpathSync(javac)));
const nodeScript = 'fetch(process.argv[1]).then((r) => r.text()).then(console.log)';
const urllibScript = 'import sys, urllib.request as u; print(u.urlopen(sys.argv[1]).read().decode())';
const requestsScript = 'import sys, requests; print(requests.get(sys.argv[1]).text)';

export const httpsClients: HttpsClient[] = [
  {
    name: 'Node.js',
    needs: 'Node.js',
    command: `${process.execPath} -e '${nodeScript}' "$1"`,
    folders: [dirname(dirname(process.execPath))],
  },
  {
    name: "Python's ssl",
    needs: 'python3',
    command: python && `${python.path} -c '${urllibScript}' "$1"`,
    folders: python ? [python.prefix] : [],
  },
  {
    name: 'requests',
    needs: 'python3-requests',
    command: pythonWithRequests && `${pythonWithRequests.path} -c '${requestsScript}' "$1"`,
    folders: pythonWithRequests ? [pythonWithRequests.prefix] : [],
  },
  { name: 'curl', needs: 'curl', command: existsSync('/usr/bin/curl') ? '/usr/bin/curl -sS "$1" && echo' : undefined },
  { name: 'Go', needs: 'Go', command: findProgram('go') && `${programsFolder}/get "$1"` },
  {
    name: 'Java',
    needs: 'a JDK',
    command: javaHome && `${javaHome}/bin/java -cp ${programsFolder} Get "$1"`,
    // Debian's JDK has its settings in /etc.
    folders: javaHome ? [javaHome, dirname(dirname(realpathSync(join(javaHome, 'conf/security/java.security'))))] : [],
  },
];

const goSource = `package main
import ("fmt"; "io"; "log"; "net/http"; "os")
func main() {
  response, err := http.Get(os.Args[1])
  if err != nil { log.Fatal(err) }
  body, _ := io.ReadAll(response.Body)
  fmt.Println(string(body))
}`;

const javaSource = `class Get {
  public static void main(String[] args) throws Exception {
    System.out.println(new String(java.net.URI.create(args[0]).toURL().openStream().readAllBytes()));
  }
}`;

/** Compiles the clients in Go and Java, if this machine can. */
export function writeClientPrograms(folder: string): void {
  writeFileSync(join(folder, 'get.go'), goSource);
  writeFileSync(join(folder, 'Get.java'), javaSource);
  if (findProgram('go'))
    execFileSync('go', ['build', 'get.go'], { cwd: folder, env: { ...process.env, CGO_ENABLED: '0' } });
  if (javac) execFileSync(javac, ['Get.java'], { cwd: folder });
}

/** Lists the volumes by which a container gets the clients, but none of this machine's trust stores in /etc. */
export function listClientVolumes(programs: string): { hostPath: string; containerPath: string }[] {
  const others = httpsClients.flatMap(({ folders = [] }) => folders).filter((path) => !`${path}/`.startsWith('/usr/'));
  return [
    ...['/usr', ...new Set(others)].map((path) => ({ hostPath: path, containerPath: path })),
    { hostPath: programs, containerPath: programsFolder },
  ];
}
