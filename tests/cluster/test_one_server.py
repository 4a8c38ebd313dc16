"""server.md, as written: the life of a single server. The tests run in order."""

import re

import pytest

from support.hosts.machines import network
from support.hosts.rented import (
    AT_DESK,
    DESK,
    NAMES,
    PORTAL,
    RECOVERY,
    TARGET,
    TOOLS,
    Rented,
    days_left,
    invitation_in,
)
from support.hosts.servers import PATIENCE_S, SITE, HostedOfficer, commands, why_not
from support.nodes.cluster import eventually

WHY_NOT = why_not(*TOOLS)
pytestmark = [
    pytest.mark.cluster,
    pytest.mark.long,
    pytest.mark.timeout(1200),
    pytest.mark.skipif(bool(WHY_NOT), reason=f"no servers can be made here: {WHY_NOT}"),
]

INSTALL, UPGRADE = commands("Install the server").strip(), commands("Install a new version").strip()
UNITS = ("quorate-node@n1", "quorate-web", "quorate-desk", "quorate-backup", "caddy")
MOMENTS = {
    "draining": "test -e /run/quorate-drained",
    "stopped": "! systemctl -q is-active quorate-node@n1",
    "unpacking": "pgrep -f '^dpkg --install' >/dev/null",
    "starting": "systemctl -q is-active quorate-node@n1 && ! systemctl -q is-active quorate-desk"
    " && pgrep -f '^runuser.*quorate-node health' >/dev/null",
}
"""A shell's condition for each moment of an upgrade's restart."""
EXPIRE = """/opt/quorate/bin/python - <<'END'
import datetime as dt, pathlib
from quorate_operations.pki import ca, store
lib = pathlib.Path("/var/lib")
files = lib / "quorate/n1/ca.pem", lib / "quorate-server/ca.key"
own = ca.Identity(*(it.read_bytes() for it in files))
authority = ca.CertificateAuthority("0", dt.datetime.now(dt.UTC) - dt.timedelta(days=900), own)
for file in (lib / "quorate/n1/node.pem", *lib.glob("quorate-*/cluster/*r.pem")):
    expired = authority.renew(store.read_certificates(file)[0])
    file.write_bytes(expired.certificate)
    file.with_suffix(".key").write_bytes(expired.key)
END
touch -d '900 days ago' /var/lib/systemd/timers/stamp-quorate-renew.timer
"""


@pytest.fixture(scope="module")
def club():
    with network() as connected:
        club = Rented(connected)
        club.clone(club.rent("n1"))
        yield club


@pytest.fixture(scope="module")
def officer(club):
    olga = HostedOfficer(club, DESK)
    with olga.browser:
        yield olga


def upgrade_with(club, fault, file="node/quorate_node/__main__.py"):
    """Upgrade to a version with a further line before that file's imports."""
    file = club["n1"].files / "root/quorate" / file
    right = file.read_text()
    file.write_text(f"import os, sys\n{fault}\n{right}")
    try:
        return club.console(f"! {UPGRADE}")
    finally:
        file.write_text(right)


def test_an_old_system_is_refused_before_anything_is_installed(club):
    output = club.console(f"""mkdir old; echo 'echo glibc 2.35' >old/getconf; chmod +x old/getconf
cd quorate; export PATH=/root/old:$PATH
! {INSTALL}
! .venv/bin/quorate server install --domain {SITE}""")
    assert output.count("needs Debian 12, Ubuntu 24.04 or newer") == 2
    assert "Python" not in output


def test_it_waits_for_dns_and_a_kill_leaves_no_keys_in_memory(club):
    machine, log = club["n1"], club["n1"].files / "root/install.log"

    def shows(text):
        def look():
            told = log.read_text()
            assert "error:" not in told, told
            return text in told

        eventually(look, text, PATIENCE_S)

    log.touch()
    club.console(f"cd quorate; setsid {INSTALL} >../install.log 2>&1 & echo $! >../pid")
    shows(f"no record yet for {SITE}, {DESK}, {PORTAL}")
    assert re.search(rf" {SITE} +A +.*TTL 300\n +{DESK} +CNAME +{SITE}", log.read_text())
    club.network.point(DESK, "10.0.0.254")
    shows(f"{DESK} leads to 10.0.0.254")
    assert not list(machine.files.glob("var/lib/quorate*"))
    for name in NAMES:
        club.point(name, "n1")
    shows("Starting the services")
    assert list(machine.files.glob("dev/shm/quorate-*/cluster/ca.key"))
    machine.run("kill -KILL -- -$(cat pid)")
    eventually(lambda: not list(machine.files.glob("dev/shm/quorate-*")), "they are deleted")


