"""The browser's audit and `quorate audit` accept and refuse the same records."""

import json
from itertools import product

import pytest

from quorate_counting import Question
from quorate_counting.registry import METHODS
from quorate_proto.signing.encoding import to_json
from quorate_record.audit.audit import audit
from quorate_record.audit.report import as_json
from quorate_record.formats import archive
from quorate_record.formats.definition import Definition
from support import second_reader
from support.browsers.booth import Booth
from support.sealed import electorates, paper, written_in
from support.sealed.insiders import (
    ALLOWED,
    FORGERIES,
    REVOCATIONS,
    Insiders,
    forge,
    with_revoked_proxy,
)
from support.trust.versions import FOLDER, INVALID, MAKERS, OF_OUTCOME, parties_of

pytestmark = pytest.mark.long

HONEST = electorates.HONEST | paper.HONEST | written_in.HONEST
WRONG = electorates.WRONG | paper.WRONG | written_in.WRONG
AUDIT = """
const { findings, results } = await t.verifyElection(given.record);
return [findings.map(({ code }) => code), Boolean(results)];
"""
CORRECTIONS = """
const { findings, corrections, paper } = await t.verifyElection(given.record);
const { disputedWeight, notices = [], ...counts } = corrections ?? {};
const texts = notices.map(({ text }) => text);
const { lateMarks, ...papers } = paper ?? {};
const made = { ...counts, disputed_weight: disputedWeight, notices: texts };
return [findings, made, paper && { ...papers, late_marks: lateMarks }];
"""
OF_OUTCOME_IN_BROWSER = """
const { assessments, definition, doubts } = await t.verifyElection(given.record);
const ids = definition.questions.map(({ id }) => id);
const byId = (has, what) =>
  Object.fromEntries(has ? assessments.map((each, at) => [ids[at], each[what]]) : []);
const uncounted = (measure) => (doubts.isPaperDone ? 0 : Number(doubts.papers[measure]));
return {
  undecided: ids.filter((_, at) => assessments[at]?.undecided),
  uncounted: uncounted("voters"),
  uncounted_weight: uncounted("weight"),
  missing_could_change: byId(doubts.isPaperDone && doubts.papers.voters, "papers"),
  disputed_could_change: byId(doubts.disputed.voters, "disputed"),
};
"""
HALF = {"more_than": "1/2"}
FIELDS = {
    "blank": [True, False],
    "casting_vote": [True, False],
    "choices": [[], ["A"], ["A", "A"], ["Nein!", "Ja"], list("ABCD"), [*map(str, range(41))]],
    "default_option": ["A", "Z"],
    "details": [{}, {"A": {}}, {"A": {"statement": "?", "statement_file": "0" * 64}}],
    "grades": [["x", "y", "z"], ["x", "x", "y"], ["Yes", "Abstain", "No"]],
    "heads_majority": [HALF, HALF | {"of": "yes+no"}, {"more_than": "1/1"}, {"at_least": "2/3"}],
    "list_sizes": [[1], [1, 2, 3]],
    "majority": [HALF, HALF | {"of": "ballots"}, {"more_than": "1/1"}, {"at_least": "2/3"}],
    "max": [2],
    "max_per_candidate": [0, 1, 2, 3, 4],
    "max_yes": [0, 1, 200, 201],
    "method": ["irv/1", "majority-judgment"],
    "no_opinion": [True, False],
    "none_of_the_above": ["A"],
    "option_quorum": [0, 2],
    "quorum": [{"at_least": 2}, {"at_least": 2, "by": "both"}, {"at_least": "3/2"}],
    "ratios": [{}, {"A": "2:1"}, {"A": "1:2"}, {"B": "2:1"}],
    "runoff": [0, 1, 2, 3],
    "seats": [1, 2, 201],
    "shuffle": [True, False],
    "threshold": [HALF, {"at_least": "3/2"}],
    "ties": ["lot", "none"],
    "top": [5, 10],
    "votes": [0, 1, 2, 200, 201],
    "write_ins": [True, False],
}


