#!/usr/bin/env python3
"""Verifies an archive of the log without any code of the server: verify_archive.py ARCHIVE_DIR [PUBLIC KEY]

Knows what docs/reference/backup-format.md says, as verify_backup.py does, whose parts it uses. Of encrypted logs it checks sums, signatures, places and positions: the standard library has no AES.
Exit code 0 when all is whole, else 1 and what is wrong, one finding a line; 2 when it cannot be judged here.
"""
from __future__ import annotations

import hashlib
import io
import json
import os
import shutil
import subprocess
import sys
import tempfile
from typing import Iterator, Tuple

from verify_backup import Damage, LSN, Missing, NOP, REQUEST_TYPE, SPACE_ID, TUPLE, blocks, header, members, scalar, unpacker, unsigned, values

MAGIC, HEAD, SUM = b"\x01PICOLOG", 28, 32
SCHEMA, REPLICASETS = 272, ".replicasets"

Mark = Tuple[int, list[Tuple[str, str, int]]]  # the home's LSN; name, UUID and LSN of each other replicaset


def signed(digest: bytes, signature: bytes, key: str) -> bool:
    program = shutil.which("openssl")
    if program is None:
        raise Missing("signatures are checked by the program openssl: install it")
    with tempfile.TemporaryDirectory() as place:
        names = [os.path.join(place, name) for name in ("digest", "signature")]
        for name, data in zip(names, (digest, signature)):
            with open(name, "wb") as file:
                file.write(data)
        return subprocess.run([program, "pkeyutl", "-verify", "-pubin", "-inkey", key, "-in", names[0], "-sigfile", names[1]], capture_output=True, check=False).returncode == 0


def frames(data: bytes, at: int, before: bytes, is_newest: bool) -> Iterator[tuple[int, bytes, bytes, bytes]]:
    """Gives (LSN, content, sum, signature) of each frame. Only the newest log of a run may end with a torn one."""
    while at < len(data):
        length = int.from_bytes(data[at + 8:at + 12], "big")
        behind = at + HEAD + length
        end = behind + SUM + 1 + (data[behind + SUM] if behind + SUM < len(data) else 0)
        if data[at:at + 8] != MAGIC or end > len(data) or hashlib.sha256(before + data[at:behind]).digest() != data[behind:behind + SUM]:
            if is_newest and MAGIC not in data[at + 1:]:
                return
            raise Damage(f"the frame at byte {at} was changed, or belongs elsewhere")
        before = data[behind:end]
        yield int.from_bytes(data[at + 12:at + 20], "big"), data[at + HEAD:behind], before[:SUM], before[SUM + 1:]
        at = end


def fields(data: bytes, at: int) -> list[int]:
    """Gives the positions of the values of the array that begins at `at`."""
    return [at + place for place in values(data[at:])]


def read_mark(data: bytes, at: int) -> Mark | None:
    """Gives the mark that a row of _schema is."""
    row = fields(data, at)
    if scalar(data, row[0]) != ("text", b"pico:mark"):
        return None
    parts = [fields(data, part) for part in fields(data, row[3])]
    return scalar(data, fields(data, row[2])[2])[1], [
        (scalar(data, name)[1].decode(), scalar(data, uuid)[1].decode(), scalar(data, fields(data, place)[2])[1]) for name, uuid, place in parts]


def lsns(content: bytes, is_newest: bool, marks: list[Mark]) -> Iterator[int]:
    """Gives the LSNs of all rows in a log's blocks, and collects the marks among them."""
    file, unpack = io.BytesIO(content), unpacker()
    try:
        for data in blocks(file, unpack):
            at = 0
            while at < len(data):
                head, at = members(data, at)
                yield unsigned(data, head[LSN])[0]
                if REQUEST_TYPE in head and unsigned(data, head[REQUEST_TYPE])[0] == NOP:
                    continue
                body, at = members(data, at)
                if TUPLE in body and unsigned(data, body[SPACE_ID])[0] == SCHEMA and (mark := read_mark(data, body[TUPLE])):
                    marks.append(mark)
    except Damage:
        if not is_newest:
            raise


