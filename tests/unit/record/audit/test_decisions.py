"""Both readers recount decision rules from a record, and catch nodes that misstate their facts."""

import json
from collections.abc import Callable
from dataclasses import replace
from typing import Any

import pytest

from quorate_counting import Headcount, Majority, Quorum, Threshold
from quorate_proto.signing.encoding import to_base64, to_json
from quorate_record.audit.report import as_json
from quorate_record.formats import archive, tally
from quorate_record.formats.definition import Definition
from support.forgery.forging import about, judged, lines
from support.sealed import SealedElection
from support.sealed.memory_cluster import ENDS
from support.state.actions import CHAIR, FEE

NODES = ["node n1", "node n2"]
VOTERS = {"ada": 1, "bob": 1, "cyd": 1, "dan": 1, "eve": 1, "flo": 3, "gil": 3, "hal": 7, "ida": 7}
QUESTIONS = (
    replace(CHAIR, majority=Majority(), weighted=False),
    replace(FEE, quorum=Quorum(Threshold(3, 5))),
)
Lie = Callable[[tally.Circumstances], tally.Circumstances]


def opened(*, withheld: bool = True, **changes: Any) -> SealedElection:
    """Return an election with a late voter, a withdrawal, and a withheld and an invalid ballot."""
    election = SealedElection(VOTERS, **{"questions": QUESTIONS, "small": "withhold"} | changes)
    election.begin()
    for number, (name, weight) in enumerate((("joe", 1), ("kim", 2)), 20):  # 2 is no class
        election.voters[name], election.numbers[name], election.versions[name] = weight, number, 1
        election.give(election.roll_batch(election.add(name), names=[name]))
        election.taken()
    election.cast("ada", [0], [1])
    election.give(election.about("withdraw-candidate", question="chair", withdrawn="Ann"))
    for name, chair, fee in (("bob", 1, 2), ("flo", 1, 0), ("gil", 2, 1), ("cyd", 1, 0)):
        election.cast(name, [chair], [fee])
    if withheld:
        election.cast("hal", [2], [1])
    election.cast("dan", [1, 2], [0])  # one choice too many
    election.close()
    for layer in (1, 2, 3):
        election.open(layer)
    return election


@pytest.fixture(scope="module")
def counted() -> SealedElection:
    """Tests change its files, never it."""
    election = opened()
    election.count()
    return election


def test_the_outcome_has_the_electorate_and_every_ballot_counts_for_the_quorum(
    counted: SealedElection,
) -> None:
    files = counted.files()
    assert judged(files, counted).is_good
    outcome = json.loads(files[archive.OUTCOME])
    assert outcome["electorate"] == {"voters": 10, "weight": 26}
    assert outcome["voted"] == {"voters": 7, "weight": 17}
    chair, fee = outcome["questions"]
    assert (chair["counts"], chair["void"], chair["elected"]) == ([0, 3, 1], 3, [1])
    assert (fee["counts"], fee["void"], fee["decision"]) == ([4, 4, 1], 8, "tied")
    assert fee["quorum"]["heads"] == {"voted": 7, "needed": 6, "entitled": 10}


def test_late_voters_are_no_part_of_an_electorate_that_does_not_admit_them() -> None:
    election = opened(late_roll=False)
    election.count()
    assert judged(election.files(), election).is_good
    assert election.counted is not None
    assert election.counted.electorate == Headcount(9, 25)


LIES: dict[str, Lie] = {
    "a smaller electorate": lambda given: given._replace(electorate=Headcount(9, 25)),
    "a lighter electorate": lambda given: given._replace(electorate=Headcount(10, 25)),
    "only the opened ballots": lambda given: given._replace(voted=Headcount(6, 10)),
    "no withdrawal": lambda given: given._replace(withdrawn={}),
    "an unsigned withdrawal": lambda given: given._replace(withdrawn={"chair": (0, 1)}),
}


