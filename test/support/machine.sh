#!/bin/bash
# A machine of test/support/machines.ts: a minimal Debian that boots systemd, in namespaces of its own.
# All machines read one copy of the system. What a machine changes is on its own ext4 disk.
# If the test's folder has a folder mnt, the machines see it as /mnt.
#
#   machine boot HOST          makes the disk if there is none, and waits until systemd runs
#   machine on HOST COMMAND    runs a shell command as root
#   machine pid HOST           the id of its systemd
#   machine commit HOST        flushes the disk's journal but no file, as any fsync does
#   machine cut HOST           cuts the power: what was not synced is lost
set -euo pipefail
verb=$1 host=$2
shift 2
place=$FOLDER/machines/$host
mounted=$place/mounted

pid() { tr -d ' ' <"/proc/$(cat "$place/pid")/task/$(cat "$place/pid")/children"; }

on() {
  nsenter --target "$(pid)" --mount --pid --uts --ipc --net --cgroup --root --wd \
    env -i PATH=/usr/local/bin:/usr/sbin:/usr/bin LANG=C.UTF-8 HOME=/root SYSTEMD_PAGER= \
    OPENSSL_CONF=/dev/null npm_config_offline=true sh -euc "cd /home/admin; $*"
}

# Joins the bridge before systemd starts a replica.
boot() {
  mkdir -p "$mounted" "$CGROUP/$host"
  if [ ! -e "$place/disk" ]; then
    truncate -s "${DISK_SIZE:-8G}" "$place/disk"
    mkfs.ext4 -qF -m 0 -E lazy_itable_init=1,lazy_journal_init=1 "$place/disk"
  fi
  # Nothing is flushed by the clock, and ext4 does not make up for a missing fsync before a rename.
  mount -o loop,commit=3600,noauto_da_alloc,noinit_itable "$place/disk" "$mounted"
  mkdir -p "$mounted"/{changes,work} "$place/root"
  if [ ! -e "$place/network" ]; then
    touch "$place/network"
    unshare --net="$place/network" ip link set lo up
    ip link add "to-${host##*.}" type veth peer name eth0 netns "$place/network"
    ip link set "to-${host##*.}" master bridge up
    nsenter --net="$place/network" sh -euc "ip address add $host/24 dev eth0; ip link set eth0 up"
  fi
  (
    echo $BASHPID >"$CGROUP/$host/cgroup.procs"
    exec setsid nsenter --net="$place/network" \
      unshare --mount --pid --uts --ipc --cgroup --fork --propagation private "$0" inside "$host"
  ) </dev/null >>"$place/console.log" 2>&1 &
  echo $! >"$place/pid"
  for _ in $(seq 600); do
    if [ "$(cat "/proc/$(pid)/comm")" = systemd ] && on systemctl is-active --quiet basic.target dbus; then return; fi 2>/dev/null
    sleep 0.1
  done
  cat "$place/console.log" >&2
  exit 1
}

# The machine may read the kernel's settings, but can change neither them nor the clock.
inside() {
  # Without xino, a folder gets a new inode number when it leaves the kernel's cache, and tar fails.
  mount -t overlay overlay "$place/root" -o "xino=on,lowerdir=$SYSTEM_ROOT,upperdir=$mounted/changes,workdir=$mounted/work"
  cd "$place/root"
  if [ -n "$NODE_PREFIX" ]; then
    for part in bin lib; do mount --bind -o ro,X-mount.mkdir "$NODE_PREFIX/$part" "opt/node/$part"; done
    for program in node npm; do ln -sf "/opt/node/bin/$program" usr/bin; done
  fi
  [ ! -d "$FOLDER/mnt" ] || mount --rbind -o ro "$FOLDER/mnt" mnt
  mount -t proc proc proc
  for part in proc/{sys,sysrq-trigger,irq,bus}; do [ ! -e "$part" ] || mount --bind -o ro "$part" "$part"; done
  mount -t sysfs -o ro sysfs sys
  mount -t cgroup2 cgroup2 sys/fs/cgroup
  for part in dev run; do mount -t tmpfs -o mode=755 tmpfs "$part"; done
  cp -a /dev/{null,zero,full,random,urandom,tty} dev
  cp -a /dev/null dev/console
  mkdir -p dev/{pts,shm} old-root
  mount -t devpts -o newinstance,ptmxmode=666,gid=5 devpts dev/pts
  ln -s pts/ptmx dev/ptmx
  ln -s /proc/self/fd dev/fd
  pivot_root . old-root
  cd /
  umount --lazy /old-root
  mount --make-rshared /
  exec setpriv --bounding-set -sys_module,-sys_time,-sys_rawio,-syslog,-sys_boot,-wake_alarm,-mac_admin,-mac_override,-audit_control,-audit_read \
    env -i container=other /lib/systemd/systemd
}

commit() {
  rm -f "$mounted/commit"
  dd if=/dev/zero of="$mounted/commit" count=1 conv=fsync status=none
}

# The ioctl is EXT4_IOC_SHUTDOWN, with the flag that flushes nothing.
cut() {
  perl -e 'open(DISK, "<", $ARGV[0]) && ioctl(DISK, 0x8004587D, $flag = pack("I", 2)) or die $!' "$mounted"
  kill -KILL "$(pid)"
  while kill -0 "$(cat "$place/pid")" 2>/dev/null; do sleep 0.05; done
  umount "$mounted"
  while [ -n "$(losetup --associated "$place/disk")" ]; do sleep 0.05; done
  find "$CGROUP/$host" -depth -type d -delete
}

"$verb" "$@"
