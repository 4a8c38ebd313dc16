"""Checking a meeting vote's entitled set against the signed roll and the audit log.

The *entitled set* lists who may cast a ballot in one vote: members who are present, and voting
cards. A *card* is an extra entry on the roll, with which the holder of a proxy casts an absent
member's ballot. A *guest* is a holder who is no member. The *terms* are the meeting's rules. All
are described in `quorate_record.meetings`.

`EntitledSet.read` refuses a set that has a member both in person and by a card, or by two cards.
The checks here show that the set names its members and cards truthfully.

Rule 1: everybody present or represented is a member on the roll, with the weight that the set
states. No card is a member. Each guest is on the roll as a guest.
Rule 2: each card is on the roll as a card of this meeting, and an officer has signed that it stands
for this member, in the hands of this holder, and for nobody else.
Rule 3: the totals, on which quorums and majorities rest, follow from the set and the roll.
Rule 4: an officer has signed the set's hash when opening the vote.
Rule 5: no officer has revoked a card of the set before that.
Rule 6: in a meeting with an electorate, the vote follows the terms that an officer signed last, and
nobody holds more proxies than they allow.

Check-ins are not signed, so nothing here shows that a member was really there.
"""

from collections import Counter
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence

from quorate_counting.definition import LASTING_CODES, MEMBERS
from quorate_counting.rules import Headcount, Presence
from quorate_proto.signing.electorate import GUEST
from quorate_proto.signing.encoding import FieldReader, digest, from_json, to_base64, to_json
from quorate_record.formats.charter import Charter
from quorate_record.formats.definition import Definition
from quorate_record.meetings import MAX_PROXIES_HELD, EntitledSet, card_group

Standing = tuple[str, int]
"""A voter's group and weight on the roll."""
SignedRow = tuple[str, Mapping[str, object]]
"""The action's name and the fields of a row that an officer has signed."""


def count_members(roll: Iterable[Standing], groups: Collection[str]) -> Headcount:
    """Return the number and the total weight of the members of a meeting with these groups."""
    return _count_heads(weight for group, weight in roll if group in groups)


def roll_problems(
    entitled: EntitledSet,
    groups: Collection[str],
    find: Callable[[int], Standing | None],
    members: Headcount,
) -> Iterator[str]:
    """Yield each violation of rules 1 and 3, and the cards that are not on the roll as such.

    `find` looks up a voter number on the roll. `members` is the result of `count_members`.
    """
    represented = [proxy.member for proxy in entitled.proxies]
    attending = [*entitled.present, *represented]
    member_weights: dict[int, int] = {}
    for number in (*attending, *entitled.excluded):
        standing = find(number)
        if standing is not None:
            group, weight = standing
            if group in groups:
                member_weights[number] = weight
    if non_members := [number for number in attending if number not in member_weights]:
        yield f"number {non_members[0]} is present or represented, and is not a member"
        return

    yield from card_problems(entitled, find)
    for number in entitled.guests:
        if _group_of(number, find) != GUEST:
            yield f"number {number} holds a proxy as a guest, and is not a guest"

    # An entitled set lists only the weights that are not 1.
    expected_weights = {
        number: member_weights[number] for number in attending if member_weights[number] != 1
    }
    if entitled.weights != expected_weights:
        yield "the entitled set has other weights than the roll"
    if entitled.presence != _count_presence(entitled, member_weights, members):
        yield "the entitled set has totals that do not follow from the roll"


def _count_presence(
    entitled: EntitledSet, member_weights: Mapping[int, int], members: Headcount
) -> Presence:
    """Return the totals that an entitled set must state, given its members' weights on the roll."""

    def count(numbers: Iterable[int]) -> Headcount:
        return _count_heads(
            member_weights[number] for number in numbers if number in member_weights
        )

    return Presence(
        members,
        present=count(entitled.present),
        represented=count(proxy.member for proxy in entitled.proxies),
        excluded=count(entitled.excluded),
        voting=count(entitled.voters.values()),
    )


def card_problems(entitled: EntitledSet, find: Callable[[int], Standing | None]) -> Iterator[str]:
    """Yield a message for each card that is not on the roll as one of this meeting."""
    for proxy in entitled.proxies:
        if _group_of(proxy.card, find) != card_group(entitled.meeting_id):
            yield f"number {proxy.card} is not a voting card of this meeting"


def _group_of(number: int, find: Callable[[int], Standing | None]) -> str | None:
    """Return the group of a voter number, or None if it is not on the roll."""
    standing = find(number)
    if standing is None:
        return None
    group, _ = standing
    return group


