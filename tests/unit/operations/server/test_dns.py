"""The DNS records that a server asks for, and those that it does not accept."""

import pytest

from quorate_client import NotDone
from quorate_operations.deploy.machine import Machine
from quorate_operations.server import dns
from quorate_operations.server.gathering import Host

OWN, OTHER = "1.2.3.4", "1.2.3.5"  # they must count as public; nothing connects to them
MACHINE = Machine(
    "3.11",
    "amd64",
    frozenset(),
    has_desk=False,
    busy_ports=frozenset({80}),
    addresses=("172.17.0.1", OWN),
)
HOSTS = [Host(None, MACHINE, {})]


def test_only_the_sites_name_has_the_public_address():
    records = dict.fromkeys(("vote.example.org", "desk.vote.example.org"), HOSTS)
    assert [line.split() for line in dns.describe(records)] == [
        ["vote.example.org", "A", OWN],
        ["desk.vote.example.org", "CNAME", "vote.example.org."],
    ]


@pytest.mark.parametrize("stray", [OTHER, "2001:db8::1"])
def test_a_leftover_record_is_named(stray, monkeypatch):
    monkeypatch.setattr(dns, "addresses_of", lambda _: [OWN, stray])
    monkeypatch.setattr(dns, "TIMEOUT_S", -1)
    with pytest.raises(NotDone, match=f"^vote.example.org leads to {stray}: remove"):
        dns.wait_for({"vote.example.org": HOSTS}, print)
