#!/bin/sh
# The exercise's server: three nodes on this computer, until Ctrl-C. They keep their data in lab/.
set -eu
cd "$(dirname "$0")/.."

make --silent venv
if [ ! -e lab/cluster.toml ]; then
    .venv/bin/quorate init lab --lab --nodes 3 --client-port "${FIRST_PORT:-50051}" >/dev/null
elif [ -n "${FIRST_PORT:-}" ] && ! grep -q ":$FIRST_PORT\"" lab/cluster.toml; then
    echo "error: lab/ was made for other ports; to start afresh, delete it: rm -r lab" >&2
    exit 2
fi
exec .venv/bin/quorate up lab
