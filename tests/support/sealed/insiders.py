"""Records that every party has validly signed, and that each break one rule."""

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
        return step_hashes(read_record(self.files(), Report()))[-1]

    def take(self, step: str | int) -> None:
        if isinstance(step, int):
            self._open(step)
        else:
            getattr(self, f"_{step}")()

    def ballot_of(self, name: str, *answers: object) -> BoardRow:
        number = self.numbers[name]
        ballot = self.seal(name, *answers or ([number % 3], [0], [number % 2])).cast
        cast = self.casting(name, ballot).cast_sealed
        return BoardRow(number, cast.key, ballot, cast.signature, self.weight(name))

    def _setup(self) -> None:
        self.accept()
        self.board_rows = list(map(self.ballot_of, list(self.voters)[1:]))

    def _announcement(self) -> None:
        self.log.append(about(self, "announce"))
        nodes = signed(self, signed_messages.announced(ELECTION_ID, self.definition.e), (1, 2))
        parts = tuple(self.accepts), audit_log.read(self.log[-1]), tuple(self.checked), nodes
        self.written[archive.ANNOUNCEMENT] = Announcement(*parts).written

    def _close(self) -> None:
        self.log.append(own(self, "close", self.closes_us))

    def _board(self) -> None:
        self.board_rows.sort()
        self.written[archive.BOARD_ROWS] = lines(row.written for row in self.board_rows)
        self.written = sign_board(self, self.files())

    def _open(self, layer: int) -> None:
        d = self.definition
        for weight in self.weights(withheld=False):
            given = self.sealed_for(layer, weight)
            output = open_layer(d, layer, weight, self.trustees[layer - 1].opening, given)
            if layer in self.outputs and weight == 1:
                output = self.outputs[layer](sorted(each.box for each in given), output.entries)
            account = self.account(layer, weight, given, output)
            account = replace(account, **self.substitutes.get(layer, {}))
            previous = self.accounts.get((layer - 1, weight), self.board.message(d.e))
            signature = self.trustees[account.by - 1].signing.sign(account.message(d.e, previous))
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
    """Return the record with deviations after some steps. `changes` are the definition's."""
    insiders = by(**changes)
    for step in by.steps[: by.steps.index(until) + 1]:
        insiders.take(step)
        if step in after:
            after[step](insiders)
    return record(insiders.files(), insiders)


def signs(what: str, at_us: int = OPENS, **fields: object) -> Deviation:
    return lambda it: it.log.append(about(it, what, at_us, **fields))


def unsigned(what: str, **fields: object) -> Deviation:
    return lambda it: it.log.append(own(it, what, **fields))


def sets(**attributes: object) -> Deviation:
    return lambda it: vars(it).update(attributes)


def enrolls(*changes: Any) -> Deviation:
    def deviate(it: Insiders) -> None:
        batch = it.roll_batch(*changes).put_roll_batch
        it.written[archive.ROLL] += lines(
            [batch_row(batch.acts, batch.by, batch.seq, batch.signature)]
        )

    return deviate


def counts(change: Callable[[Insiders], dict[str, Any]]) -> Deviation:
    def deviate(it: Insiders) -> None:
        it.counted = replace(it.counted, **change(it))
        it.written[archive.OUTCOME] = it.counted.written

    return deviate


def adds_false_signature(name: str, field: str) -> Deviation:
    def deviate(it: Insiders) -> None:
        document: Any = from_json(it.written[name])
        document[field].append(document[field][0] | {"node": 3})
        it.written[name] = to_json(document)

    return deviate


def loses_all(layer: int) -> Deviation:
    return sets(outputs={layer: lambda taken, _: LayerOutput((), tuple(taken), ())})


def goes_on(layer: int) -> Deviation:
    return lambda it: signs("go-on", evidence=[], layer=layer, step=to_base64(it.step()))(it)


def stands_in(*helpers: int) -> Deviation:
    """The third trustee opens the second layer."""

    def deviate(it: Insiders) -> None:
        d = it.definition
        step = it.step()
        row_id = seed("lost")[:16]
        offer = it.trustees[2].signing.sign(signed_messages.lost(d.e, 2, 3, step, row_id))
        data = {"election": d.e, "signature": offer, "step": step}
        fields = {name: to_base64(each) for name, each in data.items()} | {"by": 3, "layer": 2}
        it.log.append(row_for(it.act_under(row_id, "lost", fields).act))
        message = signed_messages.helps(d.e, 2, 3, audit_log.read(it.log[-1]).message(d.cluster))
        helps = tuple(Signed(n, it.trustees[n - 1].signing.sign(message)) for n in helpers)
        it.substitutes[2] = {"by": 3, "helpers": helps}

    return deviate


