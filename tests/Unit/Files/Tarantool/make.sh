#!/usr/bin/env bash
# Makes directories.tar.gz anew: directories that stock Tarantool (Debian's, 2.6) wrote, each with what Tarantool says of it. Needs tarantool.
set -euo pipefail
here="$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)"
work="$(mktemp -d)"
trap 'rm -rf "$work"' EXIT
made="$work/made"
mkdir "$made"
make() { mkdir "$made/$1"; tarantool "$here/make.lua" "$1" "$made/$1"; }

for name in fresh types sql rotation functions synchronous locals schema vinyl; do make "$name"; done
make transactions || [ $? = 137 ] # it kills itself

make master1 & make master2; wait $!

make copied & writer=$!
until [ -e "$made/copied.ready" ]; do sleep 0.05; done
sleep 0.5
cp -r "$made/copied" "$work/copy"
kill -9 "$(pgrep -P "$writer" tarantool || echo "$writer")"; wait "$writer" || true
rm -r "$made/copied"; mv "$work/copy" "$made/copied"

rm -f "$made"/*.log "$made"/*.ready "$made"/*.sock
for directory in "$made"/*/; do
  name="$(basename "$directory")"
  [ "$name" != vinyl ] || continue # we refuse it
  cp -r "$directory" "$work/$name"
  tarantool "$here/dump.lua" "$work/$name" > "$made/$name.txt"
done
tar -C "$made" --sort=name --owner=0 --group=0 -czf "$here/directories.tar.gz" .
