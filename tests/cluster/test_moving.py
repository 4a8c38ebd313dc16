"""move.md, as written: from a laptop to a server, and the loss of that server.

The tests run in order. The network's desk is the laptop, and also has Pebble and an SFTP server.
"""

import csv
import json
import re
from collections.abc import Generator
from contextlib import contextmanager
from datetime import UTC, datetime, timedelta

import pytest

from support.hosts.machines import network
from support.hosts.rented import AT_DESK, RECOVERY, Rented
from support.hosts.servers import PATIENCE_S, ROOT, SITE, HostedOfficer, commands, why_not
from support.nodes.cluster import eventually
from support.services import public_ca
from support.services.mail_server import MailServer, text_of

WHY_NOT = why_not("rclone", "sudo")
pytestmark = [
    pytest.mark.cluster,
    pytest.mark.long,
    pytest.mark.timeout(1200),
    pytest.mark.skipif(bool(WHY_NOT), reason=f"no servers can be made here: {WHY_NOT}"),
]

DESK, FOLDER = f"desk.{SITE}", "root/quorate-elections"
PASSWORD, SUDO_PASSWORD, SMTP_PORT = "a b$c{{d}}", "sudo's secret", 2525
TARGET = f"sftp://club:{PASSWORD}@10.0.0.254:2022/backups"
ELECTION = """\
name = "{name}"
groups = ["members"]
close_by_hand = true
ends = {ends:%Y-%m-%dT%H:%M:%SZ}
{kind}

[[questions]]
text = "Who shall chair the club?"
choices = ["Ann", "Ben"]
"""
# The checkout's own package finds the checkout. The laptop has no internet, but uv has a cache.
ENVIRONMENT = f"""\
export PYTHONPATH=/root/quorate/operations UV_OFFLINE=1 TZ=Europe/Berlin
export QUORATE_ACME_DIRECTORY={public_ca.DIRECTORY} QUORATE_ACME_ROOT={public_ca.ROOTS}
{{ export QUORATE_BACKUP_OFF_SITE='{TARGET}'; }} 2>/dev/null
"""
START = """\
(quorate start --no-browser >/root/start.log 2>&1 &)
timeout 200 sh -c 'until grep -qs "Your desk" /root/start.log; do sleep 0.2; done'
rm /root/start.log
cd ~/quorate-elections
"""
HISTORY = f"""\
printf 'name,email\\nAda,ada@club.example\\nBo,bo@club.example\\nCy,cy@club.example\\n' >members.csv
quorate roll import members.csv --codes letters.csv --group members
echo '<svg xmlns="http://www.w3.org/2000/svg"/>' >logo.svg
quorate organisation set --name 'Rowing Club' --contact Grace --logo logo.svg \\
    --url http://127.0.0.1:7900 --smtp smtp://127.0.0.1:{SMTP_PORT} --from vote@club.example \\
    --smtp-ca {public_ca.ROOTS} --password-from - <<<mail-secret
quorate election announce past.toml --yes
quorate election draft plain.toml
quorate election draft secret.toml
"""
FINGERPRINT = r"(?:[A-Z2-7]{4}-){7}[A-Z2-7]{4}"


