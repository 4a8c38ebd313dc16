"""Building a sealed election's definition, and the errors for an invalid one."""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any

import pytest

from quorate_client import LocalError
from quorate_client.models import SealedTerms, WrittenElection
from quorate_client.sealed import definition as definition_module
from quorate_client.sealed.definition import (
    ClusterFacts,
    VoteFacts,
    build_definition,
    build_secret_vote,
    replay_roll,
)
from quorate_counting import Quorum, Threshold
from quorate_counting.definition import Definition as Asked
from quorate_counting.questions import Question
from quorate_counting.rules import Presence
from quorate_proto.signing.encoding import from_json, to_json
from quorate_proto.signing.roll import Act, Add, Change, Remove
from quorate_record.crypto.trustee_keys import derive_keys
from quorate_record.formats.charter import Charter
from quorate_record.formats.definition import MAX_CLASSES, Definition, Trustee
from quorate_record.formats.signed_messages import Head, Signer
from quorate_record.meetings import EntitledSet
from support import trust

ID, NAMES = b"e" * 16, ("Ada", "Ben", "Cyn")
TRUSTEES: Mapping[str, Trustee] = {
    name: derive_keys(name.encode().ljust(32), ID).public(name) for name in NAMES
}
CHAIR = Question("chair", "Who shall chair?", ("Ann", "Ben"), "plurality")
NODES = Definition.read(trust.member("definition.json")).nodes
HOUR_US = 3_600_000_000


def row(*acts: Act) -> bytes:
    """Return a registrar's batch, as it stands in the roll's log."""
    written = [from_json(act.write()) for act in acts]
    return to_json({"acts": written, "by": "", "seq": 1, "signature": ""})


def add(number: int, group: str = "members", weight: int = 1) -> Add:
    return Add(number, group, weight, b"l" * 32, b"b" * 32, b"n" * 32)


def made(rows: Sequence[bytes], **terms: Any) -> Definition:
    """Return the definition of an election of the members on this roll."""
    sealed = SealedTerms(NAMES, **terms)
    weighted = any(weight > 1 for _, weight in replay_roll(rows).values())
    said = Asked("Board", (CHAIR,), ("members",), ends_us=2 * HOUR_US, weighted=weighted)
    facts = ClusterFacts(b"c" * 16, b"a" * 32, NODES, rows, HOUR_US + 7)
    return build_definition(WrittenElection("Board", said, sealed), ID, TRUSTEES, facts)


def test_a_definition_counts_the_eligible_voters_of_the_frozen_roll() -> None:
    late = row(Change(3, "guests", 1), Remove(4), Change(5, "members", 2))
    rows = [row(*map(add, range(1, 9))), row(add(9, "guests")), late]
    definition = made(rows, min_class=1)
    assert [(each.weight, each.holders) for each in definition.classes] == [(1, 5), (2, 1)]
    assert definition.roll == Head.of(rows)
    assert definition.opens_us == HOUR_US
    assert definition.reissues == 5
    assert definition.padded == 64
    assert [trustee.name for trustee in definition.trustees] == list(NAMES)


def test_a_definition_has_the_hash_of_the_voting_page_if_it_is_known() -> None:
    rows = [row(*map(add, range(1, 31)))]
    assert made(rows).page == b""
    assert made(rows, page=b"p" * 32).page == b"p" * 32


def test_one_lost_letter_in_fifty_may_be_replaced() -> None:
    assert made([row(*map(add, range(1, 302)))]).reissues == 7
    assert made([row(*map(add, range(1, 302)))], reissues=0).reissues == 0


@pytest.mark.parametrize(
    ("rows", "terms", "told"),
    [
        ([row(add(1, "guests"))], {}, "nobody on the signed roll is in the election's groups"),
        ([row(*map(add, range(1, 13)))], {}, "Set min_class = 12 if they accept that"),
        (
            [row(*map(add, range(1, 31)), add(31, weight=7))],
            {},
            r"fewer than 20 voters \(min_class\) have these weights: 7 \(1\)",
        ),
    ],
)
def test_an_election_with_too_few_voters_of_a_weight_is_refused_with_advice(
    rows: Sequence[bytes], terms: Mapping[str, Any], told: str
) -> None:
    with pytest.raises(LocalError, match=told):
        made(rows, **terms)


def test_weights_count_only_if_the_file_says_so() -> None:
    said = Asked("Board", (CHAIR,), ("members",), ends_us=2 * HOUR_US)
    facts = ClusterFacts(b"c" * 16, b"a" * 32, NODES, [row(add(1, weight=2))], HOUR_US)
    with pytest.raises(LocalError, match="set weighted = true"):
        build_definition(WrittenElection("Board", said, SealedTerms(NAMES)), ID, TRUSTEES, facts)


