#!/bin/sh
# The first process of the Linux that machine.py starts. The kernel's command line has
#   WORK     the folder of the host with the disk and the settings
#   KIND     the disk's file system     LOOP     the module for loop devices     PROGRAM  dlogd
#   ADDRESS  of this machine, with the length of its network's prefix
export PATH=/usr/sbin:/usr/bin:/sbin:/bin
fail() {
    echo "machine failed: $1"
    sleep infinity
}
mount -t proc proc /proc
mount -t sysfs sys /sys
mount -t tmpfs tmp /run
ip -batch - <<END
link set lo up
addr add $ADDRESS dev vec0
link set vec0 up
END

# A disk of this kernel's own (ubd) would not pass flushes on to its file; a loop device does.
insmod "$LOOP" || fail "no loop devices"
mkdir /run/host
mount -t hostfs -o "$WORK" none /run/host || fail "no folder of the host"
losetup --direct-io=off /dev/loop0 /run/host/disk || fail "no disk"
mount -t "$KIND" /dev/loop0 /mnt || fail "the file system does not mount"
echo "machine mounted"

# What nobody syncs goes to the disk early, and in any order.
echo 1 >/proc/sys/vm/dirty_writeback_centisecs
echo 0 >/proc/sys/vm/dirty_expire_centisecs
echo 4096 >/proc/sys/vm/dirty_background_bytes
cd /run || fail "no /run"
"$PROGRAM" --set log.dirs=/mnt/data /run/host/dlogd.properties 2>&1
fail "dlogd ended with $?"