class Club(Rented):
    """A laptop, and one server at a time, whose user has sudo and another SSH port."""

    def run(self, script: str) -> str:
        return self.keep_words(self.type(ENVIRONMENT + script))

    def move(self, heading: str, *, fails: bool = False, before: str = "") -> str:
        command = commands(heading).strip().replace(f"you@{SITE}", f"you@{SITE}:2222")
        return self.run(f'{before}\n{"! " * fails}{command} <<<"{SUDO_PASSWORD}"')

    def rent_next(self) -> None:
        """Lose the server, if there is one, and rent another."""
        if self.hosts:
            self.network.destroy(self.hosts["n1"])
        self.rent("n1").run(f"""
sed -i s/NOPASSWD:// /etc/sudoers.d/you
chpasswd <<<"you:{SUDO_PASSWORD}"
echo Port 2222 >/etc/ssh/sshd_config.d/port.conf
systemctl restart ssh
""")

    def point_at_server(self, *domains: str) -> None:
        for domain in domains:
            self.point(domain, "n1")

    def copies(self) -> set[str]:
        """Return the names of the off-site backups."""
        backups = self.network.desk.files.glob("root/off-site/backups/**/quorate-2*.age")
        return {backup.name for backup in backups}

    def await_copy(self) -> None:
        """Have the server make a backup, and wait until it has left."""
        before = self.copies()
        self["n1"].run("systemctl restart quorate-backup")
        eventually(lambda: self.copies() - before, "a copy has left", PATIENCE_S)

    @contextmanager
    def without_folder(self) -> Generator[None]:
        """Take the moved folder away from the laptop, for the length of the block."""
        self.network.desk.run("tar -cf folder.tar quorate-elections; rm -r quorate-elections")
        yield
        self.network.desk.run("tar -xf folder.tar")

    @property
    def runs_here(self) -> bool:
        return bool(self.network.desk.output("pgrep -f 'node[.]toml|quorate[ ]start' || true"))


@pytest.fixture(scope="module")
def club() -> Generator[Club]:
    with network() as connected:
        club = Club(connected, password=PASSWORD)
        club.rent_next()
        club.build()
        (folder := connected.desk.files / FOLDER).mkdir()
        ends = datetime.now(UTC) + timedelta(days=1)
        secret, plain = 'key_holder = "officer"', 'sealed = false\ntitle = "Outing"'
        for name, kind in (("past", secret), ("secret", secret), ("plain", plain)):
            (folder / f"{name}.toml").write_text(ELECTION.format(name=name, ends=ends, kind=kind))
        club.run(f"""
rm -r dist
{START}{HISTORY}""")
        yield club


@pytest.fixture(scope="module")
def fingerprint(club: Club) -> str:
    return re.findall(FINGERPRINT, club.run("cd ~/quorate-elections; quorate election show past"))[
        0
    ]


@pytest.fixture(scope="module")
def officer(club: Club) -> Generator[HostedOfficer]:
    olga = HostedOfficer(club, DESK)
    with olga.browser:
        yield olga


def test_an_unfinished_election_is_named(club: Club, fingerprint: str) -> None:
    assert "the election 'past'" in club.move("Move your folder", fails=True)
    club.run("cd ~/quorate-elections; quorate election codes past --output /root/codes.csv")
    with (club.network.desk.files / "root/codes.csv").open(encoding="utf-8-sig") as file:
        codes = [row["code"] for row in csv.DictReader(file)]
    vote = f"quorate vote past Ann --fingerprint {fingerprint} --code-from -"
    votes = "".join(f"{vote} <<<{code}\nrm past.ballot\n" for code in codes)
    club.run(f"""cd ~/quorate-elections
{votes}
for step in close open confirm; do quorate election $step past --yes; done
quorate practice begin
""")


def test_names_and_ports_are_checked_before_anything_changes(club: Club) -> None:
    club.point_at_server(SITE)
    assert f"DNS does not know {DESK}." in club.move("Move your folder", fails=True)
    club.network.point(DESK, "10.0.0.254")
    assert f"{DESK} (10.0.0.254) does not lead" in club.move("Move your folder", fails=True)
    club.point_at_server(DESK)
    club["n1"].run("""
nft add table inet test
nft 'add chain inet test input { type filter hook input priority 0; tcp dport 7501 reject; }'
""")
    assert "open TCP 7501 in the firewalls" in club.move("Move your folder", fails=True)
    club["n1"].run("""
nft delete table inet test
mkdir -p /var/lib/quorate/n2; echo 'cluster_id = "abc"' >/var/lib/quorate/n2/node.toml
""")
    assert "another installation" in club.move("Move your folder", fails=True)
    club["n1"].run("rm -r /var/lib/quorate")
    assert club.runs_here
    assert not (club.network.desk.files / FOLDER / "server").exists()


