# This part of agent-docker.sh gives tasks their secrets; src/protocols/task-secrets.ts describes the whole. The script
# only handles a label with the names of secrets. The sidecar adds the values.

# The executor sends the output of `inspect` to the framework, so a container with secrets shows no variables there.
# Mesos needs NetworkSettings.IPAddress for a task with host networking, but Docker 29 only has it for the default bridge.
# shellcheck disable=SC2016 # The variables are Go's.
container_format='[{"Id":{{json .Id}}{{range $key, $value := .}}{{if eq $key "Config"}},"Config":{"Env":{{if index $value.Labels "'$secrets_label'"}}null{{else}}{{json $value.Env}}{{end}}{{range $name, $field := $value}}{{if ne $name "Env"}},{{json $name}}:{{json $field}}{{end}}{{end}}}{{else if eq $key "NetworkSettings"}},"NetworkSettings":{"IPAddress":{{json (or (index $value "IPAddress") "")}}{{range $name, $field := $value}}{{if ne $name "IPAddress"}},{{json $name}}:{{json $field}}{{end}}{{end}}}{{else if ne $key "Id"}},{{json $key}}:{{json $value}}{{end}}{{end}}}]'

inspect_container() {
  description=$("$real" inspect --format "$container_format" "$@")
  code=$?
  printf '%s\n' "${description:-[]}"
  return "$code"
}

# The executor passes on the task's plain variables, whose PATH may lack the system's programs.
run_tool() (
  PATH=/usr/bin:/bin:$PATH
  exec "$@"
)

# Succeeds if devcluster has ever deployed the app $1 with secrets. Docker also reads a stopped container's files.
is_deployed_with_secrets() {
  "$real" cp "$host_container:$apps_with_secrets" - 2>/dev/null | run_tool grep -qF "\"$1\""
}

# Runs the lookup in the sidecar's container, or in the holder if that is down. The holder comes second, since it may
# run another build's program until its node restarts.
query_marathon() {
  for runner in "$host_container" "$holder"; do
    # shellcheck disable=SC2086 # The program and the URLs are several words.
    label=$("$real" exec "$runner" $node_host --secrets-of "$1" "$2" $marathons 2>/dev/null)
    code=$?
    case $code in 0 | 3 | 4) break ;; esac
  done
  printf %s "$label"
  return "$code"
}

# Prints the label for the version $2 of the upstream Marathon's app $1, which is empty if it has no secrets. While
# Marathon is unreachable, an app that is known to have had secrets waits, and any other starts.
look_up_secrets() (
  # Another framework's task can claim any id, which becomes a path here.
  case $1 in */.* | *[!a-z0-9./-]*) return 0 ;; /?*) ;; *) return 0 ;; esac
  cache=$task_secrets/apps$1/.latest
  cached_version=
  cached=
  if [ -f "$cache" ]; then { read -r cached_version && read -r cached; } <"$cache"; fi
  case $2 in
    ????-??-??T*Z)
      if [ "$cached_version" = "$2" ]; then
        printf %s "$cached"
        return 0
      fi
      ;;
  esac
  waiting=
  while :; do
    found=$(query_marathon "$1" "$2")
    code=$?
    if [ "$code" -eq 0 ]; then break; fi
    if [ -z "$waiting$cached" ] && ! is_deployed_with_secrets "$1"; then
      # With 3, Marathon doesn't know the app, so the task is another framework's.
      if [ "$code" -ne 3 ]; then say "Marathon is unreachable, and $1 isn't known to have secrets, so it starts without any"; fi
      return 0
    fi
    if [ "$code" -eq 3 ]; then
      say "the secrets of $1 are unknown, since Marathon no longer has this app"
      return 1
    fi
    if [ -z "$waiting" ]; then say "waiting for Marathon, which knows the secrets of $1"; fi
    waiting=1
    run_tool sleep 1
  done
  {
    run_tool mkdir -p "${cache%/*}" && printf '%s\n' "$2" "$found" >"$cache.$$" && run_tool mv -f "$cache.$$" "$cache"
  } 2>/dev/null
  printf %s "$found"
)

# A volume's path can be longer than a socket's address, so the address uses a file descriptor.
call_sidecar() {
  DOCKER_HOST=unix:///proc/self/fd/7/$proxy_socket "$real" "$@" 7<"$task_secrets"
}

# Creates the container through the sidecar, which gets ten seconds in case it is restarting.
create_through_sidecar() {
  for _ in 1 2 3 4 5 6 7 8 9 10; do
    if call_sidecar version >/dev/null 2>&1; then
      call_sidecar create "$@"
      return
    fi
    run_tool sleep 1
  done
  say "the task can't get its secrets or volumes, since the sidecar of $node is down; \`devcluster up\` starts it"
  return 1
}
