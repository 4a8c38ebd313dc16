"""The audit log: an invalid row blames the nodes that signed it."""

import re
from collections.abc import Callable, Sequence

import pytest

from quorate_proto.signing.encoding import digest, to_base64
from quorate_record.audit.report import Report
from quorate_record.audit_request import AuditRequest, run_audit
from quorate_record.formats import archive
from quorate_record.formats.ballots import head_json
from quorate_record.formats.signed_messages import Head
from support.clubs.registrar import SALT
from support.forgery.forging import (
    about,
    act,
    closed_election,
    judged,
    lines,
    own,
    record,
    row_for,
    sign_board,
)
from support.sealed import SealedElection
from support.sealed.memory_cluster import ELECTION_ID, ENDS
from support.sealed.scenarios import differs

Rows = Callable[[SealedElection], bytes]


@pytest.fixture(scope="module")
def closed() -> SealedElection:
    return closed_election()


def call(town: SealedElection, what: str, *, by: bytes | None = None, **said: object) -> bytes:
    """Return the row of what an officer did, and did not sign; `by`: whom it names instead."""
    done = town.act(what, b"", **said).act
    done.signature, done.by = b"", done.by if by is None else by
    return row_for(done)


ID = to_base64(ELECTION_ID)
EMPTY = head_json(Head.of([]))
ROWS: dict[str, Rows] = {
    "a second freeze": lambda e: act(e, "freeze", id=ID, roll=head_json(e.roll)),
    "a thaw after the announcement": lambda e: act(e, "thaw", id=ID),
    "a second announcement": lambda e: about(e, "announce"),
    "an earlier end": lambda e: about(e, "extend", ends=ENDS - 1),
    "a later end when it had come": lambda e: about(e, "extend", ENDS, ends=ENDS + 9),
    "a close before the end": lambda e: own(e, "close"),
    "an extension that nobody signed": lambda e: own(e, "extend", ends=ENDS + 1),
    "an officer who writes the cluster's row": lambda e: about(e, "restored", node=1),
    "a node that there is not": lambda e: own(e, "restored", node=9),
    "fewer days": lambda e: about(e, "lengthen", opening_days=1),
    "an unknown act": lambda e: about(e, "dance"),
    "more than the act says": lambda e: about(e, "lengthen", opening_days=9, so="it"),
    "a confirmation of nothing": lambda e: about(e, "confirm", hash=to_base64(bytes(32))),
    "a false signature": lambda e: act(e, "x", a=1).replace(b'"a":1', b'"a":2'),
    "the same act twice": lambda e: e.state.audit_log.after(0, 1)[0],
    "an act that its officer did not sign": lambda e: call(e, "members", removed="n3"),
    "a signature for an act without an id": lambda e: row_for(e.act_under(b"", "x", {"a": 1}).act),
    "a signature of nobody": lambda e: re.sub(rb'"by":"[^"]+"', b'"by":""', act(e, "x", a=1)),
    "an annulment, after which nothing is signed": lambda e: about(e, "annul", reason="a fire"),
    "an outcome after the annulment": lambda e: b"\n".join(
        [about(e, "annul", reason="a fire"), about(e, "outcome", hash=to_base64(bytes(32)))]
    ),
}


@pytest.mark.parametrize("row", ROWS)
def test_nodes_that_sign_an_invalid_row_are_blamed(closed: SealedElection, row: str) -> None:
    files = closed.files()
    *before, last = files[archive.ACTIONS].splitlines()
    files[archive.ACTIONS] = lines([*before, ROWS[row](closed), last])
    assert judged(sign_board(closed, files), closed).parties == ["node n1", "node n2"]
    assert judged(files, closed).parties == [], "if only the copy was altered"


FINE: list[Rows] = [
    lambda e: about(e, "page", hash=to_base64(bytes(32))),
    lambda e: own(e, "restored", node=2),
    lambda e: about(e, "lengthen", opening_days=9),
    lambda e: act(e, "annul", name="another election", reason="a plain one"),
    lambda e: call(e, "annul", name="another election", reason="by an older client"),
    lambda e: call(e, "close", by=b"", name="in a lab"),
]


