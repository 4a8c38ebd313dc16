"""What an officer may attach, the names that members save it under, and the documents of drafts."""

from pathlib import Path
from unittest.mock import Mock

import pytest

from quorate_client import ActionOutcome, LocalError, NotFound, Unsupported
from quorate_common.attachments import MAX_DOCUMENT_BYTES, is_file_name
from quorate_office.votes import documents
from quorate_proto.v1.attachment_pb2 import Document
from support.samples.documents import pdf

BUDGET = Document(name="agm", file_name="Budget.pdf", sha256=bytes(32), available=True)


def client_with(*listed):
    return Mock(list_documents=Mock(return_value=list(listed)))


@pytest.fixture
def known(monkeypatch):
    """The names that a meeting, an election or a draft has."""
    names = {"agm"}
    monkeypatch.setattr(documents, "is_known", lambda _client, _folder, name: name in names)
    return names


@pytest.mark.parametrize(
    ("path", "file_name"),
    [
        ("C:\\Users\\Ada\\Budget 2027.PDF", "Budget 2027.pdf"),
        ("../../.budget", "budget.pdf"),
        ("U\u0308bersicht.pdf", "Übersicht.pdf"),
        ("a\r\nb\u202eexe.pdf", "a b exe.pdf"),
        ("plan.html", "plan.html.pdf"),
        (".pdf", "document.pdf"),
        ("é" * 300, "é" * 98 + ".pdf"),
        ("bad\udcff.pdf", "bad.pdf"),
    ],
    ids=ascii,
)
def test_any_path_gives_a_name_that_the_cluster_accepts(path, file_name):
    assert documents.file_name_for(path) == file_name
    assert is_file_name(file_name)


@pytest.mark.parametrize(
    ("content", "problem"),
    [(b"", "not a PDF"), (b"<html>", "not a PDF"), (pdf().ljust(MAX_DOCUMENT_BYTES + 1), "10 MiB")],
    ids=["empty", "page", "large"],
)
def test_wrong_file_is_refused_before_anything_is_sent(content, problem):
    with pytest.raises(LocalError, match=problem):
        documents.attach(None, Path(), "agm", "Budget.pdf", content)


@pytest.mark.usefixtures("known")
def test_mistyped_name_takes_no_document():
    with pytest.raises(NotFound, match="no meeting, agenda item, election or draft 'amg'"):
        documents.attach(client_with(), Path(), "amg", "Budget.pdf", pdf())


@pytest.mark.usefixtures("known")
def test_new_version_is_refused_without_an_upload():
    client = client_with(BUDGET)
    result = documents.attach(client, Path(), "agm", "Budget.pdf", pdf())
    assert result.outcome == ActionOutcome.DOCUMENT_EXISTS
    client.attach_document.assert_not_called()


def test_file_name_that_two_items_share_needs_the_item():
    offers = [Document(name=item, file_name="Offer.pdf", available=True) for item in ("a", "b")]
    with pytest.raises(LocalError, match="name one of these instead: a, b"):
        documents.find(client_with(*offers), "agm", "Offer.pdf")
    assert documents.find(client_with(*offers), "b", "Offer.pdf") == offers[1]
    with pytest.raises(NotFound):
        documents.find(client_with(*offers), "agm", "Budget.pdf")


def test_discarded_draft_loses_its_documents_unless_its_name_is_still_in_use(known):
    client = client_with(BUDGET)
    documents.forget_draft(client, Path(), "agm")
    client.withdraw_document.assert_not_called()
    known.clear()
    documents.forget_draft(client, Path(), "agm")
    client.withdraw_document.assert_called_once_with(BUDGET)


def test_draft_is_discarded_on_nodes_that_know_no_documents():
    client = Mock(list_documents=Mock(side_effect=Unsupported("older")))
    documents.forget_draft(client, Path(), "agm")
    client.withdraw_document.assert_not_called()
