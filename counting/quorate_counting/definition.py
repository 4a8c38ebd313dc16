"""The definition of an election: its questions, electorate, times and options.

Officers sign its hash, so it has one canonical form, which omits fields that have their default.
Nothing in it changes after the announcement, except that the end may be postponed.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import cast

from quorate_counting.fields import MAX_NAME_BYTES, QuestionError
from quorate_counting.questions import (
    MAX_TEXT_BYTES,
    WRITE_INS_VERSION,
    Question,
    check_weighting,
    check_write_in_count,
)
from quorate_counting.rules import Quorum, Recusal
from quorate_counting.shares import WeightUnit

# The versions of definitions. A definition has the lowest one that can express it.
VERSION = 1
RULES_VERSION = 2
"""Adds descriptions, decision rules such as quorums and majorities, and further methods."""
ELECTORATES_VERSION = 3
"""Adds electorates, weight units, votes in meetings and double majorities. Needs data format 6."""
NAMED_VOTERS_VERSION = WRITE_INS_VERSION
"""Also adds named voters, and closing when all have voted. Needs data format 9."""
LATEST_VERSION = WRITE_INS_VERSION
# The values of `Definition.codes`.
ELECTION_CODES = "election"
LASTING_CODES = "lasting"
# The values of `Definition.audience`.
PUBLIC = "public"
MEMBERS = "members"

MAX_LATECOMERS = 100_000
MAX_DEFINITION_BYTES = 64 << 10
"""As canonical JSON. The nodes refuse a longer draft, or vote of a meeting."""
MAX_QUESTIONS = 100
MAX_GROUPS = 200
MAX_TITLE_BYTES = 1000
MAX_TIME_US = 2**53 - 1
"""In the year 2255. Larger integers are not interoperable in JSON."""
_DAY_S = 86_400
MAX_PAPER_S = 90 * _DAY_S
_FLAGS = (
    "by_hands",
    "close_by_hand",
    "close_when_all_voted",
    "export",
    "named_voters",
    "officers_see_voters",
    "publish_by_hand",
    "revote",
    "roll_call",
    "weighted",
)
"""The fields that are true or false. Each is false by default."""
_FIELD_NAMES = frozenset(
    {
        "audience",
        "codes",
        "description",
        "ends",
        "groups",
        "latecomers",
        "opens",
        "paper",
        "questions",
        "quorum",
        "title",
        "turnout",
        "version",
        "weight_unit",
        *_FLAGS,
    }
)
"""Every field that `Definition.from_json` accepts."""


def default_latecomers(entries: int) -> int:
    """Return how many members may be added to an electorate of this size: 5%, and at least 10."""
    return max(10, entries // 20)


class DefinitionError(ValueError):
    """An invalid definition. `member` is the field's path, such as `questions[0].choices`.

    `code` and `params` let a front end word the error itself; see `QuestionError`.
    """

    def __init__(self, member: str, reason: str, code: str = "", **params: object) -> None:
        super().__init__(f"{member}: {reason}")
        self.member = member
        self.reason = reason
        self.code = code
        self.params = params


@dataclass(frozen=True, slots=True)
class Definition:
    """An election as it is announced. Times are microseconds since 1970 UTC.

    Attributes:
        groups: the groups of the roll (the cluster's member list) whose members may vote, sorted.
            Empty with `named_voters`.
        opens_us: 0 opens the election as soon as it is announced.
        turnout: who sees the turnout during voting, "everyone" or "officers".
        close_by_hand: officers may end the election early.
        export: rankings and scores may be exported. That is off by default, because a voter could
            sell their vote, and prove it by a ranking that nobody else has.
        publish_by_hand: the result is hidden until an officer publishes it.
        revote: a voter's last ballot counts, not the first.
        weighted: a ballot counts as many times as its voter's weight, unless a question says
            otherwise.
        description: a text in Markdown, shown above the questions.
        codes: which codes the voters vote with: "election" for codes of this election alone, or
            "lasting" for the members' own. With either, the election has its own list of voters,
            the electorate. If `codes` is empty, the roll says who may vote.
        audience: who may read the election, "public" or "members".
        latecomers: how many members may be added to the electorate; None for `default_latecomers`.
        officers_see_voters: the ballot tells voters that officers see who has voted. Officers then
            see it even in a sealed (secret) election.
        paper_s: paper ballots are allowed, until this many seconds after the end. Such an election
            has an electorate.
        weight_unit: how weights are shown; see `WeightUnit`.
        roll_call: the nodes keep who gave which answer. Outside a meeting, it needs `codes`.
        by_hands: in a meeting, the vote was a show of hands, and has totals instead of ballots.
        named_voters: the electorate is made of members whom an officer has named, and no group
            may vote. The names are not part of the definition. It needs `codes`.
        close_when_all_voted: the ballot of the electorate's last voter closes the election. It
            needs `codes`, and excludes paper ballots.
    """

    title: str
    questions: tuple[Question, ...]
    groups: tuple[str, ...]
    ends_us: int
    opens_us: int = 0
    turnout: str = "everyone"
    close_by_hand: bool = False
    export: bool = False
    publish_by_hand: bool = False
    revote: bool = False
    weighted: bool = False
    description: str = ""
    codes: str = ""
    audience: str = PUBLIC
    latecomers: int | None = None
    officers_see_voters: bool = False
    paper_s: int = 0
    weight_unit: str = ""
    roll_call: bool = False
    by_hands: bool = False
    named_voters: bool = False
    close_when_all_voted: bool = False

    @property
    def version(self) -> int:
        """The oldest version that can express this definition."""
        oldest = RULES_VERSION if self.description else VERSION
        if self.has_electorate(sealed=True) or self.weight_unit or self.roll_call or self.by_hands:
            oldest = ELECTORATES_VERSION
        if self.named_voters or self.close_when_all_voted:
            oldest = NAMED_VOTERS_VERSION
        return max([oldest, *(question.version for question in self.questions)])

    @property
    def has_format_9_settings(self) -> bool:
        """Whether a draft with these settings needs data format 9, whatever its questions.

        Before that format, only a meeting's vote could be a roll call.
        """
        return self.named_voters or self.close_when_all_voted or self.roll_call

    @property
    def is_title_repeated(self) -> bool:
        """Whether it is a decision whose title is only its wording, or the beginning of that."""
        return self.is_decision and repeats_wording(self.title, self.questions[0].text)

    @property
    def is_decision(self) -> bool:
        """Whether it belongs in the register of decisions, as a roll call among named voters."""
        return self.named_voters and self.roll_call

    @property
    def recusal(self) -> Recusal | None:
        """The size of its committee and of its electorate, if directors are left out."""
        return Recusal.of(self.questions[0].id)

    def has_electorate(self, *, sealed: bool) -> bool:
        """Return whether the election has its own list of voters.

        A restricted audience, or officers who see the voters, need one only in a `sealed` election.
        """
        is_restricted = self.audience == MEMBERS or self.officers_see_voters
        is_stated = bool(self.codes or self.paper_s) or self.latecomers is not None
        return is_stated or (sealed and is_restricted)

    @property
    def counts_by_weight(self) -> bool:
        """Whether any question's answers count with their weights. A quorum does not matter."""
        return any(self.is_weighted(question) for question in self.questions)

    @property
    def uses_weights(self) -> bool:
        """Whether any count or quorum depends on the voters' weights."""
        for question in self.questions:
            if self.is_weighted(question):
                return True
            if question.quorum is not None and question.quorum.by != "heads":
                return True
        return False

    @property
    def states_weighting(self) -> bool:
        """Whether it is clear that the voters' weights were not just overlooked.

        That is so if the election uses weights, or every question says `weighted = false`. Named
        voters are a committee, which counts by heads unless the definition says otherwise.
        """
        if self.uses_weights or self.named_voters:
            return True
        return all(question.weighted is False for question in self.questions)

    def is_weighted(self, question: Question) -> bool:
        """Return whether answers to this question count with their voters' weights."""
        return self.weighted if question.weighted is None else question.weighted

    def as_json(self) -> dict[str, object]:
        """Return the canonical form, for encoding as canonical JSON (RFC 8785)."""
        fields: dict[str, object] = {
            "ends": self.ends_us,
            "groups": list(self.groups),
            "questions": [question.as_json() for question in self.questions],
            "title": self.title,
            "version": self.version,
        }
        if self.description:
            fields["description"] = self.description
        if self.opens_us:
            fields["opens"] = self.opens_us
        if self.turnout != "everyone":
            fields["turnout"] = self.turnout
        if self.codes:
            fields["codes"] = self.codes
        if self.audience != PUBLIC:
            fields["audience"] = self.audience
        if self.latecomers is not None:
            fields["latecomers"] = self.latecomers
        if self.paper_s:
            fields["paper"] = self.paper_s
        if self.weight_unit:
            fields["weight_unit"] = self.weight_unit
        return fields | {name: True for name in _FLAGS if getattr(self, name)}

    @classmethod
    def of_one_choice(
        cls, name: str, choices: Sequence[str], groups: Sequence[str], ends_us: int
    ) -> "Definition":
        """Return a definition for an election that was created with only a list of choices."""
        question = Question("1", name, tuple(choices), "plurality", blank=False)
        return cls(name, (question,), tuple(sorted(groups)), ends_us)

    @classmethod
    def from_json(cls, value: object) -> "Definition":
        """Parse a definition. Raises DefinitionError for any invalid value.

        A `quorum` for the whole election goes to every question that has none of its own. A caller
        that holds signed bytes must compare them with the result of `as_json`.
        """
        if not isinstance(value, dict):
            raise DefinitionError("definition", "must be an object")
        fields = cast("dict[str, object]", value)
        unknown_names = sorted(str(name) for name in fields if name not in _FIELD_NAMES)
        if unknown_names:
            raise DefinitionError(unknown_names[0], f"is none of {', '.join(sorted(_FIELD_NAMES))}")
        if fields.get("version", VERSION) not in range(VERSION, LATEST_VERSION + 1):
            raise DefinitionError("version", "must be 1, 2, 3, 4 or 5: this program knows no other")

        ends_us = _read_time(fields, "ends", least=1)
        opens_us = _read_time(fields, "opens", least=0) if "opens" in fields else 0
        if opens_us >= ends_us:
            raise DefinitionError("opens", "must be before the end", code="opens-after-end")

        turnout = _read_either(fields, "turnout", "everyone", "officers") or "everyone"
        definition = cls(
            title=_read_text(fields.get("title"), "title", MAX_TITLE_BYTES),
            questions=_read_questions(
                fields.get("questions"),
                _read_quorum(fields),
                weighted=fields.get("weighted") is True,
            ),
            groups=_read_groups_unless_named(fields),
            ends_us=ends_us,
            opens_us=opens_us,
            turnout=turnout,
            codes=_read_either(fields, "codes", ELECTION_CODES, LASTING_CODES),
            audience=_read_either(fields, "audience", MEMBERS, PUBLIC) or PUBLIC,
            latecomers=_read_latecomers(fields),
            paper_s=_read_paper(fields),
            weight_unit=_read_weight_unit(fields),
            description=_read_description(fields),
            **{name: _read_flag(fields, name) for name in _FLAGS},
        )
        _check_electorate_settings(definition)
        return definition


def _check_electorate_settings(definition: Definition) -> None:
    """Refuse the settings that lack an electorate, or contradict paper ballots."""
    for name in ("named_voters", "close_when_all_voted"):
        if getattr(definition, name) and not definition.codes:
            raise DefinitionError(name, 'needs an electorate: set `codes` to "election"')
    if definition.close_when_all_voted and definition.paper_s:
        raise DefinitionError(
            "close_when_all_voted",
            "an election with paper ballots cannot close when all have voted; choose one of them",
            code="all-voted-paper",
        )


def _read_either(fields: Mapping[str, object], name: str, first: str, second: str) -> str:
    """Return a field that has one of two values, or "" if it is missing."""
    if name in fields and fields[name] not in (first, second):
        raise DefinitionError(name, f'must be "{first}" or "{second}"')
    return str(fields.get(name, ""))


def _read_description(fields: Mapping[str, object]) -> str:
    if "description" not in fields:
        return ""
    return _read_text(fields["description"], "description", MAX_TEXT_BYTES)


def _read_latecomers(fields: Mapping[str, object]) -> int | None:
    if "latecomers" not in fields:
        return None
    value = fields["latecomers"]
    if type(value) is not int or not 0 <= value <= MAX_LATECOMERS:
        raise DefinitionError("latecomers", f"must be a whole number from 0 to {MAX_LATECOMERS}")
    return value


def _read_paper(fields: Mapping[str, object]) -> int:
    value = fields.get("paper", 0)
    if type(value) is not int or not 0 <= value <= MAX_PAPER_S:
        raise DefinitionError("paper", f"must be at most {MAX_PAPER_S // _DAY_S} days, in seconds")
    return value


def _read_weight_unit(fields: Mapping[str, object]) -> str:
    try:
        return WeightUnit(str(fields.get("weight_unit", ""))).text
    except ValueError as error:
        raise DefinitionError("weight_unit", str(error)) from None


def _read_quorum(fields: Mapping[str, object]) -> dict[str, object]:
    """Return the election's quorum as a default for the questions' fields."""
    if "quorum" not in fields:
        return {}
    try:
        return {"quorum": Quorum.from_json(fields["quorum"]).as_json()}
    except QuestionError as error:
        member, _, reason = str(error).partition(": ")
        raise DefinitionError(member, reason, error.code, **error.params) from None


def _read_questions(
    value: object, defaults: dict[str, object], *, weighted: bool
) -> tuple[Question, ...]:
    """Parse the questions. `defaults` are fields for those that lack them."""
    if not isinstance(value, list) or not value:
        raise DefinitionError("questions", "there must be at least one", code="list-empty")
    entries = cast("list[object]", value)
    if len(entries) > MAX_QUESTIONS:
        raise DefinitionError(
            "questions",
            f"there are {len(entries)}, {MAX_QUESTIONS} are allowed",
            code="list-too-long",
            count=len(entries),
            most=MAX_QUESTIONS,
        )

    questions: list[Question] = []
    for index, entry in enumerate(entries):
        question_fields = defaults | entry if isinstance(entry, dict) else entry
        try:
            question = Question.from_json(question_fields)
            check_weighting(question, weighted=weighted or bool(question.weighted))
        except QuestionError as error:
            member, _, reason = str(error).partition(": ")
            raise DefinitionError(
                f"questions[{index}].{member}", reason, error.code, **error.params
            ) from None
        if any(earlier.id == question.id for earlier in questions):
            raise DefinitionError(f"questions[{index}].id", "another question has it")
        questions.append(question)

    try:
        check_write_in_count(questions)
    except QuestionError as error:
        member, _, reason = str(error).partition(": ")
        raise DefinitionError(member, reason, error.code, **error.params) from None
    return tuple(questions)


def _read_groups_unless_named(fields: Mapping[str, object]) -> tuple[str, ...]:
    if not _read_flag(fields, "named_voters"):
        return _read_groups(fields.get("groups"))
    if fields.get("groups") != []:
        raise DefinitionError("groups", "must be empty, since the voters are named")
    return ()


def _read_groups(value: object) -> tuple[str, ...]:
    """Parse the names of the groups whose members may vote."""
    if not isinstance(value, list) or not value:
        raise DefinitionError(
            "groups", "there must be at least one: who may vote?", code="groups-missing"
        )
    entries = cast("list[object]", value)
    if len(entries) > MAX_GROUPS:
        raise DefinitionError(
            "groups",
            f"there are {len(entries)}, {MAX_GROUPS} are allowed",
            code="list-too-long",
            count=len(entries),
            most=MAX_GROUPS,
        )
    groups = tuple(
        _read_text(entry, f"groups[{index}]", MAX_NAME_BYTES) for index, entry in enumerate(entries)
    )
    # Only one order is accepted, because the definition has one canonical form.
    if list(groups) != sorted(set(groups)):
        raise DefinitionError("groups", "must ascend, none of them twice")
    return groups


def _read_text(value: object, member: str, most: int) -> str:
    if not isinstance(value, str) or not value:
        raise DefinitionError(member, "must be a text", code="text-missing")
    try:
        size = len(value.encode())
    except UnicodeEncodeError:
        raise DefinitionError(member, "is no valid Unicode") from None
    if size > most:
        raise DefinitionError(
            member, f"has {size} bytes, {most} are allowed", code="too-long", size=size, most=most
        )
    return value


def _read_time(fields: Mapping[str, object], name: str, least: int) -> int:
    value = fields.get(name)
    if type(value) is not int:
        raise DefinitionError(name, "must be a time, in microseconds since 1970 UTC")
    if not least <= value <= MAX_TIME_US:
        raise DefinitionError(
            name, "must be a time after 1970 and before 2255", code="time-out-of-range"
        )
    return value


def _read_flag(fields: Mapping[str, object], name: str) -> bool:
    value = fields.get(name, False)
    if not isinstance(value, bool):
        raise DefinitionError(name, "must be true or false")
    return value


def repeats_wording(title: str, wording: str) -> bool:
    """Return whether a title is only a question's wording, whole or cut off."""
    beginning = title.rstrip(".… ")
    return bool(beginning) and " ".join(wording.split()).startswith(beginning)
