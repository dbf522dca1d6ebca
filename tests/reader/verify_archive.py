#!/usr/bin/env python3
"""Verifies an archive of the log without any code of the server: verify_archive.py ARCHIVE_DIR [PUBLIC KEY]

Knows what docs/formats/backup.md says, as verify_backup.py does, whose parts it uses. Of encrypted logs it checks sums, signatures, places and positions: the standard library has no AES.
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
from typing import Iterator

from verify_backup import Damage, LSN, Missing, blocks, header, members, skip, unpacker, unsigned

MAGIC, HEAD, SUM = b"\x01PICOLOG", 28, 32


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


def lsns(content: bytes, is_newest: bool) -> Iterator[int]:
    """Gives the LSNs of all rows in a log's blocks."""
    file, unpack = io.BytesIO(content), unpacker()
    try:
        for data in blocks(file, unpack):
            at = 0
            while at < len(data):
                head, at = members(data, at)
                yield unsigned(data, head[LSN])[0]
                at = skip(data, at) if head.get(0) is None or unsigned(data, head[0])[0] != 12 else at
    except Damage:
        if not is_newest:
            raise


def check_log(path: str, place: str, is_newest: bool, key: str | None) -> tuple[int, int]:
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
    for lsn in lsns(content, is_newest):
        if lsn != last + 1:
            raise Damage(f"LSN {lsn} does not follow {last}")
        last = lsn
    return first, last


def check(root: str, key: str | None = None) -> Iterator[tuple[bool, str]]:
    """Gives (is it wrong, what is told) for each run."""
    for cluster in sorted(os.listdir(root)):
        for run in sorted(os.listdir(os.path.join(root, cluster))):
            names = sorted(name for name in os.listdir(os.path.join(root, cluster, run)) if name.endswith(".xlog"))
            start = end = None
            for name in names:
                place = f"{cluster}/{run}/{name}"
                try:
                    first, last = check_log(os.path.join(root, cluster, run, name), place, name == names[-1], key)
                    if end is not None and first != end:
                        raise Damage(f"it begins behind LSN {first}, and the one before it ends at {end}")
                    start, end = first if start is None else start, last
                except (Damage, ValueError) as damage:
                    yield True, f"{place}: {damage}"
            yield False, f"{cluster}/{run}: LSN {(start or 0) + 1} to {end}"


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
