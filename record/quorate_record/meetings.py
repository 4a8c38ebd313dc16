"""The documents of a general meeting: its terms, the draft of a vote, and a vote's entitled set.

The terms are the meeting's rules. A draft has a vote's questions. The entitled set is fixed when
the vote opens, and says who may cast a ballot. An absent member may give a proxy to a *holder*, who
casts that member's ballots with a *voting card*: an extra entry on the roll, with keys of its own.

Each document is canonical JSON that omits fields with their default, and officers sign its SHA-256.
Members and voting cards are named by their numbers on the signed roll.

Rule 1: an entitled set has a member in person or by a card, never both.
Rule 2: a card's holder is present in person, as a member or a guest, so proxies form no chains.
Rule 3: an excluded member casts no ballot, for themselves or others, and nobody casts theirs.
"""

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import NamedTuple, Self, TypeVar, cast

from quorate_counting.definition import (
    ELECTION_CODES,
    LASTING_CODES,
    MAX_GROUPS,
    MAX_QUESTIONS,
    MAX_TITLE_BYTES,
    MEMBERS,
    PUBLIC,
    Definition,
)
from quorate_counting.fields import MAX_NAME_BYTES, QuestionError
from quorate_counting.questions import MAX_ELECTION_WRITE_INS, MAX_TEXT_BYTES, Question
from quorate_counting.rules import Presence, Quorum
from quorate_counting.shares import WeightUnit
from quorate_proto.signing.encoding import (
    MAX_JSON_INT,
    FieldReader,
    MemberError,
    digest,
    from_json,
    to_base64,
    to_json,
)

VERSION = 1
ID_BYTES = 16
MAX_CHARTER_BYTES = 32 << 10
MAX_PROXIES_HELD = 100
MAX_MEETING_VOTES = 100
"""The most votes on one meeting's agenda."""
MAX_EXCLUDED = 1000
MAX_VOTE_US = 24 * 3600 * 1_000_000
"""A vote that nobody closes ends after this time."""

PAPER_S = 24 * 3600
"""How long after its close a vote waits for its paper ballots."""

_CARD_PREFIX = "quorate-card:"
_GUEST_PREFIX = "quorate-guest:"

Parsed = TypeVar("Parsed")


def card_name(number: int) -> str:
    """Return the login id of a voting card."""
    return f"{_CARD_PREFIX}{number}"


def guest_name(number: int) -> str:
    """Return the login id of a guest: somebody who holds proxies, and is no member."""
    return f"{_GUEST_PREFIX}{number}"


def read_weight_unit(fields: FieldReader) -> str:
    """Read the optional field `weight_unit`. Raises MemberError."""
    text = fields.text("weight_unit", least=1) if fields.has("weight_unit") else ""
    try:
        return WeightUnit(text).text
    except ValueError as error:
        raise fields.error("weight_unit", str(error)) from None


def card_group(meeting_id: bytes) -> str:
    """Return the group that a meeting's voting cards have on the roll."""
    return _CARD_PREFIX + meeting_id.hex()


def is_card_group(group: str) -> bool:
    """Return whether the group's entries on the roll are voting cards and not people."""
    return group.startswith(_CARD_PREFIX)


@dataclass(frozen=True)
class _Document:
    """The base of documents that have exactly one encoding, and so one hash."""

    @cached_property
    def written(self) -> bytes:
        """Its canonical JSON."""
        return to_json(self._as_json() | {"version": VERSION})

    @property
    def digest(self) -> bytes:
        """The SHA-256 of `written`."""
        return digest(self.written)

    @classmethod
    def read(cls, written: bytes) -> Self:
        """Parse canonical JSON. Raises ValueError, which names the invalid field."""
        fields = FieldReader(from_json(written))
        fields.integer("version", VERSION, VERSION)
        document = cls._read(fields)
        fields.finish()
        if document.written != written:  # this also refuses an unknown `audience` in the terms
            raise MemberError("object", "is not in canonical form; leave out default values")
        return document

    def _as_json(self) -> dict[str, object]:
        raise NotImplementedError

    @classmethod
    def _read(cls, fields: FieldReader) -> Self:
        raise NotImplementedError


