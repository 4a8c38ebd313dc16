"""The definition of a sealed election, which all parties sign before voting opens.

Rule 1: it never changes. Only the end may move, before it has passed, by an action in the audit
log: to a later time, or to the present if the definition has `close_by_hand`.
Rule 2: it names every party that the election depends on, with their keys: trustees, nodes and
auditors.
Rule 3: its hash E is on every letter, as a fingerprint. A client encrypts a ballot for no other E.
Rule 4: all ballots are padded to one length, so that the length reveals nothing.
Rule 5: in a meeting's vote, the entitled set says who may cast, and `groups` who is a member.
Rule 6: with `codes`, it has its own electorate, or its meeting's. `roll` is then the head of that.
"""

from base64 import b32decode, b32encode
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace

from quorate_common.data_format import DataFormat
from quorate_counting import Question, QuestionError
from quorate_counting.decision import needs_meeting
from quorate_counting.definition import ELECTION_CODES, LASTING_CODES, MAX_LATECOMERS, MAX_PAPER_S
from quorate_counting.definition import Definition as PlainDefinition
from quorate_counting.questions import MAX_TEXT_BYTES
from quorate_counting.shares import WeightUnit
from quorate_proto.signing.ed25519 import is_of_small_order
from quorate_proto.signing.electorate import MEMBER, OWN_KEYS
from quorate_proto.signing.encoding import FieldReader, MemberError, from_json, to_base64, to_json
from quorate_record.formats.meeting_vote import MAX_TELLERS, MIN_BALLOTS, MeetingVote
from quorate_record.formats.signed_messages import Head, Signer, election_hash
from quorate_record.formats.x25519 import is_public_key
from quorate_record.meetings import read_weight_unit

_SAMPLE_TRACKER = "A" * 32


def max_ballot_bytes(questions: Sequence[Question]) -> int:
    """Return the length of the longest ballot for these questions."""
    return len(
        to_json({"tracker": _SAMPLE_TRACKER, "vote": [_longest_answer(each) for each in questions]})
    )


def _longest_answer(question: Question) -> object:
    """Return an answer with the longest possible encoding."""
    count = len(question.choices)
    last = range(count - question.max, count)  # the highest numbers are the longest
    if question.kind == "choosing":
        return list(last)
    if question.kind == "ranking":
        return [[choice] for choice in last]
    few = len(str(question.best)) < len("-1")  # then a missing score is the longer one
    scored = question.min if few else question.max
    return [question.best] * scored + [-1] * (count - scored)


HASH_BYTES = PUBLIC_KEY_BYTES = 32
ID_BYTES = 16
SUITE = [32, 1, 1]  # of RFC 9180: X25519, HKDF-SHA256, AES-128-GCM
MAX_TRUSTEES = 7
MAX_NODES = 25
MAX_AUDITORS = 100
MAX_CLASSES = 1000
MAX_GROUPS = 200
MAX_QUESTIONS = 100
MAX_OTHER_CAS = 20
RULES_VERSION = 3
"""The version with decision rules, descriptions, early closing, a key holder and meetings.

Its outcome states the electorate.
"""
WEIGHTS_VERSION = 4
"""The version with electorates, paper, shares, `by_heads`, and meetings that count every ballot."""
OFFICER = "officer"
"""The only value of `key_holder`."""
MAX_TITLE_BYTES = 1000
MAX_NAME_BYTES = 256
PADDED_STEP = 64
MAX_PADDED = 4096
SMALL_CLASS_POLICIES = ("accept", "withhold")
FINGERPRINT_BYTES = 20
FINGERPRINT_LENGTH = 32
"""In characters, without the dashes."""


@dataclass(frozen=True, slots=True)
class Trustee:
    """A trustee, who decrypts one layer. The keys are for this election only."""

    name: str
    opening_key: bytes
    deposit_key: bytes
    signing_key: bytes


