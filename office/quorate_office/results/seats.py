"""The seats that a result has filled, the new votes on them, and the remarks that name those.

Rule 1. A new vote never replaces a result. Once it is announced, the first result gets a remark
        that names it. So does the run-off or the new vote in which the leaver won the seat.
Rule 2. The remark follows from the new vote's name alone (see `votes.seat_names`). So every way of
        announcing adds it, and any officer can add it after an interruption.
"""

import json
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import chain
from pathlib import Path

from quorate_client import ActionOutcome, Client, LocalError, NotDone, Unknown
from quorate_client.errors import local_error
from quorate_common.messages import message_of
from quorate_counting.people import listed_question, winners_of
from quorate_counting.publishing.desk_facts import Declaration
from quorate_counting.publishing.publication import Publication
from quorate_counting.questions import Question
from quorate_office.results.declared import find_declarations
from quorate_office.results.fetching import find_publication
from quorate_office.results.rounds import with_later_rounds
from quorate_office.results.seat_wording import names_vote, word_remark
from quorate_office.votes.lookup import look_up, look_up_or_none
from quorate_office.votes.seat_names import read_name
from quorate_office.votes.vote import Vote
from quorate_proto.v1.election_pb2 import Election


@dataclass(frozen=True, slots=True, kw_only=True)
class Holding:
    """One vote on a seat: the first, or a new one that is not annulled.

    Attributes:
        winner: who won this seat, also in a run-off. Empty if nobody has.
        runoff: the run-off in which they won it.
        others: who won the other seats of its question.
        losers: the listed candidates who neither won nor withdrew.
        written_in: the other losers.
    """

    vote: Vote
    is_counted: bool = True
    winner: str = ""
    runoff: Vote | None = None
    others: Sequence[str] = ()
    losers: Sequence[str] = ()
    written_in: Sequence[str] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class Seat:
    """A seat that somebody has won.

    Attributes:
        number: see rule 1 of `votes.seat_names`.
        question: as the first vote asked it.
        groups: those whose members vote on it.
        holdings: the first vote, and then the new ones.
        attempts: the number of the last new vote, even if that is annulled.
    """

    number: int
    question: Question
    groups: tuple[str, ...]
    holdings: Sequence[Holding]
    attempts: int = 0

    @property
    def first(self) -> Vote:
        """The first vote. In a set, that is one part, unless the seat was declared."""
        return self.holdings[0].vote

    @property
    def winners(self) -> list[str]:
        """Everybody who has won it. Only the last may still hold it."""
        return [holding.winner for holding in self.holdings if holding.winner]

    @property
    def under_way(self) -> Vote | None:
        """The new vote that has no result yet."""
        last = self.holdings[-1]
        return None if last.is_counted else last.vote

    @property
    def noted(self) -> list[Vote]:
        """The results that get a remark on its next new vote (rule 1)."""
        last_won = [holding for holding in self.holdings if holding.winner][-1]
        votes = filter(None, (self.first, last_won.vote, last_won.runoff))
        return list({vote.name: vote for vote in votes}.values())

    def was_won_in(self, runoff: Vote) -> bool:
        """Return whether somebody won it in this run-off."""
        return any(held.runoff and held.runoff.name == runoff.name for held in self.holdings)

    def as_before(self, index: int) -> "Seat":
        """Return the seat as it was before one of its `holdings`."""
        return replace(self, holdings=self.holdings[:index])

    @property
    def unnoted(self) -> list[tuple[Election, str]]:
        """Each result that lacks the remark on a new vote, with that remark."""
        missing = list[tuple[Election, str]]()
        for index, holding in enumerate(self.holdings[1:], 1):
            before = self.as_before(index)
            title = holding.vote.title
            for part in chain.from_iterable(vote.standing for vote in before.noted):
                if not any(names_vote(remark.text, title) for remark in part.corrections.remarks):
                    remark = word_remark(before.winners[-1], self.question.text, title)
                    missing.append((part, remark))
        return missing


def read_seats(
    client: Client,
    folder: Path,
    vote: Vote,
    publications: Mapping[str, Publication | None] | None = None,
) -> list[Seat]:
    """Return the seats of a vote's parts, as far as they have results. Raises LocalError.

    The seats of a run-off or of a new vote are the first vote's. `publications` has the parts'
    results by name, if the caller has read them with their run-offs.
    """
    if (new_vote := read_name(vote.name)) and (first := look_up_or_none(client, new_vote.first)):
        own = (new_vote.first, new_vote.seat)
        seats = read_seats(client, folder, first)
        return [seat for seat in seats if (seat.first.name, seat.number) == own]

    seats = list[Seat]()
    published = list[Publication]()
    for part in vote.parts:
        publication = publications[part.name] if publications else _read_result(client, part.name)
        if publication is not None:
            published.append(publication)
            first = _with_title(Vote.of_election(part), publication)
            seats += _won_seats(client, first, publication)
    # A declaration's remark goes on the whole result. A meeting's takes no remark.
    if published and len(published) == len(vote.standing) and vote.whole == vote.name:
        seats += _declared_seats(vote, published, find_declarations(client, folder, vote))
    if not seats:
        return []
    # A set's parts have run-offs, but are none.
    first_round = vote.name if vote.is_set else _first_round(client, vote.name)
    if first_round != vote.name:
        seats = read_seats(client, folder, look_up(client, first_round))
        return [seat for seat in seats if seat.was_won_in(vote)]
    new_votes = _list_new_votes(client)
    return [
        _with_new_votes(client, seat, new_votes.get((seat.first.name, seat.number), {}))
        for seat in seats
    ]