@dataclass(frozen=True)
class MeetingTerms(_Document):
    """The rules of a meeting.

    Attributes:
        meeting_id: 16 random bytes, which never change.
        groups: the groups of the signed roll whose voters are its members.
        quorum: applies to every question that has none of its own.
        max_proxies: how many proxies one member may hold.
        self_check_in: members may check in with their own login, and not only at the door.
        starts_us: the planned start in microseconds since 1970 UTC, or 0. It is only displayed.
        charter: a canonical JSON object that pins the keys for secret votes. It is set only once.
        weighted: whether votes count by weight, or None if the meeting has no such rule. The desk
            and the command line copy it into each draft, and only the draft decides the count.
        codes: as in `Definition`, as are `audience` and `officers_see_voters`. They never change.
        paper: votes that open from now on take paper ballots. It needs an electorate.
        weight_unit: as in `Definition`.
        roll_call: votes that are not secret are roll calls. It is copied into each draft, as
            `weighted` is, and needs data format 9.
    """

    meeting_id: bytes
    title: str
    groups: tuple[str, ...]
    quorum: Quorum | None = None
    max_proxies: int = 0
    self_check_in: bool = True
    starts_us: int = 0
    description: str = ""
    charter: bytes = b""
    weighted: bool | None = None
    codes: str = ""
    audience: str = PUBLIC
    officers_see_voters: bool = False
    paper: bool = False
    weight_unit: str = ""
    roll_call: bool = False

    @property
    def needs_format_6(self) -> bool:
        """Whether the terms have a field that data format 5 lacks."""
        return self.weighted is not None or self.has_electorate or bool(self.weight_unit)

    @property
    def has_electorate(self) -> bool:
        """Whether the meeting has its own list of members, whose id is `meeting_id`."""
        return bool(self.codes) or self.audience == MEMBERS or self.officers_see_voters

    def _as_json(self) -> dict[str, object]:
        fields: dict[str, object] = {
            "title": self.title,
            "groups": sorted(set(self.groups)),
            "id": to_base64(self.meeting_id),
        }
        if self.weighted is not None:  # here False is not the default
            fields["weighted"] = self.weighted
        optional = {
            "at_door_only": not self.self_check_in,
            "audience": MEMBERS if self.audience == MEMBERS else None,
            "codes": self.codes,
            "officers_see_voters": self.officers_see_voters,
            "charter": from_json(self.charter) if self.charter else None,
            "description": self.description,
            "max_proxies": self.max_proxies,
            "paper": self.paper,
            "quorum": self.quorum.as_json() if self.quorum else None,
            "roll_call": self.roll_call,
            "starts": self.starts_us,
            "weight_unit": self.weight_unit,
        }
        return fields | _without_defaults(optional)

    @classmethod
    def _read(cls, fields: FieldReader) -> Self:
        groups = tuple(
            FieldReader({"groups": entry}).text("groups", MAX_NAME_BYTES, least=1)
            for entry in fields.array("groups", 1, MAX_GROUPS)
        )
        if any(map(is_card_group, groups)):
            raise fields.error("groups", "voting cards cannot be members")
        charter = to_json(fields.mapping("charter")) if fields.has("charter") else b""
        if len(charter) > MAX_CHARTER_BYTES:
            raise fields.error("charter", f"has more than {MAX_CHARTER_BYTES} bytes")
        codes = fields.text("codes") if fields.has("codes") else ""
        if codes not in ("", ELECTION_CODES, LASTING_CODES):
            raise fields.error("codes", f'must be "{ELECTION_CODES}" or "{LASTING_CODES}"')

        terms = cls(
            meeting_id=fields.data("id", ID_BYTES),
            title=fields.text("title", MAX_TITLE_BYTES, least=1),
            groups=groups,
            quorum=_read_quorum(fields),
            max_proxies=_read_max_proxies(fields),
            self_check_in=not _read_flag(fields, "at_door_only"),
            starts_us=fields.integer("starts") if fields.has("starts") else 0,
            description=_read_description(fields),
            charter=charter,
            weighted=fields.flag("weighted") if fields.has("weighted") else None,
            codes=codes,
            audience=fields.text("audience") if fields.has("audience") else PUBLIC,
            officers_see_voters=_read_flag(fields, "officers_see_voters"),
            paper=_read_flag(fields, "paper"),
            weight_unit=read_weight_unit(fields),
            roll_call=_read_flag(fields, "roll_call"),
        )
        if terms.paper and not terms.has_electorate:
            raise fields.error("paper", "needs a meeting with `codes`")
        return terms