def finds_key(it: Insiders) -> None:
    row_id = seed("lost")[:16]
    signature = it.trustees[1].signing.sign(signed_messages.here(it.definition.e, 2, row_id))
    unsigned("here", layer=2, lost=to_base64(row_id), signature=to_base64(signature))(it)


def misses_ballot(it: Insiders) -> None:
    fields: Any = from_json(differs(it, "ada").put_note.object)
    del fields["election"]
    unsigned("differs", **fields)(it)


def votes_for_ada(it: Insiders) -> None:
    it.versions["ada"] = 2
    keys = {"ballot_key": it.ballot_key("ada"), "login_key": it.login_key("ada")}
    row = {name: to_base64(public(key)) for name, key in keys.items()}
    more = {"act": "replace-key", "number": 1, "signatures": ["A" * 86] * 3, "version": 2}
    it.written[archive.ROLL] += lines([to_json(row | more)])
    it.board_rows.append(it.ballot_of("ada"))


def deposits_nothing(it: Insiders) -> None:
    d = it.definition
    first = it.accepts[0]
    first = replace(first, deposit=first.deposit._replace(boxes=()))
    it.accepts[0] = replace(first, signature=it.trustees[0].signing.sign(first.message(d)))
    message = signed_messages.checked_by(d.e, encode_accepts(it.accepts))
    it.checked = [Signed(n, of.signing.sign(message(n))) for n, of in enumerate(it.trustees, 1)]


def pads_a_number(it: Insiders) -> None:
    rows = it.written[archive.BOARD_ROWS].replace(b'"number":2', b'"number":02')
    it.written = sign_board(it, it.files() | {archive.BOARD_ROWS: rows})


def moves_a_seat(it: Insiders) -> dict[str, Any]:
    *others, lists = it.counted.questions
    return {"questions": (*others, {**lists, "elected": [1, 1, 1], "seats": [0, 3]})}


def reissues(count: int) -> Deviation:
    keys = ((digest(b"login %d" % n), digest(b"ballot %d" % n)) for n in range(count))
    return enrolls(*(Reissue(1, version, *pair) for version, pair in enumerate(keys, 2)))


