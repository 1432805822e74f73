#!/usr/bin/env python3
"""Writes the files of the console as a C source, each compressed with gzip.

    tools/assets.py OUTPUT FILE...
"""
import gzip
import sys
from pathlib import Path

BYTES_MAX = 60_000      # of all, compressed
TYPES = {".html": "text/html; charset=utf-8", ".js": "text/javascript; charset=utf-8",
         ".css": "text/css; charset=utf-8", ".svg": "image/svg+xml"}


def main(output: str, *names: str) -> int:
    files = {Path(name): gzip.compress(Path(name).read_bytes(), mtime=0) for name in names}
    total = sum(map(len, files.values()))
    if total > BYTES_MAX:
        sys.exit(f"the files of the console have {total} bytes when compressed, and may have {BYTES_MAX}")
    lines = ['#include "console/assets_priv.h"', ""]
    for number, data in enumerate(files.values()):
        lines.append(f"static const uint8_t FILE_{number}[] = {{{','.join(map(str, data))}}};")
    lines.append("const struct console_asset console_assets[] = {")
    for number, path in enumerate(files):
        lines.append(f'    {{"{path.name}", "{TYPES[path.suffix]}", FILE_{number}, sizeof(FILE_{number})}},')
    lines += ["};", f"const size_t console_asset_count = {len(files)};", ""]
    Path(output).write_text("\n".join(lines))
    return 0


if __name__ == "__main__":
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    sys.exit(main(*sys.argv[1:]))
