"""The result of a count: who is elected, every round, and every tie with its tie-break.

A result is a value; tables, CSV and pages are derived from it. Its canonical JSON (RFC 8785) is the
same on every machine and omits what is empty or follows from the rest. Choices are numbers in
ballot order.
"""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from hashlib import sha256
from itertools import accumulate
from typing import Any, Literal, NamedTuple, cast, get_args

import rfc8785

from quorate_counting.questions import Question
from quorate_counting.registry import METHODS
from quorate_counting.rules import Headcount

_JSON_INTEGER_LIMIT = 2**53
"""From this value on, JSON numbers are not interoperable."""

NO_CHOICE = -1
"""The value of `Round.of` in a round that is about no single choice."""

Decision = Literal[
    "", "adopted", "rejected", "no-quorum", "tied", "elected", "run-off", "vacant", "undecided"
]
"""The outcome of a question that has decision rules; "" for any other.

A motion is adopted, rejected, or tied until the chair's casting vote. With a default option,
another option is adopted or all are rejected. In an election of people, "elected" fills every
seat, "tied" leaves one to a tie that stands, and "run-off" and "vacant" leave some open.
No count is "undecided": `doubts.py` derives that for any question, when its result is shown.
"""


class Attendance(NamedTuple):
    """The ballots returned and needed for a quorum, by heads or by weight.

    `entitled` is the number that the quorum is a share of. It is 0 if the quorum is a fixed number
    and the electorate is not known.
    """

    voted: int
    needed: int
    entitled: int


class AbsentPapers(NamedTuple):
    """The paper ballots that were expected but never entered, and their effect on one question.

    Attributes:
        marks: the members who were marked as voting on paper, and for whom there is no ballot.
        votes: their weight, or their number if the question is not weighted.
        at_most: their weight is an upper bound.
        is_confirmed: the tellers have finished without them. Otherwise the deadline has passed.
        could_change: whether they could change the outcome. None if the totals do not tell, or if
            withheld ballots leave the question undecided anyway.
    """

    marks: Headcount
    votes: int
    at_most: bool
    is_confirmed: bool
    could_change: bool | None


class LostBallots(NamedTuple):
    """The ballots that a restore may have lost, and their effect on one question.

    Attributes:
        voters: everybody who was entitled, and has no ballot.
        votes: their weight, or their number if the question is not weighted.
        could_change: they leave the question undecided.
    """

    voters: Headcount
    votes: int
    could_change: bool


@dataclass(frozen=True, slots=True)
class QuorumCheck:
    """A quorum applied to the turnout. A measure that the quorum does not use is None."""

    heads: Attendance | None = None
    weight: Attendance | None = None

    @property
    def met(self) -> bool:
        """Whether enough ballots were returned."""
        return self.is_met_with(Headcount())

    def is_met_with(self, more: Headcount) -> bool:
        """Return whether it would be met with these further ballots. Negative ones are removed."""
        if self.heads and self.heads.voted + more.voters < self.heads.needed:
            return False
        return not self.weight or self.weight.voted + more.weight >= self.weight.needed

    def as_json(self) -> dict[str, object]:
        """Return the canonical form."""
        fields: dict[str, object] = {"met": self.met}
        for measure, attendance in (("heads", self.heads), ("weight", self.weight)):
            if attendance:
                fields[measure] = {
                    "voted": _json_integer(attendance.voted),
                    "needed": _json_integer(attendance.needed),
                    "entitled": _json_integer(attendance.entitled),
                }
        return fields


@dataclass(frozen=True, slots=True)
class HeadsCount:
    """A weighted motion counted again with one vote for each voter. See `Result` for the fields."""

    counts: tuple[int, ...]
    blank: int
    void: int
    base: int
    needed: int
    withheld: int = 0

    def as_json(self) -> dict[str, object]:
        """Return the canonical form. It has every field but `withheld`, even those that are 0."""
        return {
            "base": _json_integer(self.base),
            "blank": _json_integer(self.blank),
            "needed": _json_integer(self.needed),
            "void": _json_integer(self.void),
            "counts": list(map(_json_integer, self.counts)),
        }


