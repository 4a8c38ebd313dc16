"""The DNS records to delete and to put back. The servers are listeners on loopback addresses."""

import socket
from contextlib import ExitStack
from types import SimpleNamespace

import pytest

from quorate_client import Node
from quorate_office.checks.connections import UNCHECKED_DOMAINS
from quorate_office.checks.dns_records import Record, records_to_add, records_to_delete
from quorate_operations.doctor import server_checks

N1, N2, N3 = "127.0.0.11", "127.0.0.12", "127.0.0.13"
CNAMES = {"desk.vote.test": "vote.test"}
OWN_NAMES = ["https://n2.vote.test/", "https://n3.vote.test/"]


@pytest.fixture
def zone(monkeypatch):
    """Return the addresses by name, which the resolver then gives."""
    addresses = {"vote.test": [N1, N2, N3], "n2.vote.test": [N2], "n3.vote.test": [N3]}
    resolve = socket.getaddrinfo

    def getaddrinfo(host, port, *args, **options):
        if host in {N1, N2, N3}:
            return resolve(host, port, *args, **options)
        name = CNAMES.get(host, host)
        if name not in addresses:
            raise socket.gaierror
        return [(0, 0, 0, name, (address, 0)) for address in addresses[name]]

    monkeypatch.setattr(socket, "getaddrinfo", getaddrinfo)
    monkeypatch.delenv(UNCHECKED_DOMAINS)
    return addresses


@pytest.fixture
def site():
    """Return the site's address. The server of n3 is dead."""
    with ExitStack() as stack:
        _, port = stack.enter_context(socket.create_server((N1, 0))).getsockname()
        stack.enter_context(socket.create_server((N2, port)))
        yield f"https://vote.test:{port}"


def test_each_record_of_a_dead_server_is_named_once(zone, site):
    zone["members.test"] = [N1, N3]
    others = ("https://desk.vote.test", "https://members.test", "")
    records = records_to_delete("n3", "n3:7401", site, *others)
    assert list(map(str, records)) == [f"members.test A {N3}", f"vote.test A {N3}"]


def test_a_server_without_its_own_name_is_found_by_its_endpoint(zone, site):
    del zone["n3.vote.test"]
    assert records_to_delete("n3", f"{N3}:7401", site) == [Record("vote.test", N3)]


@pytest.mark.usefixtures("zone")
def test_a_server_that_answers_keeps_its_record(site):
    assert records_to_delete("n2", f"{N2}:7401", site) == []


@pytest.mark.parametrize("addresses", [[N3], [N1, N2]], ids=["the last", "deleted"])
def test_the_last_record_and_a_deleted_one_are_not_named(zone, site, addresses):
    zone["vote.test"] = addresses
    assert records_to_delete("n3", f"{N3}:7401", site) == []


def test_a_record_is_put_back_once_its_server_answers(zone, site):
    assert records_to_add("n2", site, OWN_NAMES) == []
    zone["vote.test"] = [N1]
    assert records_to_add("n2", site, OWN_NAMES) == [Record("vote.test", N2)]
    assert records_to_add("n3", site, OWN_NAMES) == []
    assert records_to_add("n2", site, []) == []


def test_the_doctor_prints_the_record_unless_its_own_server_is_cut_off(zone, site, monkeypatch):
    settings = {"site_urls": [site, *OWN_NAMES]}
    monkeypatch.setattr(server_checks, "read_web_settings", lambda _: settings)
    nodes = [Node(name, f"{name}.vote.test:7401") for name in ("n1", "n2", "n3")]
    target = SimpleNamespace(distributed=True, here=nodes[:1], profile=SimpleNamespace(nodes=nodes))

    def advice() -> dict[str, str]:
        return {finding.code: finding.todo for finding in server_checks.check_dns(target)}

    [todo] = advice().values()
    assert todo.endswith(f"put it back when n3 works again: vote.test A {N3}")
    zone["vote.test"] = [N1]
    assert advice() == {"dns-lacks-server": f"add this DNS record: vote.test A {N2}"}
    zone["vote.test"] = [N1, N3]
    zone["n2.vote.test"] = [N3]
    assert list(advice()) == ["not-checked"]
