"""Builds a sealed election's definition from the officer's file, roll, nodes and trustees.

Rule 1. The roll is replayed from its log, up to the head that the definition names. So anyone with
        the log gets the same numbers.
Rule 2. An election that would reveal how somebody voted, such as by a rare weight, is refused,
        unless its officer has chosen to count every ballot.
Rule 3. Ballots are mixed apart by weight only if a question uses the weights.
Rule 4. With an electorate, the numbers are those of the voters who get an entry. Its head replaces
        the roll's once it is written.
"""

from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from secrets import token_bytes
from unicodedata import normalize

from cryptography import x509
from cryptography.hazmat.primitives.serialization import Encoding

from quorate_client.errors import LocalError, local_error
from quorate_client.models import SealedTerms, WrittenElection
from quorate_counting.definition import LASTING_CODES, MEMBERS, default_latecomers
from quorate_counting.definition import Definition as PlainDefinition
from quorate_counting.questions import Question
from quorate_counting.shares import WeightUnit
from quorate_proto.signing.electorate import hash_read_token
from quorate_proto.signing.encoding import FieldReader, from_json, to_json
from quorate_proto.signing.roll import Act, Add, Change, Remove, parse_change
from quorate_proto.signing.x509 import ca_fingerprint
from quorate_record.anonymity import (
    Ballot,
    anonymity_sets,
    list_weights,
    people_by_weight,
    rare_weights,
)
from quorate_record.formats.charter import Charter
from quorate_record.formats.definition import (
    ID_BYTES,
    MAX_CLASSES,
    MAX_PADDED,
    OFFICER,
    PADDED_STEP,
    Definition,
    Trustee,
    WeightClass,
    max_ballot_bytes,
    needs_weights,
    small_in_meeting,
    weight_classes,
)
from quorate_record.formats.meeting_vote import MIN_BALLOTS, MeetingVote
from quorate_record.formats.signed_messages import Head, Signer
from quorate_record.meetings import MAX_VOTE_US, EntitledSet

MIN_REISSUES = 5
VOTERS_PER_REISSUE = 50
"""The default limit on replacing lost letters: one per 50 voters, and at least 5."""
MINUTE_US = 60_000_000
MAX_VOTE_BYTES = 150 << 10
"""Of the definition of a meeting's vote. It lists its voters, and must fit into one action."""
_BATCH_PREFIX = b'{"acts"'

VoterCounts = Mapping[tuple[str, int], int]
"""How many voters of the signed roll have each group and weight."""


@dataclass(frozen=True, slots=True)
class ClusterFacts:
    """The cluster's inputs. `ca` is the SHA-256 of its CA's key; `roll` has the log's rows.

    For a preview, `summary` stands in for those.
    """

    cluster: bytes
    ca: bytes
    nodes: tuple[Signer, ...]
    roll: Sequence[bytes]
    now_us: int
    other_cas: tuple[bytes, ...] = ()
    summary: tuple[Head, VoterCounts] | None = None
    read_token: bytes = b""


def build_definition(
    written: WrittenElection,
    election_id: bytes,
    trustees: Mapping[str, Trustee],
    facts: ClusterFacts,
) -> Definition:
    """Return the definition of a sealed election. Raises LocalError if it would be invalid.

    `election_id` is that of the trustees' draft, and `trustees` has the keys of all whom `written`
    names, or the officer's. `facts` has as much of the roll's log as the definition is to cover.
    """
    terms = written.sealed
    plain = written.definition
    if terms is None:
        raise local_error(
            f"{written.name}: its ballots are not sealed", code="not-sealed", name=written.name
        )
    questions = tuple(map(_normalized, plain.questions))
    head, voters = facts.summary or (Head.of(facts.roll), Counter(replay_roll(facts.roll).values()))
    definition = Definition(
        auditors=terms.auditors,
        ca=facts.ca,
        classes=(),
        close_by_hand=plain.close_by_hand,
        cluster=facts.cluster,
        complaints_s=terms.complaints,
        description=normalize("NFC", plain.description),
        election_id=election_id,
        ends_us=plain.ends_us,
        groups=plain.groups,
        key_holder=terms.key_holder,
        late_roll=terms.late_roll,
        min_cast=terms.min_cast,
        min_class=terms.min_class,
        nodes=facts.nodes,
        opening_days=terms.opening_days,
        opens_us=plain.opens_us or facts.now_us // MINUTE_US * MINUTE_US,
        other_cas=facts.other_cas,
        padded=_padded_length(questions),
        page=terms.page,
        questions=questions,
        reissues=0,
        roll=head,
        salt=token_bytes(ID_BYTES),
        small=terms.small,
        title=written.name,
        trustees=tuple(
            trustees[name] for name in (trustees if terms.key_holder else terms.trustees)
        ),
        wait_board_s=terms.wait_board,
        wait_last_s=terms.wait_last,
        weight_unit=plain.weight_unit,
    )
    classes = weights_in(voters, plain.groups)
    is_stated = plain.states_weighting or plain.weighted or written.ignores_weights
    has_electorate = plain.has_electorate(sealed=True)  # a latecomer may have any weight
    if not plain.weighted and (has_electorate or set(classes) != {1}):  # weights are the default
        questions = tuple(replace(each, weighted=plain.is_weighted(each)) for each in questions)
    has_several = len(classes) > 1 or (has_electorate and bool(classes))
    by_heads = is_stated and has_several and not needs_weights(questions)
    if by_heads:
        classes = Counter({1: classes.total()})
    _check_weights(classes, terms, WeightUnit(plain.weight_unit), weighted=is_stated)
    definition = replace(
        definition,
        by_heads=by_heads,
        classes=tuple(WeightClass(weight, classes[weight]) for weight in sorted(classes)),
        questions=questions,
        reissues=_reissues(sum(voters.values())) if terms.reissues is None else terms.reissues,
    )
    if has_electorate:
        latecomers = plain.latecomers
        definition = replace(
            definition,
            audience=hash_read_token(facts.read_token) if plain.audience == MEMBERS else b"",
            by_heads=False,
            codes=plain.codes or LASTING_CODES,
            latecomers=default_latecomers(classes.total()) if latecomers is None else latecomers,
            officers_see_voters=plain.officers_see_voters,
            paper_s=plain.paper_s,
            reissues=0,
        )
    try:
        return Definition.read(definition.written)
    except ValueError as error:
        raise LocalError(f"{written.name}: {error}") from None


