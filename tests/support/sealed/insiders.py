"""Records that every party has validly signed, and that each break one rule.

They test the auditors: valid signatures must not hide a broken rule. `forge` holds an election in
`STEPS`, where a number is a trustee's layer. A deviation is a function that alters the election
right after one step. `FORGERIES` pairs deviations with the finding that an audit must report.
"""

from collections.abc import Callable
from dataclasses import replace
from typing import Any, NamedTuple
from unittest.mock import patch

from quorate_counting import Headcount, Question
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.encoding import digest, from_json, to_base64, to_json
from quorate_proto.signing.roll import Change, Reissue, Remove, batch_row
from quorate_record.audit import officers as certificates
from quorate_record.audit.audit import audit
from quorate_record.audit.layers import election_history, step_hashes
from quorate_record.audit.outcome import count_record
from quorate_record.audit.reader import read_record
from quorate_record.audit.report import Report
from quorate_record.crypto.onion import LayerOutput, open_layer
from quorate_record.formats import archive, audit_log, signed_messages
from quorate_record.formats.ballots import Board, BoardRow
from quorate_record.formats.definition import WeightClass
from quorate_record.formats.setup import Announcement, encode_accepts
from quorate_record.formats.signed_messages import Head, Signed
from quorate_record.formats.tally import Attestation
from quorate_replication.state.commands import meetings
from support.forgery.forging import about, lines, own, record, row_for, sign_board, signed
from support.sealed.election import SealedElection
from support.sealed.memory_cluster import ELECTION_ID, ENDS, OPENS, VOTERS
from support.sealed.people import authority, officer, public, seed
from support.sealed.scenarios import differs
from support.sealed.secret_vote import CARD, VOTES, SecretVote
from support.state.actions import CHAIR, FEE
from support.state.state_commands import HOUR

LISTS = Question("lists", "Which list?", ("Red", "Green"), "dhondt", seats=3)
STEPS = ("setup", "announcement", "close", "board", 1, 2, 3, "count", "publish", "confirm", "final")