def test_a_file_that_says_weighted_false_gives_every_voter_one_vote() -> None:
    said = Asked("Board", (CHAIR,), ("members",), ends_us=2 * HOUR_US)
    written = WrittenElection("Board", said, SealedTerms(NAMES, min_class=1), ignores_weights=True)
    facts = ClusterFacts(b"c" * 16, b"a" * 32, NODES, [row(add(1), add(2, weight=3))], HOUR_US)
    [question] = build_definition(written, ID, TRUSTEES, facts).questions
    assert question.weighted is False


@pytest.mark.parametrize(
    ("weights", "quorum", "classes", "version"),
    [
        ((1, 1, 1, 2, 40), None, {1: 5}, 4),
        ((1, 1, 1), None, {1: 3}, 1),
        ((2, 2, 2), None, {2: 3}, 3),
        ((1, 2) * 3, Quorum(Threshold(1, 2), "weight"), {1: 3, 2: 3}, 3),
    ],
)
def test_unused_weights_are_mixed_together_in_the_oldest_version(weights, quorum, classes, version):
    asked = Asked("Board", (replace(CHAIR, quorum=quorum),), ("members",), ends_us=2 * HOUR_US)
    written = WrittenElection("Board", asked, SealedTerms(NAMES, min_class=3), ignores_weights=True)
    roll = row(*(add(number, weight=weight) for number, weight in enumerate(weights, 1)))
    facts = ClusterFacts(b"c" * 16, b"a" * 32, NODES, [roll], HOUR_US)
    definition = build_definition(written, ID, TRUSTEES, facts)
    assert {each.weight: each.holders for each in definition.classes} == classes
    assert definition.version == version


def test_a_file_that_weights_one_question_leaves_the_others_unweighted() -> None:
    questions = (CHAIR, replace(CHAIR, id="shares", weighted=True))
    asked = Asked("Board", questions, ("members",), ends_us=2 * HOUR_US, description="Why")
    facts = ClusterFacts(b"c" * 16, b"a" * 32, NODES, [row(add(1, weight=2))], HOUR_US)
    written = WrittenElection("Board", asked, SealedTerms(NAMES, min_class=1))
    definition = build_definition(written, ID, TRUSTEES, facts)
    assert [each.weighted for each in definition.questions] == [False, True]
    assert (definition.version, definition.description) == (3, "Why")


def test_ballots_that_are_too_long_to_be_padded_are_refused() -> None:
    many = tuple(f"choice {number}" for number in range(40))
    ranked = Question("all", "In which order?", many, "irv", max=40)
    questions = tuple(replace(ranked, id=f"q{number}") for number in range(30))
    said = Asked("Board", questions, ("members",), ends_us=2 * HOUR_US)
    facts = ClusterFacts(b"c" * 16, b"a" * 32, (Signer("n1", b"k" * 32),), [row(add(1))], HOUR_US)
    with pytest.raises(LocalError, match="ask fewer questions"):
        build_definition(
            WrittenElection("B", said, SealedTerms(NAMES, min_class=1)), ID, TRUSTEES, facts
        )


BOARD = Asked("Board", (CHAIR,), ("members",), ends_us=2 * HOUR_US)
CHARTER = Charter(
    ca=b"a" * 32, chair=b"k" * 32, cluster=b"c" * 16, meeting_id=ID, nodes=NODES, trustees=()
)


def build_for(voters, asked=BOARD, terms=None):
    """Return the definition of an election with these numbers of voters by group and weight."""
    facts = ClusterFacts(b"c" * 16, b"a" * 32, NODES, [], HOUR_US, summary=(Head.of([]), voters))
    return build_definition(WrittenElection("Board", asked, terms), ID, TRUSTEES, facts)


def test_election_without_sealed_terms_gets_no_sealed_definition():
    with pytest.raises(LocalError, match="Board: its ballots are not sealed"):
        build_for({("members", 1): 30})


def test_definition_that_readers_would_refuse_is_refused():
    with pytest.raises(LocalError, match=r"^Board: .*small"):
        build_for({("members", 1): 30}, terms=SealedTerms(NAMES, small="ignore"))


def test_election_with_too_many_different_weights_is_refused():
    voters = {("members", weight): 30 for weight in range(1, MAX_CLASSES + 2)}
    with pytest.raises(LocalError, match=f"{MAX_CLASSES + 1} different weights"):
        build_for(voters, replace(BOARD, weighted=True), SealedTerms(NAMES))


def test_election_with_an_electorate_has_latecomers_and_no_reissues():
    asked = replace(BOARD, codes="election", latecomers=4)
    definition = build_for({("members", 1): 30}, asked, SealedTerms(NAMES))
    assert (definition.codes, definition.latecomers, definition.reissues) == ("election", 4, 0)
    assert [question.weighted for question in definition.questions] == [False]