@dataclass(frozen=True, slots=True)
class WeightClass:
    """The number of voters who have one weight when the roll is frozen."""

    weight: int
    holders: int


def data_format_of(version: int) -> DataFormat:
    """Return the data format that a cluster needs for a definition of this version."""
    newer = {RULES_VERSION: DataFormat.V5, WEIGHTS_VERSION: DataFormat.V6}
    return newer.get(version, DataFormat.V4)


def weight_classes(weights: Iterable[int]) -> tuple[WeightClass, ...]:
    """Return the classes of voters with these weights."""
    return tuple(WeightClass(*each) for each in sorted(Counter(weights).items()))


def needs_weights(questions: Sequence[Question]) -> bool:
    """Return whether a count, or a quorum of ballots, depends on the ballots' weights."""
    return any(
        each.weighted is not False
        or (each.quorum and each.quorum.counts == "ballots" and each.quorum.by != "heads")
        for each in questions
    )


def small_in_meeting(asked: PlainDefinition, *, count_every_ballot: bool) -> str:
    """Return `small` for a meeting's vote. Its draft's choice holds only if it uses weights."""
    stated = [replace(each, weighted=asked.is_weighted(each)) for each in asked.questions]
    return "accept" if count_every_ballot and needs_weights(stated) else "withhold"


