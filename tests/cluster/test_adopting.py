"""A server to which 18a21604 has moved is taken over and upgraded, and then grows."""

import re
import subprocess

import pytest

from support.hosts.machines import network
from support.hosts.rented import AT_DESK, DESK, TOOLS, Rented, days_left
from support.hosts.servers import ROOT, SITE, HostedOfficer, commands, why_not
from support.processes import former_program

RELEASE = "18a21604"
WHY_NOT = why_not(*TOOLS) or former_program.why_not(RELEASE)
pytestmark = [
    pytest.mark.cluster,
    pytest.mark.long,
    pytest.mark.timeout(1200),
    pytest.mark.skipif(bool(WHY_NOT), reason=f"no servers can be made here: {WHY_NOT}"),
]


@pytest.fixture(scope="module")
def club():
    with network() as connected:
        club, laptop = Rented(connected), connected.desk
        club.rent("n1")
        for name in (SITE, DESK, f"n1.{SITE}"):
            club.point(name, "n1")
        club.clone(laptop)
        subprocess.run(
            ["git", "archive", "-o", laptop.files / "root/old.tar", RELEASE], cwd=ROOT, check=True
        )
        laptop.run(
            "mkdir old; cd old; tar -xf ../old.tar; UV_SYSTEM_CERTS=1 make deb", internet=True
        )
        club.installation = club.console(
            f"""PATH=/root/old/.venv/bin:$PATH
(quorate start --no-browser >start.log 2>&1 &)
timeout 200 sh -c 'until grep -qs "Your desk" start.log; do sleep 0.2; done'
quorate move you@{SITE} --domain {SITE}""",
            laptop,
        )
        club.announce()
        club.vote("plain", 0)
        club.vote("secret", 0)
        yield club


@pytest.fixture(scope="module")
def officer(club):
    olga = HostedOfficer(club, DESK)
    with olga.browser:
        olga.enrol(re.findall(r"/invitation#(\S+)", club.installation)[0])
        yield olga


def test_a_moved_server_is_upgraded_and_needs_its_laptop_no_more(club, officer):
    assert club.version().startswith("0.4.0")
    adopt = commands("Hand the servers to `quorate server`")
    club.console(f"cd quorate; {adopt}", club.network.desk)
    club.network.desk.run("rm -r quorate-elections")
    assert not club.version().startswith("0.4.0")
    officer.sign_in()
    club.save_recovery(officer)
    assert days_left(club.nodes()["n1"]) == 3649
    assert "No certificate is due" in club.console("sudo quorate server renew")
    club.vote("secret", 1)


def test_it_grows_from_its_own_console(club, officer):
    club.rent_member("n2", "b")
    club.rent_member("n3", "c")
    club.clone(club["n1"])
    club.with_recovery(commands("Add two servers"), "n1")
    assert not list(club["n1"].files.glob("var/lib/quorate-server/*.key"))
    club.vote("secret", 2, at="n2")
    club["n1"].run(f"""systemctl stop quorate-desk
for step in close open; do {AT_DESK} election $step secret --yes; done""")
    assert club.votes_for_ann("secret") == 3
    officer.sign_in()
    assert officer.desk == "n2"
    assert "Member 03" in officer.open("/roll")
