# Start, stop and check this machine's services. Each line of output names one change.
#
#   start NODE                    Start the node, the web server and Caddy. Restart the latter two for newer settings.
#   start_office                  The same for the desk and the backups, where they are configured.
#   upgrade NODE SECONDS STEP...  Take these steps. If one fails, go back to the former programs.
#   outdated NODE                 Print "yes" if the node is down, or older than its package or settings.
#   publish SECONDS DOMAIN...     Load Caddy's sites, and wait until they answer over HTTPS.
#   detach ACTION...              Run an action to its end, even if its caller or the connection dies.
#
# Every action that stops a service also starts it again, and is called through `detach`.
#
# Ansible's handlers are lost when a run is interrupted. This script compares each file with the
# start of its service instead, so the next run finishes the work.
set -eu
drained=/run/quorate-drained  # the Caddyfile looks for it
caddy_loaded=/etc/caddy/.quorate-loaded
caddy_accounts=/var/lib/caddy/.local/share/caddy/acme
package=/var/lib/dpkg/info/quorate.list
web=/var/lib/quorate-web
new_package=/var/cache/quorate.deb  # upgrade.yml copies these two
package_script=/run/quorate-package.sh

fail() {
    printf 'error: %s\n' "$1" >&2
    # Caddy logs a failed health check every 2 seconds, which would hide why it has no certificate.
    journalctl --no-pager --output cat --lines 2000 --unit "$2" | grep -v health_checker | tail -n 8 >&2
    exit 1
}

is_active() { systemctl --quiet is-active "$1"; }
is_ours() { grep -qs "Quorate's playbook" "$1"; }

await() { curl --silent --noproxy '*' --output /dev/null --retry 60 --retry-delay 1 --retry-connrefused "$1"; }

# is_older UNIT PATH...: whether one of these files changed after the unit started.
is_older() {
    started=$(systemctl show --timestamp us+utc --value --property ExecMainStartTimestamp "$1")
    shift
    [ -n "$(find "$@" -type f -newermt "$started" 2>/dev/null)" ]
}

run() {
    if ! systemctl --quiet is-enabled "$1"; then
        systemctl --quiet enable "$1"
        echo "enabled $1"
    fi
    if ! is_active "$1"; then
        timeout 120 systemctl restart "$1" ||
            fail "$1 did not start. A node waits until timedatectl shows a synchronized clock" "$1"
        echo "started $1"
    fi
}

# keep_current UNIT PATH...
keep_current() {
    if is_active "$1" && is_older "$@"; then systemctl stop "$1"; fi
    run "$1"
}

# Have Caddy send voters to the other machines, so that no request meets a server that is stopping.
drain() {
    if is_active quorate-web && is_active caddy; then
        touch $drained
        sleep 3  # longer than the other machines' health_interval
    fi
}

start_web() {
    if is_active quorate-web && is_older quorate-web $web/web.toml $web/logo.*; then
        quorate-web --config $web/web.toml --check >/dev/null  # with a bad logo, it would not start again
        drain
        systemctl stop quorate-web
    fi
    run quorate-web
    if is_ours $web/web.toml; then
        await http://127.0.0.1:7800/alive || fail "the web server does not answer" quorate-web
    fi
    rm -f $drained
}

# reload_caddy PATH...: if Caddy has not been seen to work with these files.
reload_caddy() {
    if [ ! -e $caddy_loaded ] || [ -n "$(find "$@" -newer $caddy_loaded)" ]; then
        # A Caddy that runs with other settings has its admin endpoint elsewhere, and cannot reload.
        if [ -S /var/lib/caddy/admin.sock ]; then action=reload; else action=restart; fi
        systemctl $action caddy || fail "Caddy refuses its settings" caddy
        echo "reloaded caddy"
    fi
}

start() {
    run "quorate-node@$1"
    if [ -e $web/web.toml ]; then start_web; fi
    if is_ours /etc/caddy/Caddyfile; then
        if is_active caddy; then reload_caddy /etc/caddy/Caddyfile; fi
        run caddy
    fi
}

start_office() {
    if [ -e /etc/default/quorate-desk ]; then
        # An upgrade delivers no files. Without this one, backup.key could not recover a shared desk.
        own=/var/lib/quorate-desk/cluster/backup.pub other=/var/lib/quorate-backup/cluster/backup.pub
        if [ ! -e $own ] && [ -e $other ]; then
            runuser -u quorate-office -- cp $other $own
            echo "copied $own"
        fi
        keep_current quorate-desk /etc/default/quorate-desk
        await http://127.0.0.1:7850/ready || fail "the desk does not answer" quorate-desk
    elif systemctl --quiet is-enabled quorate-desk; then
        systemctl --quiet disable --now quorate-desk
        echo "disabled quorate-desk"
    fi
    start_backups
}

start_backups() {
    if [ -e /etc/default/quorate-backup ]; then
        keep_current quorate-backup /etc/default/quorate-backup /etc/quorate-off-site.env
    fi
    if [ -e /lib/systemd/system/quorate-renew.timer ]; then run quorate-renew.timer; fi
}

stop() {
    drain
    for unit in quorate-web quorate-desk quorate-backup "quorate-node@$1"; do
        # An installation by hand lacks some of these units.
        if [ "$(systemctl show --value --property LoadState "$unit")" != not-found ]; then
            systemctl stop "$unit"
        fi
    done
    echo "stopped quorate"
}