def test_an_interrupted_move_leaves_the_folder_usable(club: Club) -> None:
    club.run(f"""
setsid quorate move you@{SITE}:2222 --domain {SITE} <<<"{SUDO_PASSWORD}" >/root/move.out 2>&1 &
until grep -qs 'Waiting for HTTPS' /root/move.out; do
    kill -0 $! || {{ cat /root/move.out; false; }}
    sleep 0.1
done 2>/dev/null
kill -KILL -- -$!
{START}
echo Di,di@club.example >>members.csv
quorate roll import members.csv --codes letters.csv --group members
""")
    assert club["n1"].output("systemctl is-active quorate-node@n1") == "active"
    assert not (club["n1"].files / "var/lib/quorate-desk/files").exists()


def test_a_move_whose_terminal_closes_does_all_but_the_recovery_file(club: Club) -> None:
    told = club.run(f"""
echo "{SUDO_PASSWORD}" >/root/password
move='quorate move you@{SITE}:2222 --domain {SITE} </root/password'
script -qf -c "echo \\$\\$ >/root/move.pid; exec $move" /root/screen >/dev/null 2>&1 &
until grep -qs 'Stopping Quorate on this computer' /root/screen; do
    kill -0 $! || {{ cat /root/screen; false; }}
    sleep 0.1
done 2>/dev/null
kill -KILL $!
tail --pid=$(cat /root/move.pid) -f /dev/null
! quorate start --no-browser
""")
    assert "To finish, run: quorate move" in told
    assert club["n1"].output("systemctl is-active quorate-desk") == "active"
    assert (club["n1"].files / "var/lib/quorate-server/ca.key").exists()
    assert not list(club["n1"].files.glob("var/lib/quorate-server/*recovery*"))


def test_one_command_moves_everything(club: Club, officer: HostedOfficer, fingerprint: str) -> None:
    told = club.move("Move your folder")
    assert "no backup has left" not in told
    assert "uses a mail server on this computer" in told
    assert not club.runs_here
    assert f"Your desk is at https://{DESK}" in club.run("! quorate start --no-browser")

    officer.enrol(token := re.findall(rf"https://{DESK}/invitation#(\S+)", told)[0])
    club.save_recovery(officer)
    assert "shared, and up to date" in club["n1"].run("quorate desk status")
    home = officer.open("/")
    assert "restored" not in home.lower()
    assert "practising" not in home
    assert "Di" in officer.open("/roll")
    curl = f"curl -fsS --cacert {public_ca.ROOTS} https://{SITE}"
    assert "<svg" in club.run(f"{curl}/looks/logo --retry 60 --retry-delay 1 --retry-all-errors")
    assert 'name="email"' in club.run(f"{curl}/portal/")
    club.run(f"""cd ~/quorate-elections/server
quorate record fetch past --output /root/past.qrecord
quorate audit /root/past.qrecord --fingerprint {fingerprint}
""")
    log = (club.network.desk.files / FOLDER / "server/move.log").read_text()
    secrets = ("a%20b", PASSWORD, SUDO_PASSWORD, token, club.words, "PRIVATE KEY")
    assert [secret for secret in secrets if secret in log] == []
    places = "/var/lib/quorate* /var/log /run/log /etc"
    assert not club["n1"].output(f"grep -rlsF '{club.words}' {places} || true")
    found = "grep -rls a%20b /etc /var/log /var/lib/quorate* ~you | xargs stat -c '%n %U %a'"
    assert club["n1"].output(found) == "/etc/quorate-off-site.env root 600"


def test_the_server_upgrades_itself_without_the_moved_folder(
    club: Club, officer: HostedOfficer
) -> None:
    before = club.version()
    with club.without_folder():
        club.clone(club["n1"])
        club["n1"].run("echo 'IS_NEW = True' >>quorate/common/quorate_common/__init__.py")
        assert "warning" not in club.console(commands("Install a new version"))
        assert "No certificate is due" in club.console("sudo quorate server renew")
    assert club.version() != before
    officer.sign_in()
    assert "Di" in officer.open("/roll")


