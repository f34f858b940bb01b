#!/bin/sh
# Runs the machine of the current folder as nobody. machine.mjs gives this script its own network, mounts and process ids.
set -eu
umask 022
[ $$ = 1 ] || { echo "This script needs its own namespaces. Run: npm run test:laptop" >&2; exit 1; }

ip tuntap add cable mode tap user 65534
ip address add 192.0.2.1/30 dev cable
ip link set cable up

mkdir -p kernel/proc kernel/dev/shm kernel/dev/net kernel/tmp
touch kernel/dev/null
chown 65534 kernel/tmp kernel/disk.img
mount -t proc proc kernel/proc
mount -t tmpfs tmpfs kernel/dev/shm
# On a host without udev, /dev/net/tun has the mode 0600. This copy exists only in the machine's mounts.
mount -t tmpfs tmpfs kernel/dev/net
cp --archive /dev/net/tun kernel/dev/net/
chown --no-dereference 65534 kernel/dev/net/tun
mount --bind /dev/null kernel/dev/null

# The machine has one CPU. Each system call switches between two host processes, which is quicker on one core.
core=$(sed -n 's/^Cpus_allowed_list:[^0-9]*\([0-9]*\).*/\1/p' /proc/self/status)
# In the chroot, the kernel finds its C library, and none of the host's files.
# This shell stays the first process, since one that changes its user is no longer killed with its parent.
taskset --cpu-list "$core" env -i HOME=/tmp "$(command -v chroot)" --userspec=65534:65534 --groups=65534 kernel /linux.uml \
  mem=4G ubd0=/disk.img root=/dev/ubda rw hostfs=/tmp eth0=tuntap,cable con=null con0=null,fd:1 </dev/null >console.log ||
  { tail -n 50 console.log; exit 1; }