@dataclass(frozen=True)
class VoteDraft(_Document):
    """A vote before it opens. Without questions, it is an agenda item that has no vote.

    Attributes:
        secret: its ballots are sealed.
        excluded: the members who take no part in it.
        weighted: as in `Definition`, as is `publish_by_hand`.
        count_every_ballot: if it is secret and weighted, ballots of a rare weight are opened too.
        roll_call: the minutes say who gave which answer. It is never secret.
        withhold_rare_weights: they stay sealed even if the chair holds the key (data format 10).
        in_advance: voting opens with the meeting's notice, in an election of its own. The meeting
            never holds this vote itself (data format 10).
        election: the name of that election, which the notice sets before it announces it.
    """

    title: str
    questions: tuple[Question, ...]
    secret: bool = False
    excluded: tuple[int, ...] = ()
    description: str = ""
    weighted: bool = False
    publish_by_hand: bool = False
    count_every_ballot: bool = False
    roll_call: bool = False
    withhold_rare_weights: bool = False
    in_advance: bool = False
    election: str = ""

    @property
    def rare_weights_choice(self) -> bool | None:
        """Whether the officer has chosen to count every ballot. None if the draft does not say."""
        if self.count_every_ballot:
            return True
        return False if self.withhold_rare_weights else None

    @property
    def needs_format_6(self) -> bool:
        """Whether it has a field that data format 5 lacks."""
        has_heads_majority = any(question.heads_majority for question in self.questions)
        return self.count_every_ballot or self.roll_call or has_heads_majority

    @property
    def needs_format_10(self) -> bool:
        """Whether it has a field that data format 9 lacks."""
        return self.withhold_rare_weights or self.in_advance

    def definition(self, terms: MeetingTerms, ends_us: int) -> Definition:
        """Return the definition of its election, with the meeting's groups and quorum."""
        codes = terms.codes
        if not codes and terms.has_electorate:
            codes = LASTING_CODES
        return Definition(
            title=self.title,
            questions=tuple(
                replace(question, quorum=question.quorum or terms.quorum)
                for question in self.questions
            ),
            groups=tuple(sorted(set(terms.groups))),
            ends_us=ends_us,
            close_by_hand=True,
            publish_by_hand=self.publish_by_hand,
            weighted=self.weighted,
            description=self.description,
            codes=codes,
            audience=terms.audience,
            officers_see_voters=terms.officers_see_voters,
            paper_s=PAPER_S if terms.paper else 0,
            weight_unit=terms.weight_unit,
            roll_call=self.roll_call,
        )

    def definition_by_hands(self, terms: MeetingTerms, held_us: int) -> Definition:
        """Return the definition of its election if it is a show of hands, held at this time."""
        return replace(self.definition(terms, held_us), paper_s=0, by_hands=True, roll_call=False)

    def _as_json(self) -> dict[str, object]:
        optional = {
            "count_every_ballot": self.count_every_ballot,
            "description": self.description,
            "election": self.election,
            "excluded": sorted(set(self.excluded)),
            "in_advance": self.in_advance,
            "publish_by_hand": self.publish_by_hand,
            "questions": [question.as_json() for question in self.questions],
            "roll_call": self.roll_call,
            "secret": self.secret,
            "weighted": self.weighted,
            "withhold_rare_weights": self.withhold_rare_weights,
        }
        return {"title": self.title, **_without_defaults(optional)}

    @classmethod
    def _read(cls, fields: FieldReader) -> Self:
        title = fields.text("title", MAX_TITLE_BYTES, least=1)
        if not fields.has("questions"):
            return cls(title, (), description=_read_description(fields))
        questions = tuple(
            _parse_counting_value(Question.from_json, entry, f"questions[{index}].")
            for index, entry in enumerate(fields.array("questions", 1, MAX_QUESTIONS))
        )
        if len({question.id for question in questions}) < len(questions):
            raise fields.error("questions", "two have the same id")
        if sum(question.max_write_ins for question in questions) > MAX_ELECTION_WRITE_INS:
            raise fields.error("questions", f"have more than {MAX_ELECTION_WRITE_INS} write-ins")
        if any(question.attachments for question in questions):
            raise fields.error("questions", "a meeting's votes have no photos or statement files")
        if fields.has("roll_call") and fields.has("secret"):
            raise fields.error("roll_call", "a vote cannot be both secret and a roll call")
        if fields.has("withhold_rare_weights") and fields.has("count_every_ballot"):
            raise fields.error("withhold_rare_weights", "contradicts count_every_ballot")
        if fields.has("election") and not fields.has("in_advance"):
            raise fields.error("election", "needs in_advance")
        excluded = fields.array("excluded", 1, MAX_EXCLUDED) if fields.has("excluded") else []
        return cls(
            title=title,
            questions=questions,
            secret=_read_flag(fields, "secret"),
            excluded=_require_ascending(excluded, "excluded"),
            description=_read_description(fields),
            weighted=_read_flag(fields, "weighted"),
            publish_by_hand=_read_flag(fields, "publish_by_hand"),
            count_every_ballot=_read_flag(fields, "count_every_ballot"),
            roll_call=_read_flag(fields, "roll_call"),
            withhold_rare_weights=_read_flag(fields, "withhold_rare_weights"),
            in_advance=_read_flag(fields, "in_advance"),
            election=fields.text("election", MAX_NAME_BYTES) if fields.has("election") else "",
        )


