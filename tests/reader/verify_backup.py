#!/usr/bin/env python3
"""Verifies a backup, and those that it continues, without any code of the server: verify_backup.py DIRECTORY [PUBLIC KEY]

Needs to know nothing but what docs/reference/backup-format.md says, and must stay so: whoever changes it to follow the server changes the document first.
Python 3.9 or newer and its standard library; for zstd the module compression.zstd or zstandard, or else the program zstd; for signatures the program openssl.
Exit code 0 when the backup is whole, else 1 and what differs, one finding a line; 2 when it cannot be judged here.
"""
from __future__ import annotations

import decimal
import hashlib
import json
import os
import re
import shutil
import struct
import subprocess
import sys
from typing import Any, BinaryIO, Callable, Iterator, Optional, Tuple

Manifest = dict[str, Any]
Chain = list[Tuple[str, Manifest]]  # directories and their manifests
Sums = dict[int, list[int]]  # of each space: rows, and the sum of their fingerprints
Scalar = Tuple[Any, Any]  # kind, value
Request = Tuple[Optional[int], int, int, bytes]  # kind, LSN, space, row

KNOWN_FORMAT = 3
NAME = r"\d{8}T\d{6}"
PLAIN, PACKED, END = b"\xd5\xba\x0b\xab", b"\xd5\xba\x0b\xba", b"\xd5\x10\xad\xed"
FIXHEADER = 19
REQUEST_TYPE, LSN, SPACE_ID, KEY, TUPLE = 0x00, 0x03, 0x10, 0x20, 0x21
INSERT, REPLACE, DELETE, NOP = 2, 3, 5, 12
SPACES = 280  # _space: [id, owner, name, ...]
INDEXES = 288  # _index: [space, id, name, type, options, parts]
TRUNCATIONS = 330  # _truncate: [space, count]
IDENTITY = {272, 320}  # _schema, _cluster: who somebody is


class Damage(Exception):
    """Bytes that are not as the format says."""


class Missing(Exception):
    """Something that this machine lacks."""


# --- MessagePack: where values end, and the few that matter

FIXED = {0xC0: 0, 0xC2: 0, 0xC3: 0, 0xCA: 4, 0xCB: 8, 0xCC: 1, 0xCD: 2, 0xCE: 4, 0xCF: 8, 0xD0: 1, 0xD1: 2, 0xD2: 4, 0xD3: 8,
         0xD4: 2, 0xD5: 3, 0xD6: 5, 0xD7: 9, 0xD8: 17}
SIZED = {0xC4: (1, 0), 0xC5: (2, 0), 0xC6: (4, 0), 0xC7: (1, 1), 0xC8: (2, 1), 0xC9: (4, 1), 0xD9: (1, 0), 0xDA: (2, 0), 0xDB: (4, 0)}
COUNTED = {0xDC: (2, 1), 0xDD: (4, 1), 0xDE: (2, 2), 0xDF: (4, 2)}


def number(data: bytes, at: int, width: int) -> int:
    if at + width > len(data):
        raise Damage("a value goes on behind the end of its block")
    return int.from_bytes(data[at:at + width], "big")


def skip(data: bytes, at: int) -> int:
    """Gives the position behind the value that begins at `at`."""
    values = 1
    while values > 0:
        head = number(data, at, 1)
        at += 1
        values -= 1
        if head < 0x80 or head >= 0xE0:
            continue
        if head < 0x90:
            values += 2 * (head & 15)
        elif head < 0xA0:
            values += head & 15
        elif head < 0xC0:
            at += head & 31
        elif head in FIXED:
            at += FIXED[head]
        elif head in SIZED:
            width, more = SIZED[head]
            at += width + more + number(data, at, width)
        elif head in COUNTED:
            width, each = COUNTED[head]
            values += each * number(data, at, width)
            at += width
        else:
            raise Damage("0xc1 is no MessagePack")
    if at > len(data):
        raise Damage("a value goes on behind the end of its block")
    return at