@dataclass(frozen=True, slots=True, kw_only=True)
class Definition:
    """A sealed election. Times are microseconds since 1970 UTC; waits are seconds."""

    auditors: tuple[Signer, ...]
    ca: bytes
    classes: tuple[WeightClass, ...]
    cluster: bytes
    complaints_s: int
    election_id: bytes
    ends_us: int
    groups: tuple[str, ...]
    late_roll: bool
    min_cast: int
    min_class: int
    nodes: tuple[Signer, ...]
    opening_days: int
    opens_us: int
    padded: int
    page: bytes
    questions: tuple[Question, ...]
    reissues: int
    roll: Head
    salt: bytes
    small: str
    title: str
    trustees: tuple[Trustee, ...]
    wait_board_s: int
    wait_last_s: int
    other_cas: tuple[bytes, ...] = ()
    """The certificates (DER) of the cluster's previous or next certificate authorities."""
    description: str = ""
    """A text in Markdown, shown above the questions."""
    close_by_hand: bool = False
    """Whether an officer may end the voting early."""
    key_holder: str = ""
    """`OFFICER` if the only trustee is the officer who runs the election, or else empty."""
    meeting: MeetingVote | None = None
    by_heads: bool = False
    """Whether every ballot has weight 1, whatever the roll says. A meeting has its own flag."""
    codes: str = ""
    """The kind of codes, if it has an electorate. `late_roll` and `reissues` are then unused."""
    latecomers: int = 0
    """How many entries may be added to the electorate."""
    audience: bytes = b""
    """The hash of the read token if it is for members only, or else empty."""
    officers_see_voters: bool = False
    paper_s: int = 0
    """Allows paper ballots, until this long after the end. It needs an electorate."""
    weight_unit: str = ""
    """How weights are shown; see `quorate_counting.shares`."""
    version: int = field(init=False, compare=False)
    """The oldest version that can express it."""
    written: bytes = field(init=False, repr=False, compare=False)
    """Its canonical JSON."""
    e: bytes = field(init=False, repr=False, compare=False)
    """The election hash."""

    def __post_init__(self) -> None:
        """Compute the version, the encoding and the hash once."""
        version = 2 if self.other_cas else 1
        has_new_field = self.description or self.close_by_hand or self.key_holder or self.meeting
        if has_new_field or any(question.version > 1 for question in self.questions):
            version = RULES_VERSION
        has_shares = self.weight_unit or any(each.heads_majority for each in self.questions)
        if self.codes or self.by_heads or has_shares or (self.meeting and self.small == "accept"):
            version = WEIGHTS_VERSION
        object.__setattr__(self, "version", version)
        object.__setattr__(self, "written", to_json(self._as_json()))
        object.__setattr__(self, "e", election_hash(self.written))

    @classmethod
    def read(cls, written: bytes) -> "Definition":
        """Parse canonical JSON. Raises ValueError, which names the invalid field."""
        definition = FieldReader.read(from_json(written), _read, "definition")
        if definition.written != written:
            raise MemberError("definition.questions", "are not in canonical form")
        return definition

    @property
    def electorate_id(self) -> bytes:
        """The id of its electorate, or empty if the cluster's roll says who may vote."""
        if not self.codes:
            return b""
        return self.meeting.entitled.meeting_id if self.meeting else self.election_id

    @property
    def voter_groups(self) -> tuple[str, ...]:
        """The values of `group` that its voters have. In an electorate, these are the kinds."""
        return (MEMBER, OWN_KEYS) if self.codes else self.groups

    @property
    def majority(self) -> int:
        """The number of nodes that must sign for the cluster."""
        return len(self.nodes) // 2 + 1

    @property
    def helpers(self) -> int:
        """The number of trustees needed to recover a lost key; 0 if recovery is impossible."""
        count = 0 if self.meeting else len(self.trustees)  # tellers deposit no shares
        return count // 2 + 1 if count > 2 else 0  # noqa: PLR2004 - sharing needs three

    def ballot_weight(self, number: int, on_roll: int) -> int:
        """Return the weight of an entitled voter's ballot, given their weight on the roll."""
        return (self.meeting.weight_of(number) if self.meeting else 0) or self.class_of(on_roll)

    def class_of(self, on_roll: int) -> int:
        """Return the weight of a ballot outside a meeting, given its voter's weight on the roll."""
        return 1 if self.by_heads else on_roll

    def format_weight(self, weight: int) -> str:
        """Return a ballot's weight, or a sum of them, as people read it."""
        has_shares = self.weight_unit and needs_weights(self.questions)
        return WeightUnit(self.weight_unit).format(weight) if has_shares else f"{weight:,}"

    def withheld(self, cast: Mapping[int, int]) -> list[int]:
        """Return the weights that stay sealed, given the number of ballots of each."""
        least = self.min_cast if self.small == "withhold" else 1
        return sorted(weight for weight, ballots in cast.items() if 0 < ballots < least)

    def entry_bytes(self, layer: int) -> int:
        """Return the length of a ballot after `layer` layers are decrypted."""
        return self.padded + 48 * (len(self.trustees) - layer)

    def _as_json(self) -> dict[str, object]:
        members: dict[str, object] = {
            "auditors": [{"key": to_base64(each.key), "name": each.name} for each in self.auditors],
            "ca": to_base64(self.ca),
            "classes": [{"holders": of.holders, "weight": of.weight} for of in self.classes],
            "cluster": to_base64(self.cluster),
            "complaints": self.complaints_s,
            "election": to_base64(self.election_id),
            "ends": self.ends_us,
            "groups": list(self.groups),
            "min_cast": self.min_cast,
            "min_class": self.min_class,
            "nodes": [node_json(each) for each in self.nodes],
            "opening_days": self.opening_days,
            "opens": self.opens_us,
            "padded": self.padded,
            "questions": [question.as_json() for question in self.questions],
            "salt": to_base64(self.salt),
            "small": self.small,
            "suite": SUITE,
            "title": self.title,
            "trustees": [trustee_json(each) for each in self.trustees],
            "version": self.version,
            "wait_board": self.wait_board_s,
            "wait_last": self.wait_last_s,
            **self._voters_json(),
        }
        if self.other_cas:
            members["other_cas"] = list(map(to_base64, self.other_cas))
        if self.description:
            members["description"] = self.description
        if self.close_by_hand:
            members["close_by_hand"] = True
        if self.by_heads:
            members["by_heads"] = True
        if self.weight_unit:
            members["weight_unit"] = self.weight_unit
        if self.key_holder:
            members["key_holder"] = self.key_holder
        if self.meeting:
            members["meeting"] = self.meeting.as_json()
        return members | ({"page": to_base64(self.page)} if self.page else {})

    def _voters_json(self) -> dict[str, object]:
        head = {"count": self.roll.count, "root": to_base64(self.roll.root)}
        if not self.codes:
            return {"late_roll": self.late_roll, "reissues": self.reissues, "roll": head}
        fields: dict[str, object] = {"codes": self.codes, "electorate": head}
        fields["latecomers"] = self.latecomers
        if self.paper_s:
            fields["paper"] = self.paper_s
        if self.audience:
            fields["audience"] = to_base64(self.audience)
        return fields | ({"officers_see_voters": True} if self.officers_see_voters else {})