def log_problems(entitled: EntitledSet, vote: str, rows: Sequence[SignedRow]) -> Iterator[str]:
    """Yield a message unless officers have signed the set's hash and each card (rules 4 and 2).

    `vote` is the vote's name.
    """
    meeting_rows = _rows_up_to_opening(entitled, vote, rows)
    opening_fields: Mapping[str, object] = {}
    if meeting_rows:
        _, opening_fields = meeting_rows[-1]
    if opening_fields.get("entitled") != to_base64(entitled.digest):
        yield "no officer has opened the vote with this entitled set"
        return

    # The rows' fields are unchecked JSON. `repr` makes any value hashable, and tells 1 from true.
    links_by_card: dict[str, list[object]] = {}
    for what, fields in meeting_rows:
        if what == "meeting-proxy":
            link = fields.get("member"), fields.get("holder")
            links_by_card.setdefault(repr(fields.get("card")), []).append(link)
    for member, holder, card in entitled.proxies:
        if links_by_card.get(repr(card)) != [(member, holder)]:
            yield f"no officer has signed that card {card} stands for member {member} alone"


def revoked_proxies(entitled: EntitledSet, vote: str, rows: Sequence[SignedRow]) -> Iterator[str]:
    """Yield a message for each card that was revoked before the vote opened (rule 5)."""
    meeting_rows = _rows_up_to_opening(entitled, vote, rows)
    revoked = {
        repr(fields.get("card")) for what, fields in meeting_rows if what == "meeting-revoke"
    }
    for member, _, card in entitled.proxies:
        if repr(card) in revoked:
            yield f"the proxy of member {member} (card {card}) was revoked before the vote opened"


def terms_problems(definition: Definition, entitled: EntitledSet, written: bytes) -> Iterator[str]:
    """Yield each way in which a vote departs from the terms (rule 6). `written` is their JSON.

    Fields that have no bearing on this vote are not read.
    """
    try:
        # The wrapping object makes an error name `terms` if they are no JSON object.
        terms = FieldReader({"terms": from_json(written)}).mapping("terms")
        with_default = FieldReader({"max_proxies": 0, **terms})  # by default, no proxy is allowed
        limit = with_default.integer("max_proxies", 0, MAX_PROXIES_HELD)
    except ValueError as error:
        yield str(error)
        return

    # A value of None means that the terms must not have the field.
    charter = Charter.of(definition)
    expected = {
        "audience": MEMBERS if definition.audience else None,
        "charter": from_json(charter.written) if charter else None,
        "codes": definition.codes,
        "groups": list(definition.groups),
        "id": to_base64(entitled.meeting_id),
        "officers_see_voters": True if definition.officers_see_voters else None,
        "paper": True if definition.paper_s else None,
    }
    if definition.weight_unit:
        expected["weight_unit"] = definition.weight_unit
    stated = {"codes": LASTING_CODES, **terms}  # lasting codes are the default
    for name, value in expected.items():
        if _encode_field(stated.get(name)) != _encode_field(value):
            yield f"its field {name} does not match the definition"

    proxies_held = Counter(proxy.holder for proxy in entitled.proxies)
    for holder, count in proxies_held.items():
        if count > limit:
            yield f"member {holder} holds {count} proxies, and the terms allow {limit}"


def _encode_field(value: object) -> bytes:
    """Return a field's JSON, in which true is not 1; empty if the field is absent."""
    return b"" if value is None else to_json(value)


def are_last_terms(written: bytes, rows: Sequence[SignedRow]) -> bool:
    """Return whether each `meeting` row replaces the one before, and the last names these terms."""
    terms_hash: object = ""  # in base64url; the first row replaces nothing
    for what, fields in rows:
        if what != "meeting":
            continue
        if fields.get("replaces") != terms_hash or not fields.get("terms"):
            return False
        terms_hash = fields["terms"]
    return terms_hash == to_base64(digest(written))


def _rows_up_to_opening(
    entitled: EntitledSet, vote: str, rows: Sequence[SignedRow]
) -> list[SignedRow]:
    """Return the meeting's rows up to the last one that opens the vote; none without that."""
    meeting_id = to_base64(entitled.meeting_id)
    meeting_rows = [(what, fields) for what, fields in rows if fields.get("meeting") == meeting_id]
    while meeting_rows:
        what, fields = meeting_rows[-1]
        if what == "meeting-open" and fields.get("vote") == vote:
            break
        meeting_rows.pop()
    return meeting_rows


def _count_heads(weights: Iterable[int]) -> Headcount:
    weight_list = list(weights)
    return Headcount(len(weight_list), sum(weight_list))
