# shellcheck shell=bash
# For the scripts that make an image.

# program_install PROGRAM FOLDER: into FOLDER/usr/bin, and the libraries that it needs where it looks for them
program_install() {
    local library
    install -D -t "$2/usr/bin" "$1"
    # "libz.so.1 => /lib/x86_64-linux-gnu/libz.so.1 (0x...)", and the loader without an arrow
    ldd "$1" | awk '$2 == "=>" {print $3} $1 ~ /^\// {print $1}' | while read -r library; do
        [ -e "$2$library" ] || install -D "$(readlink -f "$library")" "$2$library"
    done
}