@dataclass(frozen=True, slots=True)
class WriteIns:
    """The votes for written names. It never has their spellings.

    Attributes:
        answers: the weight of the answers that have a written name.
        votes: the same, with each answer counted once for each vote that it gives to one.
        names: after a review, the new names. They are the choices after the listed ones.
        moved: after a review, the votes that each choice has gained.
        could_change: the question is undecided, and waits for the review.
        has_review: there is a review. `moved` shows that too, unless there is no choice at all.
        could_change_alone: it would be undecided even without withheld or uncounted ballots.
        void_could_change: the votes that a review has voided are enough to change the outcome.
        unlike: after a review, each choice's votes of spellings that do not clearly resemble its
            name; empty if there are none.
        unlike_at_most: those are upper bounds, since the ballots are deleted.
        excess: after a review, the void votes that exceed what one person may get, such as a name
            given twice. The others were declared invalid. None if that is not known.
        emptied: the weight of the answers that the review has left without any choice.

    The canonical form ends with `moved`. The other attributes are derived for showing a result.
    """

    answers: int
    votes: int
    names: tuple[str, ...] = ()
    moved: tuple[int, ...] = ()
    could_change: bool = False
    has_review: bool = field(default=False, compare=False)
    could_change_alone: bool = False
    void_could_change: bool = False
    unlike: tuple[int, ...] = ()
    unlike_at_most: bool = False
    excess: int | None = field(default=None, compare=False)
    emptied: int = field(default=0, compare=False)

    @property
    def is_reviewed(self) -> bool:
        """Whether an officer has said whom the spellings mean."""
        return self.has_review or bool(self.moved)

    @property
    def void(self) -> int:
        """The votes that a review found invalid, or that exceed what one person may get."""
        return self.votes - sum(self.moved) if self.is_reviewed else 0

    def as_json(self) -> dict[str, object]:
        """Return the canonical form."""
        fields: dict[str, object] = {
            "answers": _json_integer(self.answers),
            "votes": _json_integer(self.votes),
        }
        if not self.is_reviewed:
            return fields
        return fields | {"moved": list(map(_json_integer, self.moved)), "names": list(self.names)}


@dataclass(frozen=True, slots=True)
class Tie:
    """A tie between choices at some step of a count.

    Attributes:
        step: what was to be decided: "elect", "exclude", "surplus" or "runoff".
        among: the tied choices.
        chosen: the choices that the tie-break selected. Empty if the tie stands.
        by: the tie-break: a value of `Question.ties`, "round" (the votes differed in round
            `earlier`), "all" (all tied choices go to a run-off), or one of the method's own.
        round: the round of the tie, counted from 1; 0 if the method has no rounds.
        earlier: the round that broke the tie, if `by` is "round"; otherwise 0.
    """

    step: str
    among: tuple[int, ...]
    chosen: tuple[int, ...]
    by: str
    round: int = 0
    earlier: int = 0

    def as_json(self) -> dict[str, object]:
        """Return the canonical form."""
        fields: dict[str, object] = {
            "among": list(self.among),
            "by": self.by,
            "chosen": list(self.chosen),
            "step": self.step,
        }
        rounds = {"earlier": self.earlier, "round": self.round}
        return fields | {name: number for name, number in rounds.items() if number}


@dataclass(frozen=True, slots=True)
class Round:
    """The totals after one round or stage. An amount of `Result.unit` is one vote.

    Attributes:
        step: what the round did, such as "first", "surplus" or "exclude".
        of: the choice that was excluded, or whose surplus was transferred; else -1 (`NO_CHOICE`).
        votes: each choice's total. The sum of `votes`, `lost` and `cut` is constant.
        lost: the non-transferable (exhausted) votes so far.
        cut: the votes lost to truncating decimals so far.
        elected: the choices elected in this round, in order.
        quota: the round's quota, where it changes from round to round.
        keep: under Meek's rules, the share that each choice keeps of the votes that reach it.
    """

    step: str
    of: int
    votes: tuple[int, ...]
    lost: int = 0
    cut: int = 0
    elected: tuple[int, ...] = ()
    quota: int = 0
    keep: tuple[int, ...] = ()

    def transfers(self, before: "Round") -> tuple[int, ...]:
        """Return each choice's gain or loss since the previous round."""
        return tuple(
            votes - earlier_votes
            for votes, earlier_votes in zip(self.votes, before.votes, strict=True)
        )