remove_by_hand() {
    cd /etc/systemd/system
    rm -f quorate-node@.service quorate-web.service ./*.wants/quorate-web.service ./*.wants/"quorate-node@$1.service"
    mv /opt/quorate /opt/quorate.by-hand
}

put_package() { sh $package_script put $new_package; }

# await_node NODE SECONDS
await_node() {
    deadline=$(($(date +%s) + $2))
    until runuser -u quorate -- quorate-node health --config "/var/lib/quorate/$1/node.toml" >/dev/null 2>&1; do
        [ "$(date +%s)" -lt $deadline ] || fail "$1 is not ready after $2 s" "quorate-node@$1"
        sleep 1
    done
}

# roll_back NODE: end with the services running, and print which programs they have.
roll_back() {
    sh "$0" stop "$1" >&2 || true
    if sh $package_script roll_back "$1" >&2; then
        echo "$1 has its former programs again"
    else
        echo "$1 keeps the new programs, since it has no former ones that open its data. Upgrade to a corrected version"
    fi
    sh "$0" start "$1" >&2 || true
    sh "$0" start_office >&2 || true
}

upgrade() {
    node=$1 seconds=$2 errors=$0.errors
    shift 2
    for step in "$@"; do
        # In a shell of its own, because `set -e` does not hold in a function whose status is tested.
        sh "$0" "$step" "$node" "$seconds" 2>"$errors" && continue
        cause=$(grep -m 1 '^error: ' "$errors" || head -n 1 "$errors")
        outcome=$(roll_back "$node" 2>>"$errors")
        printf 'error: %s. %s\n' "${cause#error: }" "$outcome" >&2
        cat "$errors" >&2
        exit 1
    done
}

# The action is a unit of systemd's, so it belongs to no terminal or login. Its output goes to files,
# since a write to a closed pipe would end it. The lock makes a repeated command wait for it.
detach() {
    work=$(mktemp -d /run/quorate-step.XXXXXX)
    cp "$0" "$work/services.sh"  # the caller deletes the original
    touch "$work/output" "$work/errors"
    status=0
    systemd-run --quiet --collect --service-type=oneshot --description="Quorate: $*" --setenv=PATH="$PATH" \
        --property=StandardOutput="file:$work/output" --property=StandardError="file:$work/errors" \
        flock /run/quorate-step.lock sh "$work/services.sh" "$@" 2>"$work/systemd" || status=$?
    cat "$work/output"
    cat "$work/errors" "$work/systemd" >&2
    rm -r "$work"
    return $status
}

outdated() {
    if ! is_active "quorate-node@$1" || is_older "quorate-node@$1" $package "/var/lib/quorate/$1/node.toml"; then
        echo yes
    fi
}

# ask DOMAIN OPTION...
ask() {
    url=https://$1/ready resolve=$1:443:127.0.0.1
    shift
    curl --silent --fail --max-time 10 --noproxy '*' --output /dev/null --resolve "$resolve" "$@" "$url"
}

# refusal DOMAIN: print why Caddy's last attempt got no certificate, in the CA's words. After a
# failed challenge, Caddy sums up with "no solvers", and only the challenge's line has the reason.
refusal() {
    journalctl --no-pager --output cat --lines 2000 --unit caddy |
        grep -E 'could not get certificate|challenge failed' | grep -v 'no solvers' |
        grep -F "\"$1\"" | tail -n 1 |
        sed -nE 's/.*"(error|detail)": ?"(([^"\\]|\\.)*)".*/\2/p' | sed -e 's/\\"/"/g' -e 's/\\n/ /g'
}

# await_https SECONDS DOMAIN
await_https() {
    status=0
    ask "$2" --insecure --retry "$1" --retry-max-time "$1" --retry-delay 1 --retry-all-errors || status=$?
    [ $status != 0 ] || return 0
    # 35 is curl's status for a failed handshake. With any other, a refusal in the log is an old one.
    if [ $status = 35 ] && reason=$(refusal "$2") && [ -n "$reason" ]; then
        fail "the certificate authority gave no certificate for $2: $reason" caddy
    fi
    fail "https://$2 does not answer. Check that the name points at this machine and at no dead one, that ports 80 and 443 are open, and that quorate_site_root names a private root" caddy
}

# Caddy 2.6 registers an ACME account for each of its first names, all at once, and may store one
# account's URL with another's key. The CA then refuses every renewal. Without a stored URL, Caddy
# registers its key again, and the CA answers with that key's account (RFC 8555, section 7.3.1).
forget_account_urls() {
    for account in "$caddy_accounts"/*/users/*/*.json; do
        [ -e "$account" ] || continue
        runuser -u caddy -- sed -i -E 's/"(status|location)": "[^"]*"/"\1": ""/g' "$account"
    done
}

publish() {
    seconds=$1
    shift
    forget_account_urls  # of an earlier release, or an interrupted run
    reload_caddy /etc/caddy/Caddyfile /etc/caddy/quorate-*
    roots=/etc/caddy/quorate-site-root.pem
    grep -qs $roots /etc/caddy/Caddyfile || roots=/etc/ssl/certs/ca-certificates.crt
    for domain in "$@"; do
        await_https "$seconds" "$domain"
        ! grep -q :7809 /etc/caddy/Caddyfile || ask "$domain" --cacert $roots ||
            echo "warning: this machine cannot verify the certificate of $domain, so it cannot pass requests to another one. Set quorate_site_root." >&2
    done
    forget_account_urls
    touch $caddy_loaded
}

"$@"
