# Try, install and roll back Quorate's package on this machine.
#
#   try PACKAGE NODE    Run its programs on a copy of this machine's data, without a network.
#   keep                Pack the installed programs, for a rollback.
#   put PACKAGE         Install it. That starts nothing.
#   roll_back NODE      Install the kept programs, if they still open the data. The data stays as it is.
set -eu
former=/var/cache/quorate-former.deb
scratch=/var/cache/quorate-trial
export DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1

fail() {
    echo "error: $*" >&2
    exit 1
}

clear_scratch() {
    trap 'rm -rf $scratch' EXIT
    rm -rf $scratch
    mkdir -m 0700 $scratch
}

# The services go on writing. A log's torn end is as after a crash, but a compaction needs a new copy.
# It uses tar, because with the `cp -a` of uutils the services cannot use their copy.
copy() {
    for _ in 1 2 3 4 5; do
        rm -rf "${scratch:?}/$1"
        mkdir "$scratch/$1"
        before=$(ls -Ri "/var/lib/$1")
        tar -c --warning=no-file-changed -C "/var/lib/$1" . | tar -x -C "$scratch/$1" || continue
        if [ "$before" = "$(ls -Ri "/var/lib/$1")" ]; then return; fi
    done
    fail "/var/lib/$1 cannot be copied; try again when fewer people vote"
}

try() {
    clear_scratch
    # Only options of POSIX: Ubuntu's coreutils, which are uutils, lack some of GNU's.
    used_kb=$(du -sk /var/lib/quorate/. /var/lib/quorate-desk/. | awk '{ sum += $1 } END { print sum }')
    free_kb=$(df -Pk $scratch | awk 'NR == 2 { print $4 }')
    needed_mb=$((used_kb / 1024 + 1000))
    [ $((free_kb / 1024)) -gt $needed_mb ] || fail "an upgrade needs $needed_mb MB free in /var/cache"
    dpkg-deb --extract "$1" $scratch/package
    # The desk first, so that its store is not ahead of the node's.
    for folder in quorate-desk quorate-web quorate; do copy $folder; done
    mkdir -p /opt/quorate
    unshare --net --mount --pid --fork --kill-child --mount-proc sh "$0" isolated "$2"
}

# spawn USER COMMAND...
spawn() {
    user=$1
    shift
    runuser -u "$user" -- "$@" >/dev/null 2>"$scratch/$user.log" &
}

refuse() { fail "this version fails on a copy of your data, so it was not installed. Its $1 says: $(tail -n 1 "$scratch/$user.log")"; }

# await NAME COMMAND...: until it succeeds, while the program that was spawned last runs.
await() {
    name=$1 deadline=$(($(date +%s) + 180))
    shift
    until "$@" >/dev/null 2>&1; do
        { kill -0 $! 2>/dev/null && [ "$(date +%s)" -lt $deadline ]; } || refuse "$name"
        sleep 0.5
    done
}

answers() { curl --silent --fail --max-time 10 --noproxy '*' "http://127.0.0.1:$1"; }
listens() { ss -Hltn | grep -q .; }

isolated() {
    node=/var/lib/quorate/$1 web=/var/lib/quorate-web desk=/var/lib/quorate-desk
    PATH=/opt/quorate/bin:$PATH
    cd /
    ip link set lo up
    sysctl -q -e net.ipv4.ip_nonlocal_bind=1 net.ipv6.ip_nonlocal_bind=1 || true
    ip route add local default dev lo
    hosts=$(grep -o 'client = "[^"]*"' $web/cluster.toml | sed 's/.*"\(.*\):.*/\1/' | xargs)
    (umask 022 && echo "127.0.0.1 localhost $hosts" >$scratch/hosts)
    mount --bind $scratch/hosts /etc/hosts
    mount --bind $scratch/package/opt/quorate /opt/quorate
    for folder in quorate-desk quorate-web quorate; do mount --bind $scratch/$folder /var/lib/$folder; done
    for folder in /run /var/cache/quorate-web; do [ ! -d $folder ] || mount -t tmpfs trial $folder; done

    # One node of several has no majority here, so it only replays its log, and starts.
    spawn quorate quorate-node contents --of "$node/data"
    wait $! || refuse node
    spawn quorate quorate-node --config "$node/node.toml"
    await node listens
    page=alive
    case $hosts in *[\ :]*) ;; *) page=ready && await node quorate-node health --config "$node/node.toml" ;; esac
    spawn quorate-web quorate-web --config $web/web.toml
    await "web server" answers 7800/$page
    if [ -e /etc/default/quorate-desk ]; then
        spawn quorate-office quorate --cluster $desk/cluster desk status --folder $desk/files
        wait $! || refuse desk
        # shellcheck disable=SC2046  # a list of words
        spawn quorate-office quorate --cluster $desk/cluster desk --folder $desk/files $(sed -n 's/^OPTIONS=//p' /etc/default/quorate-desk)
        await desk answers 7850/ready
    fi
}

keep() {
    clear_scratch
    install -d -m 0755 $scratch/root $scratch/root/DEBIAN
    dpkg-query --listfiles quorate | while read -r path; do [ -d "$path" ] || echo ".$path"; done |
        tar -c -C / --ignore-failed-read --files-from - | (umask 022 && tar -x -C $scratch/root)
    dpkg-query --status quorate | grep -v '^Status:' >$scratch/root/DEBIAN/control
    for script in preinst postinst prerm postrm; do cp /var/lib/dpkg/info/quorate.$script $scratch/root/DEBIAN/$script; done
    dpkg-deb -Zzstd -z1 --build $scratch/root $scratch/former.deb >/dev/null
    mv $scratch/former.deb $former
}

put() {
    if ! dpkg --install "$1"; then  # it lacks a dependency, or another update has the lock
        apt-get update --quiet || true
        apt-get install --yes --quiet --fix-broken --reinstall --allow-downgrades -o DPkg::Lock::Timeout=300 "$1"
    fi
    rm "$1"
}

roll_back() {
    [ -e $former ]
    try $former "$1"
    put $former
}

"$@"