@pytest.mark.parametrize("row", FINE)
def test_a_valid_row_gives_no_finding(closed: SealedElection, row: Rows) -> None:
    files = closed.files()
    *before, last = files[archive.ACTIONS].splitlines()
    files[archive.ACTIONS] = lines([*before, row(closed), last])
    assert judged(sign_board(closed, files), closed).is_good


def test_a_restored_node_is_the_first_note(closed: SealedElection) -> None:
    """Such a row has no signature: behind those that nodes have signed, anybody can write one."""
    told = "Node n2 had lost its log of receipts, and was restored"
    files, row = closed.files(), own(closed, "restored", ENDS, node=2)
    report = judged(files | {archive.ACTIONS: files[archive.ACTIONS] + row + b"\n"}, closed)
    assert report.notes[0] == f"{told}, according to a row that the nodes have yet to sign."
    *before, last = files[archive.ACTIONS].splitlines()
    files[archive.ACTIONS] = lines([*before, row, last])
    assert judged(sign_board(closed, files), closed).notes[0] == f"{told}."


def test_a_differing_ballot_blocks_the_outcome_until_an_override() -> None:
    """One node signed for it, and the board came without."""
    election = SealedElection()
    election.begin()
    for name in list(election.voters)[1:]:
        election.cast(name, [0])
    election.close()
    lacking = differs(election, "ada")
    election.give(lacking)
    for layer in (1, 2, 3):
        election.open(layer)
    election.count()

    report = judged(election.files(), election)
    assert [found.parties for found in report.findings] == [()]
    assert "Ballots with a receipt that are missing from the board: 1." in report.notes

    step = to_base64(election.held.step_hashes()[3])
    listed = [to_base64(digest(lacking.put_note.object))]
    row = about(election, "go-on", election.now_us, layer=4, step=step, evidence=listed)
    files = election.files()
    files[archive.ACTIONS] += row + b"\n"
    assert judged(files, election).is_good


def test_the_registrars_list_shows_who_is_on_the_roll(closed: SealedElection) -> None:
    people = [(number, name, closed.voters[name]) for name, number in closed.numbers.items()]

    def asked(rows: list[tuple[int, str, int]]) -> Report:
        listed = [
            f"0-00{number},{name},members,{weight},,{SALT.hex()}" for number, name, weight in rows
        ]
        return _with_letters(closed, ["number,name,group,weight,code,salt", *listed])

    assert asked(people).is_good
    assert asked(people).checks[-1].count == len(people)
    for others, what in (
        (people[1:], "number 1 is on the roll, and not on the list"),
        ([*people, (99, "zoe", 1)], "number 99 is on the list, and not on the roll"),
        ([(1, "eve", 1), *people[1:]], "number 1 is somebody else on the roll than on the list"),
        ([(1, "ada", 3), *people[1:]], "number 1 has weight 1, and 3 on the list"),
    ):
        report = asked(others)
        assert [found.what for found in report.findings] == [what]
        assert report.parties == []


def test_a_list_without_salts_proves_nothing(closed: SealedElection) -> None:
    rows = [f"{number},nobody," for number in closed.numbers.values()]
    report = _with_letters(closed, ["number,name,salt", *rows])
    assert report.is_good
    assert report.checks[-1].count == 0
    assert f"letters.csv has {len(rows)} names without a salt" in report.notes[-1]


@pytest.mark.parametrize(
    "written",
    [
        ['number,name,"salt'],
        ["number,name"],
        ["number,name,salt", "1,ada,xyz"],
        ["number,name,salt", "1,ada,", "1,eve,"],
        ["number,name,salt", '2,"ada'],
    ],
)
def test_an_invalid_voter_list_is_found(closed: SealedElection, written: Sequence[str]) -> None:
    report = _with_letters(closed, written)
    assert [found.where for found in report.findings] == ["letters.csv"]
    assert not report.parties


def _with_letters(election: SealedElection, written: Sequence[str]) -> Report:
    letters = {"letters.csv": "\n".join(written).encode()}
    records = {"a": record(election.files(), election)}
    return run_audit(AuditRequest(records=records, e=election.definition.e, letters=letters))