def test_one_command_ends_with_the_desks_link(club, officer):
    told, machine = club.console(f"cd quorate; {INSTALL}"), club["n1"]
    assert "warning" not in told
    officer.enrol(invitation_in(told))
    club.save_recovery(officer)
    club.await_sites()
    public = re.findall(r" (?:\*|0\.0\.0\.0|\[::\]|10\.\S+):(\d+) ", machine.output("ss -Hltn"))
    assert set(public) == {"22", "80", "443"}
    assert "shared, and up to date" in machine.run("quorate desk status")
    settings = machine.run("apt-config dump")
    assert 'Unattended-Upgrade "1"' in settings
    assert 'Automatic-Reboot "false"' in settings
    places = "/var/lib/quorate* /var/log /run/log /root/.cache/quorate-server /etc"
    assert not machine.output(f"grep -rlsF '{club.words}' {places} || true")


def test_the_target_is_set_and_nothing_else_changes(club):
    command, words = commands("Copy the backups elsewhere"), club.words
    wrong = TARGET.replace("hunter2", "hunter3")
    assert "hunter" not in club.console(f"! {command}", QUORATE_BACKUP_OFF_SITE=wrong)
    assert "contcat" in club.console("! quorate server configure --set web.contcat=Ada")
    runs = f"systemctl show -P InvocationID {' '.join(UNITS[:3])}"
    before = club["n1"].output(runs)
    assert "warning" not in club.console(command, QUORATE_BACKUP_OFF_SITE=TARGET)
    assert (club["n1"].output(runs), club.words) == (before, words)
    assert "cannot become" in club.console("! quorate server install --domain voet.example.org")
    assert "nothing is wrong" in club.console(f"cd /tmp\n{commands('Check the server')}")


def test_each_killed_process_returns(club):
    club.announce()
    club.vote("plain", 0)
    for unit in UNITS:
        club["n1"].run(f"""systemctl kill --signal=KILL {unit}
timeout 120 sh -c 'until [ "$(systemctl show -P NRestarts {unit})" != 0 ]; do sleep 0.5; done'""")
        club.await_sites()
    club.vote("secret", 0)


def test_everything_returns_after_a_power_cut(club):
    club.network.reboot(club.hosts["n1"])
    club.await_sites()
    club.vote("plain", 1)
    assert set(club["n1"].output(f"systemctl is-active {' '.join(UNITS)}").split()) == {"active"}


def test_a_server_that_was_off_until_day_900_renews_its_certificates(club, officer):
    club["n1"].run(EXPIRE)
    club.network.reboot(club.hosts["n1"])
    club.await_sites()
    assert days_left(club.nodes()["n1"]) == 824
    club.vote("secret", 1, 2)
    eventually(
        lambda: "Member 03" in officer.browser.get("/roll").text, "the desk works", PATIENCE_S
    )


def test_root_replaces_a_lost_passkey_and_lost_words(club, officer):
    officer.enrol(invitation_in(club.console("sudo quorate desk invite Olga")))
    words = club.words
    club.console(commands("The recovery file"))
    assert club.words != words
    club.save_recovery(officer)


def test_no_upgrade_comes_between_a_secret_ballots_end_and_its_outcome(club):
    club["n1"].run(f"systemctl stop quorate-desk; {AT_DESK} election close secret --yes")
    assert "'secret' has ended, and has no outcome" in club.console(f"! {UPGRADE}")
    club["n1"].run(f"{AT_DESK} election open secret --yes; systemctl start quorate-desk")
    assert club.votes_for_ann("secret") == 3


def test_a_version_that_fails_its_trial_stops_nothing(club):
    runs = f"systemctl show -P InvocationID {' '.join(UNITS)}"
    before = club["n1"].output(runs), club.version()
    told = upgrade_with(club, "sys.exit(f'interfaces: {len(list(open(\"/proc/net/route\")))- 1}')")
    assert "fails on a copy of your data" in told
    assert "interfaces: 0" in told
    assert (club["n1"].output(runs), club.version()) == before


def test_a_version_that_fails_later_is_rolled_back(club):
    club.console("quorate server configure --set wait_seconds=30 --set web.contact=Ada")
    assert "Ada" in club["n1"].output("cat /var/lib/quorate-web/web.toml")
    before = club.version()
    told = upgrade_with(club, "if 'INVOCATION_ID' in os.environ: sys.exit(6)")
    assert "n1 has its former programs again" in told
    assert club.version() == before
    club.await_sites()