@dataclass(frozen=True, slots=True)
class VoteFacts:
    """The cluster's inputs to a meeting's vote: those that its charter does not fix.

    `roll` is the head of the meeting's electorate, if it has one. `audience` is as in `Definition`.
    """

    roll: Head
    now_us: int
    other_cas: tuple[bytes, ...] = ()
    audience: bytes = b""


def build_secret_vote(  # noqa: PLR0913 - a released signature
    charter: Charter,
    name: str,
    asked: PlainDefinition,
    entitled: EntitledSet,
    facts: VoteFacts,
    *,
    count_every_ballot: bool = False,
) -> Definition:
    """Return a meeting's secret vote, for its chair to sign. Raises LocalError."""
    questions = asked.questions
    members = entitled.presence.members
    if not asked.weighted and members.weight != members.voters:  # see `build_definition`
        questions = tuple(replace(each, weighted=asked.is_weighted(each)) for each in questions)
    by_heads = bool(entitled.weights) and not needs_weights(questions)
    meeting = MeetingVote(charter.chair, entitled, by_heads)
    classes = weight_classes(map(meeting.weight_of, entitled.voters))
    small = small_in_meeting(asked, count_every_ballot=count_every_ballot)
    min_class = MIN_BALLOTS if small == "withhold" else 1
    _check_people(meeting, min_class, WeightUnit(asked.weight_unit))
    _check_class_count(len(classes))
    terms = SealedTerms.held_by_officer()
    definition = Definition(
        audience=facts.audience,
        auditors=(),
        ca=charter.ca,
        classes=classes,
        close_by_hand=True,
        cluster=charter.cluster,
        codes=asked.codes,
        complaints_s=0,
        description=asked.description,
        election_id=token_bytes(ID_BYTES),
        ends_us=facts.now_us + MAX_VOTE_US,
        groups=asked.groups,
        key_holder="" if charter.has_tellers else OFFICER,
        late_roll=False,
        meeting=meeting,
        min_cast=MIN_BALLOTS,
        min_class=min_class,
        nodes=charter.nodes,
        officers_see_voters=asked.officers_see_voters,
        opening_days=terms.opening_days,
        opens_us=0,  # with its announcement, whatever any clock says
        other_cas=facts.other_cas,
        padded=_padded_length(questions),
        page=b"",
        paper_s=asked.paper_s,
        questions=questions,
        reissues=0 if asked.codes else _reissues(members.voters),
        roll=facts.roll,
        salt=token_bytes(ID_BYTES),
        small=small,
        title=name,
        trustees=charter.trustees,
        wait_board_s=0,
        wait_last_s=0,
        weight_unit=asked.weight_unit,
    )
    if len(definition.written) > MAX_VOTE_BYTES:
        text = "a secret vote in a meeting holds about 10,000 members; hold this one as an election"
        raise local_error(text, code="secret-vote-too-large")
    return definition


