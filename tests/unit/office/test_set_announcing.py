"""What keeps a set from being announced. Its file is real, and the cluster is a stand-in."""

from collections import Counter
from dataclasses import replace
from datetime import UTC, datetime
from unittest.mock import Mock

import pytest

from quorate_client import ActionOutcome, ElectionSet, LocalError, NotFound
from quorate_counting.questions import AWAITED_CANDIDATES
from quorate_office.elections import drafting, set_announcing, set_drafts
from quorate_office.sealed import setups
from quorate_office.sealed.set_definitions import SetDefinitions, write_definitions
from quorate_office.sealed.setup_folder import SetupFolder
from quorate_proto.signing.encoding import to_json
from quorate_proto.v1.election_pb2 import Election
from quorate_record.election_sets import Part, SetTerms
from support.fakes.lookups import hold

CONGRESS = """
name = "Congress"
title = "Annual vote"
groups = ["North", "South"]
ends = "2040-01-01T00:00:00Z"
sealed = false

[[questions]]
text = "President?"
choices = ["Ann", "Ben"]

[[questions]]
text = "Delegate?"
choices = ["Cyn", "Dan"]
groups = ["North"]
"""
LONG_QUESTION = f"""
[[questions]]
text = "Agreed?"
method = "motion"
description = "{"x" * 3900}"
groups = ["North"]
"""


@pytest.fixture
def setup(tmp_path):
    file = tmp_path / "congress.toml"
    file.write_text(CONGRESS, encoding="utf-8")
    return SetupFolder(file)


@pytest.fixture
def voters(monkeypatch):
    """The number of members, by group and weight."""
    voters = Counter({("North", 1): 20, ("South", 1): 20})
    directory = Mock()
    directory.count_signed.return_value = voters
    monkeypatch.setattr(set_drafts, "Directory", Mock(return_value=directory))
    monkeypatch.setattr(set_drafts, "capacity_warnings", Mock(return_value=[]))
    monkeypatch.setattr(setups, "draft_warnings", lambda *_: [])
    return voters


@pytest.fixture
def client(voters):  # noqa: ARG001 - it stands in for the member list
    """A client of a cluster without elections."""
    client = Mock()
    client.cluster_clock.return_value = datetime(2030, 1, 1, tzinfo=UTC)
    client.get_draft.side_effect = NotFound("no such draft")
    client.list_documents.return_value = []
    return hold(client)


@pytest.fixture
def put_set(monkeypatch):
    """Stands in for the step from which an announcement cannot be undone."""
    put_set = Mock()
    monkeypatch.setattr(set_announcing, "_put_set", put_set)
    return put_set


def edit(setup, old, new):
    setup.file.write_text(CONGRESS.replace(old, new), encoding="utf-8")


def interrupt(client, setup):
    """Leave the set as an announcement does that has ended before its first part."""
    drafts = set_drafts.named_parts(setup.written(), "en")
    parts = tuple(
        Part(draft.name, bytes([number]) * 16, drafting.hash_of(draft.definition))
        for number, draft in enumerate(drafts)
    )
    definitions = [to_json(draft.definition.as_json()) for draft in drafts]
    write_definitions(setup.file.parent, "Congress", SetDefinitions(setup.file_hash(), definitions))
    terms = SetTerms(b"s" * 16, "Annual vote", parts)
    unannounced = [part.name for part in parts]
    client.find_set.return_value = ElectionSet("Congress", terms, (), unannounced)


def test_file_that_has_changed_since_its_review_is_not_announced(client, setup, put_set):
    seen = set_drafts.review(client, setup).seen
    edit(setup, "Dan", "Eve")
    assert set_announcing.announce(client, setup, seen=seen).outcome == ActionOutcome.DRAFT_CHANGED
    put_set.assert_not_called()
    set_announcing.announce(client, setup, seen=setup.file_hash())
    put_set.assert_called_once()


@pytest.mark.parametrize(
    ("addition", "problem"),
    [
        (LONG_QUESTION * 17, "the ballot has [0-9]+ bytes"),
        ('majority = { more_than = "1/2", of = "present" }', "only a meeting's vote"),
    ],
    ids=["too long", "rule of a meeting"],
)
def test_set_is_not_announced_if_the_nodes_would_refuse_a_later_part(
    client, setup, put_set, addition, problem
):
    setup.file.write_text(CONGRESS + addition, encoding="utf-8")
    with pytest.raises(LocalError, match=rf"\(North\): {problem}"):
        set_announcing.announce(client, setup)
    put_set.assert_not_called()