class Forgery(NamedTuple):
    """`finding` is a part of what `quorate audit` reports, and `code` what the browser does."""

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
"""The nearest records that keep the rules."""
# fmt: off
FORGERIES = {
    "false classes": Forgery(
        "do not match the roll", "file-other", {},
        {"classes": (WeightClass(1, 6), WeightClass(3, 9))}),
    "a class below its minimum": Forgery(
        "min_class", "file-wrong", {}, {"min_class": 4, "until": "board"}),
    "no key shares": Forgery("invalid deposit", "file-wrong", {"setup": deposits_nothing}),
    "no freeze": Forgery("without a freeze", "action-wrong", {"setup": sets(log=[])}),
    "a non-voter is removed": Forgery("a remove", "roll-wrong", {"setup": enrolls(Remove(1))}),
    "a weight changes": Forgery(
        "a change", "roll-wrong", {"setup": enrolls(Change(1, "members", 3))}),
    "three new letters": Forgery("letters replaced", "roll-wrong", {"setup": reissues(3)}),
    "nodes vote for a member": Forgery("new keys", "roll-wrong", {"setup": votes_for_ada}),
    "a member votes twice": Forgery(
        "ascending order", "ballot-invalid",
        {"setup": lambda it: it.board_rows.append(it.ballot_of("bob", [0], [1], [1]))}),
    "a row has two encodings": Forgery(
        "canonical", "file-wrong", {"board": pads_a_number}, {"until": "board"}),
    "nobody withdraws the winner": Forgery(
        "must be signed", "action-wrong", {"announcement": unsigned("withdraw-candidate", **ANN)}),
    "a late withdrawal": Forgery(
        "has ended", "action-wrong", {3: signs("withdraw-candidate", **ANN)}),
    "a notice without an electorate": Forgery(
        "no electorate", "action-wrong", {"announcement": signs("notice", text="Hello")}),
    "a dispute without an electorate": Forgery(
        "no electorate", "action-wrong", {"announcement": signs("disputed", number=2)}),
    "an unknown action": Forgery("not an action", "action-wrong", {1: signs("dance")}),
    "an earlier end": Forgery(
        "later time", "action-wrong", {"announcement": signs("extend", ends=ENDS - 1)}),
    "nodes close early": Forgery(
        "before its end", "action-wrong", {"setup": sets(closes_us=ENDS - 1)}),
    "an officer closes early": Forgery(
        "does not allow", "action-wrong", {"announcement": signs("close-early")}),
    "no close": Forgery(
        "when the election closed", "step-misplaced", {"close": lambda it: it.log.pop()}),
    "a board after the annulment": Forgery(
        "signed after", "step-misplaced", {"announcement": ANNULS}, {"until": "board"}),
    "a missing ballot": Forgery("missing from the board", "ballots-lost", {"board": misses_ballot}),
    "early losses": Forgery("lost many", "ballots-lost", {"board": loses_all(1)}),
    "late losses": Forgery("lost many", "ballots-lost", {"board": loses_all(3)}),
    "losses are overruled afterwards": Forgery(
        "lost many", "ballots-lost",
        {"board": loses_all(1), 1: goes_on(2), 2: lambda it: sets(late=it.log.pop())(it),
         "count": lambda it: it.log.append(it.late)}),
    "an invented unopened ballot": Forgery(
        "as unopened", "opening-wrong",
        {"board": sets(outputs={3: lambda _, kept: LayerOutput(kept[1:], (b"x",), ())})}),
    "an invented copy": Forgery(
        "names copies", "opening-wrong",
        {"board": sets(outputs={3: lambda _, kept: LayerOutput(kept[1:], (), ((b"x", 2),))})}),
    "a substitute without a loss": Forgery(
        "without a loss", "opening-forbidden", {1: sets(substitutes={2: {"by": 3}})}),
    "a substitute without help": Forgery("enough help", "opening-forbidden", {1: stands_in(3)}),
    "a loss is declared afterwards": Forgery(
        "without a loss", "opening-forbidden",
        {1: stands_in(1, 3), 2: lambda it: sets(late=it.log.pop())(it),
         "count": lambda it: it.log.append(it.late)}),
    "an objection is ignored": Forgery(
        "without a loss", "opening-forbidden", {1: stands_in(1, 3), 2: finds_key}),
    "an objection after the count": Forgery(
        "found after", "action-wrong", {1: stands_in(1, 3), "count": finds_key}),
    "a seat moves": Forgery("counted wrongly", "count-wrong", {"count": counts(moves_a_seat)}),
    "a seat moves before publishing": Forgery(
        "counted wrongly", "count-wrong", {"count": counts(moves_a_seat)}, UNPUBLISHED),
    "a count of other lists": Forgery(
        "different lists", "file-other",
        {"count": counts(lambda _: {"step": bytes(32)})}, UNPUBLISHED),
    "a smaller electorate": Forgery(
        "electorate", "outcome-wrong",
        {"count": counts(lambda _: {"electorate": Headcount(8, 14)})}),
    "a count before the close": Forgery(
        "before the election had closed", "step-misplaced",
        {"count": counts(lambda it: {"actions": Head.of(it.log[:2])})}),
    "a count after the annulment": Forgery(
        "counted after", "step-misplaced", {3: ANNULS}, UNPUBLISHED),
    "a second outcome": Forgery(
        "second outcome", "action-wrong", {"count": signs("outcome", hash=to_base64(bytes(32)))}),
    "a casting vote without a tie": Forgery(
        "not tied", "casting-vote-wrong",
        {"publish": signs("casting-vote", question="fee", vote="no")}),
    "no time for complaints": Forgery(
        "complaints may", "action-wrong", {"publish": sets(confirms_us=ENDS)}),
    "a confirmation after the annulment": Forgery(
        "not the first action", "act-other", {"publish": ANNULS}),
    **{
        f"a false signature in {name}": Forgery(
            "are invalid", "signature-invalid", {"final": adds_false_signature(name, field)})
        for name, field in (
            (archive.ANNOUNCEMENT, "nodes"), (archive.BOARD, "signatures"),
            (archive.OUTCOME_SIGNED, "nodes"), (archive.FINAL, "nodes"))
    },
}
# fmt: on

REVOCATIONS = {"ignored": False, "heeded": True, "given again": True, "after the opening": True}
"""By what becomes of a revocation, whether the record is valid."""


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
    vote.vote({name: each for name, each in VOTES.items() if vote.numbers[name] in entitled})
    return vote.finish()
