"""Documents at a hosted desk: the largest file, a draft that is renamed, and the minutes."""

import re

import pytest

from quorate_common.attachments import MAX_DOCUMENT_BYTES
from quorate_office.accounts.model import Rights, Role
from quorate_web.desk.hosted.roles import allows
from support.nodes.cluster import LocalCluster
from support.pages.counting_desk import HostedOffice, words_in
from support.pages.scriptless_officer import DeskPage
from support.samples.documents import pdf


@pytest.fixture(scope="module")
def office(tmp_path_factory):
    cluster = tmp_path_factory.mktemp("documents") / "cluster"
    folder = tmp_path_factory.mktemp("office")
    with LocalCluster(cluster, nodes=1), HostedOffice(cluster, folder) as office:
        office.import_list("Ann,ann@example.org,members,", "Ben,ben@example.org,members,")
        yield office


def attach(office, name, content, file_name="Budget.pdf"):
    files = {"document": (file_name, content)}
    return words_in(office.ada.post("/documents/attach", data={"name": name}, files=files).text)


def send(office, page, action, **changes):
    [*_, form] = [form for form in DeskPage(page.text).forms if form.action == action]
    return office.ada.post(action, data=form.filled({}) | changes)


def file_names(office, name):
    return [document.file_name for document in office.client.list_documents(name)]


@pytest.mark.cluster
@pytest.mark.long
@pytest.mark.extended
def test_largest_file_is_attached_and_the_minutes_list_it_after_its_withdrawal(office):
    office.begin_meeting("agm", "members")
    content = pdf(size=MAX_DOCUMENT_BYTES)
    assert "is larger than 10 MiB" in attach(office, "agm", content + b" ")
    assert "is not a PDF file" in attach(office, "agm", b"PK")
    assert "The document is attached" in attach(office, "agm", content)
    assert "withdraw the old one first" in attach(office, "agm", pdf("new"))

    page = office.ada.get("/documents?name=agm")
    address = re.search(r'href="(/documents/file[^"]+)"', page.text)[1].replace("&amp;", "&")
    assert office.ada.get(address).content == content
    send(office, page, "/documents/withdraw", sure="yes")
    assert office.ada.get(address).status_code == 410
    assert "The document is attached" in attach(office, "agm", pdf("new"))

    minutes = office.read("/meeting/minutes", "agm")
    assert minutes.count("Withdrawn: ") == 1
    for document in office.client.list_documents("agm"):
        assert document.sha256.hex() in minutes


@pytest.mark.cluster
@pytest.mark.long
@pytest.mark.extended
@pytest.mark.parametrize(
    ("sealed", "discard"), [("no", "/draft/discard"), ("officer", "/secret/again")]
)
def test_documents_follow_a_renamed_draft_and_go_when_it_is_discarded(office, sealed, discard):
    name = f"boat-{sealed}"
    draft_page = office._draft(name, "members", {"sealed": sealed})  # noqa: SLF001
    list_address = re.search(r'href="(/documents\?[^"]+)"', draft_page.text)[1]
    assert "Attach a document" in office.ada.get(list_address).text
    assert "The document is attached" in attach(office, name, pdf(name))

    editor = office.ada.get(re.search(r'href="(/\w+/edit\?[^"]+)"', draft_page.text)[1])
    names = dict.fromkeys(("name", "title"), f"{name}-2")  # a secret ballot's name is its title
    renamed = send(office, editor, "/draft/write", groups="members", do="save", **names)
    assert renamed.status_code == 200, words_in(renamed.text)
    assert file_names(office, f"{name}-2") == ["Budget.pdf"]
    send(office, renamed, discard, sure="yes")
    assert file_names(office, f"{name}-2") == []


@pytest.mark.parametrize("path", ["/documents/attach", "/documents/withdraw"])
def test_helpers_at_the_door_cannot_change_documents(path):
    assert allows(Rights(Role.OFFICER), path, "POST")
    assert not allows(Rights(Role.DOOR), path, "POST")
