/**
 * Where this version differs from a release on purpose, by the release's commit and the scenario's title. An entry has
 * the lines that the comparison prints, and the reason why the release's result was wrong:
 *
 *     build: [{ differences: ['deploy # after git fetch: tasks./built is "kept", was "replaced"'], reason: '…' }]
 *
 * The comparison fails if an entry has no reason, or if one of its differences doesn't occur.
 */
export const intendedDifferences = {
  '7e7b80a': {
    init: [
      {
        differences: [
          'init --from . --build --json: json.proposals[0].lines[0] is "before: \\"(cd ./web && mvn -q -DskipTests clean package)\\" # proposed from web/pom.xml", was "before: \\"(cd ./web && mvn -q -DskipTests package)\\" # proposed from web/pom.xml"',
          'init --from . --build --accept-proposals --yes --json: json.proposals[0].lines[0] is "before: \\"(cd ./web && mvn -q -DskipTests clean package)\\" # proposed from web/pom.xml", was "before: \\"(cd ./web && mvn -q -DskipTests package)\\" # proposed from web/pom.xml"',
          'init --from . --build --accept-proposals --yes --json: files.devcluster.yml.build[0].before is "(cd ./web && mvn -q -DskipTests clean package)", was "(cd ./web && mvn -q -DskipTests package)"',
        ],
        reason: 'Without `clean`, Maven ships deleted resources and the archives of other versions.',
      },
    ],
    '{{image}} with git operations and rollback': [
      {
        differences: [
          'deploy # after git fetch: stdout has lost the line "deployed: /web"',
          'deploy # after git fetch: stdout has the new line "deployed: nothing to change"',
          'deploy # after git fetch: tasks./web is "kept", was "replaced"',
        ],
        reason: 'A fetch changes no code, so it must neither replace tasks nor overwrite a tag.',
      },
    ],
    '--target': [
      {
        differences: [
          'deploy --target shared --image <registry>/shop/web --yes # after git fetch: stdout has lost the line "deployed: /remote"',
          'deploy --target shared --image <registry>/shop/web --yes # after git fetch: stdout has the new line "deployed: nothing to change"',
          'deploy --target shared --image <registry>/shop/web --yes # after git fetch: tasks./remote is "kept", was "replaced"',
          'deploy --target shared --image <registry>/shop/web --yes # after git fetch: pushed[0] is gone, was {"tag":"shop/web:<commit first/40>","code":"one","overwrites":true}',
        ],
        reason: 'A fetch changes no code, so it must neither replace tasks nor overwrite a tag.',
      },
      {
        differences: [
          'deploy --target shared --image <registry>/shop/web --yes # with an ignored file: image./remote is "<registry>/shop/web:<commit second/40>-<hash/12>", was "<registry>/shop/web:<commit second/40>"',
          'deploy --target shared --image <registry>/shop/web --yes # with an ignored file: pushed[0].tag is "shop/web:<commit second/40>-<hash/12>", was "shop/web:<commit second/40>"',
          'deploy --target shared --image <registry>/shop/web --yes # with an ignored file: pushed[0].overwrites is false, was true',
          'rollback /remote --target shared --yes --json: image./remote is "<registry>/shop/web:<commit second/40>-<hash/12>", was "<registry>/shop/web:<commit second/40>"',
        ],
        reason: 'Other content overwrote the tag that the target ran, so a rollback restored nothing.',
      },
    ],
  },
  af002c0: {
    'failing deployments': [
      {
        differences: [
          'deploy crashing.json --json: json.error.message is "The deployment of /crashing fails:\\n/crashing: exited with 3 (start <number>): `no database`", was "The deployment of /crashing fails:\\n/crashing: exited with 3 after <number> starts, last line: `no database`"',
          'deploy crashing.json --json: json.error.hint is "Marathon keeps restarting it. Fix it and deploy again, or stop it with `<build>/bin/devcluster.js scale /crashing 0`, which keeps its data.\\n`<build>/bin/devcluster.js logs /crashing` has its output.", was "Marathon goes on trying. Correct the program or its definition and deploy it again, or stop it with `<build>/bin/devcluster.js scale /crashing 0`, which keeps its data.\\n`<build>/bin/devcluster.js logs /crashing` has its output."',
          'deploy crashing.json --json: json.error.details.troubles[0].sentence is "exited with 3 (start <number>): `no database`", was "exited with 3 after <number> starts, last line: `no database`"',
        ],
        reason: 'These texts are for people. They state the same facts in plainer words, and no other field differs.',
      },
    ],
    "rollback of a built app's definition": [
      {
        differences: [
          'history /api --json: json[1].commit is "<commit good/40>", was "<commit first/40>"',
          'rollback # to the previous commit of history: stdout has lost the line "deployed: nothing to change"',
          'rollback # to the previous commit of history: stdout has the new line "deployed: /api"',
          'rollback # to the previous commit of history: tasks./api is "replaced", was "kept"',
          'rollback # to the previous commit of history: code./api is "one\\ngood", was "one\\nbad"',
          'rollback # to the previous commit of history: commit./api is "<commit good/40>", was "<commit bad/40>"',
        ],
        reason: "The previous version's commit stood for the running one, so a rollback succeeded and undid nothing.",
      },
      {
        differences: [
          'rollback /api --to <commit bad/40>: exitCode is 0, was 5',
          'rollback /api --to <commit bad/40>: stdout has the new line "deployed: /api"',
          'rollback /api --to <commit bad/40>: tasks./api is "replaced", was "kept"',
          'rollback /api --to <commit bad/40>: code./api is "two\\nbad", was "two\\ngood"',
          'rollback /api --to <commit bad/40>: commit./api is "<commit bad/40>", was "<commit third/40>"',
        ],
        reason: "A definition's commit that had run with several versions of the code was refused, unlike in 0.5.0.",
      },
    ],
    'prepare in up and deploy': [
      {
        differences: [
          'deploy # after up: stdout has lost the line "deployed: /web"',
          'deploy # after up: stdout has the new line "deployed: nothing to change"',
          'deploy # after up: written[0] is gone, was "runs.log"',
          'deploy # after up: files.runs.log is gone, was {"text":"run\\nrun\\nrun\\n"}',
          'deploy # after up: tasks./web is "kept", was "replaced"',
          'up --quiet --json # after deploy and an edit: files.runs.log.text has lost the line "run"',
        ],
        reason: 'No file had changed since `up`, so there was no reason to restart the app.',
      },
    ],
  },
  f881257: {
    'prepare in up and deploy': [
      {
        differences: ['up --quiet --json # again: written has the new item "runs.log"'],
        reason: 'The job was skipped, although its app can read any file of its folder, such as a deleted database.',
      },
      {
        differences: [
          'deploy # after up: stdout has lost the line "deployed: /web"',
          'deploy # after up: stdout has the new line "deployed: nothing to change"',
          'deploy # after up: written[0] is gone, was "runs.log"',
          'deploy # after up: files.runs.log is gone, was {"text":"run\\nrun\\n"}',
          'deploy # after up: tasks./web is "kept", was "replaced"',
        ],
        reason: 'No file had changed since `up`, so there was no reason to restart the app.',
      },
    ],
    'prepare with a dependency that lacks an instance': [
      {
        differences: [
          'deploy user.json --timeout 30: exitCode is 0, was 7',
          'deploy user.json --timeout 30: stdout has the new line "deployed: nothing to change"',
        ],
        reason: 'A missing instance brings no new data, so the deployment had nothing to wait for.',
      },
    ],
    "prepare with a secret file and a database's name": [
      {
        differences: [
          'deploy: files.runs.log.text has lost the line "mounted"',
          'deploy: files.runs.log.text has the new line "local"',
          'deploy: files.runs.log.text has the new line ""',
        ],
        reason: 'The job read another file than its app.',
      },
      {
        differences: [
          'deploy # with a dotted name: exitCode is 0, was 6',
          'deploy # with a dotted name: stdout has the new line "deployed: /reader"',
          'deploy # with a dotted name: written has the new item "runs.log"',
        ],
        reason: "A database's name was taken for an outside host.",
      },
    ],
    tables: [
      {
        differences: [
          'apps # after a failed request: stdout has lost the line "Incidents in the last 10 minutes:"',
          'apps # after a failed request: stdout has lost the line "! /served: GET /bug returned 500 (<duration> ago)"',
          'apps # after a failed request: stdout has lost the line ""',
        ],
        reason: 'Scripts took the incidents for apps, so in a pipe they go to stderr.',
      },
    ],
  },
};
