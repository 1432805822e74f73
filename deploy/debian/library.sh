#!/bin/bash
# Builds the Debian packages of libdlog from a whole build: libdlog0, and libdlog-dev with headers, the archive, the files
# for pkg-config and CMake, and manual pages.
#
#   deploy/debian/library.sh BUILD VERSION FOLDER      prints their paths
#
# Needs dpkg-dev: make deps-deb.
set -euo pipefail
umask 022

build=$1 version=$2 folder=$3
here=$(dirname "$0")
root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT
architecture=$(dpkg --print-architecture)

meson install -C "$build" --no-rebuild --quiet --destdir "$root/all"
installed=$root/all$(sed -n 's/^prefix=//p' "$build/dlog.pc")
lib=$(sed -n 's/^libdir=.{prefix}\///p' "$build/dlog.pc")

# take PACKAGE FOLDER FILE...: from where they were installed into usr/FOLDER of the package
take() {
    mkdir -p "$root/$1/usr/$2"
    mv "${@:3}" "$root/$1/usr/$2"
}

# pack PACKAGE SECTION DEPENDS SUMMARY
pack() {
    install -D -m 644 "$here/../../LICENSE" "$root/$1/usr/share/doc/$1/copyright"
    mkdir -p "$root/$1/DEBIAN" "$folder"
    sed -e "s/@PACKAGE@/$1/; s/@SECTION@/$2/; s/@DEPENDS@/$3/; s/@SUMMARY@/$4/; s/@VERSION@/$version/" \
        -e "s/@ARCHITECTURE@/$architecture/; s/@SIZE@/$(du -sk "$root/$1" | cut -f1)/" "$here/library.control.in" >"$root/$1/DEBIAN/control"
    dpkg-deb --build --root-owner-group -Zxz "$root/$1" "$folder" >/dev/null
    echo "$folder/${1}_${version}_$architecture.deb"
}

take libdlog0 "$lib" "$installed/$lib"/libdlog.so.*
strip --strip-unneeded "$root/libdlog0/usr/$lib"/libdlog.so.0.*
echo "libdlog 0 libdlog0 (>= $version)" | install -D -m 644 /dev/stdin "$root/libdlog0/DEBIAN/shlibs"
echo 'activate-noawait ldconfig' >"$root/libdlog0/DEBIAN/triggers"
# dpkg-shlibdeps wants to be where a source package is.
printf 'Source: distributedlog\n\nPackage: libdlog0\nArchitecture: any\n' | install -D /dev/stdin "$root/debian/control"
depends=$(cd "$root" && dpkg-shlibdeps -O "libdlog0/usr/$lib"/libdlog.so.0.* 2>/dev/null | sed 's/^shlibs:Depends=//')
pack libdlog0 libs "$depends" "shared library"

take libdlog-dev "$lib" "$installed/$lib"/{libdlog.so,libdlog.a,pkgconfig,cmake}
take libdlog-dev . "$installed/include"
strip --strip-debug "$root/libdlog-dev/usr/$lib/libdlog.a"
sed -i 's,^prefix=.*,prefix=/usr,' "$root/libdlog-dev/usr/$lib/pkgconfig/dlog.pc"
if [ -d "$installed/share/man/man3" ]; then
    take libdlog-dev share/man "$installed/share/man/man3"
    for page in "$root"/libdlog-dev/usr/share/man/man3/*; do
        if [ -L "$page" ]; then ln -s "$(readlink "$page").gz" "$page.gz" && rm "$page"; else gzip -9n "$page"; fi
    done
fi
pack libdlog-dev libdevel "libdlog0 (= $version), libisal-dev, liblz4-dev, libsnappy-dev, libzstd-dev, zlib1g-dev" "development files"