@dataclass(frozen=True, slots=True)
class Result:
    """The count of one question. All totals are sums of weights.

    Attributes:
        blank: the blank answers.
        valid: the answers that count.
        elected: the winners, in the method's order. A party list appears once for each seat.
            A motion has no winner, and none of the above is never one.
        counts: each choice's votes, approvals, points or first preferences.
        void: the answers that have no unique first preference, where the method needs one, or
            name only withdrawn candidates. With a `decision`, all other invalid ballots too.
        order: all choices, the best first and tied ones together, if the method ranks them.
        pairs: `pairs[a][b]` voters ranked a above b.
        grades: `grades[a][g]` voters gave a the grade g.
        unit: the amount that stands for one vote in `quota` and `rounds`. It is a power of ten,
            such as 100,000 for a method that counts with five decimals.
        quota: the votes that win a seat under the Scottish rules. Meek's quota is in each round.
        base: what the required majority, or the threshold for lists, is a share of.
        needed: the votes that it takes; 0 if there is no such rule, or it differs by candidate.
        needed_by_choice: the yes votes that each candidate needs, under `yes-no-abstain/1`.
        runoff: the candidates who go to a run-off.
        dropped: the options that failed against the default option, or the lists below the
            threshold.
        withdrawn: the candidates who withdrew. Their figures are 0.
        casting_vote: "yes" or "no", once the chair has decided a tied motion.
        withheld: the votes of ballots that stay sealed, or with `withheld_at_most` an upper bound.
            Only `doubts.py` sets these two and `papers`, and the canonical form lacks them.
        heads: a second count, with one vote for each voter. None unless the question has
            `heads_majority`.
        papers: the paper ballots that were expected but never entered, if there are any.
        write_ins: the votes for written names, if there are any.
        lost: the ballots that a restore may have lost. Only `doubts.py` sets this too.
    """

    blank: int
    valid: int
    elected: tuple[int, ...]
    counts: tuple[int, ...] = ()
    void: int = 0
    order: tuple[tuple[int, ...], ...] = ()
    quota: int = 0
    rounds: tuple[Round, ...] = ()
    ties: tuple[Tie, ...] = ()
    pairs: tuple[tuple[int, ...], ...] = ()
    grades: tuple[tuple[int, ...], ...] = ()
    unit: int = 1
    decision: Decision = ""
    quorum: QuorumCheck | None = None
    base: int = 0
    needed: int = 0
    needed_by_choice: tuple[int, ...] = ()
    runoff: tuple[int, ...] = ()
    dropped: tuple[int, ...] = ()
    withdrawn: tuple[int, ...] = ()
    casting_vote: str = ""
    withheld: int = 0
    withheld_at_most: bool = False
    heads: HeadsCount | None = None
    papers: AbsentPapers | None = None
    write_ins: WriteIns | None = None
    lost: LostBallots | None = None

    @property
    def unreviewed(self) -> int:
        """The weight of the answers whose written names count for nobody yet."""
        if self.write_ins is None or self.write_ins.is_reviewed:
            return 0
        return self.write_ins.answers

    @property
    def seats_by_choice(self) -> tuple[int, ...]:
        """The number of seats that each list has won."""
        return tuple(map(self.elected.count, range(len(self.counts))))

    def as_json(self, question: Question) -> dict[str, object]:
        """Return the canonical form."""
        fields: dict[str, object] = {"blank": _json_integer(self.blank), "id": question.id}
        if self.valid != sum(self.counts):
            fields["valid"] = _json_integer(self.valid)
        # The winners are left out if they simply are the choices with the most votes.
        follows_from_counts = self.elected == leaders(self.counts, question.seats)
        if not follows_from_counts or self.ties or self.rounds or self.decision:
            fields["elected"] = list(self.elected)

        optional: dict[str, object] = {
            "counts": list(map(_json_integer, self.counts)),
            "grades": [list(map(_json_integer, row)) for row in self.grades],
            "order": [list(level) for level in self.order],
            "pairs": [list(map(_json_integer, row)) for row in self.pairs],
            "quota": _json_integer(self.quota // self.unit),
            "rounds": [self._round_as_json(count_round) for count_round in self.rounds],
            "ties": [tie.as_json() for tie in self.ties],
            "void": _json_integer(self.void),
            "decision": self.decision,
            "quorum": self.quorum.as_json() if self.quorum else None,
            "base": _json_integer(self.base),
            "needed": _json_integer(self.needed),
            "needed_by_choice": list(map(_json_integer, self.needed_by_choice)),
            "runoff": list(self.runoff),
            "dropped": list(self.dropped),
            "withdrawn": list(self.withdrawn),
            "casting_vote": self.casting_vote,
            "heads": self.heads.as_json() if self.heads else None,
            "write_ins": self.write_ins.as_json() if self.write_ins else None,
            "seats": list(self.seats_by_choice) if question.counting_method.lists else [],
        }
        return fields | {name: value for name, value in optional.items() if value}

    @classmethod
    def from_json(cls, question: Question, value: object) -> "Result":
        """Parse what `as_json` wrote for this question. Raises ValueError for anything else."""
        try:
            fields = cast("dict[str, Any]", value)
            counts = _read_amounts(fields.get("counts", ()))
            result = cls(
                blank=_read_amount(fields["blank"]),
                valid=_read_amount(fields.get("valid", sum(counts))),
                elected=_read_amounts(fields.get("elected", leaders(counts, question.seats))),
                counts=counts,
                void=_read_amount(fields.get("void", 0)),
                order=tuple(map(_read_amounts, fields.get("order", ()))),
                quota=_read_amount(fields.get("quota", 0)) * unit_of(question),
                rounds=tuple(map(_read_round, fields.get("rounds", ()))),
                ties=tuple(map(_read_tie, fields.get("ties", ()))),
                pairs=tuple(map(_read_amounts, fields.get("pairs", ()))),
                grades=tuple(map(_read_amounts, fields.get("grades", ()))),
                unit=unit_of(question),
                decision=_read_decision(fields.get("decision", "")),
                quorum=_read_quorum(fields["quorum"]) if "quorum" in fields else None,
                base=_read_amount(fields.get("base", 0)),
                needed=_read_amount(fields.get("needed", 0)),
                needed_by_choice=_read_amounts(fields.get("needed_by_choice", ())),
                runoff=_read_amounts(fields.get("runoff", ())),
                dropped=_read_amounts(fields.get("dropped", ())),
                withdrawn=_read_amounts(fields.get("withdrawn", ())),
                casting_vote=_read_string(fields.get("casting_vote", "")),
                heads=_read_heads(question, fields["heads"]) if question.heads_majority else None,
                write_ins=_read_write_ins(fields["write_ins"]) if "write_ins" in fields else None,
            )
            # Writing it again shows up unknown fields, and known ones in another form.
            if result.canonical(question) == rfc8785.dumps(fields):
                return result
        except (AttributeError, KeyError, TypeError, ValueError, RecursionError):
            pass  # every failure means that no count wrote this
        raise ValueError(f"this is no result of question {question.id}")

    def place(self, choice: int) -> int:
        """Return a choice's place in `order`, from 1; 0 if it has none. Tied choices share one."""
        place = 1
        for level in self.order:
            if choice in level:
                return place
            place += len(level)
        return 0

    def tied_winners(self) -> list[tuple[int, ...]]:
        """Return the groups of winners whom the count does not rank, the best group first.

        `elected` has them in ballot order, which looks like a ranking.
        """
        winners_by_standing: dict[tuple[int, ...], list[int]] = {}
        for winner in self.elected:
            winners_by_standing.setdefault(self._standing(winner), []).append(winner)
        return [tuple(winners) for winners in winners_by_standing.values() if len(winners) > 1]

    def _standing(self, winner: int) -> tuple[int, ...]:
        """Return a value that is the same for two winners exactly if they are tied."""
        if self.order:
            return (self.place(winner),)
        for index, count_round in enumerate(self.rounds):
            if winner in count_round.elected:
                return index, count_round.votes[winner]
        return (self.counts[winner],)

    def middle_grade(self, choice: int) -> int:
        """Return a choice's median grade; of two medians, the lower."""
        for grade, votes_so_far in enumerate(accumulate(self.grades[choice])):
            if votes_so_far * 2 >= self.valid:
                return grade
        return 0

    def with_unlike(
        self, question: Question, votes_by_name: Mapping[str, int], *, at_most: bool = False
    ) -> "Result":
        """Return a reviewed result with `WriteIns.unlike`. `question` has the new names."""
        if self.write_ins is None or not votes_by_name:
            return self
        unlike = tuple(votes_by_name.get(name, 0) for name in question.choices)
        write_ins = replace(self.write_ins, unlike=unlike, unlike_at_most=at_most)
        return replace(self, write_ins=write_ins)

    def with_excess(self, excess: int | None) -> "Result":
        """Return a reviewed result with `WriteIns.excess`."""
        if self.write_ins is None:
            return self
        return replace(self, write_ins=replace(self.write_ins, excess=excess))

    def canonical(self, question: Question) -> bytes:
        """Return the canonical form as bytes."""
        return rfc8785.dumps(self.as_json(question))  # type: ignore[arg-type]

    def digest(self, question: Question) -> str:
        """Return the SHA-256 of the canonical bytes, in hexadecimal."""
        return sha256(self.canonical(question)).hexdigest()

    def figure(self, amount: int) -> int | str:
        """Return an amount from `rounds` as it is published, with all the decimals of its unit."""
        if self.unit == 1:
            return _json_integer(amount)
        decimal_places = len(str(self.unit)) - 1
        return f"{amount // self.unit}.{amount % self.unit:0{decimal_places}}"

    def _round_as_json(self, count_round: Round) -> dict[str, object]:
        fields: dict[str, object] = {
            "step": count_round.step,
            "votes": [self.figure(votes) for votes in count_round.votes],
        }
        if count_round.of >= 0:
            fields["of"] = count_round.of
        if count_round.elected:
            fields["elected"] = list(count_round.elected)
        if count_round.keep:
            fields["keep"] = [self.figure(factor) for factor in count_round.keep]
        amounts = {"cut": count_round.cut, "lost": count_round.lost, "quota": count_round.quota}
        return fields | {name: self.figure(amount) for name, amount in amounts.items() if amount}


def unit_of(question: Question) -> int:
    """Return the amount that stands for one vote in the question's rounds: see `Result.unit`."""
    method = METHODS.get(question.rule)
    return method.unit if method else 1


def _json_integer(amount: int) -> int | str:
    """Return an integer for JSON: as a string if many parsers would round it (RFC 8785)."""
    return amount if amount < _JSON_INTEGER_LIMIT else str(amount)


def _read_amount(written: object) -> int:
    """Parse an amount, which is a number or a string."""
    if type(written) is int:
        return written
    if not isinstance(written, str):
        raise TypeError
    # "12.50000" becomes 1250000. That is right because `figure` writes all decimals of the unit.
    return int(written.replace(".", "", 1))


def _read_amounts(written: Iterable[object]) -> tuple[int, ...]:
    return tuple(map(_read_amount, written))


def _read_string(written: object) -> str:
    if not isinstance(written, str):
        raise TypeError
    return written


def _read_decision(written: Any) -> Decision:  # noqa: ANN401 - checked here
    if written not in get_args(Decision) or written == "undecided":  # no count writes that
        raise ValueError
    return cast("Decision", written)


def _read_quorum(fields: dict[str, Any]) -> QuorumCheck:
    heads = _read_attendance(fields["heads"]) if "heads" in fields else None
    weight = _read_attendance(fields["weight"]) if "weight" in fields else None
    return QuorumCheck(heads, weight)


def _read_attendance(fields: dict[str, Any]) -> Attendance:
    return Attendance(
        voted=_read_amount(fields["voted"]),
        needed=_read_amount(fields["needed"]),
        entitled=_read_amount(fields["entitled"]),
    )


def _read_heads(question: Question, fields: dict[str, Any]) -> HeadsCount:
    counts = _read_amounts(fields["counts"])
    if len(counts) != len(question.choices):
        raise ValueError
    return HeadsCount(
        counts=counts,
        blank=_read_amount(fields["blank"]),
        void=_read_amount(fields["void"]),
        base=_read_amount(fields["base"]),
        needed=_read_amount(fields["needed"]),
    )


def _read_write_ins(fields: dict[str, Any]) -> WriteIns:
    return WriteIns(
        answers=_read_amount(fields["answers"]),
        votes=_read_amount(fields["votes"]),
        names=tuple(map(_read_string, fields.get("names", ()))),
        moved=_read_amounts(fields.get("moved", ())),
        has_review="moved" in fields,
    )


def _read_tie(fields: dict[str, Any]) -> Tie:
    return Tie(
        step=_read_string(fields["step"]),
        among=_read_amounts(fields["among"]),
        chosen=_read_amounts(fields["chosen"]),
        by=_read_string(fields["by"]),
        round=_read_amount(fields.get("round", 0)),
        earlier=_read_amount(fields.get("earlier", 0)),
    )


def _read_round(fields: dict[str, Any]) -> Round:
    return Round(
        step=_read_string(fields["step"]),
        of=_read_amount(fields.get("of", NO_CHOICE)),
        votes=_read_amounts(fields["votes"]),
        lost=_read_amount(fields.get("lost", 0)),
        cut=_read_amount(fields.get("cut", 0)),
        elected=_read_amounts(fields.get("elected", ())),
        quota=_read_amount(fields.get("quota", 0)),
        keep=_read_amounts(fields.get("keep", ())),
    )


def leaders(counts: Sequence[int], seats: int) -> tuple[int, ...]:
    """Return the `seats` highest choices that have any votes, tied ones in ballot order."""
    choices_with_votes = [choice for choice, votes in enumerate(counts) if votes]
    return tuple(sort_by_votes(counts, choices_with_votes)[:seats])


def sort_by_votes(counts: Sequence[int], choices: Iterable[int]) -> list[int]:
    """Return choices by descending votes, tied ones in ballot order."""
    return sorted(choices, key=lambda choice: (-counts[choice], choice))
