#!/bin/sh
# ssh.sh PID COMMAND: runs a command as the user dev in the machine of the current folder, which the process PID runs.
set -eu
pid=$1
shift
# Only the machine's namespaces have this mount. In any other network, the address would be somebody else's.
[ -e "/proc/$pid/root$(pwd -P)/kernel/proc/1" ] || { echo "The machine isn't running." >&2; exit 255; }
exec nsenter --target "$pid" --net ssh -F none -i key -o IdentitiesOnly=yes -o BatchMode=yes -o ConnectTimeout=60 \
  -o ServerAliveInterval=60 -o UserKnownHostsFile=known_hosts -o StrictHostKeyChecking=accept-new -o LogLevel=error \
  dev@192.0.2.2 "$@"
