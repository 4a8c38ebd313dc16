"""The people among whom a ballot hides, and the warnings if they are too few.

Rule 1: a ballot hides only among those of its weight, because each weight is counted apart.
Rule 2: people count, not ballots. The holder of proxies knows all the ballots that they cast.
Rule 3: tellers know the papers. From them, a paper hides only among papers, and an online ballot
        only among online ones.
Rule 4: only a paper can have a spoilt answer, so that tells every reader of a record it is one.
"""

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple

from quorate_common.messages import Message
from quorate_counting.shares import WeightUnit
from quorate_record.formats.definition import Definition
from quorate_record.formats.meeting_vote import MIN_BALLOTS
from quorate_record.meetings import EntitledSet

FEW_ONLINE = 5
"""With fewer online voters of a weight, those who know its papers learn much about their votes."""
UNMASKS = "the result may unmask them"
MIN_HOLDERS = 20
"""A weight that fewer voters share can identify them in the totals of an ordinary ballot."""
ONLINE_CODES = (
    "paper-few-online",
    "paper-few-online-of",
    "proxies-few-people",
    "proxies-few-people-of",
)
"""The codes of `online_warnings`."""
_MAX_SHOWN = 5


class Ballot(NamedTuple):
    """A ballot that is cast, or may be. `number` is that of a voter or of a voting card."""

    number: int
    weight: int
    on_paper: bool = False


class AnonymitySet(NamedTuple):
    """The ballots of one weight, the people who cast them, and how many do so in each way."""

    ballots: int
    people: int
    online: int
    on_paper: int


def anonymity_sets(
    ballots: Iterable[Ballot], entitled: EntitledSet | None = None
) -> dict[int, AnonymitySet]:
    """Return the set of each weight, in ascending order. A meeting's vote has `entitled`."""
    holders = {each.card: each.holder for each in entitled.proxies} if entitled else {}
    casters = defaultdict[int, tuple[list[int], list[int]]](lambda: ([], []))
    for number, weight, on_paper in ballots:
        casters[weight][on_paper].append(holders.get(number, number))
    return {
        weight: AnonymitySet(
            len(online) + len(paper), len({*online, *paper}), len(set(online)), len(set(paper))
        )
        for weight, (online, paper) in sorted(casters.items())
    }


def people_by_weight(entitled: EntitledSet) -> dict[int, int]:
    """Return how many people could cast ballots of each weight in a meeting's vote."""
    ballots = (Ballot(number, entitled.weight_of(number)) for number in entitled.voters)
    return {weight: it.people for weight, it in anonymity_sets(ballots, entitled).items()}


def rare_weights(people: Mapping[int, int], least: int = MIN_BALLOTS) -> list[int]:
    """Return the weights that too few people have. If all have the same, it is not rare."""
    return sorted(weight for weight, count in people.items() if count < least) * (len(people) > 1)


def list_weights(weights: Sequence[int], unit: str, most: int | None = _MAX_SHOWN) -> str:
    """Return the first few weights as shares of a `WeightUnit`, for a warning."""
    shown = [WeightUnit(unit).format(each) for each in weights[:most]]
    return ", ".join(shown) + (", ..." if len(weights) > len(shown) else "")


def ordinary_weights_warning(
    people: Mapping[int, int], unit: str, least: int = MIN_HOLDERS
) -> Message | None:
    """Return a warning if the totals of a weighted ordinary ballot could reveal a vote."""
    if not (rare := list_weights(rare_weights(people, least), unit)):
        return None
    text = f"fewer than {least} voters share a weight ({rare}): {UNMASKS}"
    return Message(text, code="weight-identifies", least=least, weights=rare)


