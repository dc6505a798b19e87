#!/usr/bin/env bash
# The first process of a sandbox, in new namespaces: mounts its root, moves into it and waits.
# Usage: sandbox_init.sh DEBIAN FOLDER [cgroup NAME TYPE OPTIONS | bind SOURCE TARGET]...
set -euo pipefail
debian=$1
cd "$2"
shift 2

# Relative paths keep commas and colons in a folder's name out of the mount options.
mkdir lower upper work root
mount --bind -o ro "$debian" lower
mount -t overlay -o lowerdir=lower,upperdir=upper,workdir=work overlay root
cd root
mkdir -p lab debian .before
mount --bind ../files lab
mount --bind -o ro ../lower debian
mount -t proc proc proc
for settings in vm kernel fs; do mount --bind -o ro "proc/sys/$settings" "proc/sys/$settings"; done
mount -t sysfs -o ro sysfs sys
mount -t tmpfs -o mode=755 tmpfs sys/fs/cgroup
mount -t tmpfs -o mode=755 tmpfs run
mount -t tmpfs -o mode=755 tmpfs dev
for device in null zero full random urandom tty; do cp -a "/dev/$device" dev/; done
mkdir dev/pts dev/shm
mount -t devpts -o newinstance,ptmxmode=0666 devpts dev/pts
mount -t tmpfs -o mode=1777 tmpfs dev/shm
ln -s pts/ptmx dev/ptmx
ln -s null dev/kmsg
ln -s /proc/self/fd dev/fd
ln -s fd/0 dev/stdin
ln -s fd/1 dev/stdout
ln -s fd/2 dev/stderr

while [ $# -gt 0 ]; do
  if [ "$1" = cgroup ]; then
    mkdir "sys/fs/cgroup/$2"
    mount -t "$3" -o "$4" cgroup "sys/fs/cgroup/$2"
    if [[ $2 == *,* ]]; then
      for controller in ${2//,/ }; do ln -s "$2" "sys/fs/cgroup/$controller"; done
    fi
    shift 4
  else
    mkdir -p ".$3"
    mount --bind -o ro "$2" ".$3"
    shift 3
  fi
done

echo lab > etc/hostname
echo '127.0.0.1 localhost lab' > etc/hosts
rm -f etc/resolv.conf
: > etc/resolv.conf
pivot_root . .before
hash -r
umount --lazy /.before
mount --make-rshared /
hostname lab
ip link set lo up
touch /lab/.started
exec tini -- sleep infinity
