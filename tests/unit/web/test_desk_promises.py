"""What the desk and the commands promise about sharing and the mail account."""

import pytest
from starlette.testclient import TestClient

from quorate_cli.main import main
from quorate_client import Profile
from quorate_client.profile import Node
from quorate_office import sharing
from quorate_office.accounts.store import AccountStore
from quorate_office.organisation.settings import Organisation
from quorate_web.desk.app import make_desk
from quorate_web.desk.auth import DeskSecret
from quorate_web.desk.mail.mail_state import site_for
from support.fakes.fake_admin_cluster import OfficeStandIn

HERE = "http://127.0.0.1"


def profile(*hosts):
    return Profile(tuple(Node(f"n{at}", f"{it}:{7400 + at}") for at, it in enumerate(hosts)))


def page(site, path):
    key = DeskSecret()
    with TestClient(make_desk(site, key), HERE, headers={"Origin": HERE}) as browser:
        browser.cookies.set(key.cookie, key.value)
        return browser.get(path).text


@pytest.mark.parametrize(
    ("hosts", "at_a_laptop", "on_a_server"),
    [
        (["127.0.0.1"] * 3, False, False),
        (["localhost", "[::1]", "a.example.org"], False, False),
        (["a.example.org"] * 3, True, False),
        (["a.example.org", "b.example.org", "c.example.org"], True, True),
    ],
)
def test_nodes_are_elsewhere_if_a_majority_outlasts_the_desk(hosts, at_a_laptop, on_a_server):
    assert sharing.nodes_are_elsewhere(profile(*hosts)) == at_a_laptop
    assert sharing.nodes_are_elsewhere(profile(*hosts), on_a_server=True) == on_a_server


@pytest.mark.long
def test_sharing_promises_to_outlast_the_computer_only_if_the_nodes_do(tmp_path):
    site = OfficeStandIn().office(tmp_path)
    for host, is_promised in (("127.0.0.1", False), ("a.example.org", True)):
        site.client.profile = profile(host)
        shown = page(site, "/settings/sharing")
        assert ("if this computer is lost" in shown) == is_promised
        assert ("Sharing is no backup here" in shown) != is_promised


def test_a_desk_that_joins_a_hosted_one_links_to_its_site(tmp_path):
    with AccountStore(tmp_path).changing() as accounts:
        accounts.site_url = "https://vote.example.org"
    desk = OfficeStandIn().office(tmp_path)
    assert site_for(desk, Organisation(), ()) == "https://vote.example.org"


@pytest.mark.long
def test_the_pages_that_connect_an_account_name_the_sent_folder(tmp_path):
    site = OfficeStandIn().office(tmp_path)
    for path in ("/settings/mail", "/settings/mail/microsoft"):
        assert "in the Sent folder" in page(site, path)


@pytest.mark.parametrize(
    ("host", "keeps"),
    [("smtp.gmail.com", True), ("smtp.office365.com:587", True), ("mail.example.org", False)],
)
def test_the_command_that_saves_an_account_names_the_sent_folder(host, keeps, tmp_path, capsys):
    words = ["organisation", "set", "--folder", str(tmp_path)]
    assert main([*words, "--smtp", f"smtp://{host}", "--from", "vote@example.org"]) == 0
    assert ("Sent folder" in capsys.readouterr().err) == keeps
    assert main([*words, "--name", "Club"]) == 0
    assert not capsys.readouterr().err