def note_new_vote(client: Client, folder: Path, name: str) -> None:
    """Add the missing remarks, if an announced vote is a new vote on a seat. Raises LocalError."""
    if not read_name(name):
        return
    try:
        for seat in read_seats(client, folder, look_up(client, name)):
            for part, remark in seat.unnoted:
                if (outcome := client.add_remark(part.name, remark).outcome) != ActionOutcome.DONE:
                    raise _unnoted(outcome.name)
    except (NotDone, Unknown) as error:  # these would deny that the vote is announced
        raise _unnoted(message_of(error)) from None


def _unnoted(reason: str) -> LocalError:
    text = (
        f"the new vote is announced, but the first result has no remark on it yet ({reason}); "
        "repeat this step"
    )
    return local_error(text, code="seat-unnoted", reason=reason)


def _first_round(client: Client, name: str) -> str:
    """Return the name of the election that began a series of run-offs, or else `name`."""
    while earlier := client.get_rounds(name).earlier.election.name:
        name = earlier
    return name


def _read_result(client: Client, name: str) -> Publication | None:
    publication = find_publication(client, name)
    return None if publication is None else with_later_rounds(client, publication)


def _with_title(vote: Vote, publication: Publication) -> Vote:
    """Return the vote with the title that members see, which a meeting's secret vote lacks."""
    return replace(vote, title=publication.title)


def _won_seats(client: Client, vote: Vote, publication: Publication) -> Iterator[Seat]:
    seats_before = 0
    for index, question in enumerate(publication.definition.questions):
        holdings = _holdings(client, vote, publication, index)
        for number, holding in enumerate(holdings, seats_before + 1):
            if holding.winner:
                yield Seat(number=number, question=question, groups=vote.groups, holdings=[holding])
        seats_before += _seats_of(question)


def _declared_seats(
    vote: Vote, published: Sequence[Publication], declarations: Sequence[Declaration]
) -> Iterator[Seat]:
    """Yield the seats that were filled without a vote."""
    asked = [question for part in published for question in part.definition.questions]
    seats_before = 0 if vote.is_set else sum(map(_seats_of, asked))
    for index, declaration in enumerate(declarations, 1):
        question = Question.from_json(json.loads(declaration.question))
        question = replace(question, id=f"declared-{index}")  # the ballot may have its first id
        groups = tuple(sorted(declaration.groups)) or vote.groups
        for number, winner in enumerate(declaration.elected, seats_before + 1):
            others = [name for name in declaration.elected if name != winner]
            holding = Holding(vote=vote, winner=winner, others=others)
            yield Seat(number=number, question=question, groups=groups, holdings=[holding])
        seats_before += declaration.seats


def _seats_of(question: Question) -> int:
    return 0 if question.counting_method.is_motion else question.seats


def _holdings(client: Client, vote: Vote, publication: Publication, index: int) -> list[Holding]:
    """Return a holding for each winner of a question, or else one without a winner."""
    question, result = publication.counted[index]
    # In ballot order, since a review of write-ins may change the winners' order of votes.
    listed_winners = sorted(winners_of(question, result), key=question.choices.index)
    winners: dict[str, Vote | None] = dict.fromkeys(listed_winners)
    for runoff in filter(None, (later.publication for later in publication.later_rounds)):
        for later_question, later_result in runoff.counted:
            if later_question.id == question.id:
                won_in = _with_title(look_up(client, runoff.name), runoff)
                winners |= dict.fromkeys(winners_of(later_question, later_result), won_in)

    standing = [choice for choice in question.candidates if choice not in result.withdrawn]
    losers = [question.choices[choice] for choice in standing]
    losers = [name for name in losers if name not in winners]
    listed = listed_question(question, result).choices
    shared = Holding(
        vote=vote,
        losers=[name for name in losers if name in listed],
        written_in=[name for name in losers if name not in listed],
    )
    holdings = list[Holding]()
    for winner, won_in_runoff in winners.items():
        others = [name for name in winners if name != winner]
        holdings.append(replace(shared, winner=winner, runoff=won_in_runoff, others=others))
    return holdings or [shared]


def _list_new_votes(client: Client) -> dict[tuple[str, int], dict[int, Election]]:
    """Return all new votes: by the first vote's name and the seat, and then by their attempt."""
    new_votes = dict[tuple[str, int], dict[int, Election]]()
    for election in client.list_elections(page_size=1000, past_decisions=False):
        if new_vote := read_name(election.name):
            new_votes.setdefault((new_vote.first, new_vote.seat), {})[new_vote.attempt] = election
    return new_votes


def _with_new_votes(client: Client, seat: Seat, by_attempt: Mapping[int, Election]) -> Seat:
    holdings = list(seat.holdings)
    for attempt in sorted(by_attempt):
        if by_attempt[attempt].annulled_because:
            continue
        vote = look_up(client, by_attempt[attempt].name)  # a list has no remarks
        if publication := _read_result(client, vote.name):
            holdings.append(_holdings(client, _with_title(vote, publication), publication, 0)[0])
            continue
        if vote.meeting and (item := client.get_meeting(vote.meeting).vote(vote.name)):
            vote = replace(vote, title=item.draft.title)
        holdings.append(Holding(vote=vote, is_counted=False))
    return replace(seat, holdings=holdings, attempts=max(by_attempt, default=0))
