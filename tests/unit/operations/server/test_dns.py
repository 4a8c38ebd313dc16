"""The DNS records that a server asks for, and those that it does not accept.

Nothing here connects or looks up a name. tests/cluster/test_behind_nat.py has real DNS and NAT.
"""

from contextlib import nullcontext
from types import SimpleNamespace

import pytest

from quorate_client import NotDone
from quorate_operations.deploy import machine
from quorate_operations.deploy.host_list import has_public_ca
from quorate_operations.deploy.machine import Machine
from quorate_operations.deploy.ssh import Login
from quorate_operations.server import dns, installation, members
from quorate_operations.server.gathering import Host
from quorate_operations.server.settings import CHECK_DNS, DOMAIN, OWN_NAMES

SITE, DESK = "vote.example.org", "desk.vote.example.org"
OWN, OTHER, IPV6 = "203.0.113.4", "203.0.113.5", "2001:db8::4"
PRIVATE = "172.31.5.7"


def host_with(*addresses, login=None, busy_ports=()):
    """Return this machine, or one that is reached by `login`."""
    options = ("-oControlMaster=auto",) if login else ()
    server = SimpleNamespace(login=Login.parse(login or "here"), options=options)
    surveyed = Machine(
        "3.11",
        "amd64",
        frozenset(),
        has_desk=False,
        busy_ports=frozenset(busy_ports),
        addresses=addresses,
    )
    return Host(server, surveyed, {})


def table_for(host):
    return [" ".join(line.split()) for line in dns.describe({SITE: [host], DESK: [host]})]


@pytest.fixture
def outside(monkeypatch):
    """What DNS says, and the addresses at which the server or a stranger answers."""
    outside = SimpleNamespace(addresses=[], forwarded=set(), strangers=set())

    def accepts_connection(address, _port):
        return address in outside.forwarded | outside.strangers

    def answering(*_):
        return nullcontext(lambda address, _port: address in outside.forwarded)

    for module in (dns, machine, installation):
        monkeypatch.setattr(module, "addresses_of", lambda _: outside.addresses)
    for module in (dns, machine):
        monkeypatch.setattr(module, "describe_answers", lambda name: f"asked ns1 for {name}")
    monkeypatch.setattr(dns, "accepts_connection", accepts_connection)
    monkeypatch.setattr(dns, "answering", answering)
    monkeypatch.setattr(dns, "TIMEOUT_S", -1)
    return outside


def last_line_for(host, **options):
    lines = []
    dns.wait_for({SITE: [host], DESK: [host]}, lines.append, **options)
    return lines[-1]


def test_only_the_sites_name_has_the_public_address():
    assert table_for(host_with("172.17.0.1", IPV6, OWN)) == [
        f"{SITE} A {OWN} TTL 300",
        f"{DESK} CNAME {SITE}. TTL 300",
    ]


@pytest.mark.parametrize("private", [PRIVATE, "100.64.0.9", "192.168.1.2"])
def test_the_table_never_asks_for_a_private_address(private):
    table = table_for(host_with(private, IPV6, "fd00::1"))
    assert table[0] == f"{SITE} A (public address) TTL 300"
    assert private not in " ".join(table)
    assert f"AAAA record with {IPV6}" in table[-1]


def test_a_server_without_ipv4_gets_an_aaaa_record():
    assert table_for(host_with("fd00::1", IPV6))[0] == f"{SITE} AAAA {IPV6} TTL 300"


@pytest.mark.parametrize("stray", [OTHER, "2001:db8::1"])
def test_a_leftover_record_is_named(stray, outside):
    outside.addresses = [OWN, stray]
    with pytest.raises(NotDone, match=f"^{SITE}, {DESK} lead to {stray}, .* remove the record"):
        last_line_for(host_with(OWN, busy_ports=[80]))


@pytest.mark.parametrize("own", [OWN, PRIVATE])
def test_a_dns_providers_proxy_is_named_once(own, outside):
    outside.addresses = ["198.51.100.1", "198.51.100.2", "2001:db8::1"]
    with pytest.raises(NotDone) as raised:
        last_line_for(host_with(own))
    assert str(raised.value).count("proxy") == 1
    assert "/etc/hosts" not in str(raised.value)


@pytest.mark.parametrize("published", [[], [PRIVATE], [OTHER]])
def test_each_problem_names_the_servers_that_were_asked(published, outside):
    outside.addresses = published
    with pytest.raises(NotDone, match=f"asked ns1 for {SITE}"):
        last_line_for(host_with(OWN))


def test_addresses_that_a_server_makes_up_for_its_host_name_are_no_records(outside):
    outside.addresses = [OWN, "fe80::1", "127.0.1.1"]
    assert last_line_for(host_with(OWN)) == "DNS is ready."
    outside.addresses = ["127.0.1.1"]
    with pytest.raises(NotDone, match="no record yet"):
        last_line_for(host_with(OWN))