class Proxy(NamedTuple):
    """A member's proxy: its holder casts the member's ballots with a voting card."""

    member: int
    holder: int
    card: int


@dataclass(frozen=True)
class EntitledSet(_Document):
    """The members who take part in one vote. All lists of voter numbers ascend.

    Attributes:
        revision: the number of changes of attendance that it reflects.
        present: the members who are present in person, excluded ones too.
        proxies: the proxies that count: the holder is present, and the member is not.
        excluded: the members who are excluded, present or not.
        presence: the totals, for quorums and majorities.
        weights: the weights of the members present or represented, where they are not 1.
        guests: the holders of `proxies` who are no members.
    """

    meeting_id: bytes
    revision: int
    present: tuple[int, ...]
    proxies: tuple[Proxy, ...]
    excluded: tuple[int, ...]
    presence: Presence
    weights: Mapping[int, int] = field(default_factory=dict[int, int], hash=False)
    guests: tuple[int, ...] = ()

    @cached_property
    def voters(self) -> Mapping[int, int]:
        """The numbers that may cast a ballot, each with the member whose ballot it is.

        A member who is present maps to themselves, and a voting card to its absent member.
        """
        excluded = set(self.excluded)
        voters = {member: member for member in self.present if member not in excluded}
        for proxy in self.proxies:
            if proxy.holder not in excluded and proxy.member not in excluded:  # rule 3
                voters[proxy.card] = proxy.member
        return voters

    def cards_of(self, holder: int) -> tuple[Proxy, ...]:
        """Return the proxies with which a member may cast ballots."""
        return self._proxies_by_holder.get(holder, ())

    def weight_of(self, number: int) -> int:
        """Return the weight of a member's or a card's ballot; 0 if it may cast none."""
        if number not in self.voters:
            return 0
        member = self.voters[number]
        return self.weights.get(member, 1)

    @cached_property
    def _proxies_by_holder(self) -> Mapping[int, tuple[Proxy, ...]]:
        by_holder: dict[int, tuple[Proxy, ...]] = {}
        for proxy in self.proxies:
            if proxy.card in self.voters:
                by_holder[proxy.holder] = (*by_holder.get(proxy.holder, ()), proxy)
        return by_holder

    def _as_json(self) -> dict[str, object]:
        return {
            "excluded": list(self.excluded),
            "meeting": to_base64(self.meeting_id),
            "presence": self.presence.as_json(),
            "present": list(self.present),
            "proxies": [list(proxy) for proxy in self.proxies],
            "revision": self.revision,
            "weights": [[member, weight] for member, weight in sorted(self.weights.items())],
            **_without_defaults({"guests": list(self.guests)}),
        }

    @classmethod
    def _read(cls, fields: FieldReader) -> Self:
        present = _require_ascending(fields.array("present"), "present")
        proxies = tuple(_read_proxy(entry) for entry in fields.array("proxies"))
        represented = _require_ascending((proxy.member for proxy in proxies), "proxies")
        guests: tuple[int, ...] = ()
        if fields.has("guests"):
            guests = _require_ascending(fields.array("guests", 1), "guests")

        cards = [proxy.card for proxy in proxies]
        everybody = [*present, *guests, *represented, *cards]
        if len(set(everybody)) < len(everybody):  # rule 1
            raise fields.error("proxies", "a member or a card takes part twice")
        holders = {proxy.holder for proxy in proxies}
        if not holders.issubset(present + guests):  # rule 2
            raise fields.error("proxies", "a holder is not present")
        if not holders.issuperset(guests):
            raise fields.error("guests", "a guest holds no proxy")

        weight_rows = fields.array("weights")
        return cls(
            meeting_id=fields.data("meeting", ID_BYTES),
            revision=fields.integer("revision"),
            present=present,
            proxies=proxies,
            excluded=_require_ascending(fields.array("excluded"), "excluded"),
            presence=_parse_counting_value(Presence.from_json, fields.mapping("presence")),
            weights=dict(_read_weight(entry) for entry in weight_rows),
            guests=guests,
        )