def check_log(path: str, place: str, is_newest: bool, key: str | None, marks: list[Mark]) -> tuple[int, int]:
    """Gives the LSN behind which the log begins, and its last."""
    with open(path, "rb") as file:
        header(file, os.path.basename(path), "XLOG")
        at = file.tell()
        file.seek(0)
        data = file.read()
    first = last = int(os.path.basename(path).split(".")[0])
    content = data[at:]
    if b"\nFrames: 1\n" in data[:at]:
        found = list(frames(data, at, hashlib.sha256(f"{place}\n".encode() + data[:at]).digest(), is_newest))
        if not found:
            raise Damage("it has no whole frame")
        if key is not None and not signed(found[-1][2], found[-1][3], key):
            raise Damage(f"it is not signed by {key}")
        if json.loads(found[0][1]) is not None:
            return first, found[-1][0]
        content = b"".join(frame[1] for frame in found[1:])
    elif key is not None:
        raise Damage("it is not signed")
    for lsn in lsns(content, is_newest, marks):
        if lsn != last + 1:
            raise Damage(f"LSN {lsn} does not follow {last}")
        last = lsn
    return first, last


def check_runs(root: str, folder: str, key: str | None, marks: list[Mark], ends: dict[str, int]) -> Iterator[tuple[bool, str]]:
    """Gives (is it wrong, what is told) for each run of one replicaset. Notes its last LSN in `ends`, under the folder's name."""
    owner = os.path.basename(folder)
    for run in sorted(os.listdir(os.path.join(root, folder))):
        names = sorted(name for name in os.listdir(os.path.join(root, folder, run)) if name.endswith(".xlog"))
        start = end = None
        for name in names:
            try:
                first, last = check_log(os.path.join(root, folder, run, name), f"{owner}/{run}/{name}", name == names[-1], key, marks)
                if end is not None and first != end:
                    raise Damage(f"it begins behind LSN {first}, and the one before it ends at {end}")
                start, end = first if start is None else start, last
            except (Damage, ValueError) as damage:
                yield True, f"{folder}/{run}/{name}: {damage}"
        ends[owner] = max(ends.get(owner, 0), end or 0)
        yield False, f"{folder}/{run}: LSN {(start or 0) + 1} to {end}"


def check_marks(cluster: str, marks: list[Mark], ends: dict[str, int]) -> Iterator[tuple[bool, str]]:
    for name in sorted({name for _, parts in marks for name, uuid, _ in parts if uuid not in ends}):
        yield True, f"{cluster}: marks name it, but here is no archive of replicaset {name}"
    reached = [home for home, parts in marks if all(ends.get(uuid, -1) >= lsn for _, uuid, lsn in parts)]
    if reached:
        yield False, f"{cluster}: {len(marks)} marks, the last one that all archives reach is at LSN {max(reached)}"


def check(root: str, key: str | None = None) -> Iterator[tuple[bool, str]]:
    """Gives (is it wrong, what is told) for each run, and for the marks of each cluster."""
    for cluster in sorted({name.split(".")[0] for name in os.listdir(root)}):
        others = os.path.join(root, cluster + REPLICASETS)
        folders = [cluster] if os.path.isdir(os.path.join(root, cluster)) else []
        folders += [f"{cluster}{REPLICASETS}/{uuid}" for uuid in (sorted(os.listdir(others)) if os.path.isdir(others) else [])]
        marks: list[Mark] = []
        ends: dict[str, int] = {}
        for folder in folders:
            yield from check_runs(root, folder, key, marks, ends)
        yield from check_marks(cluster, marks, ends)


def main(arguments: list[str]) -> int:
    if len(arguments) not in (1, 2):
        print((__doc__ or "").splitlines()[0], file=sys.stderr)
        return 2
    try:
        told = list(check(*arguments))
    except Missing as missing:
        print(missing, file=sys.stderr)
        return 2
    findings = [text for is_wrong, text in told if is_wrong]
    print("\n".join(findings or [text for _, text in told]))
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
