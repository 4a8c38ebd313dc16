"""The address and the certificate of a hall's voting site, and what follows from them."""

import io
import os
import shutil
import subprocess
import sys
from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest
import zxingcpp
from PIL import Image

from quorate_cli.commands.start import print_qr_code
from quorate_cli.output.tolerant_console import TolerantConsole
from quorate_client import LocalError
from quorate_common.sample_members import GROUP
from quorate_office.letters.mailing import parse_root_url
from quorate_office.network.lan import require_https
from quorate_office.organisation.settings import Organisation, change_settings
from quorate_operations import lan
from quorate_operations.lan import Interface, LanOptions, LanSite, plan_site, rank_interfaces
from quorate_operations.processes.process_table import parse_web_address
from quorate_operations.workspace import PORT_COUNT, Workspace
from quorate_web.server.settings import load_settings
from support.nodes.cluster import free_ports
from support.pages.https import write_certificate

WIFI = Interface("wlp2s0", "192.168.1.20")
CABLE = Interface("enp0s31f6", "10.0.0.5", has_default_route=True)
PUBLIC = Interface("eth0", "93.184.216.34", has_default_route=True)
VIRTUAL = [
    Interface("docker0", "172.17.0.1"),
    Interface("br-0123456789ab", "172.18.0.1"),
    Interface("tap0", "10.8.0.2", has_default_route=True),
]


@pytest.fixture(autouse=True)
def laptop(monkeypatch):
    """Give this machine a public address and one on Wi-Fi."""
    monkeypatch.setattr(lan, "interfaces", lambda: iter([PUBLIC, WIFI]))
    monkeypatch.setattr(
        lan, "has_address", {PUBLIC.address, WIFI.address, "127.0.0.1"}.__contains__
    )


def test_the_former_address_comes_first_then_wifi_then_the_default_route():
    unrouted, link_local = Interface("eth1", "10.1.0.5"), Interface("wlan1", "169.254.3.4")
    found = [*VIRTUAL, PUBLIC, link_local, unrouted, CABLE, WIFI]
    assert rank_interfaces(found) == [WIFI, CABLE, unrouted, link_local]
    assert rank_interfaces(found, unrouted.address)[0] == unrouted


@pytest.mark.parametrize(
    ("found", "words"),
    [([], "not on a local"), (VIRTUAL, "not on a local"), ([*VIRTUAL, PUBLIC], "is a public")],
)
def test_a_machine_without_a_local_network_is_refused(found, words):
    with pytest.raises(LocalError, match=words):
        rank_interfaces(found)


@pytest.mark.long
@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
@pytest.mark.skipif(not shutil.which("ip"), reason="needs Debian's package iproute2")
def test_only_connected_interfaces_are_found_and_they_need_no_route():
    network = """
        ip link set lo up
        ip link add hall type veth peer name router; ip link set router up
        ip link add unplugged type veth peer name socket
        ip address add 192.168.1.20/24 dev hall; ip link set hall up
        ip address add 10.0.0.5/24 dev unplugged; ip link set unplugged up
        until ip link show hall | grep -q 'state UP'; do sleep 0.05; done
        exec "$0" -c 'from quorate_operations.lan import interfaces; print(*interfaces())'
    """
    command = ["unshare", "--net", "sh", "-ec", network, sys.executable]
    assert subprocess.check_output(command, text=True, timeout=60) == "192.168.1.20 (hall)\n"


@pytest.mark.parametrize("address", ["192.168.1.21", "127.0.0.1", "0.0.0.0", "::1", "wlan0", ""])  # noqa: S104
def test_a_named_address_must_be_this_machines_on_a_network(address):
    with pytest.raises(LocalError, match=r"--lan-address: .* 192.168.1.20 \(wlp2s0\)"):
        plan_site(LanOptions(address))


@pytest.fixture
def tls(tmp_path):
    write_certificate(tmp_path, ["localhost", "*.club.test", "Hall.example.org"])
    return tmp_path / "web.pem", tmp_path / "web.key"


