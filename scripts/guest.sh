#!/usr/bin/env bash
# Usage: guest.sh DIR
#
# Builds the virtual machine of the suite `kernels`: Debian 12 with Linux 6.1 and 6.12, Docker and
# Podman. DIR receives root.img, vmlinuz-VERSION and initrd-VERSION, and `key` for SSH as root.
# The guest's address is 198.18.1.2/24, and its gateway 198.18.1.1.
set -euo pipefail

out=$1.new
root=$out/root
rm -rf --one-file-system "$out"
mkdir -p "$out"

packages=(
  linux-image-amd64 linux-image-6.12-amd64 initramfs-tools zstd
  systemd-sysv dbus udev openssh-server iproute2 nftables curl ca-certificates
  docker.io docker-compose apparmor podman crun netavark
)
# The initial RAM disks have only what mounts the root, because an emulated CPU unpacks them.
unshare --mount mmdebstrap --variant=apt --architectures=amd64 --include="${packages[*]}" \
  --dpkgopt=force-unsafe-io \
  --setup-hook='mkdir -p "$1"/etc/initramfs-tools/conf.d "$1"/usr/share/initramfs-tools/modules.d' \
  --setup-hook='printf "MODULES=list\nRESUME=none\n" >"$1"/etc/initramfs-tools/conf.d/guest' \
  --setup-hook='printf "%s\n" virtio_pci virtio_blk crc32c_generic ext4 >"$1"/usr/share/initramfs-tools/modules.d/guest' \
  bookworm "$root" >/dev/null

echo guest >"$root/etc/hostname"
echo '127.0.0.1 localhost guest' >"$root/etc/hosts"
: >"$root/etc/resolv.conf"
printf '[Match]\nDriver=virtio_net\n[Network]\nAddress=198.18.1.2/24\nGateway=198.18.1.1\n' >"$root/etc/systemd/network/guest.network"
ssh-keygen -q -t ed25519 -N '' -C guest -f "$out/key"
install -D -m 600 "$out/key.pub" "$root/root/.ssh/authorized_keys"
chroot "$root" systemctl -q enable systemd-networkd
# docker.socket starts the engine for the tests that use it.
chroot "$root" systemctl -q disable docker.service containerd.service
chroot "$root" systemctl -q mask podman{,-auto-update,-restart}.service apt-daily{,-upgrade}.timer e2scrub_reap.service \
  modprobe@.service

for version in 6.1 6.12; do
  mv "$root/boot/vmlinuz-$version".* "$out/vmlinuz-$version"
  mv "$root/boot/initrd.img-$version".* "$out/initrd-$version"
done
mkfs.ext4 -q -d "$root" "$out/root.img" 12G
rm -rf --one-file-system "$root"
mv "$out" "$1"