@pytest.mark.parametrize("name", ALLOWED)
def test_both_accept_what_the_rules_allow(booth: Booth, name: str) -> None:
    record = forge(ALLOWED[name])
    assert audit(archive.read(record))[0].findings == []
    assert booth.run(AUDIT, record=record) == [[], True]


@pytest.mark.parametrize("name", FORGERIES)
def test_both_refuse_a_wrong_record_that_everybody_signed(booth: Booth, name: str) -> None:
    forgery = FORGERIES[name]
    record = forgery.record()
    assert forgery.finding in str(audit(archive.read(record))[0].findings)
    assert booth.run(AUDIT, record=record) == [[forgery.code], False]


def honest_case(name: str) -> object:
    """The gate has most records with write-ins among the test vectors."""
    return pytest.param(name, marks=[pytest.mark.extended] if name in written_in.HONEST else [])


@pytest.mark.parametrize("name", [honest_case(name) for name in HONEST])
def test_three_readers_accept_an_honest_electorate(booth: Booth, name: str) -> None:
    after, options = HONEST[name]
    record = forge(after, **options)
    report, _ = audit(archive.read(record))
    assert (report.findings, second_reader.wrong(record)) == ([], "")
    numbers = report.corrections.as_json(), report.paper and report.paper.as_json()
    assert booth.run(CORRECTIONS, record=record) == [[], *numbers]
    expected = {name: as_json(report)[name] for name in OF_OUTCOME}
    assert booth.run(OF_OUTCOME_IN_BROWSER, record=record) == expected
    if report.outcomes:
        assert second_reader.undecided(record) == expected["undecided"]


def test_the_booth_says_what_became_of_a_mark(booth: Booth) -> None:
    script = """const look = async (n) => (await t.checkRecord(given.record, null, n)).paper;
    return Promise.all(given.numbers.map(look));"""
    early, final = map(paper.honest_record, ("marks before the board", "paper by post"))
    assert booth.run(script, record=early, numbers=[1, 50]) == ["", "marked"]
    assert booth.run(script, record=final, numbers=[1, 3, 6]) == ["cast", "", "none"]


def test_the_booth_finds_a_latecomers_number_once_there_is_a_board(booth: Booth) -> None:
    script = """const look = (number) => t.checkRecord(given.record, null, number);
    const state = (n) => look(n).then(({ checks }) => checks[0].state, ({ code }) => code);
    return Promise.all([48, 49, 50].map(state));"""
    early, final = map(electorates.honest_record, ("a dispute before the board", "corrections"))
    assert booth.run(script, record=early) == ["not-yet"] * 3
    assert booth.run(script, record=final) == ["number-unknown", "found", "missing"]


@pytest.mark.parametrize("name", WRONG)
def test_three_readers_refuse_a_wrong_electorate_that_everybody_signed(booth: Booth, name: str):
    forgery = WRONG[name]
    record = forgery.record()
    assert forgery.finding in str(audit(archive.read(record))[0].findings)
    assert booth.run(AUDIT, record=record) == [[forgery.code], False]
    assert second_reader.wrong(record)


@pytest.mark.parametrize("how", REVOCATIONS)
def test_the_browser_refuses_a_revoked_proxy_too(booth: Booth, how: str) -> None:
    expected = [[], True] if REVOCATIONS[how] else [["entitled-wrong"], False]
    assert booth.run(AUDIT, record=with_revoked_proxy(how)) == expected


@pytest.mark.parametrize("name", MAKERS)
def test_the_browser_verifies_the_test_vectors(booth: Booth, name: str) -> None:
    assert booth.run(AUDIT, record=(FOLDER / f"{name}.qrecord").read_bytes()) == [[], True]
    values = json.loads((FOLDER / f"{name}.json").read_text())
    found = booth.run(OF_OUTCOME_IN_BROWSER, record=(FOLDER / f"{name}.qrecord").read_bytes())
    assert found == {each: values[each] for each in OF_OUTCOME}


@pytest.mark.parametrize("name", INVALID)
def test_three_readers_refuse_an_invalid_row_after_the_outcome(booth: Booth, name: str) -> None:
    record = (FOLDER / f"{name}.qrecord").read_bytes()
    assert parties_of(record) == json.loads((FOLDER / f"{name}.json").read_text())
    assert booth.run(AUDIT, record=record) == [["action-wrong"], False]
    assert second_reader.wrong(record)


