"""server.md, as written, on a server behind NAT whose records are made afterwards.

The tests run in order. The desk is the router and the internet. It passes the public address on to
the server for all but the server itself, as many routers do.
"""

import re

import pytest

from support.hosts import rented
from support.hosts.machines import network
from support.hosts.rented import DESK, PORTAL, Rented, invitation_in
from support.hosts.servers import PATIENCE_S, SITE, commands, why_not
from support.nodes.cluster import eventually
from support.services import name_servers, public_ca

WHY_NOT = why_not(*rented.TOOLS, *name_servers.TOOLS)
pytestmark = [
    pytest.mark.cluster,
    pytest.mark.long,
    pytest.mark.timeout(1200),
    pytest.mark.skipif(bool(WHY_NOT), reason=f"no servers can be made here: {WHY_NOT}"),
]

PRIVATE, PUBLIC, PROXY = "10.0.0.1", "203.0.113.7", "198.51.100.9"
ALIASES = ("desk.vote CNAME vote", "members.vote CNAME vote")
ROUTER = f"""
ip address add {PUBLIC} dev lo
ip address add {PROXY} dev lo
python3 -m http.server --bind {PROXY} --directory $(mktemp -d) 80 >/dev/null 2>&1 &
nft add table ip router
nft 'add chain ip router outside {{ type nat hook output priority -100; }}'
"""
FORWARD = f"nft 'add rule ip router outside ip daddr {PUBLIC} dnat to {PRIVATE}'"
STOP_FORWARDING = "nft flush chain ip router outside"


@pytest.fixture(scope="module")
def club():
    with network() as connected:
        club = Rented(connected, resolver=f"{name_servers.RESOLVER}:53")
        club.clone(club.rent("n1"))
        connected.desk.run(ROUTER + FORWARD)
        yield club


@pytest.fixture(scope="module")
def dns(club):
    servers = name_servers.NameServers(club.network)
    servers.serve(club.network.desk)
    servers.serve(club["n1"])
    return servers


def answers_from_outside(club, name):
    curl = f"curl -fsS --noproxy '*' --cacert {public_ca.ROOTS} -o /dev/null -w '%{{remote_ip}}'"
    return club.network.desk.output(f"{curl} https://{name}/ready") == PUBLIC


def test_one_command_installs_while_the_operator_makes_the_records(club, dns):
    log = club["n1"].files / "root/install.log"

    def await_text(text):
        def is_shown():
            output = log.read_text()
            assert "error:" not in output, output
            return text in output

        eventually(is_shown, text, PATIENCE_S)

    log.touch()
    club.console(
        f"cd quorate; setsid {commands('Install the server').strip()} >~/install.log 2>&1 &"
    )
    await_text(f"no record yet for {SITE}, {DESK}, {PORTAL}")
    assert re.search(rf" {SITE} +A +\(public address\) +TTL 300\n", log.read_text())

    dns.publish(f"vote A {PROXY}", *ALIASES)
    await_text(f"{SITE}, {DESK}, {PORTAL} lead to {PROXY}")
    assert log.read_text().splitlines()[-1].count("proxy") == 1
    assert "vote" not in dns.asked()

    dns.publish(f"vote A {PUBLIC}", *ALIASES)
    await_text("Your desk:")
    output = club.console("cat install.log")
    assert f"DNS leads to {PUBLIC}. This server cannot reach itself there" in output
    assert PRIVATE not in output
    assert "/etc/hosts" not in output
    assert invitation_in(output)
    for name in rented.NAMES:
        assert answers_from_outside(club, name)
    doctor = club.console(f"SSL_CERT_FILE={public_ca.ROOTS} quorate doctor")
    assert "problem" not in doctor
    assert "https://" not in doctor


def test_the_cas_reason_is_shown_and_the_repeated_command_finishes(club, dns):
    portal = "portal.example.org"
    command = f"quorate server configure --set portal_domain={portal} --set wait_seconds=20"
    dns.publish(f"vote A {PUBLIC}", *ALIASES, f"portal A {PUBLIC}")
    club.network.desk.run(STOP_FORWARDING)
    output = club.console(f"! {command}")
    assert re.search(rf" {portal} +A +{PUBLIC} ", output)
    assert re.search(f"error: .* no certificate for {portal}: .*connection refused", output)

    club.network.desk.run(FORWARD)
    club.console(command)
    assert answers_from_outside(club, portal)