def test_a_version_that_has_changed_the_store_is_not_rolled_back(club):
    store = "__import__('sqlite3').connect('/var/lib/quorate-desk/files/office.sqlite')"
    python = "cd /; runuser -u quorate-office -- python3 -c"
    former = club["n1"].output(
        f"{python} \"print(*{store}.execute('PRAGMA user_version').fetchone())\""
    )
    fault = f"if 'INVOCATION_ID' in os.environ: {store}.execute('PRAGMA user_version = 99')"
    before = club.version()
    assert "keeps the new programs" in upgrade_with(
        club, f"{fault}; sys.exit(6)", "cli/quorate_cli/commands/desk.py"
    )
    assert club.version() != before
    club["n1"].run(f"{python} \"{store}.execute('PRAGMA user_version = {former}')\"")


def interrupt_upgrade(club, moment, new_line, interrupt):
    """Begin an upgrade in a terminal, interrupt it, and check the services once it has ended."""
    machine = club["n1"]
    file = machine.files / "root/quorate/node/quorate_node/__main__.py"
    right = file.read_text()
    file.write_text(f"import os, sys\n{new_line}\n{right}")
    try:
        club.start_in_terminal(UPGRADE)
        machine.run(f"""until {MOMENTS[moment]}; do
    if grep -a 'error:\\|It runs' screen; then false; fi; sleep 0.05
done 2>/dev/null""")
        interrupt()
        machine.run("flock /run/quorate-server.lock flock /run/quorate-step.lock true")
    finally:
        file.write_text(right)
    states = machine.output(f"systemctl is-active {' '.join(UNITS)} || true")
    assert states.split() == ["active"] * len(UNITS)
    club.await_sites()


@pytest.mark.parametrize("moment", MOMENTS)
def test_an_upgrade_ends_although_its_terminal_is_closed(club, moment):
    before = club.version()
    interrupt_upgrade(club, moment, f"MOMENT = {moment!r}", club.close_terminal)
    assert club.version() != before
    assert not (club["n1"].files / "var/cache/quorate-former.deb").exists()  # the last play has run


@pytest.mark.parametrize("fails", [False, True])
def test_a_server_completes_or_rolls_back_its_restart_when_the_command_is_killed(club, fails):
    def kill_command():
        club["n1"].run("kill -KILL $(pgrep -f '[q]uorate server upgrade')")
        club.close_terminal()

    before = club.version()
    new_line = f"if {fails} and 'INVOCATION_ID' in os.environ: sys.exit(6)"
    interrupt_upgrade(club, "stopped", new_line, kill_command)
    assert (club.version() == before) is fails


def test_an_upgrade_takes_a_git_url(club):
    club.console("""cd quorate; echo 'IS_NEW = True' >>common/quorate_common/__init__.py
git init -q; git add *; git -c user.name=a -c user.email=a@b commit -qm new; git tag v9
sudo quorate server upgrade git+file:///root/quorate@v9
/opt/quorate/bin/python -c 'from quorate_common import IS_NEW'""")
    club.await_sites()


def test_an_upgrade_repairs_a_server_whose_python_has_gone(club):
    club["n1"].run("ln -sf /usr/bin/python3.0 /opt/quorate/bin/python")
    club.network.reboot(club.hosts["n1"])
    [cure] = re.findall("sudo quorate .*", club.console("! quorate status"))
    club.console(cure)
    club.await_sites()
    club.vote("plain", 2)


def test_the_recovery_file_and_the_target_bring_back_a_lost_server(club, officer):
    def copies():
        return set(club.network.desk.files.glob("root/off-site/backups/**/quorate-2*.age"))

    before = copies()
    club["n1"].run("systemctl restart quorate-backup")
    eventually(lambda: copies() - before, "a copy has left", PATIENCE_S)
    club.network.destroy(club.hosts["n1"])
    club.clone(machine := club.rent("n1"))
    for name in NAMES:
        club.point(name, "n1")
    (machine.files / RECOVERY).write_text(club.recovery.decode(), "utf-16", newline="\r\n")
    prepare, restore = commands("Restore a lost server").splitlines()
    words = club.words

    def run(command, typed):
        return club.console(
            f"cd quorate; {prepare}; {command} <<<'{typed}'", QUORATE_BACKUP_OFF_SITE=TARGET
        )

    assert "word 1 is misspelt" in run(f"! {restore}", f"qq{words}")
    assert "later ballots and changes are lost" in run(f"! {restore}", words)
    assert not list(machine.files.glob("var/lib/quorate*"))
    assert "warning" not in run(f"{restore} --yes", words)
    assert club.words != words
    officer.browser.cookies.clear()
    officer.sign_in()
    club.save_recovery(officer)
    assert "restored" in officer.text.lower()
    assert "needs a bare one" in run(f"! {restore} --yes", words)
    club.vote("plain", 3)
    machine.run(f"{AT_DESK} election restored --done --yes")
    machine.run(f"{AT_DESK} election close plain --yes")
    assert club.votes_for_ann("plain") == 1 + 2 + 1 + 2
