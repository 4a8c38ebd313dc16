"""An officer adds a remark at a hosted desk. It has their name, and members can be told of it."""

import pytest

from quorate_office.accounts.model import Rights, Role
from quorate_office.mail.audience import find_subject
from quorate_office.mail.queue import Kind
from quorate_web.desk.hosted.roles import allows
from support.nodes.cluster import LocalCluster
from support.pages.counting_desk import HostedOffice, words_in

TEXT = "The seller has <withdrawn> the boat."


@pytest.fixture
def office(tmp_path):
    cluster = tmp_path / "cluster"
    folder = tmp_path / "office"
    folder.mkdir()
    with LocalCluster(cluster, nodes=1), HostedOffice(cluster, folder) as office:
        yield office


def add_remark(office, text):
    return office.ada.post("/election/remark", data={"name": "boat", "remark": text})


def mail_occasion(office):
    return find_subject(office.client, "boat", Kind.RESULTS).occasion(Kind.RESULTS)


@pytest.mark.cluster
@pytest.mark.long
@pytest.mark.extended
def test_remark_at_a_hosted_desk_names_its_officer_and_allows_another_mail(office):
    office.import_list("Ann,ann@example.org,members,", "Benedict,ben@example.org,members,")
    office.announce("boat", "members")
    assert "Add a remark" not in office.read("/election", "boat")
    assert "you can put a notice on the ballot" in words_in(add_remark(office, TEXT).text)
    office.close_election("boat")
    first_occasion = mail_occasion(office)
    assert "The remark has 502 bytes" in words_in(add_remark(office, "é" * 251).text)

    for _ in range(2):
        assert "The remark is added" in words_in(add_remark(office, TEXT).text)

    for path in ("/election", "/result", "/certificate"):
        page = office.read(path, "boat")
        assert page.count(f"“{TEXT}”") == 1
        assert "Remark by an election officer after the result (Ada, " in page
    assert mail_occasion(office) != first_occasion


def test_helpers_at_the_door_cannot_add_a_remark():
    assert allows(Rights(Role.OFFICER), "/election/remark", "POST")
    assert not allows(Rights(Role.DOOR), "/election/remark", "POST")