def secret_weights_warning(people: Mapping[int, int], unit: str, min_class: int) -> Message | None:
    """Return a warning if a weighted secret vote would be refused, or would reveal a vote."""
    is_refused = bool(rare_weights(people, min_class))
    least = min_class if is_refused else MIN_BALLOTS
    if not (rare := list_weights(rare_weights(people, least), unit)):
        return None
    if set(people.values()) != {1} and is_refused:
        return Message(
            f"fewer than {least} voters have the weight {rare}, so this vote cannot open while it "
            "keeps rare weights secret; vote by heads (one vote each), or count every ballot, "
            "which can reveal their votes",
            code="secrecy-refused",
            least=least,
            weights=rare,
        )
    if is_refused:
        return Message(
            "all weights differ, so this vote cannot open while it keeps rare weights secret, and "
            "hides nothing if it counts every ballot; vote by heads (one vote each)",
            code="secrecy-refused-for-all",
        )
    if set(people.values()) == {1}:
        return Message(
            "all weights differ, so this secret vote hides nothing: anybody who checks the count "
            "can read each member's vote; to keep them secret, vote by heads (one vote each)",
            code="secrecy-none",
        )
    return Message(
        f"fewer than {least} voters have the weight {rare}, so anybody who checks the count can "
        "work out their votes; to keep them secret, vote by heads (one vote each)",
        code="secrecy-rare-weights",
        least=least,
        weights=rare,
    )


def online_warnings(
    terms: Definition, sets: Mapping[int, AnonymitySet], *, papers_may_follow: bool
) -> list[Message]:
    """Return whose online votes the tellers, or else holders of proxies, could work out.

    If `papers_may_follow`, anybody without a ballot may still send an envelope.
    """
    withheld = terms.withheld({weight: it.ballots for weight, it in sets.items()})
    holders = {each.weight: each.holders for each in terms.classes}
    to_tellers = dict[int, int]()
    to_holders = list[int]()
    for weight, it in sets.items():
        may_grow = papers_may_follow and it.ballots < holders.get(weight, 0)
        has_papers = may_grow or (it.on_paper and weight not in withheld)
        if has_papers and 0 < it.online < enough_online(terms):
            to_tellers[weight] = it.online
        elif it.people < min(MIN_BALLOTS, it.ballots) and weight not in withheld:
            to_holders.append(weight)
    unit = terms.weight_unit if terms.classes[1:] else None
    return [
        *([_few_online(to_tellers, unit)] if to_tellers else []),
        *([_few_people(to_holders, unit)] if to_holders else []),
    ]


def _few_online(online: Mapping[int, int], unit: str | None) -> Message:
    count = sum(online.values())
    why = "The tellers know the papers, so the result may show them how these members voted"
    if unit is None:
        return Message(f"only {count} voted online. {why}", code="paper-few-online", online=count)
    shown = list_weights([*online], unit, None)
    text = f"only {count} voted online with the weight {shown}. {why}"
    return Message(text, code="paper-few-online-of", online=count, weights=shown)


def _few_people(weights: Sequence[int], unit: str | None) -> Message:
    few = f"fewer than {MIN_BALLOTS} people cast the ballots"
    why = "A holder of proxies knows their own, so the result can reveal the other votes"
    if unit is None:
        return Message(f"{few}. {why}", code="proxies-few-people", least=MIN_BALLOTS)
    shown = list_weights(weights, unit, None)
    text = f"{few} with the weight {shown}. {why}"
    return Message(text, code="proxies-few-people-of", least=MIN_BALLOTS, weights=shown)


def enough_online(terms: Definition) -> int:
    """Return how many online voters of a weight hide each other from the tellers."""
    return max(FEW_ONLINE, terms.min_cast)


def exposed_papers(sets: Mapping[int, AnonymitySet]) -> list[int]:
    """Return the weights whose papers come from too few people to hide them from the tellers."""
    return [weight for weight, it in sets.items() if 0 < it.on_paper < MIN_BALLOTS]


def papers_warning(weights: Sequence[int], unit: str | None, *, spoilt: bool = False) -> Message:
    """Return the warning about `exposed_papers`. `unit` is None if ballots have no weights."""
    of = "" if unit is None else _with_weights(weights, unit)
    if spoilt:
        return Message(
            f"fewer than {MIN_BALLOTS} people voted on paper{of}, and a spoilt answer marks a "
            "paper in the published ballots: anybody who checks the count can read its other "
            "answers, and tell whose they may be",
            code="paper-spoilt-identifies",
            least=MIN_BALLOTS,
            of=of,
        )
    return Message(
        f"fewer than {MIN_BALLOTS} people vote on paper{of} so far. Unless more do, the tellers "
        "can tell how they voted",
        code="paper-few-papers",
        least=MIN_BALLOTS,
        of=of,
    )


def _with_weights(weights: Sequence[int], unit: str) -> Message:
    shown = list_weights(weights, unit, None)
    return Message(f" with the weight {shown}", code="with-weights", weights=shown)