class Insiders(SealedElection):
    """Officers, nodes and trustees who sign whatever is there, without the state machine.

    Ada does not vote. The attributes that `__init__` sets say how the later steps are done.
    """

    steps: tuple[str | int, ...] = STEPS

    def __init__(self, **changes: Any) -> None:
        super().__init__({**VOTERS, "ivy": 1}, **{"questions": (CHAIR, FEE, LISTS)} | changes)
        self.closes_us = ENDS
        self.confirms_us = ENDS + HOUR
        self.outputs: dict[int, Callable[..., LayerOutput]] = {}
        self.substitutes: dict[int, dict[str, Any]] = {}
        self.prepare()

    def prepare(self) -> None:
        self.enroll()
        self.freeze()
        self.define()
        self.log = list(self.state.audit_log.after(0, len(self.state.audit_log)))
        self.written = {
            archive.DEFINITION: self.definition.written,
            archive.CERTIFICATES: certificates.write(authority()[1], [officer()[1]]),
            archive.ROLL: lines(self.state.signed.log.rows),
        }

    def files(self) -> dict[str, bytes]:
        return self.written | {archive.ACTIONS: lines(self.log)}

    @property
    def board(self) -> Board:
        return Board.read(self.written[archive.BOARD])

    def step(self) -> bytes:
        """Return the hash of the latest step of the count."""
        return step_hashes(read_record(self.files(), Report()))[-1]

    def take(self, step: str | int) -> None:
        """Carry out one of `steps`."""
        if isinstance(step, int):
            self._open(step)
        else:
            getattr(self, f"_{step}")()

    def ballot_of(self, name: str, *answers: object) -> BoardRow:
        """Return a voter's row of the board. The default answers depend on the voter's number."""
        number = self.numbers[name]
        default_answers = ([number % 3], [0], [number % 2])
        ballot = self.seal(name, *(answers or default_answers)).cast
        cast = self.casting(name, ballot).cast_sealed
        return BoardRow(number, cast.key, ballot, cast.signature, self.weight(name))

    def _setup(self) -> None:
        self.accept()
        self.board_rows = list(map(self.ballot_of, list(self.voters)[1:]))

    def _announcement(self) -> None:
        self.log.append(about(self, "announce"))
        nodes = signed(self, signed_messages.announced(ELECTION_ID, self.definition.e), (1, 2))
        action = audit_log.read(self.log[-1])
        announcement = Announcement(tuple(self.accepts), action, tuple(self.checked), nodes)
        self.written[archive.ANNOUNCEMENT] = announcement.written

    def _close(self) -> None:
        self.log.append(own(self, "close", self.closes_us))

    def _board(self) -> None:
        self.board_rows.sort()
        self.written[archive.BOARD_ROWS] = lines(row.written for row in self.board_rows)
        self.written = sign_board(self, self.files())

    def _open(self, layer: int) -> None:
        definition = self.definition
        for weight in self.weights(withheld=False):
            given = self.sealed_for(layer, weight)
            output = open_layer(definition, layer, weight, self.trustees[layer - 1].opening, given)
            if layer in self.outputs and weight == 1:
                output = self.outputs[layer](sorted(entry.box for entry in given), output.entries)
            account = self.account(layer, weight, given, output)
            account = replace(account, **self.substitutes.get(layer, {}))
            previous = self.accounts.get((layer - 1, weight), self.board.message(definition.e))
            signature = self.trustees[account.by - 1].signing.sign(
                account.message(definition.e, previous)
            )
            self.lists[layer, weight] = output.entries
            self.accounts[layer, weight] = replace(account, signature=signature).written
            self.written[archive.list_name(layer, weight)] = b"".join(output.entries)
            self.written[archive.account_name(layer, weight)] = self.accounts[layer, weight]

    def _count(self) -> None:
        _, read = audit(self.files())
        steps = step_hashes(read)
        history = election_history(read, steps)
        self.counted = count_record(read, history, Head.of(self.log), steps[-1])
        self.written[archive.OUTCOME] = self.counted.written

    def _publish(self) -> None:
        self.log.append(about(self, "outcome", ENDS, hash=to_base64(self.counted.hash)))
        message = signed_messages.outcome(self.definition.e, self.counted.hash)
        self._attest(archive.OUTCOME_SIGNED, message)

    def _confirm(self) -> None:
        self.log.append(about(self, "confirm", self.confirms_us, hash=to_base64(self.counted.hash)))

    def _final(self) -> None:
        self._attest(archive.FINAL, signed_messages.final(self.definition.e, Head.of(self.log)))

    def _attest(self, name: str, message: bytes) -> None:
        nodes = signed(self, message, (1, 2))
        self.written[name] = Attestation(audit_log.read(self.log[-1]), nodes).written


Deviation = Callable[[Insiders], object]


def forge(
    after: dict[str | int, Deviation],
    until: str = "final",
    by: type[Insiders] = Insiders,
    **changes: Any,
) -> bytes:
    """Return the record of an election with a deviation `after` some of its steps.

    The election stops after the step `until`. `changes` replace fields of its definition.
    """
    insiders = by(**changes)
    for step in by.steps[: by.steps.index(until) + 1]:
        insiders.take(step)
        if step in after:
            after[step](insiders)
    return record(insiders.files(), insiders)


def signs(what: str, at_us: int = OPENS, **fields: object) -> Deviation:
    """Log an officer's signed action on the election."""
    return lambda election: election.log.append(about(election, what, at_us, **fields))


def unsigned(what: str, **fields: object) -> Deviation:
    """Log a row in the cluster's name, which no officer has signed."""
    return lambda election: election.log.append(own(election, what, **fields))


def sets(**attributes: object) -> Deviation:
    """Set attributes of the election."""
    return lambda election: vars(election).update(attributes)


def enrolls(*changes: Any) -> Deviation:
    """Append a signed batch to the roll."""

    def deviate(election: Insiders) -> None:
        batch = election.roll_batch(*changes).put_roll_batch
        election.written[archive.ROLL] += lines(
            [batch_row(batch.acts, batch.by, batch.seq, batch.signature)]
        )

    return deviate


def counts(change: Callable[[Insiders], dict[str, Any]]) -> Deviation:
    """Replace fields of the counted outcome with those that `change` returns."""

    def deviate(election: Insiders) -> None:
        election.counted = replace(election.counted, **change(election))
        election.written[archive.OUTCOME] = election.counted.written

    return deviate


def adds_false_signature(name: str, field: str) -> Deviation:
    def deviate(election: Insiders) -> None:
        document: Any = from_json(election.written[name])
        document[field].append(document[field][0] | {"node": 3})
        election.written[name] = to_json(document)

    return deviate