def _check_people(meeting: MeetingVote, min_class: int, unit: WeightUnit) -> None:
    """Refuse a meeting's vote in which too few people cast the ballots, or those of one weight.

    A proxy's holder counts once: they know all the ballots that they cast.
    """
    entitled = meeting.entitled
    by_heads = anonymity_sets((Ballot(n, 1) for n in entitled.voters), entitled)
    if sum(each.people for each in by_heads.values()) < MIN_BALLOTS:
        raise local_error(
            f"a secret vote needs at least {MIN_BALLOTS} members who vote in person; proxies do "
            "not count towards that",
            code="secret-vote-too-few",
            least=MIN_BALLOTS,
        )
    people = {} if meeting.by_heads else people_by_weight(entitled)
    if rare := list_weights(rare_weights(people, min_class), unit.text):
        raise local_error(
            f"fewer than {MIN_BALLOTS} of those who may vote have the weight {rare}, which would "
            'reveal their votes; count every ballot (small = "accept"), give everybody one vote, '
            "or vote openly",
            code="secret-vote-rare-weights",
            least=MIN_BALLOTS,
            weights=rare,
        )


def _reissues(voters: int) -> int:
    return max(MIN_REISSUES, -(-voters // VOTERS_PER_REISSUE))


def names_authority(authority: x509.Certificate, definition: Definition) -> bool:
    """Return whether the definition names a CA, so that its officers may sign for it."""
    written = authority.public_bytes(Encoding.DER)
    return ca_fingerprint(authority) == definition.ca or written in definition.other_cas


def replay_roll(rows: Sequence[bytes]) -> dict[int, tuple[str, int]]:
    """Return each voter's group and weight, by roll number.

    Signatures are not checked here: the nodes have checked them, and auditors will.
    """
    voters: dict[int, tuple[str, int]] = {}
    for act in _changes(rows):
        if isinstance(act, Add | Change):
            voters[act.number] = act.group, act.weight
        elif isinstance(act, Remove):
            voters.pop(act.number, None)
    return voters


def weights_in(voters: VoterCounts, groups: Collection[str]) -> Counter[int]:
    """Return how many voters of these groups have each weight."""
    weights = Counter[int]()
    for (group, weight), count in voters.items():
        if group in groups and count:
            weights[weight] += count
    return weights


def added_voters(rows: Sequence[bytes]) -> dict[int, tuple[str, int]]:
    """Return the group and weight with which each number came on the roll, also if it has left."""
    return {act.number: (act.group, act.weight) for act in _changes(rows) if isinstance(act, Add)}


def _changes(rows: Sequence[bytes]) -> Iterator[Act]:
    for row in rows:
        if row.startswith(_BATCH_PREFIX):  # others are a voter's new keys
            for written in FieldReader(from_json(row)).array("acts"):
                yield parse_change(to_json(written))


def _check_weights(
    classes: Mapping[int, int], terms: SealedTerms, unit: WeightUnit, *, weighted: bool
) -> None:
    """Refuse an election without voters, or one in which a weight identifies a voter."""
    if not classes:
        raise local_error(
            "nobody on the signed roll is in the election's groups; see `quorate roll import`",
            code="no-eligible-voters",
        )
    if not weighted and set(classes) != {1}:
        raise local_error(
            "voters have weights on the roll; set weighted = true to count them, "
            "or weighted = false for one vote each",
            code="weights-unconfirmed",
        )
    _check_class_count(len(classes))
    few = {weight: held for weight, held in classes.items() if held < terms.min_class}
    if not few:
        return
    if len(classes) == 1:
        [held] = few.values()
        raise local_error(
            f"only {held} may vote, and min_class is {terms.min_class}; with so few "
            f"voters the result can reveal how somebody voted. Set min_class = {held} "
            "if they accept that",
            code="too-few-voters",
            count=held,
            least=terms.min_class,
        )
    examples = ", ".join(
        f"{unit.format(weight)} ({held})" for weight, held in sorted(few.items())[:5]
    )
    raise local_error(
        f"fewer than {terms.min_class} voters (min_class) have these weights: "
        f"{examples}. A rare weight can identify a voter; group voters into bands of "
        "equal weight, vote by heads with weighted = false, or count every ballot with small = "
        '"accept" and min_class = 1',
        code="rare-weights",
        least=terms.min_class,
        weights=examples,
    )


def _check_class_count(count: int) -> None:
    if count > MAX_CLASSES:
        text = (
            f"the members have {count} different weights, and at most {MAX_CLASSES} are allowed; "
            "group voters into bands of equal weight"
        )
        raise local_error(text, code="too-many-weights", count=count, most=MAX_CLASSES)


def _padded_length(questions: Sequence[Question]) -> int:
    """Return the length to which every ballot is padded."""
    longest = max_ballot_bytes(questions)
    if longest > MAX_PADDED:
        raise local_error(
            f"a ballot can have {longest} bytes, and {MAX_PADDED} are allowed: ask fewer "
            "questions, or give them fewer choices",
            code="ballot-too-long",
        )
    return -(-longest // PADDED_STEP) * PADDED_STEP


def _normalized(question: Question) -> Question:
    """Return the question in Unicode NFC, which readers of the record require."""
    written = normalize("NFC", to_json(question.as_json()).decode())
    return Question.from_json(from_json(written.encode()))