def is_valid(definition: str) -> bool:
    try:
        return bool(Definition.read(definition.encode()))
    except ValueError:
        return False


def may_need_version_5(change: dict) -> bool:
    [question] = change["questions"]
    has_new_field = {"max_per_candidate", "max_yes", "votes", "write_ins"} & set(question)
    return bool(has_new_field) or question["method"] in ("cumulative", "yes-no-abstain")


def test_both_accept_the_same_definitions(booth: Booth) -> None:
    usual = json.loads(Insiders(description="Version 3", trustees=1).definition.written)
    variants = [{"method": each.short_name} for each in METHODS.values() if each.scale != "grades"]
    variants += [
        {"method": "yes-no-abstain"},
        {"method": "majority-judgment", "grades": ["bad", "good"]},
        {"method": "motion", "casting_vote": True},
        {"method": "plurality", "majority": HALF},
        {"method": "schulze", "default_option": "B"},
        {"method": "cumulative", "seats": 2, "votes": 3},
    ]
    asked = {"id": "q", "text": "?", "choices": ["A", "B", "C"], "max": 1}
    questions = [Question.from_json(asked | each).as_json() for each in variants]
    changes = [
        {"questions": [question | {field: value}], "version": 3 + (field == "heads_majority")}
        for question, field in product(questions, FIELDS)
        for value in FIELDS[field]
    ]
    changes += [{"questions": [each], "padded": 64} for each in questions]
    changes += [change | {"version": 5} for change in changes if may_need_version_5(change)]
    many = {"choices": list("ABCDEFGHIJKLMNOPQRSTUVWXY"), "method": "cumulative", "min": 2}
    changes += [
        {"questions": [asked | many | {"max": 2} | votes], "padded": 128, "version": 5}
        for votes in ({}, {"votes": 9}, {"votes": 10}, {"votes": 10, "max_per_candidate": 9})
    ]
    written = asked | {"method": "approval", "seats": 2, "write_ins": True}
    changes += [
        {"questions": [written | {"min": least, "max": most}], "padded": padded, "version": 5}
        for least, most, padded in product((1, 5), (1, 2, 5, 6), (128, 192, 256, 320))
    ]
    kinds = [
        {},
        {"method": "cumulative"},
        {"choices": []},
        {"choices": ["A"], "none_of_the_above": "A"},
    ]
    changes += [
        {"questions": [written | {"min": 1, "max": 2} | kind], "padded": padded, "version": version}
        for kind, padded, version in product(kinds, (256, 320), (5, 6))
    ]
    changes += [{"version": 6}, {"groups": [], "version": 6}]
    changes += [{"padded": 64}, {"padded": 130}, {"groups": ["b", "a"]}, {"opens": usual["ends"]}]
    changes += [{"questions": questions[:2]}, {"classes": usual["classes"][::-1]}]
    units = ["0.001", "0.5", "0.0000000001", "1/1", "1/1000", "1/1000000000", "1/3\n", "", 1]
    changes += [{"weight_unit": each, "version": version} for each in units for version in (3, 4)]
    changes += [{"paper": 60, "version": 4}]
    definitions = [to_json(usual | each).decode() for each in changes]

    named = {key: usual[key] for key in usual.keys() - {"late_roll", "reissues", "roll"}}
    named |= {"groups": [], "codes": "election", "electorate": usual["roll"], "latecomers": 0}
    for version in (4, 6):
        changes.append(f"named voters in version {version}")
        definitions.append(to_json(named | {"version": version}).decode())
    assert is_valid(definitions[-1])
    found = booth.run(
        """const { isConsistent } = await import("/audit/definition.js");
        const judge = (each) => t.readDefinition(t.utf8(each)).then(isConsistent, () => false);
        return Promise.all(given.definitions.map(judge));""",
        definitions=definitions,
    )
    assert set(found) == {True, False}
    for change, definition, is_accepted in zip(changes, definitions, found, strict=True):
        assert is_accepted == is_valid(definition), change
