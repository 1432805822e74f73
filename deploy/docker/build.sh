#!/bin/bash
# Builds dlogd and dlog and puts them with all that they need at run time into a folder.
#
#   deploy/docker/build.sh FOLDER [BUILD]      BUILD has them already
set -euo pipefail

image=$1 build=${2-}
# shellcheck source=deploy/docker/program.sh
. "$(dirname "$0")/program.sh"
if [ -z "$build" ]; then
    build=$(mktemp -d)
    trap 'rm -rf "$build"' EXIT
    meson setup "$build" --buildtype=release --prefix=/usr >/dev/null
    ninja -C "$build" dlogd dlog
fi

mkdir -p "$image"/{usr/bin,etc,data}
for program in dlogd dlog; do
    program_install "$build/$program" "$image"
    strip "$image/usr/bin/$program"
done
echo 'dlog:x:65532:65532::/data:/none' >"$image/etc/passwd"
echo 'hosts: files dns' >"$image/etc/nsswitch.conf"
chown 65532:65532 "$image/data"
