"""Checking a vote's entitled set against the signed roll and the audit log.

`EntitledSet.read` refuses a set that has a member both in person and by a card, or by two cards.
The checks here show that the set names its members and cards truthfully.

Rule 1: whoever is present or represented is a member on the roll, with that weight. No card is.
Each guest is on it as a guest.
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
"""`what` and `object` of a row that an officer has signed."""


def count_members(roll: Iterable[Standing], groups: Collection[str]) -> Headcount:
    """Return the members of a meeting with these groups."""
    return _total(weight for group, weight in roll if group in groups)


def roll_problems(
    entitled: EntitledSet,
    groups: Collection[str],
    find: Callable[[int], Standing | None],
    members: Headcount,
) -> Iterator[str]:
    """Yield each violation of rules 1 and 3, and the cards that are not on the roll as such."""
    represented = [each.member for each in entitled.proxies]
    weights: dict[int, int] = {}
    for number in (*entitled.present, *represented, *entitled.excluded):
        if (found := find(number)) is not None and found[0] in groups:
            weights[number] = found[1]
    attending = (*entitled.present, *represented)
    if strangers := [number for number in attending if number not in weights]:
        yield f"number {strangers[0]} is present or represented, and is not a member"
        return
    yield from card_problems(entitled, find)
    for number in entitled.guests:
        if (found := find(number)) is None or found[0] != GUEST:
            yield f"number {number} holds a proxy as a guest, and is not a guest"
    if entitled.weights != {each: weights[each] for each in attending if weights[each] != 1}:
        yield "the entitled set has other weights than the roll"
    parts = (entitled.present, represented, entitled.excluded, entitled.voters.values())
    totals = (_total(weights[each] for each in part if each in weights) for part in parts)
    if entitled.presence != Presence(members, *totals):
        yield "the entitled set has totals that do not follow from the roll"


def card_problems(entitled: EntitledSet, find: Callable[[int], Standing | None]) -> Iterator[str]:
    """Yield each card that is not on the roll as one of this meeting."""
    for proxy in entitled.proxies:
        if (found := find(proxy.card)) is None or found[0] != card_group(entitled.meeting_id):
            yield f"number {proxy.card} is not a voting card of this meeting"


def log_problems(entitled: EntitledSet, vote: str, rows: Sequence[SignedRow]) -> Iterator[str]:
    """Yield each violation of rules 2 and 4."""
    own = _up_to_opening(entitled, vote, rows)
    if not own or own[-1][1].get("entitled") != to_base64(entitled.digest):
        yield "no officer has opened the vote with this entitled set"
        return
    links: dict[str, list[object]] = {}
    for what, fields in own:
        if what == "meeting-proxy":
            link = fields.get("member"), fields.get("holder")
            links.setdefault(repr(fields.get("card")), []).append(link)
    for member, holder, card in entitled.proxies:
        if links.get(repr(card)) != [(member, holder)]:
            yield f"no officer has signed that card {card} stands for member {member} alone"


def revoked_proxies(entitled: EntitledSet, vote: str, rows: Sequence[SignedRow]) -> Iterator[str]:
    """Yield each violation of rule 5."""
    own = _up_to_opening(entitled, vote, rows)
    revoked = {repr(fields.get("card")) for what, fields in own if what == "meeting-revoke"}
    for member, _, card in entitled.proxies:
        if repr(card) in revoked:
            yield f"the proxy of member {member} (card {card}) was revoked before the vote opened"


def terms_problems(definition: Definition, entitled: EntitledSet, written: bytes) -> Iterator[str]:
    """Yield each violation of rule 6. Fields that have no bearing on this vote are not read."""
    try:
        terms = FieldReader({"terms": from_json(written)}).mapping("terms")
        limit = FieldReader({"max_proxies": 0, **terms}).integer("max_proxies", 0, MAX_PROXIES_HELD)
    except ValueError as error:
        yield str(error)
        return
    charter = Charter.of(definition)
    expected = {
        "audience": MEMBERS if definition.audience else None,
        "charter": charter and from_json(charter.written),
        "codes": definition.codes,
        "groups": list(definition.groups),
        "id": to_base64(entitled.meeting_id),
        "officers_see_voters": definition.officers_see_voters or None,
        "paper": bool(definition.paper_s) or None,
    }
    if definition.weight_unit:
        expected["weight_unit"] = definition.weight_unit
    stated = {"codes": LASTING_CODES, **terms}
    for name, value in expected.items():
        if _encoded(stated.get(name)) != _encoded(value):
            yield f"its field {name} does not match the definition"
    for holder, held in Counter(each.holder for each in entitled.proxies).items():
        if held > limit:
            yield f"member {holder} holds {held} proxies, and the terms allow {limit}"


def _encoded(value: object) -> bytes:
    """Return a field's JSON, in which true is not 1; empty if the field is absent."""
    return b"" if value is None else to_json(value)


def are_last_terms(written: bytes, rows: Sequence[SignedRow]) -> bool:
    """Return whether each `meeting` row replaces the one before, and the last names these terms."""
    current: object = ""
    for fields in (fields for what, fields in rows if what == "meeting"):
        if fields.get("replaces") != current or not fields.get("terms"):
            return False
        current = fields["terms"]
    return current == to_base64(digest(written))


def _up_to_opening(entitled: EntitledSet, vote: str, rows: Sequence[SignedRow]) -> list[SignedRow]:
    """Return the meeting's rows up to the last one that opens the vote; none without that."""
    meeting = to_base64(entitled.meeting_id)
    own = [(what, fields) for what, fields in rows if fields.get("meeting") == meeting]
    while own and (own[-1][0], own[-1][1].get("vote")) != ("meeting-open", vote):
        own.pop()
    return own


def _total(weights: Iterable[int]) -> Headcount:
    listed = list(weights)
    return Headcount(len(listed), sum(listed))
