name: devcluster
description: >-
  A Mesos cluster for the steps of a job, by default with re-implementations of ZooKeeper, Mesos, Marathon and Mesos-DNS.
  Nodes are containers, unless the project's devcluster.yml has `runtime: process`. Without that file, they are local
  processes if Docker isn't running, and in a job's container
inputs:
  run:
    description: >-
      Shell commands that need the cluster. It is removed with its data afterwards, even if they fail. Without it the
      cluster stays for the steps that follow; stop it with a last step that has `stop: true` and `if: always()`.
    default: ''
  stop:
    description: Remove the cluster of an earlier step with its data, instead of starting one
    default: 'false'
  options:
    description: Options of `devcluster up`, such as --runtime process, on one or several lines
    default: ''
  name:
    description: >-
      Name of the cluster. Default: that of the job's previous use, or else a name of the runner's own. Jobs that run at
      the same time on one machine share a cluster if you give them the same name
    default: ''
  version:
    description: Ignored, with a warning. The project's installed devcluster runs, or else the one of this action
    default: ''
  artifact:
    description: >-
      Name of the artifact that gets the support bundle of a failed job, with its apps' output. It must be unique in the
      workflow run, so give each job of a matrix its own
    default: devcluster
outputs:
  marathon-url:
    description: URL of Marathon
    value: ${{ steps.start.outputs.marathon-url }}
  zk-hosts:
    description: Connect string of ZooKeeper
    value: ${{ steps.start.outputs.zk-hosts }}
runs:
  using: composite
  steps:
    - name: Start the cluster
      id: start
      if: inputs.stop != 'true'
      shell: bash
      env:
        OPTIONS: ${{ inputs.options }}
        NAME: ${{ inputs.name }}
        VERSION: ${{ inputs.version }}
      run: |
        if [ -n "$VERSION" ]; then
          echo "::warning::The input 'version' is ignored. Install devcluster in your project, or choose a version of the action."
        fi
        # What the project has installed, else what came with this action. Never a name from a registry.
        command="$PWD/node_modules/.bin/devcluster"
        if [ ! -x "$command" ]; then
          [ -d "$GITHUB_ACTION_PATH/dist/types" ] || (cd "$GITHUB_ACTION_PATH" && npm ci)
          command="$GITHUB_ACTION_PATH/bin/devcluster.js"
        fi
        NAME=${NAME:-$DEVCLUSTER_NAME}
        if [ -z "$NAME" ]; then
          # Runners on one machine share its clusters, and may have the same name, but not the same folder.
          runner=$(printf %s "$RUNNER_NAME" | tr '[:upper:]' '[:lower:]' | tr -cs 'a-z0-9' - | cut -c 1-16)
          NAME=ci-$runner-$(printf %s "$RUNNER_NAME $RUNNER_TEMP" | cksum | cut -d ' ' -f 1)
          # This is the job's first use, so what is there was left by a job that was killed.
          "$command" down --delete-data --quiet --cluster "$NAME"
        fi
        # Before `up`, whose failure the steps below report.
        printf '%s\n' "DEVCLUSTER=$command" "DEVCLUSTER_NAME=$NAME" >> "$GITHUB_ENV"
        # Options are words for the command line, not commands for a shell.
        read -r -a options <<< "${OPTIONS//$'\n'/ }"
        "$command" up --no-samples --cluster "$NAME" "${options[@]}"
        "$command" env --cluster "$NAME" --shell dotenv | tee -a "$GITHUB_ENV"
        "$command" env --cluster "$NAME" --shell dotenv |
          sed -n -e 's/^MARATHON_URL=/marathon-url=/p' -e 's/^ZK_HOSTS=/zk-hosts=/p' >> "$GITHUB_OUTPUT"
    - name: Run what needs it
      id: run
      if: inputs.stop != 'true' && inputs.run != ''
      shell: bash
      env:
        COMMANDS: ${{ inputs.run }}
      run: bash -e -o pipefail -c "$COMMANDS"
    # A composite action has no post step, so what comes last is here, or in a last step of the job.
    - name: Collect what is known
      id: collect
      if: failure() || (inputs.stop == 'true' && job.status == 'failure')
      shell: bash
      env:
        NAME: ${{ inputs.name }}
        ARTIFACT: ${{ inputs.artifact }}
      run: |
        folder=$RUNNER_TEMP/devcluster
        mkdir -p "$folder"
        # After a failed `up`, the use with `stop` collects again. The folder only grows, so its upload may replace the first.
        if grep -qsxF -- "$ARTIFACT" "$folder.names"; then echo repeated=true >> "$GITHUB_OUTPUT"; fi
        printf '%s\n' "$ARTIFACT" >> "$folder.names"
        file=$folder/support-bundle.tar.gz number=1
        while [ -e "$file" ]; do file=$folder/support-bundle-$((++number)).tar.gz; done
        "$DEVCLUSTER" support-bundle --cluster "${NAME:-$DEVCLUSTER_NAME}" --output "$file" --app-output || true
        if [ -d test-results/devcluster ]; then cp -R test-results/devcluster/. "$folder/tests"; fi
    - name: Keep it
      if: failure() || (inputs.stop == 'true' && job.status == 'failure')
      # A repository that requires pinned actions also requires them here.
      uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
      with:
        name: ${{ inputs.artifact }}
        path: ${{ runner.temp }}/devcluster
        if-no-files-found: ignore
        # A first upload doesn't overwrite, since an artifact of that name would be another job's.
        overwrite: ${{ steps.collect.outputs.repeated == 'true' }}
    - name: Stop the cluster
      id: stop
      if: always() && (inputs.stop == 'true' || inputs.run != '')
      shell: bash
      env:
        NAME: ${{ inputs.name }}
      # Without the variable no cluster was started.
      run: test -z "$DEVCLUSTER" || "$DEVCLUSTER" down --delete-data --cluster "${NAME:-$DEVCLUSTER_NAME}"