SHARES = {("members", 110): 1, ("members", 120): 1, ("members", 130): 1}
EQUAL = {("members", 5): 3}
BY_SHARES = replace(BOARD, weighted=True)
BY_HEADS = replace(BOARD, questions=(replace(CHAIR, weighted=False),))
WEIGHTED_QUORUM = replace(
    BOARD, questions=(replace(CHAIR, weighted=False, quorum=Quorum(Threshold(1, 2), "weight")),)
)


def held(voters, asked=BY_SHARES, data_format=10, **stated):
    """Return the definition of an election whose key the officer holds."""
    terms = replace(SealedTerms.held_by_officer(), **stated)
    facts = ClusterFacts(b"c" * 16, b"a" * 32, NODES, [], HOUR_US, data_format=data_format)
    written = WrittenElection("Board", asked, terms)
    return build_definition(written, ID, {"Ada": TRUSTEES["Ada"]}, facts.with_voters(voters))


@pytest.mark.parametrize(
    ("voters", "asked", "stated", "settled"),
    [
        (SHARES, BY_SHARES, {}, ("accept", 1)),
        (SHARES, WEIGHTED_QUORUM, {}, ("accept", 1)),
        (SHARES, BY_SHARES, {"small": "accept"}, ("accept", 1)),
        (SHARES, BY_SHARES, {"small": "withhold", "min_class": 1}, ("withhold", 1)),
        (SHARES, BY_HEADS, {}, ("withhold", 3)),
        (EQUAL, BY_SHARES, {}, ("withhold", 3)),
    ],
)
def test_key_holder_counts_every_ballot_of_unequal_weights_by_default(
    voters, asked, stated, settled
):
    definition = held(voters, asked, **stated)
    assert (definition.small, definition.min_class) == settled


@pytest.mark.parametrize(
    ("voters", "options", "code"),
    [
        (SHARES, {"data_format": 9}, "rare-weights"),
        (SHARES, {"small": "withhold"}, "rare-weights-limited"),
        (SHARES, {"min_class": 3}, "rare-weights-limited"),
        (SHARES, {"min_cast": 5}, "rare-weights-limited"),
        ({("members", 110): 1, ("members", 120): 1}, {}, "too-few-to-count"),
    ],
)
def test_key_holders_election_is_refused_where_not_every_ballot_may_count(voters, options, code):
    with pytest.raises(LocalError) as raised:
        held(voters, **options)
    assert raised.value.args[0].code == code


def test_trustees_keep_their_limits_for_rare_weights():
    facts = ClusterFacts(b"c" * 16, b"a" * 32, NODES, [], HOUR_US, data_format=10)
    written = WrittenElection("Board", BY_SHARES, SealedTerms(NAMES))
    with pytest.raises(LocalError, match="fewer than 20 voters"):
        build_definition(written, ID, TRUSTEES, facts.with_voters(SHARES))


def test_only_a_chair_at_format_10_counts_rare_weights_by_default():
    entitled = EntitledSet(ID, 1, (1, 2, 3, 4), (), (), Presence(), {4: 9})
    ada = TRUSTEES["Ada"]
    chairs = replace(CHARTER, chair=ada.signing_key, trustees=(ada,))
    tellers = replace(CHARTER, trustees=(ada,))
    facts = VoteFacts(Head.of([]), HOUR_US, data_format=10)
    assert build_secret_vote(chairs, "fee", BY_SHARES, entitled, facts).small == "accept"
    for charter, older in ((tellers, facts), (chairs, replace(facts, data_format=9))):
        with pytest.raises(LocalError, match="would reveal their votes"):
            build_secret_vote(charter, "fee", BY_SHARES, entitled, older)


def test_secret_vote_too_large_for_an_action_is_refused(monkeypatch):
    monkeypatch.setattr(definition_module, "MAX_VOTE_BYTES", 100)
    entitled = EntitledSet(ID, 1, (1, 2, 3), (), (), Presence())
    with pytest.raises(LocalError, match="hold this one as an election"):
        build_secret_vote(CHARTER, "fee", BOARD, entitled, VoteFacts(Head.of([]), HOUR_US))


@pytest.mark.parametrize(
    ("present", "weights", "code"),
    [((1, 2), {}, "secret-vote-too-few"), ((1, 2, 3, 4), {4: 9}, "secret-vote-rare-weights")],
)
def test_secret_vote_that_would_reveal_a_members_vote_is_refused(present, weights, code):
    entitled = EntitledSet(ID, 1, present, (), (), Presence(), weights)
    asked = replace(BOARD, weighted=True)
    with pytest.raises(LocalError) as raised:
        build_secret_vote(CHARTER, "fee", asked, entitled, VoteFacts(Head.of([]), HOUR_US))
    assert raised.value.args[0].code == code