def test_a_public_address_needs_a_certificate(tls):
    with pytest.raises(LocalError, match="is a public address"):
        plan_site(LanOptions(PUBLIC.address))
    assert plan_site(LanOptions(PUBLIC.address, tls)).address == PUBLIC.address


def test_the_name_comes_from_the_certificate(tls):
    assert plan_site(LanOptions(tls=tls)).url(7900) == "https://hall.example.org:7900"
    assert plan_site(LanOptions(tls=tls, name="vote.club.test")).host == "vote.club.test"
    for name in ("club.test", "a.b.club.test", WIFI.address):
        with pytest.raises(LocalError, match=f"hall.example.org, and not for {name}"):
            plan_site(LanOptions(tls=tls, name=name))


def test_unusable_files_are_refused_with_the_cause(tls, tmp_path):
    (certificate, key), other = tls, tmp_path / "other"
    other.mkdir()
    write_certificate(other, ["hall.example.org"])
    for files, words in {
        (certificate, other / "web.key"): "not the key of the first certificate",
        (key, certificate): "web.key: not a certificate",
        (certificate, certificate): "must be a private key",
        (certificate, other / "lost.key"): "lost.key: no such file",
    }.items():
        with pytest.raises(LocalError, match=words):
            plan_site(LanOptions(tls=files))


@pytest.mark.parametrize(("days", "words"), [(2, "expired on"), (-2, "this computer's clock")])
def test_a_certificate_must_be_valid_now(tls, monkeypatch, days, words):
    class Clock:
        @staticmethod
        def now(_):
            return datetime.now(UTC) + timedelta(days)

    monkeypatch.setattr(lan, "datetime", Clock)
    with pytest.raises(LocalError, match=words):
        plan_site(LanOptions(tls=tls))


def test_links_lead_to_the_hall_and_no_stored_setting_changes(tmp_path):
    workspace = Workspace.at(tmp_path)
    workspace.ensure_cluster(free_ports(PORT_COUNT))
    workspace.set_public_url("https://vote.example.org")
    Organisation(site="https://vote.example.org").save(tmp_path)
    server = workspace.add_lan_server(LanSite(WIFI.address, WIFI.address))
    url = f"http://{WIFI.address}:{workspace.port}"

    settings = load_settings(workspace.cluster / server.settings)
    assert (settings.urls, settings.behind_proxy, settings.trusted_proxies) == ((url,), False, ())
    with pytest.raises(LocalError, match="other machines need a certificate"):
        load_settings(workspace.cluster / server.settings, listen=f"{PUBLIC.address}:80")
    assert parse_web_address(server.command, workspace.cluster) == server.listen
    assert workspace.last_lan_site() == (WIFI.address, url)

    stored = Organisation.load(tmp_path)
    assert stored.site == workspace.site_url() == "https://vote.example.org"
    assert stored.with_hosted_site(tmp_path).mailing(None).sites == (f"{url}/",)
    with pytest.raises(LocalError, match="must begin with https"):
        change_settings(tmp_path, lambda it: replace(it, site=url))
    with pytest.raises(LocalError, match="must begin with https"):
        parse_root_url(f"http://{PUBLIC.address}", allow_lan=True)

    with pytest.raises(LocalError, match="secret votes need HTTPS"):
        require_https(tmp_path, ["members"])
    require_https(tmp_path, [GROUP])
    workspace.add_lan_server(LanSite(WIFI.address, "hall.example.org", (tmp_path, tmp_path)))
    require_https(tmp_path, ["members"])


def test_a_phone_reads_the_terminals_qr_code():
    url = "http://192.168.1.20:7900"
    screen = io.StringIO()
    print_qr_code(TolerantConsole(screen), url)
    rows = []
    for line in screen.getvalue().splitlines():
        upper_half = [255 if block in "▀█" else 0 for block in line]
        lower_half = [255 if block in "▄█" else 0 for block in line]
        rows += [upper_half, lower_half]
    picture = Image.frombytes("L", (len(rows[0]), len(rows)), b"".join(map(bytes, rows)))
    larger = picture.resize((4 * picture.width, 4 * picture.height), Image.Resampling.NEAREST)
    assert [code.text for code in zxingcpp.read_barcodes(larger)] == [url]