def _without_defaults(fields: Mapping[str, object]) -> dict[str, object]:
    """Return the fields that are not empty, zero, false or None."""
    return {name: value for name, value in fields.items() if value}


def _read_flag(fields: FieldReader, name: str) -> bool:
    return fields.has(name) and fields.flag(name)


def _read_quorum(fields: FieldReader) -> Quorum | None:
    if not fields.has("quorum"):
        return None
    return _parse_counting_value(Quorum.from_json, fields.mapping("quorum"))


def _read_max_proxies(fields: FieldReader) -> int:
    return fields.integer("max_proxies", 0, MAX_PROXIES_HELD) if fields.has("max_proxies") else 0


def _read_proxy(value: object) -> Proxy:
    member, holder, card = _read_number_row(value, "proxies", 3)
    return Proxy(member, holder, card)


def _read_weight(value: object) -> tuple[int, int]:
    member, weight = _read_number_row(value, "weights", 2)
    return member, weight


def _read_description(fields: FieldReader) -> str:
    return fields.text("description", MAX_TEXT_BYTES) if fields.has("description") else ""


def _parse_counting_value(
    parse: Callable[[object], Parsed], value: object, path_prefix: str = ""
) -> Parsed:
    """Parse a value with the counting package, and turn its errors into MemberError.

    The text of such an error begins with the field's name.
    """
    try:
        return parse(value)
    except QuestionError as error:
        field_name, _, reason = str(error).partition(": ")
        raise MemberError(path_prefix + field_name, reason) from None


def _require_positive(values: Iterable[object], name: str) -> tuple[int, ...]:
    numbers = tuple(values)
    if not all(type(number) is int and 0 < number <= MAX_JSON_INT for number in numbers):
        raise MemberError(name, "must have only positive whole numbers")
    return cast("tuple[int, ...]", numbers)


def _require_ascending(values: Iterable[object], name: str) -> tuple[int, ...]:
    numbers = _require_positive(values, name)
    if list(numbers) != sorted(set(numbers)):
        raise MemberError(name, "must ascend, none of them twice")
    return numbers


def _read_number_row(value: object, name: str, length: int) -> tuple[int, ...]:
    """Read a JSON list of exactly `length` positive numbers."""
    return _require_positive(FieldReader({name: value}).array(name, length, length), name)