@pytest.mark.parametrize("lie", LIES)
def test_nodes_that_count_with_false_facts_are_named(
    lie: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    election = opened()
    false = LIES[lie](election.circumstances())
    monkeypatch.setattr(election, "circumstances", lambda: false)
    election.count()
    assert judged(election.files(), election).parties == NODES


def test_a_casting_vote_decides_no_tie_that_a_withheld_ballot_could_break() -> None:
    election = opened()
    election.count()
    election.give(election.about("casting-vote", question="fee", vote="yes"))
    report = judged(election.files(), election)
    assert (report.is_good, as_json(report)["undecided"]) == (True, ["fee"])
    chair, fee = report.results
    assert "Ben is elected" in chair
    assert "Votes withheld: 1." in chair  # it counts heads
    assert "No decision" in fee
    assert "Votes withheld: 7." in fee


def test_the_audit_applies_a_casting_vote_and_the_outcome_stays_tied() -> None:
    election = opened(withheld=False)
    election.count()
    tied = judged(election.files(), election).results
    election.give(election.about("casting-vote", question="fee", vote="yes"))
    election.confirm()
    report = judged(election.files(), election)
    assert report.is_good
    assert ("adopted" in tied[1].lower(), "adopted" in report.results[1].lower()) == (False, True)
    chair, fee = as_json(report)["outcomes"]
    assert (chair["elected"], fee["decision"], fee["casting_vote"]) == (["Ben"], "adopted", "yes")
    assert b'"decision":"tied"' in election.files()[archive.OUTCOME]


def test_a_casting_vote_without_a_tie_is_found() -> None:
    election = opened(questions=(QUESTIONS[0], replace(FEE, quorum=Quorum(Threshold(8)))))
    election.count()
    election.give(election.about("casting-vote", question="fee", vote="yes"))
    [finding] = judged(election.files(), election).findings
    assert "not tied" in str(finding)


@pytest.mark.parametrize(
    ("rows", "problem"),
    [
        ([("withdraw-candidate", {"question": "chair", "withdrawn": "Ben"})], "has ended"),
        ([("casting-vote", {"question": "chair", "vote": "no"})], "has none"),
        ([("casting-vote", {"question": "dues", "vote": "no"})], "does not have"),
        ([("casting-vote", {"question": "fee", "vote": "maybe"})], "must be"),
        ([("casting-vote", {"question": "fee", "vote": "no"})] * 2, "second casting vote"),
    ],
)
def test_rows_that_nodes_must_refuse_are_found(
    counted: SealedElection, rows: list[tuple[str, dict[str, str]]], problem: str
) -> None:
    files = counted.files()
    files[archive.ACTIONS] += lines(about(counted, what, ENDS - 1, **each) for what, each in rows)
    [finding] = judged(files, counted).findings
    assert problem in str(finding)


def test_a_withdrawal_cannot_be_taken_out_of_a_copy(counted: SealedElection) -> None:
    files = counted.files()
    rows = files[archive.ACTIONS].splitlines()
    files[archive.ACTIONS] = lines(row for row in rows if b"withdraw-candidate" not in row)
    report = judged(files, counted)
    assert not report.is_good
    assert report.parties == []


def test_only_a_definition_that_uses_something_new_has_version_3(counted: SealedElection) -> None:
    old = replace(counted.definition, questions=(CHAIR,))
    described = replace(old, description="Why we vote")
    assert [each.version for each in (old, described, counted.definition)] == [1, 3, 3]
    assert Definition.read(described.written) == described
    for definition, version in ((old, 3), (old, 2), (described, 1), (counted.definition, 1)):
        with pytest.raises(ValueError, match="version"):
            Definition.read(to_json(json.loads(definition.written) | {"version": version}))
    both = json.loads(described.written) | {"other_cas": [to_base64(b"der")]}
    assert Definition.read(to_json(both)).other_cas == (b"der",)
