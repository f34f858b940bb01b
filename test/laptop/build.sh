#!/bin/sh
# Builds a Debian machine in the current folder: its kernel, and a disk with systemd, Docker, Node.js and the user dev.
# It is Debian 13 with the kernel of Debian 12. The User-Mode Linux of Debian 13 (6.12.113) panics while npm installs, and
# that of Debian 14 lacks IPv4 NAT, without which Docker doesn't start.
set -eu
umask 022

# shellcheck disable=SC2016 # apt fills in the field
mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p)
[ -n "$mirror" ] || { echo "The build needs a Debian mirror in apt's lists. On Debian, run: apt-get update" >&2; exit 1; }
mmdebstrap --variant=apt --dpkgopt=force-unsafe-io \
  --dpkgopt='path-exclude=/usr/share/doc/*' --dpkgopt='path-exclude=/usr/share/locale/*' \
  --include='systemd-sysv systemd-resolved libpam-systemd dbus kmod openssh-server sudo' \
  --include='docker.io docker-cli busybox-static curl git iproute2 jq libatomic1 procps' \
  trixie root "$mirror"

mmdebstrap --variant=extract --include=user-mode-linux bookworm uml "$mirror"

# The kernel runs in a chroot, with its own C library.
mkdir -p kernel/lib kernel/lib64 root/usr/lib/modules
cp uml/usr/bin/linux.uml kernel/
cp uml/lib/x86_64-linux-gnu/libc.so.6 kernel/lib/
cp uml/lib/x86_64-linux-gnu/ld-linux-x86-64.so.2 kernel/lib64/
release=$(ls uml/usr/lib/uml/modules)
mv "uml/usr/lib/uml/modules/$release" root/usr/lib/modules/
chroot root depmod "$release"
# This kernel has no nftables for IP.
for name in iptables ip6tables; do chroot root update-alternatives --set $name /usr/sbin/$name-legacy; done

# The machine gets the host's Node.js and npm.
cp -L "$(command -v node)" root/usr/local/bin/
mkdir -p root/usr/local/lib/node_modules
cp -R "$(dirname "$(dirname "$(readlink -f "$(command -v npm)")")")" root/usr/local/lib/node_modules/npm
for command in npm npx; do ln -s "../lib/node_modules/npm/bin/$command-cli.js" "root/usr/local/bin/$command"; done

echo laptop >root/etc/hostname
printf '127.0.0.1 localhost\n127.0.1.1 laptop\n::1 localhost\n' >root/etc/hosts
ln -sf ../run/systemd/resolve/stub-resolv.conf root/etc/resolv.conf
printf '[Resolve]\nFallbackDNS=\nLLMNR=no\nMulticastDNS=no\n' >root/etc/systemd/resolved.conf
rm -f root/etc/apt/sources.list
cat >root/etc/systemd/system/cable.service <<'UNIT'
[Service]
Type=oneshot
ExecStart=ip address add 192.0.2.2/30 dev eth0
ExecStart=ip link set eth0 up
[Install]
WantedBy=multi-user.target
UNIT
chroot root systemctl enable cable systemd-resolved
chroot root systemctl mask getty.target apt-daily.timer apt-daily-upgrade.timer

ssh-keygen -q -t ed25519 -N '' -C dev -f key
chroot root useradd --create-home --shell /bin/bash --groups docker dev
echo 'dev ALL=(ALL) NOPASSWD: ALL' >root/etc/sudoers.d/dev
install -D -m 600 key.pub root/home/dev/.ssh/authorized_keys
chroot root chown -R dev:dev /home/dev

mkfs.ext4 -q -d root kernel/disk.img 12G
rm -rf --one-file-system root uml
