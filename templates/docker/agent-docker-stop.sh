# This part of agent-docker.sh gives a task the time to stop that a command has requested for its volumes. It only
# exchanges files with the sidecar, and so never waits for it; src/embedded/sidecar/docker-stops.ts describes them.
#
# The Docker executor runs `stop -t SECONDS NAME`. Whenever Marathon repeats its kill, the executor ends that command with
# SIGKILL and runs it again. The agent runs it only to destroy a container, and lacks the executor's variables. Sources:
# _killTask in src/docker/executor.cpp, and src/slave/containerizer/docker.cpp, of Apache Mesos.

# Succeeds if the persistent volume with this id is mounted in the executor's sandbox.
uses_volume() {
  for volume in "$work_dir"/volumes/roles/*/"$1"; do
    for child in "$MESOS_DIRECTORY"/* "$MESOS_DIRECTORY"/.[!.]*; do
      # shellcheck disable=SC3013 # dash, bash and BusyBox all have -ef
      if [ "$child" -ef "$volume" ]; then return 0; fi
    done
  done
  return 1
}

# Raises `seconds` to the longest time that is granted to the executor's task, and sets `granted_volumes`.
apply_grants() {
  granted_volumes=
  if [ ! -r "$stops/grants" ]; then return; fi
  while read -r granted_seconds volume_id task_ids; do
    case " ${task_ids:-$MESOS_EXECUTOR_ID} " in *" $MESOS_EXECUTOR_ID "*) ;; *) continue ;; esac
    if ! uses_volume "$volume_id"; then continue; fi
    granted_volumes="$granted_volumes $volume_id"
    if [ "$granted_seconds" -gt "$seconds" ]; then seconds=$granted_seconds; fi
  done <"$stops/grants"
}

# Runs an executor's `stop` and exits, if its task was granted time. Otherwise it returns.
stop_with_granted_time() {
  if [ $# -ne 4 ] || [ "$2" != -t ] || [ -z "${MESOS_EXECUTOR_ID:-}" ] || [ -z "${MESOS_DIRECTORY:-}" ]; then return; fi
  seconds=$3
  work_dir=${MESOS_DIRECTORY%%/slaves/*}
  stops=$work_dir/graceful-stops
  record=$stops/stopping/$4
  IFS=. read -r now _ </proc/uptime || return
  if [ -s "$record" ] && read -r deadline _ <"$record"; then
    # Another stop could shorten the time, and many programs abort their shutdown at a second SIGTERM.
    if [ "$now" -le "$deadline" ]; then exec "$real" wait "$4"; fi
    return
  fi
  apply_grants
  if [ -z "$granted_volumes" ]; then return; fi
  # The subshell outlives the executor's SIGKILL. After a failure it empties the record, so that the next kill tries again.
  (
    printf '%s\n' "$((now + seconds + 1)) $seconds $MESOS_EXECUTOR_ID$granted_volumes" >"$record"
    if "$real" stop -t "$seconds" "$4"; then exit 0; fi
    true >"$record"
    exit 1
  )
  exit
}

if [ "$command" = stop ]; then stop_with_granted_time "$@"; fi
