"""Anonymity sets: the people among whom a ballot hides, and the warnings if they are too few.

The full record lists secret ballots one by one after decryption. Whoever recounts them, and knows
most ballots of a small set, can work out the others. *Tellers* enter the paper ballots.

Rule 1: a ballot hides only among those of its weight, because each weight is counted apart.
Rule 2: people count, not ballots. The holder of proxies knows all the ballots that they cast.
Rule 3: tellers know the paper ballots. So from tellers, a paper ballot hides only among paper
ballots, and an online ballot only among online ones.
Rule 4: only a paper ballot can have a spoilt answer. Such an answer therefore shows whoever
recounts that its ballot was on paper.
Rule 5: a key holder who counts every ballot still opens none of a very few. The totals, which every
member gets, would be the votes.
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
FEW_HOLDERS = 10
"""Fewer voters of one weight are warned on their ballots, unless they are most of the voters."""
ONLINE_CODES = (
    "paper-few-online",
    "paper-few-online-of",
    "proxies-few-people",
    "proxies-few-people-of",
)
"""The message codes of the warnings that `online_warnings` returns."""
_MAX_SHOWN = 5
"""The most weights that a warning lists."""


class Ballot(NamedTuple):
    """A ballot that is cast, or may be. `number` is that of a voter or of a voting card."""

    number: int
    weight: int
    on_paper: bool = False


class AnonymitySet(NamedTuple):
    """The number of ballots of one weight, and of the people who cast them.

    `online` and `on_paper` count the people who cast ballots in that way.
    """

    ballots: int
    people: int
    online: int
    on_paper: int


def anonymity_sets(
    ballots: Iterable[Ballot], entitled: EntitledSet | None = None
) -> dict[int, AnonymitySet]:
    """Return the anonymity set of each weight, ascending.

    For a meeting's vote, give `entitled`: a voting card's ballot then counts for the card's holder.
    """
    holder_by_card = {proxy.card: proxy.holder for proxy in entitled.proxies} if entitled else {}
    online_casters = defaultdict[int, list[int]](list)
    paper_casters = defaultdict[int, list[int]](list)
    for number, weight, on_paper in ballots:
        casters = paper_casters if on_paper else online_casters
        casters[weight].append(holder_by_card.get(number, number))  # rule 2

    sets: dict[int, AnonymitySet] = {}
    for weight in sorted(online_casters.keys() | paper_casters.keys()):
        online = online_casters[weight]
        paper = paper_casters[weight]
        sets[weight] = AnonymitySet(
            ballots=len(online) + len(paper),
            people=len(set(online + paper)),
            online=len(set(online)),
            on_paper=len(set(paper)),
        )
    return sets


def people_by_weight(entitled: EntitledSet) -> dict[int, int]:
    """Return how many people could cast ballots of each weight in a meeting's vote."""
    ballots = (Ballot(number, entitled.weight_of(number)) for number in entitled.voters)
    sets = anonymity_sets(ballots, entitled)
    return {weight: anonymity_set.people for weight, anonymity_set in sets.items()}


def fewest_to_open(min_cast: int) -> int:
    """Return how many ballots in all a key holder needs who counts every ballot (rule 5)."""
    return min(min_cast, MIN_BALLOTS)


def ballots_needed(definition: Definition, ballots: int) -> int:
    """Return the limit because of which none of so few ballots is opened, or 0 if they reach it."""
    least = 0
    if definition.small == "withhold":
        least = definition.min_cast
    elif definition.key_holder:
        least = fewest_to_open(definition.min_cast)
    return least if 0 < ballots < least else 0


def rare_weights(people: Mapping[int, int], least: int = MIN_BALLOTS) -> list[int]:
    """Return the weights that fewer than `least` people have. `people` counts them by weight."""
    if len(people) <= 1:
        return []  # a weight that everybody has identifies nobody
    return sorted(weight for weight, count in people.items() if count < least)