def test_a_private_address_passes_only_with_a_private_ca(outside):
    outside.addresses = [PRIVATE]
    with pytest.raises(NotDone, match=f"{PRIVATE} of {SITE}, {DESK} is private"):
        last_line_for(host_with(PRIVATE), has_public_ca=has_public_ca({}))
    is_public = has_public_ca({"quorate_acme_root": "root.pem"})
    assert last_line_for(host_with(PRIVATE), has_public_ca=is_public) == "DNS is ready."


def test_behind_nat_an_address_passes_unless_a_stranger_answers_there(outside):
    outside.addresses = [OWN]
    assert "cannot reach itself" in last_line_for(host_with(PRIVATE))
    outside.strangers = {OWN}
    with pytest.raises(NotDone, match="where your server does not answer"):
        last_line_for(host_with(PRIVATE))
    outside.forwarded = {OWN}
    assert last_line_for(host_with(PRIVATE)) == "DNS is ready."


@pytest.mark.parametrize("host", [host_with(OTHER), host_with(PRIVATE, login="you@b")])
def test_a_silent_address_passes_only_for_this_machine_behind_nat(host, outside):
    outside.addresses = [OWN]
    with pytest.raises(NotDone, match="where your server does not answer"):
        last_line_for(host)


def test_a_restore_behind_nat_waits_until_the_lost_servers_address_has_gone(outside, monkeypatch):
    def change_record(_seconds):
        outside.addresses = [OWN]

    outside.addresses = [OTHER]
    monkeypatch.setattr(dns, "TIMEOUT_S", 60)
    monkeypatch.setattr(dns.time, "sleep", change_record)
    assert last_line_for(host_with(PRIVATE), is_restore=True).startswith(f"DNS leads to {OWN}.")


def test_the_resolver_is_asked_only_after_the_operator_has_made_the_records(outside, monkeypatch):
    def make_records():
        outside.addresses = [OWN]

    monkeypatch.setattr(dns, "reaches_name_servers", lambda _: False)
    assert last_line_for(host_with(OWN), pause=make_records) == "DNS is ready."


def test_a_server_that_remembers_the_dead_address_is_waited_for(outside, monkeypatch):
    outside.addresses = [OWN]
    monkeypatch.setattr(dns, "resolved_here", lambda _: [OWN])
    monkeypatch.setattr(dns, "resolved_on", lambda *_: [OTHER])
    with pytest.raises(NotDone, match=f"^n2 still remembers an earlier answer for n1.{SITE}. "):
        dns.wait_for_resolvers({f"n1.{SITE}": [host_with(PRIVATE)]}, {"n2": host_with()}, print)


class Servers(installation.Installation):
    """Servers that are logged in to already."""

    def __init__(self, hosts, settings):
        self.hosts = hosts
        self.settings = {DOMAIN: SITE, **settings}
        self.report = print


def test_addresses_behind_nat_come_from_working_names_and_from_logins(outside):
    outside.addresses = [OWN, IPV6]
    hosts = {
        "n1": host_with(PRIVATE),
        "n2": host_with(PRIVATE, login=f"you@{OTHER}"),
        "n3": host_with(PRIVATE, login="you@10.0.0.3"),
    }
    Servers(hosts, {OWN_NAMES: True}).learn_addresses(working=["n1"])
    assert [host.outside_address for host in hosts.values()] == [OWN, OTHER, ""]


@pytest.mark.usefixtures("outside")
def test_with_the_check_switched_off_the_records_are_only_shown(capsys):
    servers = Servers({"n1": host_with(OWN)}, {CHECK_DNS: False})
    servers.wait_for_dns(servers.own_records())
    servers.wait_for_own_names(["n1"])
    assert f"n1.{SITE}  A      {OWN}" in capsys.readouterr().out


def test_one_of_three_that_cannot_reach_itself_is_not_told_to_open_ports(monkeypatch):
    hosts = {"n1": host_with(PRIVATE), "n2": host_with(PRIVATE, login="you@b")}

    def closed_ports(server, _name, ports):
        return ports if server is hosts["n2"].server else []

    monkeypatch.setattr(members, "answering", lambda *_: nullcontext(lambda *_: True))
    monkeypatch.setattr(members, "closed_ports", closed_ports)
    with pytest.raises(NotDone, match=f"n2 cannot reach itself as n2.{SITE}"):
        members._check_ports(Servers(hosts, {}), "n2")  # noqa: SLF001


@pytest.mark.parametrize(
    ("published", "message"),
    [([], "DNS does not know"), ([PRIVATE], "is private"), ([OWN], "still remembers")],
)
def test_a_move_names_what_is_wrong_with_a_record(published, message, outside, monkeypatch):
    outside.addresses = published
    monkeypatch.setattr(machine, "resolved_here", lambda _: [])
    with pytest.raises(NotDone, match=message):
        machine.resolve([SITE], has_public_ca=True)
