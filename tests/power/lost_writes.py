"""lost_writes: what a power cut leaves of the writes that no flush followed.

volatile.c keeps the bytes that each of them replaced. A disk may lose all of them or none, the last ones, whole
writes, pages or sectors here and there; and of a place that was written several times any of the versions may stay.
"""
import os
import random
import struct

HEAD = struct.Struct("=QQ")     # position and size; the replaced bytes follow
PAGE, SECTOR = 4096, 512
WAYS = ["all", "none", "last", "writes", "pages", "pages", "sectors"]

Write = tuple[int, bytes]       # position, and what was there before

def read_undo(path: str) -> list[Write]:
    """The writes since the last flush, in their order."""
    if not os.path.exists(path):
        return []
    with open(path, "rb") as file:
        data = file.read()
    writes, at = [], 0
    while at + HEAD.size <= len(data):
        pos, size = HEAD.unpack_from(data, at)
        at += HEAD.size
        if at + size > len(data):       # killed while it was appended: the write itself had not begun
            break
        writes.append((pos, data[at:at + size]))
        at += size
    return writes

def pieces(writes: list[Write], size: int) -> list[Write]:
    """The first page of the disk stays whole: ext4 does not mount with half of a superblock."""
    return [(pos + at, old[at:at + step]) for pos, old in writes
            for step in [PAGE if pos == 0 else size] for at in range(0, len(old), step)]

def choose(writes: list[Write], way: str, rng: random.Random) -> list[Write]:
    """What to put back, in this order."""
    if way in ("all", "none", "last"):
        first = {"all": 0, "none": len(writes), "last": rng.randrange(len(writes) + 1)}[way]
        return writes[first:][::-1]
    if way != "writes":
        writes = pieces(writes, PAGE if way == "pages" else SECTOR)
    versions: dict[tuple[int, int], list[bytes]] = {}
    for pos, old in writes:
        versions.setdefault((pos, len(old)), []).append(old)
    share = rng.choice([0.1, 0.5, 0.9])
    return [(pos, rng.choice(olds)) for (pos, _), olds in versions.items() if rng.random() < share]

def lose_writes(disk: str, undo: str, rng: random.Random, tears_pages: bool) -> str:
    """Changes the file DISK to what a power cut may have left; returns what was done, for people."""
    writes = read_undo(undo)
    way = rng.choice([way for way in WAYS if tears_pages or way != "sectors"])
    chosen = choose(writes, way, rng)
    with open(disk, "r+b") as file:
        for pos, old in chosen:
            file.seek(pos)
            file.write(old)
    return f"{way}: {len(chosen)} taken back, of {len(writes)} writes"