def format_fingerprint(e: bytes) -> str:
    """Return the election fingerprint: 32 characters in groups of four, never shortened."""
    letters = b32encode(e[:FINGERPRINT_BYTES]).decode()
    return "-".join(letters[at : at + 4] for at in range(0, len(letters), 4))


def parse_fingerprint(typed: str) -> bytes:
    """Return the first 20 bytes of E from a typed fingerprint. Raises ValueError."""
    letters = "".join(typed.replace("-", " ").split()).upper()
    if len(letters) != FINGERPRINT_LENGTH or not letters.isascii():
        raise ValueError(
            f"an election fingerprint has {FINGERPRINT_LENGTH} characters, not {len(letters)}"
        )
    try:
        return b32decode(letters)
    except ValueError:
        raise ValueError("an election fingerprint has only letters and the digits 2 to 7") from None


read_printed = parse_fingerprint  # the released name


def read_head(members: FieldReader) -> Head:
    """Parse a tree head."""
    return Head(members.integer("count"), members.data("root", HASH_BYTES))


def node_json(node: Signer) -> dict[str, str]:
    """Return a node as JSON values."""
    return {"name": node.name, "receipt_key": to_base64(node.key)}


def read_node(members: FieldReader) -> Signer:
    """Parse a node's name and receipt key."""
    return _signer(members, "receipt_key")


def trustee_json(trustee: Trustee) -> dict[str, str]:
    """Return a trustee as JSON values."""
    return {
        "deposit_key": to_base64(trustee.deposit_key),
        "name": trustee.name,
        "opening_key": to_base64(trustee.opening_key),
        "signing_key": to_base64(trustee.signing_key),
    }