def loses_all(layer: int) -> Deviation:
    """Let a layer's trustee report every ballot of weight 1 as unopened."""
    return sets(outputs={layer: lambda taken, _: LayerOutput((), tuple(taken), ())})


def goes_on(layer: int) -> Deviation:
    """Let an officer decide that the count goes on at this layer, despite losses."""

    def deviate(election: Insiders) -> None:
        step = to_base64(election.step())
        signs("go-on", evidence=[], layer=layer, step=step)(election)

    return deviate


def stands_in(*helpers: int) -> Deviation:
    """Let the third trustee open the second layer, with the help of these trustees."""

    def deviate(election: Insiders) -> None:
        definition = election.definition
        step = election.step()
        row_id = seed("lost")[:16]
        offer = election.trustees[2].signing.sign(
            signed_messages.lost(definition.e, 2, 3, step, row_id)
        )
        data = {"election": definition.e, "signature": offer, "step": step}
        fields = {name: to_base64(value) for name, value in data.items()} | {"by": 3, "layer": 2}
        election.log.append(row_for(election.act_under(row_id, "lost", fields).act))
        message = signed_messages.helps(
            definition.e, 2, 3, audit_log.read(election.log[-1]).message(definition.cluster)
        )
        helps = tuple(
            Signed(number, election.trustees[number - 1].signing.sign(message))
            for number in helpers
        )
        election.substitutes[2] = {"by": 3, "helpers": helps}

    return deviate


def finds_key(election: Insiders) -> None:
    """Let the second trustee object that their key is not lost."""
    row_id = seed("lost")[:16]
    signature = election.trustees[1].signing.sign(
        signed_messages.here(election.definition.e, 2, row_id)
    )
    unsigned("here", layer=2, lost=to_base64(row_id), signature=to_base64(signature))(election)


def misses_ballot(election: Insiders) -> None:
    """Log that one node had a ballot of Ada's that the board lacks."""
    fields: Any = from_json(differs(election, "ada").put_note.object)
    del fields["election"]
    unsigned("differs", **fields)(election)


def votes_for_ada(election: Insiders) -> None:
    """Give Ada new keys without her signatures, and cast a ballot with them."""
    election.versions["ada"] = 2
    keys = {"ballot_key": election.ballot_key("ada"), "login_key": election.login_key("ada")}
    row = {name: to_base64(public(key)) for name, key in keys.items()}
    more = {"act": "replace-key", "number": 1, "signatures": ["A" * 86] * 3, "version": 2}
    election.written[archive.ROLL] += lines([to_json(row | more)])
    election.board_rows.append(election.ballot_of("ada"))


def deposits_nothing(election: Insiders) -> None:
    """Let the first trustee deposit no key shares, and all trustees sign that."""
    definition = election.definition
    first = election.accepts[0]
    first = replace(first, deposit=first.deposit._replace(boxes=()))
    election.accepts[0] = replace(
        first, signature=election.trustees[0].signing.sign(first.message(definition))
    )
    message = signed_messages.checked_by(definition.e, encode_accepts(election.accepts))
    election.checked = [
        Signed(number, keys.signing.sign(message(number)))
        for number, keys in enumerate(election.trustees, 1)
    ]


def pads_a_number(election: Insiders) -> None:
    rows = election.written[archive.BOARD_ROWS].replace(b'"number":2', b'"number":02')
    election.written = sign_board(election, election.files() | {archive.BOARD_ROWS: rows})


def moves_a_seat(election: Insiders) -> dict[str, Any]:
    *others, lists = election.counted.questions
    return {"questions": (*others, {**lists, "elected": [1, 1, 1], "seats": [0, 3]})}


def reissues(count: int) -> Deviation:
    """Replace Ada's keys `count` times."""
    changes = []
    for index in range(count):
        login_key = digest(b"login %d" % index)
        ballot_key = digest(b"ballot %d" % index)
        changes.append(Reissue(1, index + 2, login_key, ballot_key))
    return enrolls(*changes)


def holds_back_last_row(election: Insiders) -> None:
    election.late = election.log.pop()


def logs_held_back_row(election: Insiders) -> None:
    election.log.append(election.late)


