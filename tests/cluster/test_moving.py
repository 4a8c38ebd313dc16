"""move.md, as written: from a laptop to a server, and the loss of that server.

The tests run in order. The network's desk is the laptop, and also has Pebble and an SFTP server.
"""

import csv
import json
import re
from collections.abc import Generator
from datetime import UTC, datetime, timedelta

import pytest

from support.hosts.machines import network
from support.hosts.servers import PATIENCE_S, SITE, HostedOfficer, Servers, commands, why_not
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
AT_DESK = (
    "cd /var/lib/quorate-desk/files; runuser -u quorate-office -- quorate --cluster ../cluster"
)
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
{{ export QUORATE_BACKUP_OFF_SITE='sftp://club:{PASSWORD}@10.0.0.254:2022/backups'; }} 2>/dev/null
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


class Club(Servers):
    """A laptop, and one server at a time, whose user has sudo and another SSH port."""

    def run(self, script: str) -> str:
        return self.type(ENVIRONMENT + script)

    def move(self, heading: str, *, fails: bool = False, before: str = "") -> str:
        command = commands(heading).strip().replace(f"you@{SITE}", f"you@{SITE}:2222")
        return self.run(f'{before}\n{"! " * fails}{command} <<<"{SUDO_PASSWORD}"')

    def rent(self, host: str) -> None:
        self.hosts = {"n1": host}
        self.network.add(host).run(f"""
useradd --create-home --groups sudo you
chpasswd <<<"you:{SUDO_PASSWORD}"
cp -r .ssh ~you; chown -R you: ~you
echo Port 2222 >/etc/ssh/sshd_config.d/port.conf
systemctl restart ssh
""")

    def point(self, *domains: str) -> None:
        for domain in domains:
            self.network.point(domain, *self.addresses)
            public_ca.direct(self.network, domain, self.hosts["n1"])

    @property
    def runs_here(self) -> bool:
        return bool(self.network.desk.output("pgrep -f 'node[.]toml|quorate[ ]start' || true"))


@pytest.fixture(scope="module")
def club() -> Generator[Club]:
    with network() as connected:
        club = Club(connected)
        club.rent("first.example.org")
        public_ca.start(connected)
        club.build()
        (folder := connected.desk.files / FOLDER).mkdir()
        ends = datetime.now(UTC) + timedelta(days=1)
        secret, plain = 'key_holder = "officer"', 'sealed = false\ntitle = "Outing"'
        for name, kind in (("past", secret), ("secret", secret), ("plain", plain)):
            (folder / f"{name}.toml").write_text(ELECTION.format(name=name, ends=ends, kind=kind))
        club.run(f"""
rm -r dist; mkdir /root/off-site
rclone serve sftp /root/off-site --addr :2022 --user club --pass '{PASSWORD}' >/dev/null 2>&1 &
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
    club.point(SITE)
    assert f"DNS does not know {DESK}." in club.move("Move your folder", fails=True)
    club.network.point(DESK, "10.0.0.254")
    assert f"{DESK} (10.0.0.254) does not lead" in club.move("Move your folder", fails=True)
    club.point(DESK)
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


def test_one_command_moves_everything(club: Club, officer: HostedOfficer, fingerprint: str) -> None:
    told = club.move("Move your folder")
    print(told)  # noqa: T201 - for `pytest -rP`
    assert "Discarding the copy" in told
    assert "no backup has left" not in told
    assert "uses a mail server on this computer" in told
    assert not club.runs_here
    assert f"Your desk is at https://{DESK}" in club.run("! quorate start --no-browser")

    officer.enrol(token := re.findall(rf"https://{DESK}/invitation#(\S+)", told)[0])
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
    assert [it for it in ("a%20b", PASSWORD, SUDO_PASSWORD, token) if it in log] == []
    found = "grep -rls a%20b /etc /var/log /var/lib/quorate* ~you | xargs stat -c '%n %U %a'"
    assert club["n1"].output(found) == "/etc/quorate-off-site.env root 600"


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


def test_a_repeated_move_and_the_playbooks_keep_the_servers_data(
    club: Club, officer: HostedOfficer
) -> None:
    assert "Sign in with your passkey" in club.move("Move your folder")
    club.raise_version()
    upgrade = commands("Upgrade the server").splitlines()[-1]
    renew = commands("Renew the certificates").strip()
    password = f'--become-password-file - <<<"{SUDO_PASSWORD}"'
    club.run(f"{upgrade} {password}\n{renew} -e force=true {password}")
    officer.sign_in()
    assert "Outing" in officer.open("/")


def test_one_command_brings_a_lost_server_back(club: Club, officer: HostedOfficer) -> None:
    def copies() -> list[str]:
        return [it.name for it in club.network.desk.files.glob("root/off-site/backups/**/*.age")]

    eventually(lambda: any("-open-" in it for it in copies()), "a copy has left", PATIENCE_S)
    club.network.destroy(club.hosts["n1"])
    club.rent("second.example.org")
    club.point(SITE, DESK)
    forget = re.findall("ssh-keygen .*", club.move("Restore a moved server", fails=True))[0]
    assert "add --restore" in club.move("Move your folder", fails=True, before=forget)
    told = club.move("Restore a moved server", before="unset QUORATE_BACKUP_OFF_SITE")
    print(told)  # noqa: T201
    assert "annulled: secret" in told
    assert "no backup has left" not in told
    officer.browser.cookies.clear()
    officer.sign_in()
    assert "restored" in officer.open("/").lower()
    assert "Di" in officer.open("/roll")