def test_the_drafts_are_held_at_the_new_address(club: Club) -> None:
    settings = json.loads(club["n1"].output(f"{AT_DESK} organisation show --json"))
    assert "Europe/Berlin" in str(settings)
    with club["n1"].networking(), MailServer(SMTP_PORT) as mail:
        club["n1"].run(f"""
grep -q mail-secret /var/lib/quorate-desk/files/office.sqlite
{AT_DESK} election announce secret.toml --yes
{AT_DESK} election announce plain --yes
{AT_DESK} mail invite plain --yes
""")
    assert len(mail.mails) == 4
    assert f"https://{SITE}/" in text_of(mail.to("di@club.example")[0])


def test_a_repeated_move_applies_its_options_and_keeps_what_changed_on_the_server(
    club: Club, officer: HostedOfficer
) -> None:
    words = club.words
    club.console("sudo quorate server configure --set backup_keep=90d")
    told = club.run(f'quorate move you@{SITE}:2222 --no-portal <<<"{SUDO_PASSWORD}"')
    assert "Sign in with your passkey" in told
    assert club.words == words
    assert "90d" in club["n1"].output("cat /etc/default/quorate-backup")
    assert "portal" not in club["n1"].output("cat /var/lib/quorate-web/web.toml")
    officer.sign_in()
    assert "Outing" in officer.open("/")


def test_the_recovery_file_brings_a_lost_server_back_without_the_moved_folder(
    club: Club, officer: HostedOfficer
) -> None:
    club.await_copy()
    with club.without_folder():
        club.rent_next()
        club.point_at_server(SITE, DESK)
        club.clone(club["n1"])
        (club["n1"].files / RECOVERY).write_bytes(club.recovery)
        restore = commands("Restore a lost server").strip()
        script = f"cd quorate; {restore} --yes <<<'{club.words}'"
        told = club.console(script, QUORATE_BACKUP_OFF_SITE=TARGET)
    assert "annulled: secret" in told
    assert "warning" not in told
    officer.browser.cookies.clear()
    officer.sign_in()
    assert "restored" in officer.open("/").lower()
    assert "Di" in officer.open("/roll")


def test_the_moved_folder_brings_a_lost_server_back(club: Club, officer: HostedOfficer) -> None:
    club["n1"].run(f"""
{AT_DESK} election restored --done --yes
sed 's/"secret"/"later"/' secret.toml >later.toml
{AT_DESK} election announce later.toml --yes
""")
    club.await_copy()
    words = club.words
    club.rent_next()
    club.point_at_server(SITE, DESK)
    forget = re.findall("ssh-keygen .*", club.move("Restore a moved server", fails=True))[0]
    assert "add --restore" in club.move("Move your folder", fails=True, before=forget)
    told = club.move("Restore a moved server", before="unset QUORATE_BACKUP_OFF_SITE")
    assert "annulled: later" in told
    assert "no backup has left" not in told
    assert club.words != words
    officer.browser.cookies.clear()
    officer.sign_in()
    club.save_recovery(officer)
    assert "restored" in officer.open("/").lower()
    assert "Di" in officer.open("/roll")


def test_the_playbooks_and_a_takeover_keep_the_servers_data(
    club: Club, officer: HostedOfficer
) -> None:
    words = club.words
    club.raise_version()
    changelog = (ROOT / "CHANGELOG.md").read_text()
    upgrade, renew = re.findall(r"(?m)^ansible-playbook -i ~/quorate-elections/.*", changelog)
    password = f'--become-password-file - <<<"{SUDO_PASSWORD}"'
    club.run(f"{upgrade} {password}\n{renew} -e force=true {password}")
    adopt = commands("Hand the servers to `quorate server`").strip()
    club.run(f'{adopt} <<<"{SUDO_PASSWORD}"')
    assert club.words == words
    officer.sign_in()
    assert "Outing" in officer.open("/")
