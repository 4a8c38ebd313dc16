"""Builds a sealed election's definition from the officer's file, roll, nodes and trustees.

The officer's file gives a *plain* definition, with the questions and times that any election has,
and `SealedTerms`. This module adds the parties' keys and a *class* for each weight, with its number
of voters. The roll is the cluster's signed log of voters, and its *head* is its length and Merkle
root. An *electorate* is such a log for one election. `setup.py` fetches the facts from the cluster.

Rule 1. The roll is replayed from its log, up to the head that the definition names. So anyone with
        the log gets the same numbers.
Rule 2. An election that would reveal how somebody voted, such as by a rare weight, is refused,
        unless it counts every ballot. Among unequal weights, a key holder or a meeting's chair does
        so by default, from data format 10. Trustees and tellers do so only by the officer's choice.
Rule 3. Ballots are mixed apart by weight only if a question uses the weights.
Rule 4. With an electorate, the classes count the voters who get an entry in it. Once it is written,
        the caller replaces the definition's `roll` by the electorate's head.
"""

import math
from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from secrets import token_bytes
from unicodedata import normalize

from cryptography import x509
from cryptography.hazmat.primitives.serialization import Encoding

from quorate_client.errors import LocalError, local_error
from quorate_client.models import SealedTerms, WrittenElection
from quorate_client.padding import padded_length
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
    fewest_to_open,
    list_weights,
    people_by_weight,
    rare_weights,
)
from quorate_record.formats.charter import Charter
from quorate_record.formats.definition import (
    ID_BYTES,
    MAX_CLASSES,
    OFFICER,
    Definition,
    Trustee,
    WeightClass,
    counts_every_ballot_by_default,
    has_strict_review,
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
"""The size limit of a secret vote's definition. It lists its voters, and must fit one action."""
_BATCH_PREFIX = b'{"acts"'  # how a row of the roll's log begins if it is a registrar's batch
_MAX_EXAMPLES = 5  # how many rare weights an error lists

VoterCounts = Mapping[tuple[str, int], int]
"""How many voters of the signed roll have each group and weight."""


@dataclass(frozen=True, slots=True)
class ClusterFacts:
    """The facts about the cluster that go into a definition.

    Attributes:
        cluster: the cluster id that officers sign for.
        ca: the SHA-256 of the key of the CA that issued the officer's certificate.
        nodes: the nodes that sign receipts.
        roll: the rows of the roll's log.
        now_us: the cluster's time.
        other_cas: the cluster's other CA certificates (DER).
        summary: the roll's head and its numbers of voters, which a preview gives instead of `roll`.
        read_token: the election's read token, if it is for members only.
        data_format: the format that the cluster has enabled. It decides on `strict_review`.
    """

    cluster: bytes
    ca: bytes
    nodes: tuple[Signer, ...]
    roll: Sequence[bytes]
    now_us: int
    other_cas: tuple[bytes, ...] = ()
    summary: tuple[Head, VoterCounts] | None = None
    read_token: bytes = b""
    data_format: int = 0

    def with_voters(self, voters: VoterCounts) -> "ClusterFacts":
        """Return the facts for an election whose electorate will have these voters (rule 4)."""
        return replace(self, summary=(Head.of([]), voters))


def build_definition(
    written: WrittenElection,
    election_id: bytes,
    trustees: Mapping[str, Trustee],
    facts: ClusterFacts,
) -> Definition:
    """Return the definition of a sealed election. Raises LocalError if it would be invalid.

    `election_id` is the id of the trustees' draft. `trustees` has the keys of every trustee whom
    `written` names, or the officer's key. `facts` has the part of the roll's log to be covered.
    """
    terms = written.sealed
    plain = written.definition
    if terms is None:
        raise local_error(
            f"{written.name}: its ballots are not sealed", code="not-sealed", name=written.name
        )
    if written.is_set:
        raise LocalError(f"{written.name}: its questions have groups, so define each part alone")

    questions = tuple(_normalize_question(question) for question in plain.questions)
    head, voters = facts.summary or _summarize_roll(facts.roll)
    trustee_names = tuple(trustees) if terms.key_holder else terms.trustees
    this_minute_us = facts.now_us - facts.now_us % MINUTE_US
    reissues = terms.reissues
    if reissues is None:
        reissues = _default_reissues(sum(voters.values()))
    definition = Definition(
        auditors=terms.auditors,
        ca=facts.ca,
        classes=(),  # see `_add_weights`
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
        opens_us=plain.opens_us or this_minute_us,
        other_cas=facts.other_cas,
        padded=padded_length(questions),
        page=terms.page,
        questions=questions,
        reissues=reissues,
        roll=head,
        salt=token_bytes(ID_BYTES),
        small=terms.small,
        strict_review=has_strict_review(questions, facts.data_format),
        title=written.name,
        trustees=tuple(trustees[name] for name in trustee_names),
        wait_board_s=terms.wait_board,
        wait_last_s=terms.wait_last,
        weight_unit=plain.weight_unit,
    )

    # Named voters may be in any group, and `voters` counts nobody else.
    groups = {group for group, _ in voters} if plain.named_voters else plain.groups
    voters_by_weight = weights_in(voters, groups)
    definition = _add_weights(definition, written, terms, voters_by_weight, facts.data_format)
    if plain.has_electorate(sealed=True):
        definition = _add_electorate(definition, plain, voters_by_weight.total(), facts.read_token)
    try:
        return Definition.read(definition.written)  # parsing validates it
    except ValueError as error:
        raise LocalError(f"{written.name}: {error}") from None


def _summarize_roll(rows: Sequence[bytes]) -> tuple[Head, VoterCounts]:
    """Return the head of the roll's log, and how many voters have each group and weight."""
    return Head.of(rows), Counter(replay_roll(rows).values())


def _add_weights(
    definition: Definition,
    written: WrittenElection,
    terms: SealedTerms,
    voters_by_weight: Counter[int],
    data_format: int,
) -> Definition:
    """Return the definition with its weight classes (rule 3). Raises LocalError (rule 2)."""
    plain = written.definition
    # With an electorate, a voter who is added later may have any weight.
    has_electorate = plain.has_electorate(sealed=True)
    may_have_weights = has_electorate or set(voters_by_weight) != {1}
    weights_may_differ = len(voters_by_weight) > 1 or (has_electorate and bool(voters_by_weight))

    # A sealed question is weighted unless it says otherwise, so write each question's rule out.
    questions = definition.questions
    if may_have_weights and not plain.weighted:
        questions = state_weighting(questions, plain)

    # `_check_weights` refuses weights on the roll unless the officer has said whether they count.
    is_weighting_stated = plain.states_weighting or plain.weighted or written.ignores_weights
    by_heads = is_weighting_stated and weights_may_differ and not needs_weights(questions)
    if by_heads:  # no question uses the weights, so all ballots are mixed together
        voters_by_weight = Counter({1: voters_by_weight.total()})

    _check_weights(voters_by_weight, is_weighting_stated=is_weighting_stated)
    terms = settle_rare_weights(terms, voters_by_weight, data_format)
    _check_holders(voters_by_weight, terms, WeightUnit(plain.weight_unit), data_format)
    classes = [WeightClass(weight, count) for weight, count in sorted(voters_by_weight.items())]
    return replace(
        definition,
        by_heads=by_heads,
        classes=tuple(classes),
        min_class=terms.min_class,
        questions=questions,
        small=terms.small,
    )


def settle_rare_weights(
    terms: SealedTerms, weights: Collection[int], data_format: int
) -> SealedTerms:
    """Return the terms with the `small` and `min_class` that a key holder has left open (rule 2).

    `weights` are those that the ballots can have.
    """
    if not terms.key_holder:
        return terms
    is_default = counts_every_ballot_by_default(has_key_holder=True, data_format=data_format)
    may_count_all = is_default and len(weights) > 1
    # A higher `min_cast` has no other effect than to withhold ballots.
    asks_to_withhold = terms.min_cast > MIN_BALLOTS
    small = terms.small or ("accept" if may_count_all and not asks_to_withhold else "withhold")
    usual_min_class = 1 if may_count_all and small == "accept" else MIN_BALLOTS
    return replace(terms, small=small, min_class=terms.min_class or usual_min_class)


def state_weighting(questions: Sequence[Question], plain: PlainDefinition) -> tuple[Question, ...]:
    """Return the questions, each saying whether it is weighted.

    In a sealed definition, a question that does not say so is weighted.
    """
    return tuple(replace(question, weighted=plain.is_weighted(question)) for question in questions)


def _add_electorate(
    definition: Definition, plain: PlainDefinition, voter_count: int, read_token: bytes
) -> Definition:
    """Return the definition with the settings of an election that has its own electorate."""
    latecomers = plain.latecomers
    if latecomers is None:
        latecomers = default_latecomers(voter_count)
    return replace(
        definition,
        audience=hash_read_token(read_token) if plain.audience == MEMBERS else b"",
        by_heads=False,  # an electorate's entries have weight 1 instead
        codes=plain.codes or LASTING_CODES,
        latecomers=latecomers,
        officers_see_voters=plain.officers_see_voters,
        paper_s=plain.paper_s,
        reissues=0,
    )


@dataclass(frozen=True, slots=True)
class VoteFacts:
    """The facts about the cluster that go into a meeting's vote, besides those in its charter.

    `roll` is the head of the meeting's electorate, if it has one. `audience` is as in `Definition`.
    """

    roll: Head
    now_us: int
    other_cas: tuple[bytes, ...] = ()
    audience: bytes = b""
    data_format: int = 0


def build_secret_vote(  # noqa: PLR0913 - all are parts of the definition
    charter: Charter,
    name: str,
    asked: PlainDefinition,
    entitled: EntitledSet,
    facts: VoteFacts,
    *,
    count_every_ballot: bool | None = None,
) -> Definition:
    """Return the definition of a meeting's secret vote, for its chair to sign.

    `asked` has the vote's questions and rules. Raises LocalError.
    """
    questions = asked.questions
    members = entitled.presence.members
    has_weights = members.weight != members.voters
    if has_weights and not asked.weighted:
        questions = state_weighting(questions, asked)
    # `entitled.weights` lists only the weights that are not 1.
    by_heads = bool(entitled.weights) and not needs_weights(questions)
    meeting = MeetingVote(charter.chair, entitled, by_heads)
    classes = weight_classes(meeting.weight_of(number) for number in entitled.voters)

    if count_every_ballot is None:  # rule 2
        count_every_ballot = len(classes) > 1 and counts_every_ballot_by_default(
            has_key_holder=not charter.has_tellers, data_format=facts.data_format
        )
    small_class_policy = small_in_meeting(asked, count_every_ballot=count_every_ballot)
    min_class = MIN_BALLOTS if small_class_policy == "withhold" else 1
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
        opens_us=0,  # it opens when it is announced, whatever any clock says
        other_cas=facts.other_cas,
        padded=padded_length(questions),
        page=b"",
        paper_s=asked.paper_s,
        questions=questions,
        reissues=0 if asked.codes else _default_reissues(members.voters),
        roll=facts.roll,
        salt=token_bytes(ID_BYTES),
        small=small_class_policy,
        strict_review=has_strict_review(questions, facts.data_format),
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
    ballots = (Ballot(number, 1) for number in entitled.voters)  # all in one class, of weight 1
    sets_by_weight = anonymity_sets(ballots, entitled)
    people_count = sum(anonymity_set.people for anonymity_set in sets_by_weight.values())
    if people_count < MIN_BALLOTS:
        raise local_error(
            f"a secret vote needs at least {MIN_BALLOTS} members who vote in person; proxies do "
            "not count towards that",
            code="secret-vote-too-few",
            least=MIN_BALLOTS,
        )

    people = {} if meeting.by_heads else people_by_weight(entitled)
    rare_list = list_weights(rare_weights(people, min_class), unit.text)
    if rare_list:
        raise local_error(
            f"fewer than {MIN_BALLOTS} of those who may vote have the weight {rare_list}, which "
            'would reveal their votes; count every ballot (small = "accept"), give everybody one '
            "vote, or vote openly",
            code="secret-vote-rare-weights",
            least=MIN_BALLOTS,
            weights=rare_list,
        )


def _default_reissues(voter_count: int) -> int:
    """Return how many lost letters may be replaced, unless the officer sets a limit."""
    return max(MIN_REISSUES, math.ceil(voter_count / VOTERS_PER_REISSUE))


def names_authority(authority: x509.Certificate, definition: Definition) -> bool:
    """Return whether the definition names a CA, so that its officers may sign for it."""
    certificate = authority.public_bytes(Encoding.DER)
    return ca_fingerprint(authority) == definition.ca or certificate in definition.other_cas


def replay_roll(rows: Sequence[bytes]) -> dict[int, tuple[str, int]]:
    """Return each voter's group and weight, by roll number.

    Signatures are not checked here: the nodes have checked them, and auditors will.
    """
    voters: dict[int, tuple[str, int]] = {}
    for change in _read_changes(rows):
        if isinstance(change, Add | Change):
            voters[change.number] = change.group, change.weight
        elif isinstance(change, Remove):
            voters.pop(change.number, None)
    return voters


def weights_in(voters: VoterCounts, groups: Collection[str]) -> Counter[int]:
    """Return how many voters of these groups have each weight."""
    weights = Counter[int]()
    for (group, weight), count in voters.items():
        if group in groups and count:
            weights[weight] += count
    return weights


def added_voters(rows: Sequence[bytes]) -> dict[int, tuple[str, int]]:
    """Return the group and weight with which each voter was added, even if removed since."""
    additions = [change for change in _read_changes(rows) if isinstance(change, Add)]
    return {addition.number: (addition.group, addition.weight) for addition in additions}


def _read_changes(rows: Sequence[bytes]) -> Iterator[Act]:
    """Yield the registrars' changes in a roll's log. Its other rows are voters' new keys."""
    for row in rows:
        if row.startswith(_BATCH_PREFIX):
            for change in FieldReader(from_json(row)).array("acts"):
                yield parse_change(to_json(change))


def _check_weights(voters_by_weight: Mapping[int, int], *, is_weighting_stated: bool) -> None:
    """Refuse an election without voters, or with weights that it cannot use."""
    if not voters_by_weight:
        raise local_error(
            "nobody on the signed roll is in the election's groups; see `quorate roll import`",
            code="no-eligible-voters",
        )
    if not is_weighting_stated and set(voters_by_weight) != {1}:
        raise local_error(
            "voters have weights on the roll; set weighted = true to count them, "
            "or weighted = false for one vote each",
            code="weights-unconfirmed",
        )
    _check_class_count(len(voters_by_weight))


def _check_holders(
    voters_by_weight: Counter[int], terms: SealedTerms, unit: WeightUnit, data_format: int
) -> None:
    """Refuse an election that has too few voters, in all or of one weight (rule 2)."""
    small_classes = {
        weight: count for weight, count in voters_by_weight.items() if count < terms.min_class
    }
    if not small_classes:
        _check_countable(voters_by_weight.total(), terms)
        return
    if len(voters_by_weight) == 1:
        [voter_count] = small_classes.values()
        raise local_error(
            f"only {voter_count} may vote, and min_class is {terms.min_class}; with so few "
            f"voters the result can reveal how somebody voted. Set min_class = {voter_count} "
            "if they accept that",
            code="too-few-voters",
            count=voter_count,
            least=terms.min_class,
        )
    listed_classes = sorted(small_classes.items())[:_MAX_EXAMPLES]
    examples = ", ".join(f"{unit.format(weight)} ({count})" for weight, count in listed_classes)
    has_key_holder = bool(terms.key_holder)
    if counts_every_ballot_by_default(has_key_holder=has_key_holder, data_format=data_format):
        raise local_error(
            f"fewer than {terms.min_class} voters (min_class) have these weights: {examples}. "
            "To count every ballot, remove small, min_class and min_cast from the file",
            code="rare-weights-limited",
            least=terms.min_class,
            weights=examples,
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


def _check_countable(voter_count: int, terms: SealedTerms) -> None:
    """Refuse an election whose key holder could not open it even if everybody voted."""
    least = fewest_to_open(terms.min_cast)
    if terms.key_holder and terms.small == "accept" and voter_count < least:
        raise local_error(
            f"only {voter_count} may vote, and fewer than {least} secret ballots are never "
            f"opened; use ordinary ballots, or set min_cast = {voter_count} if they accept that "
            "the result reveals their votes",
            code="too-few-to-count",
            count=voter_count,
            least=least,
        )


def _check_class_count(count: int) -> None:
    if count > MAX_CLASSES:
        text = (
            f"the members have {count} different weights, and at most {MAX_CLASSES} are allowed; "
            "group voters into bands of equal weight"
        )
        raise local_error(text, code="too-many-weights", count=count, most=MAX_CLASSES)


def _normalize_question(question: Question) -> Question:
    """Return the question in Unicode NFC, which readers of the record require."""
    text = normalize("NFC", to_json(question.as_json()).decode())
    return Question.from_json(from_json(text.encode()))
