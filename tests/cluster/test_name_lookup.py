"""Looking up names at real name servers, past a real caching resolver."""

import json
import sys

import pytest

from support.hosts.machines import network
from support.hosts.servers import why_not
from support.services.name_servers import FIRST, RESOLVER, TOOLS, NameServers

WHY_NOT = why_not(*TOOLS)
pytestmark = [
    pytest.mark.cluster,
    pytest.mark.long,
    pytest.mark.skipif(bool(WHY_NOT), reason=f"no servers can be made here: {WHY_NOT}"),
]

OLD, NEW, IPV6 = "203.0.113.1", "203.0.113.2", "2001:db8::2"
LOOK_UP = """
import json, sys
from quorate_operations.deploy import name_lookup
function, *names = sys.argv[1:]
print(json.dumps([getattr(name_lookup, function)(f"{name}.example.org") for name in names]))
"""


@pytest.fixture(scope="module")
def connected():
    with network() as connected:
        yield connected


@pytest.fixture(scope="module")
def dns(connected):
    servers = NameServers(connected)
    servers.serve(connected.desk)
    return servers


def call(place, function, *names):
    command = f"{sys.executable} -c '{LOOK_UP}' {function} {' '.join(names)}"
    return json.loads(place.output(command))


def test_the_resolver_never_hears_of_a_name_that_is_yet_to_be_made(connected, dns):
    names = ("vote", "desk.vote")
    assert call(connected.desk, "addresses_of", *names) == [[], []]
    assert "vote" not in dns.asked()
    dns.publish(f"vote A {NEW}", f"vote AAAA {IPV6}", "desk.vote CNAME vote")
    assert call(connected.desk, "addresses_of", *names) == [[IPV6, NEW]] * 2
    assert call(connected.desk, "resolved_here", *names) == [[IPV6, NEW]] * 2


def test_a_change_is_seen_while_the_resolver_remembers_the_past(connected, dns):
    dns.publish(f"moved A {OLD}")
    assert call(connected.desk, "resolved_here", "moved", "late") == [[OLD], []]
    dns.publish(f"moved A {NEW}", f"late A {NEW}")
    assert call(connected.desk, "resolved_here", "moved", "late") == [[OLD], []]
    assert call(connected.desk, "addresses_of", "moved", "late") == [[NEW], [NEW]]


def test_a_record_counts_once_every_name_server_has_it(connected, dns):
    dns.publish(f"changed A {OLD}")
    dns.publish(f"changed A {NEW}", f"added A {NEW}", servers=(FIRST,))
    assert call(connected.desk, "addresses_of", "changed", "added") == [[OLD, NEW], []]
    assert call(connected.desk, "describe_answers", "changed", "added", "none") == [
        f"changed.example.org has {NEW} at ns1.example.org, but {OLD} at ns2.example.org",
        f"added.example.org has {NEW} at ns1.example.org, but no address at ns2.example.org",
        "none.example.org has no address at ns1.example.org and ns2.example.org",
    ]


def test_an_alias_is_followed_into_another_zone_and_not_round_a_loop(connected, dns):
    dns.publish("away CNAME ns.org.", "loop CNAME loop", "dangling CNAME nothing")
    addresses = call(connected.desk, "addresses_of", "away", "loop", "dangling")
    assert addresses == [["192.0.2.1"], [], []]


def test_a_machine_that_may_ask_only_its_resolver_does_so(connected, dns):
    machine = connected.add("strict.example.net")
    dns.serve(machine)
    dns.publish(f"strict A {NEW}")
    assert call(machine, "reaches_name_servers", "strict") == [True]
    rule = f"type filter hook output priority 0; ip daddr != {RESOLVER} udp dport 53 drop;"
    machine.run(f"nft add table inet test; nft 'add chain inet test output {{ {rule} }}'")
    assert call(machine, "reaches_name_servers", "strict") == [False]
    assert "strict" not in dns.asked()
    assert call(machine, "addresses_of", "strict") == [[NEW]]
    assert call(machine, "describe_answers", "strict") == [
        f"strict.example.org has {NEW} at this computer's resolver"
    ]


def test_the_parents_referral_counts_where_the_resolver_knows_other_name_servers():
    private = "10.1.2.3"
    with network() as connected:
        dns = NameServers(connected)
        dns.serve(connected.desk)
        dns.split(f"moved A {OLD}", f"deleted A {OLD}", f"both A {private}", f"inner A {private}")
        dns.publish(f"vote A {NEW}", f"moved A {NEW}", f"both A {NEW}")
        names = ("vote", "moved", "deleted", "both", "inner")
        inside = call(connected.desk, "resolved_here", *names)
        outside = call(connected.desk, "addresses_of", *names)
    assert inside == [[], [OLD], [OLD], [private], [private]]
    assert outside == [[NEW], [NEW], [], [NEW], [private]]
