#!/usr/bin/env bash
# A whole election over gRPC, in shell: three voters, and a leader that is killed halfway.
# It needs grpcurl, jq, OpenSSL 3 and `quorate`, which only starts, kills and stops the nodes.
set -euo pipefail
shopt -s inherit_errexit

checkout=$(cd "$(dirname "$0")/.." && pwd)
protos=${PROTOS:-$checkout/proto}
first_port=${FIRST_PORT:-8401}
PATH=$PATH:$checkout/.venv/bin
for program in grpcurl jq openssl quorate; do
    command -v "$program" >/dev/null || { echo "error: this needs $program" >&2; exit 2; }
done

folder=$(mktemp -d)
trap 'quorate down "$folder/cluster" >/dev/null || true; rm -r "$folder"' EXIT
cd "$folder"
quorate init cluster --client-port "$first_port" >/dev/null
quorate up cluster --detach 2>&1 | grep -E '^(ready|error):'

# call SERVICE/METHOD JSON [OPTION...]: ask each node in turn, until one answers.
# Repeating is safe: a request that changes something has an id, and takes effect once.
call() {
    local try contract=${1%%Service*}
    for try in {0..59}; do
        grpcurl -max-time 3 -connect-timeout 1 -cacert cluster/ca.pem "${@:3}" \
            -import-path "$protos" -proto "quorate/v1/${contract,}.proto" \
            -d @ "127.0.0.1:$((${port:-$first_port} + try % 3))" "quorate.v1.$1" <<<"$2" 2>error && return
        sleep 0.2
    done
    cat error >&2
    return 1
}

# The same on the officers' ports, with the registrar's certificate.
call_as_registrar() {
    port=$((first_port + 100)) call "$@" \
        -cert cluster/officers/registrar.pem -key cluster/officers/registrar.key
}

# expect OUTCOME TEXT: check the answer on standard input, and print what happened.
expect() {
    local outcome
    outcome=$(jq -r .outcome)
    [[ $outcome = *_OUTCOME_$1 ]] || { echo "error: $2: $outcome, not $1" >&2; return 1; }
    echo "$2: $1"
}

# In JSON, bytes are written in base64.
new_id() { openssl rand -base64 16; }

register() {
    local key
    openssl genpkey -algorithm ed25519 -out "$1.pem"
    key=$(openssl pkey -in "$1.pem" -pubout -outform DER | tail -c 32 | base64)
    call_as_registrar RollService/RegisterVoter "$(jq -n --arg id "$(new_id)" --arg name "$1" \
        --arg key "$key" '{request_id: $id, name: $name, group: "staff", public_key: $key}')"
}

# log_in NAME: sign the message that auth.proto specifies, and print the token.
log_in() {
    local challenge signature
    challenge=$(call AuthService/GetChallenge "$(jq -n --arg name "$1" '{voter_name: $name}')" | jq -r .challenge)
    [ "$(base64 -d <<<"$challenge" | wc -c)" = 32 ]
    {
        printf 'quorate/login/1\0'
        openssl x509 -in cluster/ca.pem -pubkey -noout | openssl pkey -pubin -outform DER |
            openssl dgst -sha256 -binary
        printf '%b%s' "\\0\\0\\0\\x$(printf %02x "$(printf %s "$1" | wc -c)")" "$1" # up to 255 bytes
        base64 -d <<<"$challenge"
    } >message
    signature=$(openssl pkeyutl -sign -inkey "$1.pem" -rawin -in message | base64 -w0)
    call AuthService/Authenticate "$(jq -n --arg name "$1" --arg challenge "$challenge" \
        --arg signature "$signature" '{voter_name: $name, $challenge, $signature}')" | jq -r .token
}

# vote NAME CHOICE REQUEST_ID
vote() {
    call BallotService/CastBallot "$(jq -n --arg token "${tokens[$1]}" --arg choice "$2" --arg id "$3" \
        '{request_id: $id, election_name: "Lunch", $choice, $token}')"
}

declare -A tokens
for name in ada bob cleo; do
    register "$name" | expect REGISTERED "$name registers"
    tokens[$name]=$(log_in "$name")
done

call_as_registrar ElectionService/SetCreators "$(jq -n --arg id "$(new_id)" \
    '{request_id: $id, groups: ["staff"]}')" | expect SET "staff may create elections"
call ElectionService/CreateElection "$(jq -n --arg id "$(new_id)" --arg token "${tokens[ada]}" \
    --argjson seconds "${OPEN_SECONDS:-20}" '{request_id: $id, name: "Lunch", groups: ["staff"],
        choices: ["soup", "pizza"], end_time: (now + $seconds | todate), $token}')" |
    expect CREATED "ada creates the election"

ballot=$(new_id)
vote ada soup "$ballot" | expect COUNTED "ada votes"
quorate chaos kill-leader --cluster cluster --json | jq -r .what
vote bob pizza "$(new_id)" | expect COUNTED "bob votes"
vote cleo pizza "$(new_id)" | expect COUNTED "cleo votes"
vote ada soup "$ballot" | expect COUNTED "ada repeats her request"
vote ada pizza "$(new_id)" | expect ALREADY_CAST "ada votes again"

echo "waiting for the end"
while result=$(call ElectionService/GetResults '{"name": "Lunch"}' -emit-defaults) &&
    [[ $(jq -r .outcome <<<"$result") =~ OPEN|COUNTING ]]; do
    sleep 1
done
expect AVAILABLE "the result" <<<"$result"
jq -r '.counts[] | "  \(.choice): \(.count)"' <<<"$result"
