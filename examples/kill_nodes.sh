#!/usr/bin/env bash
# A whole kill-node test. Exits with 0 only if every node counts each acknowledged ballot once.
set -euo pipefail
PATH=$PATH:$(cd "$(dirname "$0")/.." && pwd)/.venv/bin
unset "${!QUORATE_@}"  # so that no setting leads to another cluster

folder=$(mktemp -d) && cd "$folder"
trap 'quorate down cluster >/dev/null || true; rm -r "$folder"' EXIT
quorate init cluster --client-port "${FIRST_PORT:-8401}" >/dev/null
quorate up cluster --detach
quorate practice begin >/dev/null
vote() { quorate vote practice 1 --as "$@"; }

vote alex
quorate chaos kill-leader    # two nodes are a majority, so voting goes on
vote billie
quorate chaos start

quorate chaos kill n1 n2     # one node alone must acknowledge nothing
status=0; vote charlie --ballot charlie.ballot --timeout 3 || status=$?
[[ $status = [45] ]] || { echo "FAILED: exit status $status without a majority"; exit 1; }
quorate chaos start n1       # the majority is back; the ballot file makes the retry count once
vote charlie --ballot charlie.ballot

quorate chaos kill n1 n3     # now no node runs
quorate chaos start
quorate election close practice --yes
for node in $(grep -oP '^client = "\K[^"]+' cluster/cluster.toml); do
    result=$(quorate --endpoints "$node" --ca cluster/ca.pem election result practice --wait --json)
    grep -qP '"ballots": 3\b' <<<"$result" || { echo "FAILED: $node says $result"; exit 1; }
done
echo "passed: all three nodes count the 3 acknowledged ballots"
