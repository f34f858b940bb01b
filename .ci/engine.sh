# shellcheck shell=bash
# Starts and stops the Docker engines of .ci/run. One runs at a time, at the usual socket.
engine_pid=
engine_folder=

engine_responds() {
  timeout 10 docker version >/dev/null 2>&1
}

# An engine that somebody else runs is used as it is.
can_start_engine() {
  [ "$(id -u)" = 0 ] && [ -z "${DOCKER_HOST:-}" ] && ! engine_responds
}

# Docker syncs its databases at each step of a container, which is quicker in memory, if the machine has 16 GB free.
# Volumes stay on the disk, since files in memory count towards the limit of the container that has written them.
mount_data_in_memory() {
  local data=$engine_folder/data
  awk '/^MemAvailable/ { exit $2 < 16e6 }' /proc/meminfo && mount -t tmpfs tmpfs "$data" || return
  mkdir "$data/volumes"
  mount --bind "$engine_folder/volumes" "$data/volumes"
  mount --make-rshared "$data"
}

# start_engine FOLDER COMMAND…: all data is in the folder, so that no earlier engine's containers come back.
start_engine() {
  engine_folder=$1
  shift
  mkdir -p "$engine_folder"/{data,volumes}
  mount_data_in_memory 2>/dev/null
  PATH=$PATH:/usr/sbin "$@" --data-root "$engine_folder/data" --exec-root "$engine_folder/run" \
    --pidfile "$engine_folder/pid" >"$engine_folder.log" 2>&1 &
  engine_pid=$!
  for _ in $(seq 120); do
    engine_responds && return
    kill -0 "$engine_pid" 2>/dev/null || break
    sleep 0.5
  done
  echo "A Docker engine doesn't start. The end of its log:"
  tail -n 15 "$engine_folder.log"
  stop_engine
  return 1
}

# start_current_engine FOLDER PROGRAMS: the image store, the oldest API and the limit on open files are Docker 29's.
start_current_engine() {
  start_engine "$1" env PATH="$2:$PATH:/usr/sbin" DOCKER_MIN_API_VERSION=1.44 prlimit --nofile=1024: \
    dockerd --feature containerd-snapshotter=true
}

stop_engine() {
  [ -n "$engine_pid" ] || return 0
  kill "$engine_pid" 2>/dev/null
  wait "$engine_pid" 2>/dev/null
  engine_pid=
  umount "$engine_folder/run/netns/default" 2>/dev/null
  umount --lazy "$engine_folder/data" 2>/dev/null
  return 0
}

describe_engine() {
  if engine_responds; then
    docker info --format 'The engine is Docker {{.ServerVersion}}, with the storage driver {{.Driver}}.' 2>/dev/null
  else
    echo 'No Docker engine responds, so its tests are skipped.'
  fi
}