def is_rare_weight(holders: int, voters: int) -> bool:
    """Return whether an ordinary ballot warns a voter whose weight `holders` of `voters` have.

    Not everybody votes, so a small minority is warned too.
    """
    others = voters - holders
    if others and holders < MIN_BALLOTS:
        return True
    return holders == 1 or (holders < FEW_HOLDERS and holders <= others)


def list_weights(weights: Sequence[int], unit: str, most: int | None = _MAX_SHOWN) -> str:
    """Return the first few weights as shares of a `WeightUnit`, for a warning."""
    labels = [WeightUnit(unit).brief(weight) for weight in weights[:most]]
    ellipsis = ", ..." if len(weights) > len(labels) else ""
    return ", ".join(labels) + ellipsis


def ordinary_weights_warning(
    people: Mapping[int, int], unit: str, least: int = MIN_HOLDERS
) -> Message | None:
    """Return a warning if the totals of a weighted ordinary ballot could reveal a vote."""
    rare = list_weights(rare_weights(people, least), unit)
    if not rare:
        return None
    text = f"fewer than {least} voters share a weight ({rare}): {UNMASKS}"
    return Message(text, code="weight-identifies", least=least, weights=rare)


def secret_weights_warning(people: Mapping[int, int], unit: str, min_class: int) -> Message | None:
    """Return a warning if a weighted secret vote would be refused, or would reveal a vote.

    `people` counts the people of each weight. The vote is refused if a weight has fewer than
    `min_class` of them.
    """
    is_refused = bool(rare_weights(people, min_class))
    least = min_class if is_refused else MIN_BALLOTS
    rare = list_weights(rare_weights(people, least), unit)
    if not rare:
        return None

    all_weights_differ = set(people.values()) == {1}
    if is_refused and not all_weights_differ:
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
            "whoever recounts can read each vote if it counts every ballot; vote by heads (one "
            "vote each)",
            code="secrecy-refused-for-all",
        )
    if all_weights_differ:
        return Message(
            "all weights differ, so whoever recounts can read each member's vote; to keep them "
            "secret, vote by heads (one vote each)",
            code="secrecy-none",
        )
    return Message(
        f"fewer than {least} voters have the weight {rare}, so whoever recounts can "
        "work out their votes; to keep them secret, vote by heads (one vote each)",
        code="secrecy-rare-weights",
        least=least,
        weights=rare,
    )


def quorum_weights_warning(people: Mapping[int, int], unit: str, min_class: int) -> Message | None:
    """Like `secret_weights_warning`, for a vote by heads whose quorum adds up ballots' weights.

    Its ballots carry their weights all the same, so only another quorum helps.
    """
    if refused := rare_weights(people, min_class):
        weights = list_weights(refused, unit)
        return Message(
            f"the quorum adds up the ballots' weights, and fewer than {min_class} voters have the "
            f"weight {weights}, so this vote cannot open while it keeps rare weights secret; let "
            "the quorum count heads, or a meeting's attendance",
            code="secrecy-quorum-refused",
            least=min_class,
            weights=weights,
        )
    if rare := rare_weights(people, MIN_BALLOTS):
        weights = list_weights(rare, unit)
        return Message(
            f"the quorum adds up the ballots' weights, and fewer than {MIN_BALLOTS} voters have "
            f"the weight {weights}, so whoever recounts can work out their votes; let "
            "the quorum count heads, or a meeting's attendance",
            code="secrecy-quorum-reveals",
            least=MIN_BALLOTS,
            weights=weights,
        )
    return None