def test_set_is_not_announced_if_a_later_part_has_lost_a_photo(client, setup):
    setup.file.write_text(f'{CONGRESS}details.Dan.photo = "{"0" * 64}"', encoding="utf-8")
    client.get_attachment.side_effect = NotFound("no such attachment")
    with pytest.raises(NotFound, match="no such attachment"):
        set_announcing.announce(client, setup)
    client.put_set.assert_not_called()


def test_set_with_a_part_for_nobody_is_not_announced(client, setup, voters, put_set):
    voters["North", 1] = 0
    with pytest.raises(LocalError, match=r"\(North\): nobody on the member list"):
        set_announcing.announce(client, setup)
    voters["North", 1] = 1
    set_announcing.announce(client, setup)
    put_set.assert_called_once()


def test_set_that_awaits_candidates_is_not_announced(client, setup, put_set):
    edit(setup, '"Cyn", "Dan"', f'"{AWAITED_CANDIDATES}"')
    with pytest.raises(LocalError, match="has no candidates yet"):
        set_announcing.announce(client, setup)
    edit(setup, "Dan", "Eve")
    set_announcing.announce(client, setup)
    put_set.assert_called_once()


def test_district_that_is_too_small_for_secrecy_gets_a_warning(client, setup, voters):
    voters["North", 1] = set_drafts.SMALL_DISTRICT
    assert set_drafts.review(client, setup).all_warnings == []
    voters["North", 1] -= 1
    [warning] = set_drafts.review(client, setup).all_warnings
    assert "too few for secrecy" in warning


@pytest.mark.parametrize("taken", ["Congress", "Congress (North)"])
def test_set_is_refused_if_an_election_has_its_name_or_a_parts(client, setup, taken):
    hold(client, Election(name=taken))
    with pytest.raises(LocalError, match="there is an election named Congress"):
        set_drafts.review(client, setup)
    edit(setup, "Congress", "Council")
    assert set_drafts.review(client, setup).voters == 40


def test_file_cannot_change_once_its_announcement_has_begun(client, setup):
    interrupt(client, setup)
    assert set_drafts.review(client, setup).begun
    edit(setup, "Dan", "Eve")
    with pytest.raises(LocalError, match="was begun with other settings"):
        set_drafts.review(client, setup)


def test_changed_file_is_not_taken_for_the_announced_set(client, setup):
    interrupt(client, setup)
    client.find_set.return_value = replace(client.find_set.return_value, unannounced=())
    assert set_drafts.review(client, setup).is_done
    edit(setup, "Dan", "Eve")
    with pytest.raises(LocalError, match="there is an election named Congress"):
        set_drafts.review(client, setup)


def test_announcement_is_not_finished_with_other_ballots_than_it_began_with(client, setup):
    folder = setup.file.parent
    interrupt(client, setup)
    begun = client.find_set.return_value
    edit(setup, "Dan", "Eve")
    interrupt(client, setup)
    result = set_announcing.finish(client, folder, setup.codes(), "Congress")
    assert result is client.put_draft.return_value

    client.find_set.return_value = begun
    with pytest.raises(LocalError, match="lacks the ballots of Congress"):
        set_announcing.finish(client, folder, setup.codes(), "Congress")
    client.find_set.return_value = None
    with pytest.raises(NotFound, match="has not begun, or it is annulled"):
        set_announcing.finish(client, folder, setup.codes(), "Congress")


def test_draft_cannot_be_discarded_once_its_announcement_has_begun(client, setup):
    client.list_electorates.return_value = []
    interrupt(client, setup)
    with pytest.raises(LocalError, match="has begun; finish it, or annul"):
        set_announcing.discard(client, setup)
    assert setup.file_hash()
    client.find_set.return_value = None
    assert set_announcing.discard(client, setup).outcome == ActionOutcome.DONE
    assert not setup.file_hash()


def test_set_cannot_be_drafted_as_one_election_for_all_groups(client, setup):
    written = setup.written()
    with pytest.raises(LocalError, match="its questions have groups"):
        drafting.save_draft(client, setup.file.parent, written)
    client.put_draft.assert_not_called()
    common = set_drafts.named_parts(written, "en")[0]
    drafting.save_draft(client, setup.file.parent, common)
    client.put_draft.assert_called_once()