def _read(members: FieldReader) -> Definition:
    version = members.integer("version", 1, WEIGHTS_VERSION)
    others = members.array("other_cas", 1, MAX_OTHER_CAS) if members.has("other_cas") else []
    has_description = members.has("description")
    if members.array("suite") != SUITE:
        raise members.error("suite", f"must be {SUITE}: this program knows no other")
    has_key_holder = members.has("key_holder")
    if has_key_holder and members.text("key_holder") != OFFICER:
        raise members.error("key_holder", f'must be "{OFFICER}", or missing')
    codes = members.text("codes") if members.has("codes") else ""
    if codes not in ("", ELECTION_CODES, LASTING_CODES):
        raise members.error("codes", f'must be "{ELECTION_CODES}" or "{LASTING_CODES}"')
    definition = Definition(
        audience=members.data("audience", HASH_BYTES) if codes and members.has("audience") else b"",
        auditors=members.each("auditors", lambda each: _signer(each, "key"), 0, MAX_AUDITORS),
        by_heads=_is_set(members, "by_heads"),
        ca=members.data("ca", HASH_BYTES),
        classes=members.each("classes", _class, 1, MAX_CLASSES),
        close_by_hand=_is_set(members, "close_by_hand"),
        cluster=members.data("cluster", ID_BYTES),
        codes=codes,
        complaints_s=members.integer("complaints"),
        description=members.text("description", MAX_TEXT_BYTES, least=1) if has_description else "",
        election_id=members.data("election", ID_BYTES),
        ends_us=members.integer("ends", 1),
        groups=tuple(_text(each, members) for each in members.array("groups", 1, MAX_GROUPS)),
        key_holder=OFFICER if has_key_holder else "",
        late_roll=not codes and members.flag("late_roll"),
        latecomers=members.integer("latecomers", 0, MAX_LATECOMERS) if codes else 0,
        meeting=members.inner("meeting", MeetingVote.read) if members.has("meeting") else None,
        min_cast=members.integer("min_cast", 1),
        min_class=members.integer("min_class", 1),
        nodes=members.each("nodes", read_node, 1, MAX_NODES),
        officers_see_voters=bool(codes) and _is_set(members, "officers_see_voters"),
        opening_days=members.integer("opening_days"),
        opens_us=members.integer("opens"),
        other_cas=tuple(FieldReader({"other_cas": each}).data("other_cas") for each in others),
        padded=members.integer("padded", PADDED_STEP, MAX_PADDED),
        page=members.data("page", HASH_BYTES) if members.has("page") else b"",
        paper_s=members.integer("paper", 1, MAX_PAPER_S) if codes and members.has("paper") else 0,
        questions=_questions(members),
        reissues=0 if codes else members.integer("reissues"),
        roll=members.inner("electorate" if codes else "roll", read_head),
        salt=members.data("salt", ID_BYTES),
        small=members.text("small"),
        title=members.text("title", MAX_TITLE_BYTES, least=1),
        trustees=members.each("trustees", read_trustee, 1, MAX_TRUSTEES),
        wait_board_s=members.integer("wait_board"),
        wait_last_s=members.integer("wait_last"),
        weight_unit=read_weight_unit(members),
    )
    if version != definition.version:
        raise members.error("version", f"must be {definition.version} for what it uses")
    for member, reason in _inconsistencies(definition):
        raise members.error(member, reason)
    return definition


def _is_set(members: FieldReader, flag: str) -> bool:
    is_present = members.has(flag)
    if is_present and not members.flag(flag):
        raise members.error(flag, "must be true, or missing")
    return is_present


def _signer(members: FieldReader, key: str) -> Signer:
    return Signer(members.text("name", MAX_NAME_BYTES, least=1), _signing_key(members, key))


def read_trustee(members: FieldReader) -> Trustee:
    """Parse a trustee's name and keys."""
    return Trustee(
        members.text("name", MAX_NAME_BYTES, least=1),
        _encryption_key(members, "opening_key"),
        _encryption_key(members, "deposit_key"),
        _signing_key(members, "signing_key"),
    )


def _class(members: FieldReader) -> WeightClass:
    return WeightClass(members.integer("weight", 1), members.integer("holders", 1))


def _signing_key(members: FieldReader, member: str) -> bytes:
    key = members.data(member, PUBLIC_KEY_BYTES)
    if is_of_small_order(key):
        raise members.error(member, "is a key that anybody can sign for")
    return key


def _encryption_key(members: FieldReader, member: str) -> bytes:
    key = members.data(member, PUBLIC_KEY_BYTES)
    if not is_public_key(key):
        raise members.error(member, "is not a usable X25519 key")
    return key


def _text(value: object, members: FieldReader) -> str:
    if not isinstance(value, str) or not 0 < len(value.encode()) <= MAX_NAME_BYTES:
        raise members.error("groups", f"must be names of 1 to {MAX_NAME_BYTES} bytes")
    return value


def _questions(members: FieldReader) -> tuple[Question, ...]:
    try:
        asked = members.array("questions", 1, MAX_QUESTIONS)
        return tuple(Question.from_json(each) for each in asked)
    except QuestionError as error:
        raise members.error("questions", str(error)) from None