def online_warnings(
    definition: Definition, sets: Mapping[int, AnonymitySet], *, papers_may_follow: bool
) -> list[Message]:
    """Return warnings if tellers, or else holders of proxies, could work out online votes.

    If `papers_may_follow`, anybody without a ballot may still send an envelope.
    """
    ballot_counts = {weight: anonymity_set.ballots for weight, anonymity_set in sets.items()}
    withheld = definition.withheld(ballot_counts)
    voter_counts = {entry.weight: entry.holders for entry in definition.classes}

    exposed_to_tellers = dict[int, int]()  # the number of online voters, by weight
    exposed_to_holders = list[int]()
    for weight, anonymity_set in sets.items():
        is_opened = weight not in withheld
        may_get_papers = papers_may_follow and anonymity_set.ballots < voter_counts.get(weight, 0)
        is_mixed_with_papers = may_get_papers or (anonymity_set.on_paper > 0 and is_opened)
        if is_mixed_with_papers and 0 < anonymity_set.online < enough_online(definition):
            exposed_to_tellers[weight] = anonymity_set.online  # rule 3
        elif is_opened and anonymity_set.people < min(MIN_BALLOTS, anonymity_set.ballots):
            exposed_to_holders.append(weight)  # rule 2: few people, and somebody cast several

    # If all voters have one weight, the warnings name no weight.
    unit = definition.weight_unit if len(definition.classes) > 1 else None
    warnings: list[Message] = []
    if exposed_to_tellers:
        warnings.append(_warn_of_few_online(exposed_to_tellers, unit))
    if exposed_to_holders:
        warnings.append(_warn_of_few_people(exposed_to_holders, unit))
    return warnings


def _warn_of_few_online(online: Mapping[int, int], unit: str | None) -> Message:
    count = sum(online.values())
    reason = "The tellers know the papers, so the result may show them how these members voted"
    if unit is None:
        return Message(
            f"only {count} voted online. {reason}", code="paper-few-online", online=count
        )
    weight_list = list_weights([*online], unit, None)
    text = f"only {count} voted online with the weight {weight_list}. {reason}"
    return Message(text, code="paper-few-online-of", online=count, weights=weight_list)


def _warn_of_few_people(weights: Sequence[int], unit: str | None) -> Message:
    problem = f"fewer than {MIN_BALLOTS} people cast the ballots"
    reason = "A holder of proxies knows their own, so the result can reveal the other votes"
    if unit is None:
        return Message(f"{problem}. {reason}", code="proxies-few-people", least=MIN_BALLOTS)
    weight_list = list_weights(weights, unit, None)
    text = f"{problem} with the weight {weight_list}. {reason}"
    return Message(text, code="proxies-few-people-of", least=MIN_BALLOTS, weights=weight_list)


def enough_online(definition: Definition) -> int:
    """Return how many online voters of a weight hide each other from the tellers."""
    return max(FEW_ONLINE, definition.min_cast)


def exposed_papers(sets: Mapping[int, AnonymitySet]) -> list[int]:
    """Return the weights whose papers come from too few people to hide them from the tellers."""
    return [
        weight for weight, anonymity_set in sets.items() if 0 < anonymity_set.on_paper < MIN_BALLOTS
    ]


def papers_warning(weights: Sequence[int], unit: str | None, *, spoilt: bool = False) -> Message:
    """Return the warning about `exposed_papers`. `unit` is None if ballots have no weights."""
    weight_phrase = "" if unit is None else _describe_weights(weights, unit)
    if spoilt:
        return Message(
            f"fewer than {MIN_BALLOTS} people voted on paper{weight_phrase}, and a spoilt answer "
            "marks a paper among the opened ballots: whoever recounts can read its "
            "other answers, and tell whose they may be",
            code="paper-spoilt-identifies",
            least=MIN_BALLOTS,
            of=weight_phrase,
        )
    return Message(
        f"fewer than {MIN_BALLOTS} people vote on paper{weight_phrase} so far. Unless more do, "
        "the tellers can tell how they voted",
        code="paper-few-papers",
        least=MIN_BALLOTS,
        of=weight_phrase,
    )


def _describe_weights(weights: Sequence[int], unit: str) -> Message:
    weight_list = list_weights(weights, unit, None)
    return Message(f" with the weight {weight_list}", code="with-weights", weights=weight_list)
