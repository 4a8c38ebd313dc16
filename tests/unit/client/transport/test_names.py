"""A name that the system resolves works, and one that it does not is named."""

import asyncio
import socket
import threading
from datetime import UTC, datetime

import grpc
import pytest

from quorate_client import AsyncClient, LocalError, Node, NotDone, Profile
from quorate_client.transport.channels import NotConnected
from quorate_client.transport.diagnosis import Diagnosis
from quorate_client.transport.routes import Routes
from quorate_node.commands import health
from quorate_node.services.server import _bind
from quorate_operations.pki.ca import CertificateAuthority
from support.fakes.client_fakes import OWN_PORT, FakeCluster, FakeNode, State
from support.nodes.cluster import free_ports


@pytest.fixture
def names(monkeypatch):
    """The system's names, each with its addresses. The lookup of `hangs.local` never ends."""
    known = {}
    test_has_ended = threading.Event()
    look_up = socket.getaddrinfo

    def getaddrinfo(host, port, **options):
        if host == "hangs.local":
            test_has_ended.wait()
        if host not in known:
            raise socket.gaierror(socket.EAI_NONAME, "no such name")
        records = []
        for address in known[host]:
            records += look_up(address, port, **options)
        return records

    monkeypatch.setattr(socket, "getaddrinfo", getaddrinfo)
    yield known
    test_has_ended.set()


def named(node, host):
    return Node(node.name, node.endpoint.replace("127.0.0.1", host))


@pytest.mark.parametrize("addresses", [["127.0.0.1"], ["::1", "127.0.0.2", "127.0.0.1"]])
async def test_name_that_only_the_system_knows_works(names, addresses):
    names["pi1.local"] = addresses
    with FakeCluster() as cluster:
        profile = Profile((named(cluster.nodes[0], "pi1.local"),), lab=True)
        async with AsyncClient(profile, timeout_s=5) as client:
            assert await client.list_elections() == []


async def test_certificate_must_have_the_name_and_not_only_its_address(names):
    names["pi1.local"] = ["127.0.0.1"]
    authority = CertificateAuthority("00", datetime.now(UTC))
    node = FakeNode("n1", State(), authority)
    profile = Profile((named(node, "pi1.local"),), ca=authority.identity.certificate)
    try:
        async with AsyncClient(profile) as client:
            with pytest.raises(LocalError, match=r"does not name pi1\.local"):
                await client.list_elections()
    finally:
        node.die()


async def test_name_is_looked_up_again_after_a_failure(names):
    names["pi1.local"] = ["127.0.0.2"]
    with FakeCluster() as cluster:
        profile = Profile((named(cluster.nodes[0], "pi1.local"),), lab=True)
        async with AsyncClient(profile, timeout_s=0.5) as client:
            with pytest.raises(NotDone):
                await client.list_elections()
            names["pi1.local"] = ["127.0.0.1"]
            client._timeout_s = 30  # noqa: SLF001
            assert await client.list_elections() == []


async def test_last_address_is_used_when_the_name_no_longer_resolves(names):
    names["pi1.local"] = ["127.0.0.1"]
    with FakeCluster() as cluster:
        node = named(cluster.nodes[0], "pi1.local")
        async with AsyncClient(Profile((node,), lab=True), timeout_s=5) as client:
            pool = client._routes.clients().channels  # noqa: SLF001
            async with pool.ready(node.client) as lease:
                pool.retire(node.client, lease)
            names.clear()
            assert await client.list_elections() == []


@pytest.mark.parametrize(
    ("answers", "reason"),
    [
        ([], "unknown host pi1.local"),
        (["127.0.0.2"], "its address has changed"),
        (["127.0.0.1"], "it does not speak TLS; is it a lab cluster, which needs plaintext?"),
    ],
    ids=["name is gone", "name has moved", "name still leads there"],
)
async def test_server_at_a_former_address_is_no_misconfiguration(names, answers, reason):
    names["pi1.local"] = ["127.0.0.1"]
    authority = CertificateAuthority("00", datetime.now(UTC))
    with FakeCluster() as strangers:
        node = named(strangers.nodes[0], "pi1.local")
        routes = Routes(Profile((node,), ca=authority.identity.certificate))
        pool = routes.clients().channels
        look_up = pool._look_up  # noqa: SLF001

        async def look_up_and_change_the_name(*arguments):
            await look_up(*arguments)
            names.clear()
            if answers:
                names["pi1.local"] = answers

        pool._look_up = look_up_and_change_the_name  # noqa: SLF001
        with pytest.raises(NotConnected) as raised:
            async with pool.ready(node.client):
                pass
    assert raised.value.diagnosis == Diagnosis(reason, misconfigured=answers == ["127.0.0.1"])


async def test_other_node_at_a_dead_nodes_address_needs_no_new_certificate(names):
    names["pi2.local"] = ["127.0.0.1"]
    authority = CertificateAuthority("00", datetime.now(UTC))
    first = FakeNode("n1", State(), authority)
    dead_node = Node("n2", first.endpoint.replace("127.0.0.1", "pi2.local"))
    routes = Routes(Profile((dead_node,), ca=authority.identity.certificate))
    try:
        with pytest.raises(NotConnected) as raised:
            async with routes.clients().channels.ready(dead_node.client):
                pass
    finally:
        first.die()
    reason = "node n1 has this address now: n2 is down or has moved"
    assert raised.value.diagnosis == Diagnosis(reason, misconfigured=False)


async def test_lookup_that_hangs_delays_no_other_node(names):
    names["pi3.local"] = ["127.0.0.1"]
    with FakeCluster() as cluster:
        hosts = ("hangs.local", "hangs.local", "pi3.local")
        profile = Profile(tuple(map(named, cluster.nodes, hosts)), lab=True)
        async with AsyncClient(profile) as client:
            assert (await client.cluster_status()).answered_by == "n3"


@pytest.mark.parametrize(
    ("host", "reason"),
    [("gone.local", "unknown host gone.local"), ("hangs.local", "name hangs.local was not looked")],
)
@pytest.mark.usefixtures("names")
async def test_name_without_an_address_appears_in_the_error(host, reason):
    profile = Profile((Node("n1", f"{host}:7401"),), lab=True)
    async with AsyncClient(profile, timeout_s=0.9) as client:
        with pytest.raises((LocalError, NotDone), match=reason):
            await client.list_elections()


async def test_node_listens_on_a_name_that_only_the_system_knows_and_passes_its_health_check(
    names, tmp_path, capsys
):
    address = f"pi1.local:{free_ports(1)}"
    config = tmp_path / "node.toml"
    config.write_text(f'name = "n1"\nlab = true\nlisten.client = "{address}"\n')
    assert health.main(["--config", str(config)]) == 1
    assert f"{address} does not resolve" in capsys.readouterr().out

    names["pi1.local"] = ["127.0.0.1"]
    server = grpc.aio.server(options=OWN_PORT)
    _bind(server, address, None)
    await server.start()
    try:
        await asyncio.to_thread(health.main, ["--config", str(config)])
    finally:
        await server.stop(None)
    assert "UNIMPLEMENTED" in capsys.readouterr().out  # the empty server's own answer