def _inconsistencies(definition: Definition) -> Iterator[tuple[str, str]]:
    """Yield the fields that contradict others, with the reason."""
    d = definition
    weights = [each.weight for each in d.classes]
    if weights != sorted(set(weights)):
        yield "classes", "must ascend by weight, none of them twice"
    if min(each.holders for each in d.classes) < d.min_class:
        yield "classes", f"a weight has fewer than {d.min_class} holders (min_class)"
    if d.by_heads and (d.meeting or weights != [1] or needs_weights(d.questions)):
        yield "by_heads", "is only for an election that uses no weights, outside a meeting"
    yield from _electorate_inconsistencies(d)
    if list(d.groups) != sorted(set(d.groups)):
        yield "groups", "must ascend, none of them twice"
    if d.opens_us >= d.ends_us:
        yield "opens", "must be before the end"
    if d.key_holder and len(d.trustees) != 1:
        yield "key_holder", "must be the only trustee"
    if d.small not in SMALL_CLASS_POLICIES:
        yield "small", f"must be {' or '.join(SMALL_CLASS_POLICIES)}"
    if d.padded % PADDED_STEP:
        yield "padded", f"must be a multiple of {PADDED_STEP}"
    if d.padded < max_ballot_bytes(d.questions):
        yield "padded", f"a ballot may have {max_ballot_bytes(d.questions)} bytes"
    yield from _duplicates(d)
    yield from _meeting_inconsistencies(d)


def _electorate_inconsistencies(d: Definition) -> Iterator[tuple[str, str]]:
    if not d.codes:
        if d.meeting and d.meeting.entitled.guests:
            yield "meeting", "has guests, and no electorate"
        return
    if d.by_heads:
        yield "by_heads", "is not for an election with an electorate, whose weights are 1 instead"
    if d.meeting and d.latecomers:
        yield "latecomers", "must be 0 in a meeting"
    if not (d.meeting or needs_weights(d.questions)) and any(of.weight != 1 for of in d.classes):
        yield "classes", "must have only the weight 1: no question uses weights"


def _meeting_inconsistencies(d: Definition) -> Iterator[tuple[str, str]]:
    if (meeting := d.meeting) is None:
        if any(map(needs_meeting, d.questions)):
            yield "questions", "only a meeting's vote can have a rule about those present"
        return
    if d.classes != weight_classes(map(meeting.weight_of, meeting.entitled.voters)):
        yield "classes", "must be those of the entitled set"
    if meeting.by_heads and needs_weights(d.questions):
        yield "meeting", "cannot be by heads: a question needs the weights"
    if d.late_roll:
        yield "late_roll", "must be false in a meeting"
    if d.min_cast < MIN_BALLOTS or (d.small != "withhold" and not needs_weights(d.questions)):
        yield "min_cast", f"fewer than {MIN_BALLOTS} ballots must stay sealed in a meeting"
    if len(d.trustees) > MAX_TELLERS:
        yield "trustees", f"must be at most {MAX_TELLERS} in a meeting"
    if bool(d.key_holder) != ([each.signing_key for each in d.trustees] == [meeting.chair]):
        yield "key_holder", "must be there exactly if the chair is the only trustee"


def _duplicates(d: Definition) -> Iterator[tuple[str, str]]:
    """Yield the fields that repeat a name, an id or a key, with the reason."""
    named: dict[str, Sequence[Signer | Trustee]] = {
        "auditors": d.auditors,
        "nodes": d.nodes,
        "trustees": d.trustees,
    }
    for member, people in named.items():
        if _has_duplicates([each.name for each in people]):
            yield member, "two have the same name"
    if _has_duplicates([question.id for question in d.questions]):
        yield "questions", "two have the same id"
    keys = [each.key for each in (*d.auditors, *d.nodes)]
    for trustee in d.trustees:
        keys += [trustee.opening_key, trustee.deposit_key, trustee.signing_key]
    if _has_duplicates(keys):
        yield "trustees", "a key appears twice in the definition"


def _has_duplicates(values: Sequence[object]) -> bool:
    return len(set(values)) < len(values)