def unsigned(data: bytes, at: int) -> tuple[int, int]:
    """Gives an unsigned number and the position behind it."""
    head = number(data, at, 1)
    if head < 0x80:
        return head, at + 1
    if not 0xCC <= head <= 0xCF:
        raise Damage(f"an unsigned number is expected, and there is 0x{head:02x}")
    width = FIXED[head]
    return number(data, at + 1, width), at + 1 + width


def elements(data: bytes, at: int, small: int, wide: tuple[int, int], each: int) -> tuple[int, int]:
    """Gives how many values an array (or map, with two values each) has, and where the first begins."""
    head = number(data, at, 1)
    if head & 0xF0 == small:
        return each * (head & 15), at + 1
    if head not in wide:
        raise Damage(f"{'a map' if each == 2 else 'an array'} is expected, and there is 0x{head:02x}")
    width = COUNTED[head][0]
    return each * number(data, at + 1, width), at + 1 + width


def members(data: bytes, at: int) -> tuple[dict[int, int], int]:
    """Gives a map with numbers as keys as {key: position of its value}, and the position behind it."""
    values, at = elements(data, at, 0x80, (0xDE, 0xDF), 2)
    found = {}
    for _ in range(values // 2):
        key, at = unsigned(data, at)
        found[key] = at
        at = skip(data, at)
    return found, at


def space_name(row: bytes) -> tuple[int, str]:
    """Gives id and name of the space that a row of _space describes."""
    values, at = elements(row, 0, 0x90, (0xDC, 0xDD), 1)
    if values < 3:
        raise Damage("a row of _space has no name")
    space, at = unsigned(row, at)
    at = skip(row, at)
    end = skip(row, at)
    head = row[at]
    return space, row[at + 1 + (SIZED[head][0] if head in SIZED else 0):end].decode("utf-8")


# --- blocks

def crc_table() -> list[int]:
    table = []
    for value in range(256):
        for _ in range(8):
            value = value >> 1 ^ (0x82F63B78 if value & 1 else 0)
        table.append(value)
    return table


CRC_TABLE = crc_table()


def crc32c(data: bytes) -> int:
    """CRC-32C that begins with 0 and is not inverted at the end."""
    crc = 0
    for byte in data:
        crc = crc >> 8 ^ CRC_TABLE[(crc ^ byte) & 255]
    return crc


def unpacker() -> Callable[[bytes], bytes]:
    """Gives a function that unpacks zstd frames, by whatever is installed."""
    new_frame: Callable[[], Any]
    try:
        from compression import zstd
        new_frame, error = zstd.ZstdDecompressor, zstd.ZstdError
    except ImportError:
        try:
            import zstandard
        except ImportError:
            return unpack_by_program
        new_frame, error = zstandard.ZstdDecompressor().decompressobj, zstandard.ZstdError

    def unpack(data: bytes) -> bytes:
        rows = b""
        while data:
            frame = new_frame()
            try:
                rows += frame.decompress(data)
            except error as problem:
                raise Damage(f"zstd: {problem}") from problem
            if not frame.eof:
                raise Damage("a zstd frame ends early")
            data = frame.unused_data
        return rows

    return unpack


def unpack_by_program(data: bytes) -> bytes:
    program = shutil.which("zstd")
    if program is None:
        raise Missing("the snapshot is compressed: install the program zstd or the Python module zstandard, or use Python 3.14")
    done = subprocess.run([program, "-dcq"], input=data, capture_output=True, check=False)
    if done.returncode != 0:
        raise Damage(f"zstd: {done.stderr.decode(errors='replace').strip()}")
    return done.stdout


def fixheader(data: bytes) -> tuple[int, int]:
    """Gives length and checksum of the payload behind a block's first 19 bytes."""
    length, at = unsigned(data, 4)
    _, at = unsigned(data, at)
    checksum, at = unsigned(data, at)
    if at < FIXHEADER:
        at = skip(data, at)
    if at != FIXHEADER:
        raise Damage("the fixheader does not end where it has to")
    return length, checksum


def blocks(file: BinaryIO, unpack: Callable[[bytes], bytes]) -> Iterator[bytes]:
    """Gives the rows' bytes of each block, up to the marker at the file's end."""
    while True:
        start = file.tell()
        try:
            magic = file.read(4)
            if magic == END:
                if file.read(1):
                    raise Damage("there is more behind the end marker")
                return
            if magic not in (PLAIN, PACKED):
                raise Damage("neither a block nor the end marker")
            length, checksum = fixheader(magic + file.read(FIXHEADER - 4))
            payload = file.read(length)
            if len(payload) != length:
                raise Damage(f"{length} bytes are announced, and {len(payload)} are there")
            if crc32c(payload) != checksum:
                raise Damage("the checksum is wrong")
            yield unpack(payload) if magic == PACKED else payload
        except Damage as damage:
            raise Damage(f"block at byte {start}: {damage}") from damage


def header(file: BinaryIO, name: str, kind: str) -> None:
    """Reads the text before the blocks."""
    lines = []
    while True:
        line = file.readline(65536)
        if not line.endswith(b"\n"):
            raise Damage("the header has no end")
        if line == b"\n":
            break
        lines.append(line.decode("utf-8", "replace").rstrip("\n"))
    if lines[:2] != [kind, "0.13"]:
        raise Damage(f"it does not begin as a {kind} file of a known version")
    clock = next((line for line in lines if line.startswith("VClock:")), "")
    if sum(int(lsn) for lsn in re.findall(r":\s*(\d+)", clock[len("VClock:"):])) != int(name.split("_")[-1].split(".")[0]):
        raise Damage(f"its name is not the position in its header ({clock})")


def requests(path: str, kind: str) -> Iterator[Request]:
    """Gives the rows of a file: kind of request, LSN, space, and the row, or its primary key when it is deleted."""
    unpack = unpacker()
    with open(path, "rb") as file:
        header(file, os.path.basename(path), kind)
        for data in blocks(file, unpack):
            at = 0
            while at < len(data):
                head, at = members(data, at)
                request = unsigned(data, head[REQUEST_TYPE])[0] if REQUEST_TYPE in head else None
                lsn = unsigned(data, head[LSN])[0] if LSN in head else 0
                if request == NOP:
                    yield request, lsn, 0, b""
                    continue
                body, at = members(data, at)
                what = KEY if request == DELETE else TUPLE
                if request not in (INSERT, REPLACE, DELETE) or SPACE_ID not in body or what not in body:
                    raise Damage(f"a row asks for {request}, which is unknown or incomplete")
                yield request, lsn, unsigned(data, body[SPACE_ID])[0], data[body[what]:skip(data, body[what])]


# --- rows by their primary keys, for logs

def scalar(data: bytes, at: int) -> Scalar:
    """Gives a value such that equal keys are equal here."""
    head, end = number(data, at, 1), skip(data, at)
    raw = data[at:end]
    if head < 0x80 or 0xCC <= head <= 0xCF:
        return "number", unsigned(data, at)[0]
    if head >= 0xE0 or 0xD0 <= head <= 0xD3:
        return "number", int.from_bytes(raw[1:] if head < 0xE0 else raw, "big", signed=True)
    if head in (0xCA, 0xCB):
        return "number", struct.unpack(">f" if head == 0xCA else ">d", raw[1:])[0]
    if head in (0xC0, 0xC2, 0xC3):
        return "constant", head
    if 0xA0 <= head < 0xC0 or head in (0xD9, 0xDA, 0xDB):
        return "text", raw[1 + (SIZED[head][0] if head in SIZED else 0):]
    if head in (0xC7, 0xD4, 0xD5, 0xD6, 0xD7, 0xD8):
        kind, content = (raw[2], raw[3:]) if head == 0xC7 else (raw[1], raw[2:])
        return ("number", exact(content)) if kind == 1 else (kind, content)
    return "bytes", raw


def exact(content: bytes) -> decimal.Decimal:
    """A decimal: its scale, then digits of four bits, and the sign behind them."""
    scale, at = scalar(content, 0)[1], skip(content, 0)
    digits = content[at:].hex()
    return decimal.Decimal(int(digits[:-1])).scaleb(-scale, EXACT) * (-1 if digits[-1] in "bd" else 1)


EXACT = decimal.Context(prec=100)


def values(data: bytes) -> Iterator[int]:
    """Gives the positions of an array's values."""
    count, at = elements(data, 0, 0x90, (0xDC, 0xDD), 1)
    for _ in range(count):
        yield at
        at = skip(data, at)


def key_parts(row: bytes) -> list[int]:
    """Gives the fields that a row of _index lists."""
    at = list(values(row))[5]
    count, at = elements(row, at, 0x90, (0xDC, 0xDD), 1)
    fields = []
    for _ in range(count):
        end = skip(row, at)
        if row[at] & 0xF0 == 0x80:
            pairs, place = elements(row, at, 0x80, (0xDE, 0xDF), 2)
            part = {}
            for _ in range(pairs // 2):
                name, place = scalar(row, place)[1], skip(row, place)
                part[name], place = scalar(row, place)[1], skip(row, place)
            if part.get(b"collation", 0xC0) not in (0, 0xC0):
                raise Missing("a primary key is in a collation, which Python does not know")
            fields.append(part[b"field"])
        else:
            fields.append(scalar(row, elements(row, at, 0x90, (0xDC, 0xDD), 1)[1])[1])
        at = end
    return fields


class Tables:
    """Rows of all spaces, as a chain of backups leads to them."""

    def __init__(self, snapshot: str) -> None:
        self.keys: dict[int, list[int]] = {}
        self.rows: dict[int, dict[tuple[Scalar, ...], bytes]] = {}
        loaded: dict[int, list[bytes]] = {}
        for _, _, space, row in requests(snapshot, "SNAP"):
            loaded.setdefault(space, []).append(row)
        for row in loaded.get(INDEXES, []):
            self.define(row)
        for space, rows in loaded.items():
            self.rows[space] = {self.key(space, row): row for row in rows}

    def define(self, row: bytes) -> None:
        """Takes a row of _index; rows that are there get their new keys."""
        space, index = [scalar(row, at)[1] for at in list(values(row))[:2]]
        if index == 0:
            self.keys[space] = key_parts(row)
            self.rows[space] = {self.key(space, old): old for old in self.rows.get(space, {}).values()}

    def key(self, space: int, row: bytes) -> tuple[Scalar, ...]:
        places = list(values(row))
        return tuple(scalar(row, places[field]) for field in self.keys[space])

    def apply(self, request: int | None, space: int, row: bytes) -> None:
        if request == NOP or space in IDENTITY:
            return
        if request == DELETE:
            key = tuple(scalar(row, at) for at in values(row))
            self.rows.get(space, {}).pop(key, None)
            if space == INDEXES and key[1] == ("number", 0):
                self.rows.pop(key[0][1], None)
            return
        self.rows.setdefault(space, {})[self.key(space, row)] = row
        if space == INDEXES:
            self.define(row)
        elif space == TRUNCATIONS:
            self.rows.pop(scalar(row, next(values(row)))[1], None)

    def census(self) -> tuple[Sums, dict[int, str]]:
        tables = {space: [len(rows), sum(fingerprint(row) for row in rows.values()) % (1 << 128)] for space, rows in self.rows.items() if rows and space not in IDENTITY}
        return tables, dict(space_name(row) for row in self.rows[SPACES].values())


# --- the backup

def fingerprint(row: bytes) -> int:
    return int.from_bytes(hashlib.sha256(row).digest()[:16], "little")


def census(path: str) -> tuple[Sums, dict[int, str]]:
    """Counts and sums the rows of a snapshot: {id of the space: [rows, sum]}, and the spaces' names."""
    tables: Sums = {}
    names: dict[int, str] = {}
    for request, _, space, row in requests(path, "SNAP"):
        if request != INSERT:
            raise Damage("a row is not an INSERT into a space")
        table = tables.setdefault(space, [0, 0])
        table[0] += 1
        table[1] = (table[1] + fingerprint(row)) % (1 << 128)
        if space == SPACES:
            described, name = space_name(row)
            names[described] = name
    return tables, names


def file_names(manifest: Manifest, part: str | None, ending: str) -> list[str]:
    """Gives the files of a part, which is named by its UUID, or of the home."""
    names = (entry["name"] for entry in manifest["files"] if entry["name"].endswith(ending))
    return sorted(name for name in names if (name.split("_")[0] if "_" in name else None) == part)


def lsn_of(manifest: Manifest, part: str | None) -> int:
    for entry in [manifest] if part is None else [entry for entry in manifest.get("parts") or [] if entry["uuid"] == part]:
        return int(entry["lsn"])
    raise Damage(f"{manifest['name']} has no part {part}")


def replay(chain: Chain, part: str | None) -> tuple[Sums, dict[int, str]]:
    """As census, for the rows that the home or a part has in the last backup of a chain."""
    full = [i for i, (_, manifest) in enumerate(chain) if file_names(manifest, part, ".snap")]
    if not full:
        raise Damage(f"no backup of the chain has a snapshot of part {part}")
    directory, manifest = chain[full[-1]]
    snapshot, reached = os.path.join(directory, file_names(manifest, part, ".snap")[0]), lsn_of(manifest, part)
    if full[-1] == len(chain) - 1:
        return census(snapshot)
    tables = Tables(snapshot)
    for directory, manifest in chain[full[-1] + 1:]:
        for name in file_names(manifest, part, ".xlog"):
            for request, lsn, space, row in requests(os.path.join(directory, name), "XLOG"):
                if lsn != reached + 1:
                    raise Damage(f"{name}: LSN {lsn} does not follow {reached}")
                tables.apply(request, space, row)
                reached = lsn
        if reached != lsn_of(manifest, part):
            raise Damage(f"its logs end at LSN {reached} instead of {lsn_of(manifest, part)}")
    return tables.census()


def check_rows(chain: Chain) -> Iterator[str]:
    """Compares each part with its own list of tables, and the rows of all with the manifest."""
    directory, manifest = chain[-1]
    tables, names = replay(chain, None)
    for part in manifest.get("parts") or []:
        found = {space: sums for space, sums in replay(chain, part["uuid"])[0].items() if space in part["table_ids"]}
        with open(os.path.join(directory, f"{part['uuid']}_tables.json"), "rb") as file:
            listed = json.load(file)
        for finding in check_tables(listed, found, {table["id"]: table["name"] for table in listed}):
            yield f"part of {part['replicaset']}: {finding}"
        for space, (rows, total) in found.items():
            before = tables.get(space, [0, 0])
            tables[space] = [before[0] + rows, (before[1] + total) % (1 << 128)]
    yield from check_tables(manifest["tables"], tables, names)


def check_signature(path: str, key: str) -> None:
    program = shutil.which("openssl")
    if program is None:
        raise Missing("signatures are checked by the program openssl: install it")
    done = subprocess.run([program, "dgst", "-sha256", "-verify", key, "-signature", path + ".sig", path], capture_output=True, check=False)
    if done.returncode != 0:
        raise Damage(f"it is not signed by {key}: {(done.stdout + done.stderr).decode(errors='replace').strip()}")


def read_manifest(path: str, key: str | None) -> Manifest:
    if key is not None:
        check_signature(path, key)
    with open(path, "rb") as file:
        data = file.read()
    lines = data.splitlines(keepends=True)
    found = hashlib.sha256(b"".join(lines[:-2])).hexdigest()
    if lines[-2:] != [f'  "manifest_sha256": "{found}"\n'.encode(), b"}\n"]:
        raise Damage(f"its last lines do not hold its own SHA-256, {found}")
    manifest: Manifest = json.loads(data)
    if not 1 <= manifest["format"] <= KNOWN_FORMAT:
        raise Damage(f"format {manifest['format']} is not known here, only up to {KNOWN_FORMAT}")
    return manifest


def snapshots(manifest: Manifest) -> list[str]:
    return file_names(manifest, None, ".snap")


def read_chain(directory: str, key: str | None) -> Chain:
    """Gives (directory, manifest) of a full backup, of those that continue it, and at last of the one that is asked for."""
    chain = [(directory, read_manifest(os.path.join(directory, "manifest.json"), key))]
    while parent := chain[0][1].get("parent"):
        child = chain[0][1]
        if not re.fullmatch(NAME, parent["name"]) or parent["name"] >= child["name"]:
            raise Damage(f"{parent['name']} cannot be the backup before {child['name']}")
        beside = os.path.join(os.path.dirname(os.path.abspath(directory)), parent["name"])
        manifest = read_manifest(os.path.join(beside, "manifest.json"), key)
        if manifest["manifest_sha256"] != parent["manifest_sha256"] or manifest["cluster_uuid"] != child["cluster_uuid"]:
            raise Damage(f"{parent['name']} is not the backup that {child['name']} continues")
        chain.insert(0, (beside, manifest))
    return chain


def check_file(directory: str, entry: dict[str, Any]) -> Iterator[str]:
    path = os.path.join(directory, entry["name"])
    if not os.path.isfile(path):
        yield "it is missing"
        return
    digest, length = hashlib.sha256(), 0
    with open(path, "rb") as file:
        while piece := file.read(1 << 20):
            digest.update(piece)
            length += len(piece)
    if length != entry["length"]:
        yield f"{length} bytes instead of {entry['length']}"
    if digest.hexdigest() != entry["sha256"]:
        yield f"SHA-256 {digest.hexdigest()} instead of {entry['sha256']}"


def check_tables(wanted: list[dict[str, Any]], tables: Sums, names: dict[int, str]) -> Iterator[str]:
    found = {space: (names.get(space), rows, f"{total:032x}") for space, (rows, total) in tables.items()}
    told = {table["id"]: (table["name"], table["rows"], table["fingerprint"]) for table in wanted}
    for space in sorted(found.keys() | told.keys()):
        if found.get(space) != told.get(space):
            yield f"table {space}: {describe(found.get(space))}, and the manifest says {describe(told.get(space))}"


def describe(table: tuple[str | None, int, str] | None) -> str:
    return "no rows" if table is None else f"{table[0]} with {table[1]} rows, fingerprint {table[2]}"


def check_files(directory: str, manifest: Manifest) -> Iterator[str]:
    names = {entry["name"] for entry in manifest["files"]}
    for name in sorted(set(os.listdir(directory)) - names):
        if name.endswith((".snap", ".xlog")):  # what else is there means nothing
            yield f"{name}: it is not part of the backup"
    for entry in manifest["files"]:
        for finding in check_file(directory, entry):
            yield f"{entry['name']}: {finding}"


def check(directory: str, key: str | None = None) -> Iterator[str]:
    """Gives all that is wrong, each with its file."""
    try:
        chain = read_chain(directory, key)
    except (OSError, Damage, ValueError) as damage:
        yield f"manifest.json: {damage}"
        return
    own, whole = os.path.basename(os.path.abspath(directory)), True
    if re.fullmatch(NAME, own) and own != chain[-1][1]["name"]:
        yield f"manifest.json: it is that of backup {chain[-1][1]['name']}"
    for place, manifest in chain:
        for finding in check_files(place, manifest):
            whole = False
            yield finding if place == directory else f"{manifest['name']}/{finding}"
    manifest = chain[-1][1]
    if any(link.get("encryption") for _, link in chain):
        return  # the standard library has no AES: every byte is as it was written, and that is all that can be told
    if len(snapshots(chain[0][1])) != 1:
        yield f"manifest.json: {len(snapshots(chain[0][1]))} snapshots instead of one"
        return
    is_one_file = len(chain) == 1 and not manifest.get("parts")
    if not is_one_file and not whole:
        return
    name = snapshots(manifest)[0] if is_one_file else "manifest.json"
    try:
        for finding in check_rows(chain):
            yield f"{name}: {finding}"
    except (OSError, Damage, ValueError) as damage:
        yield f"{name}: {damage}"


def main(arguments: list[str]) -> int:
    if len(arguments) not in (1, 2):
        print((__doc__ or "").splitlines()[0], file=sys.stderr)
        return 2
    try:
        findings = list(check(*arguments))
    except Missing as missing:
        print(missing, file=sys.stderr)
        return 2
    print("\n".join(findings) if findings else f"{arguments[0]} is whole")
    if not findings and (missing_replicasets := read_manifest(os.path.join(arguments[0], "manifest.json"), None).get("missing_replicasets")):
        print(f"it is partial: it lacks the rows of {', '.join(missing_replicasets)}")
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
