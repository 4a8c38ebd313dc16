"""The voters of an election that opens with the notice get the documents of its item."""

from pathlib import Path

import pytest

from cluster.test_advance_voting import SEALED, Manager, office  # noqa: F401 - a fixture
from quorate_client import Client, NotFound, reading_with
from support.samples.documents import pdf

pytestmark = [pytest.mark.cluster, pytest.mark.long, pytest.mark.extended]


@pytest.mark.parametrize(("name", "kind"), [("plain", ""), ("secret", SEALED)])
def test_elections_token_gives_the_documents_of_its_item_and_its_meeting(
    office,  # noqa: F811 - the fixture
    capsys,
    name,
    kind,
):
    folder, server = office
    with Client(folder / "cluster") as client:
        manager = Manager(client, folder, server, capsys, name)
        manager.plan(kind)
        for place, file_name in (("", "Budget.pdf"), ("-1", "Paint.pdf"), ("-2", "Profiles.pdf")):
            Path(file_name).write_bytes(pdf(file_name))
            manager.run(f"document attach AGM{place} {file_name}")
        assert f"/documents?name={name}#t=" in manager.mail("invite")["ann"]

        [item] = client.get_meeting(name).advance_votes
        with reading_with(client.get_read_token(item.election)):
            budget, profiles = client.list_documents(item.election)
            assert client.get_document(item.election, budget.sha256) == pdf("Budget.pdf")
            assert client.get_document(item.election, profiles.sha256) == pdf("Profiles.pdf")
        with reading_with(b""), pytest.raises(NotFound):
            client.list_documents(item.election)