class Forgery(NamedTuple):
    """A forged record, and how the auditors must reject it.

    Attributes:
        finding: A part of the message of `quorate audit`.
        code: The code of the finding in the browser.
        after: The deviations for `forge`.
        options: Further arguments of `forge`.
    """

    finding: str
    code: str
    after: dict[str | int, Deviation]
    options: dict[str, Any] | None = None

    def record(self) -> bytes:
        return forge(self.after, **self.options or {})


ANN = {"question": "chair", "withdrawn": "Ann"}
ANNULS = signs("annul", reason="a fire")
UNPUBLISHED = {"until": "count"}
ALLOWED: dict[str, dict[str | int, Deviation]] = {
    "nothing unusual": {},
    "nobody votes": {"setup": sets(board_rows=[])},
    "a withdrawal": {"announcement": signs("withdraw-candidate", **ANN)},
    "two new letters": {"announcement": reissues(2)},
    "a substitute": {1: stands_in(1, 3)},
    "early losses, overruled": {"board": loses_all(1), 1: goes_on(2)},
    "late losses, overruled": {"board": loses_all(3), "count": goes_on(4)},
}
"""Deviations that come close to the forgeries, and keep the rules."""
FORGERIES = {
    "false classes": Forgery(
        "do not match the roll",
        "file-other",
        {},
        {"classes": (WeightClass(1, 6), WeightClass(3, 9))},
    ),
    "a class below its minimum": Forgery(
        "min_class", "file-wrong", {}, {"min_class": 4, "until": "board"}
    ),
    "no key shares": Forgery("invalid deposit", "file-wrong", {"setup": deposits_nothing}),
    "no freeze": Forgery("without a freeze", "action-wrong", {"setup": sets(log=[])}),
    "a non-voter is removed": Forgery("a remove", "roll-wrong", {"setup": enrolls(Remove(1))}),
    "a weight changes": Forgery(
        "a change", "roll-wrong", {"setup": enrolls(Change(1, "members", 3))}
    ),
    "three new letters": Forgery("letters replaced", "roll-wrong", {"setup": reissues(3)}),
    "nodes vote for a member": Forgery("new keys", "roll-wrong", {"setup": votes_for_ada}),
    "a member votes twice": Forgery(
        "ascending order",
        "ballot-invalid",
        {
            "setup": lambda election: election.board_rows.append(
                election.ballot_of("bob", [0], [1], [1])
            )
        },
    ),
    "a row has two encodings": Forgery(
        "canonical", "file-wrong", {"board": pads_a_number}, {"until": "board"}
    ),
    "nobody withdraws the winner": Forgery(
        "must be signed", "action-wrong", {"announcement": unsigned("withdraw-candidate", **ANN)}
    ),
    "a late withdrawal": Forgery(
        "has ended", "action-wrong", {3: signs("withdraw-candidate", **ANN)}
    ),
    "a notice without an electorate": Forgery(
        "no electorate", "action-wrong", {"announcement": signs("notice", text="Hello")}
    ),
    "a dispute without an electorate": Forgery(
        "no electorate", "action-wrong", {"announcement": signs("disputed", number=2)}
    ),
    "an unknown action": Forgery("not an action", "action-wrong", {1: signs("dance")}),
    "an earlier end": Forgery(
        "later time", "action-wrong", {"announcement": signs("extend", ends=ENDS - 1)}
    ),
    "nodes close early": Forgery(
        "before its end", "action-wrong", {"setup": sets(closes_us=ENDS - 1)}
    ),
    "an officer closes early": Forgery(
        "does not allow", "action-wrong", {"announcement": signs("close-early")}
    ),
    "no close": Forgery(
        "when the election closed", "step-misplaced", {"close": lambda election: election.log.pop()}
    ),
    "a board after the annulment": Forgery(
        "signed after", "step-misplaced", {"announcement": ANNULS}, {"until": "board"}
    ),
    "a missing ballot": Forgery("missing from the board", "ballots-lost", {"board": misses_ballot}),
    "early losses": Forgery("lost many", "ballots-lost", {"board": loses_all(1)}),
    "late losses": Forgery("lost many", "ballots-lost", {"board": loses_all(3)}),
    "losses are overruled afterwards": Forgery(
        "lost many",
        "ballots-lost",
        {"board": loses_all(1), 1: goes_on(2), 2: holds_back_last_row, "count": logs_held_back_row},
    ),
    "an invented unopened ballot": Forgery(
        "as unopened",
        "opening-wrong",
        {"board": sets(outputs={3: lambda _, kept: LayerOutput(kept[1:], (b"x",), ())})},
    ),
    "an invented copy": Forgery(
        "names copies",
        "opening-wrong",
        {"board": sets(outputs={3: lambda _, kept: LayerOutput(kept[1:], (), ((b"x", 2),))})},
    ),
    "a substitute without a loss": Forgery(
        "without a loss", "opening-forbidden", {1: sets(substitutes={2: {"by": 3}})}
    ),
    "a substitute without help": Forgery("enough help", "opening-forbidden", {1: stands_in(3)}),
    "a loss is declared afterwards": Forgery(
        "without a loss",
        "opening-forbidden",
        {1: stands_in(1, 3), 2: holds_back_last_row, "count": logs_held_back_row},
    ),
    "an objection is ignored": Forgery(
        "without a loss", "opening-forbidden", {1: stands_in(1, 3), 2: finds_key}
    ),
    "an objection after the count": Forgery(
        "found after", "action-wrong", {1: stands_in(1, 3), "count": finds_key}
    ),
    "a seat moves": Forgery("counted wrongly", "count-wrong", {"count": counts(moves_a_seat)}),
    "a seat moves before publishing": Forgery(
        "counted wrongly", "count-wrong", {"count": counts(moves_a_seat)}, UNPUBLISHED
    ),
    "a count of other lists": Forgery(
        "different lists",
        "file-other",
        {"count": counts(lambda _: {"step": bytes(32)})},
        UNPUBLISHED,
    ),
    "a smaller electorate": Forgery(
        "electorate", "outcome-wrong", {"count": counts(lambda _: {"electorate": Headcount(8, 14)})}
    ),
    "a count before the close": Forgery(
        "before the election had closed",
        "step-misplaced",
        {"count": counts(lambda election: {"actions": Head.of(election.log[:2])})},
    ),
    "a count after the annulment": Forgery(
        "counted after", "step-misplaced", {3: ANNULS}, UNPUBLISHED
    ),
    "a second outcome": Forgery(
        "second outcome", "action-wrong", {"count": signs("outcome", hash=to_base64(bytes(32)))}
    ),
    "a casting vote without a tie": Forgery(
        "not tied",
        "casting-vote-wrong",
        {"publish": signs("casting-vote", question="fee", vote="no")},
    ),
    "no time for complaints": Forgery(
        "complaints may", "action-wrong", {"publish": sets(confirms_us=ENDS)}
    ),
    "a confirmation after the annulment": Forgery(
        "not the first action", "act-other", {"publish": ANNULS}
    ),
    **{
        f"a false signature in {name}": Forgery(
            "are invalid", "signature-invalid", {"final": adds_false_signature(name, field)}
        )
        for name, field in (
            (archive.ANNOUNCEMENT, "nodes"),
            (archive.BOARD, "signatures"),
            (archive.OUTCOME_SIGNED, "nodes"),
            (archive.FINAL, "nodes"),
        )
    },
}

REVOCATIONS = {"ignored": False, "heeded": True, "given again": True, "after the opening": True}
"""For each `how` of `with_revoked_proxy`, whether the record is valid."""


def with_revoked_proxy(how: str) -> bytes:
    """Return the record of a meeting's vote in which an officer has revoked Hal's proxy."""
    vote = SecretVote()
    before = meetings.entitled_set(vote.state, vote.state.meetings.get("agm"), vote.draft.excluded)
    if how == "after the opening":
        vote.define()
    vote.on_meeting("meeting-revoke", member=vote.numbers["hal"], card=CARD)
    if how == "given again":
        vote.give_proxy("hal", "bob", CARD + 1)
    if how == "after the opening":
        vote.announce()
        vote.attest(pb.Attest.KIND_ANNOUNCED)
    elif how == "ignored":
        stale = replace(before, revision=before.revision + 1)
        with patch.object(meetings, "entitled_set", return_value=stale):
            vote.begin()
    else:
        vote.begin()
    entitled = vote.definition.meeting.entitled.voters
    vote.vote({name: choice for name, choice in VOTES.items() if vote.numbers[name] in entitled})
    return vote.finish()
