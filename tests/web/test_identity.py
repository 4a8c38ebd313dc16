"""Login ids, display names and codes that need no name, on real nodes."""

from collections.abc import Iterator

import pytest

from quorate_client import CastBallotOutcome, Client, Unauthenticated, VoterKey
from quorate_office.roll import members
from quorate_office.roll.apply import RollUpdater
from quorate_office.roll.credentials import CodeList
from quorate_proto.signing.codes import make_code
from support.pages.council import KINDS, Council
from support.pages.scriptless_voter import Visitor

pytestmark = [pytest.mark.cluster, pytest.mark.long]


@pytest.fixture
def client(council: Council) -> Iterator[Client]:
    with Client(council.cluster.folder) as client:
        yield client


@pytest.fixture
def letters(tmp_path) -> CodeList:
    return CodeList(tmp_path / "letters.csv")


def test_a_code_finds_its_voter_under_any_name_and_votes_once(council, client, letters):
    for number in "12":
        added = members.add_member(
            client, letters, "Jürgen Müller", group="guests", member_number=number, namesake=True
        )
    assert (added.login_id, added.display_name) == ("Jürgen Müller (2)", "Jürgen Müller")
    code, election = letters[added.login_id].code, council.announce(KINDS[0], groups=("guests",))
    key = client.voter_by_code(code=code)
    as_released = VoterKey.from_code(added.login_id, code, client.get_roll_head().cluster)
    assert key.public_pair == as_released.public_pair
    assert client.cast_vote(election, [[0]], by=key).outcome == CastBallotOutcome.COUNTED
    assert client.voter_by_code("jürgen müller", code).name == added.login_id

    members.edit_member(client, letters, added.login_id, display_name="Jürgen Roth")
    again = client.voter_by_code("ROTH, JURGEN", code)
    assert client.cast_vote(election, [[1]], by=again).outcome == CastBallotOutcome.ALREADY_CAST
    assert "Jürgen Roth" in Visitor(council.site_urls[0], "", code).log_in().text
    with pytest.raises(Unauthenticated):
        client.get_my_entry(by=client.voter_by_code("Somebody Else", code))

    members.reissue_code(client, letters, added.login_id)
    new = letters[added.login_id].code
    assert client.voter_by_code(code=new).display_name == "Jürgen Roth"
    members.remove_member(client, added.login_id)
    for unknown in (code, new, make_code(bytes(16))):
        with pytest.raises(Unauthenticated, match="not found"):
            client.voter_by_code(code=unknown)


def test_an_old_letter_needs_its_name_until_the_roll_is_synced(
    council, client, letters, monkeypatch
):
    with monkeypatch.context() as as_released:
        as_released.setattr(Client, "put_voter_details", lambda *_: None)
        members.add_member(client, letters, "Änne Groß-Öhr", group="guests")
    code, site = letters["Änne Groß-Öhr"].code, council.site_urls[0]
    assert "An older letter also needs your name" in Visitor(site, "", code).log_in().text
    assert Visitor(site, "änne groß-öhr", code).log_in().title == "My elections"
    assert [RollUpdater(client, letters).publish() for _ in range(2)] == [1, 0]
    assert Visitor(site, "", code).log_in().title == "My elections"
