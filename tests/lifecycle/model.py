"""The oracle: people, their ballots, and the rules as the manual states them.

It imports nothing of the product, and knows no login ids, roll numbers or keys.
"""

from collections import Counter
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import NamedTuple

MOTION = ("Yes", "No", "Abstain")
CANDIDATES = ("Oak", "Elm", "Fir")
GROUPS = ("members", "youth")
MIN_BALLOTS = 3
MAX_NEW_CODES = 5
MAX_PROXIES = 2
LATECOMERS = 2
PAPER_DAYS = 14
GUESTS = "guests"
"""The group of those who hold proxies, and are no members."""


@dataclass(eq=False)
class Person:
    """`code` stands for their valid lasting code, and is None once they have left."""

    id: str
    name: str
    email: str
    number: str
    group: str
    weight: int
    code: int | None = None
    is_erased: bool = False
    former_details: tuple[str, ...] = ()
    language: str = ""

    @property
    def line(self):
        return self.name, self.email, self.number, self.group, self.weight

    def __repr__(self):
        return f"{self.name} (no. {self.number})"


class Paper(NamedTuple):
    """A paper ballot. `choice` is None if it is spoilt."""

    member: Person
    choice: str | None
    weight: int


@dataclass(eq=False, repr=False)
class Election:
    """An election, or a meeting's vote.

    `kind` is plain, secret or trustees. `stage` is open, awaiting (its papers), closed, published,
    final or annulled.
    `fixed` has, for each member whose vote was fixed at the opening, who casts it and its weight.
    `ballots` has the choice and the weight of each acknowledged ballot, by member.
    `announced` has the result as it was first published.
    `is_hit`: the last restore may have lost ballots, and officers have not made up for it.
    With `has_electorate`, it is `fixed` for good, and `codes` stands for its own codes, by member.
    `style` is that of the club's shares. `uncounted` has the marks that the deadline has overtaken.
    With `paper_days` it takes papers, until so long after its end. `marks` has the weight of each
    member who votes on paper. Counted papers, and the hands of a show of hands, are `ballots` too.
    """

    id: str
    name: str
    kind: str
    choices: tuple[str, ...]
    groups: tuple[str, ...]
    weighted: bool
    counts_every_ballot: bool
    ends: datetime
    meeting: "Meeting | None" = None
    stage: str = "open"
    is_deleted: bool = False
    is_reminded: bool = False
    new_codes: int = 0
    fixed: dict | None = None
    ballots: dict = field(default_factory=dict)
    announced: dict = field(default_factory=dict)
    has_electorate: bool = False
    officers_see_voters: bool = False
    codes: dict = field(default_factory=dict)
    added: int = 0
    rekeyed: int = 0
    disputed: set = field(default_factory=set)
    notices: list = field(default_factory=list)
    withdrawn: list = field(default_factory=list, kw_only=True)
    paper_days: int = 0
    marks: dict = field(default_factory=dict)
    uncounted: dict = field(default_factory=dict)
    late_marks: int = 0
    is_restored: bool = False
    is_hit: bool = False
    is_roll_call: bool = False
    is_by_hands: bool = False
    style: str = "whole"

    def __repr__(self):
        return self.id

    @property
    def title(self):
        return self.name.replace("repeat-", "Repeat: ")

    @property
    def is_sealed(self):
        return self.kind != "plain"

    @property
    def has_result(self):
        return self.stage in {"published", "final"}

    def rights(self, person):
        """Return the weight of each ballot that is this person's to cast, by member."""
        if not person.code and not (self.has_electorate and not person.is_erased):
            return {}
        if self.fixed is None:
            return {person: person.weight} if person.group in self.groups else {}
        return {of: weight for of, (by, weight) in self.fixed.items() if by is person}

    def uncast(self, person):
        rights = self.rights(person) if self.stage == "open" else {}
        return {of: weight for of, weight in rights.items() if self._is_unused(of)}

    def _is_unused(self, member):
        return member not in self.ballots and member not in self.marks

    @property
    def takes_marks(self):
        return self.stage in {"open", "awaiting"}

    def allows_mark(self, member):
        return self.takes_marks and member in self.fixed and self._is_unused(member)

    @property
    def paper(self):
        """The numbers that its result states."""
        papers = len(self.marks.keys() & self.ballots.keys())
        return {"ballots": papers, "late_marks": self.late_marks, "marks": len(self.marks)}

    @property
    def voted(self):
        """The number of ballots. Nobody counts the heads of a show of hands by weight."""
        return 0 if self.is_by_hands and self.weighted else len(self.ballots)

    def end_voting(self, when):
        """Only a meeting's vote without marks does not wait for papers that it allows."""
        self.ends = when
        self.stage = "awaiting"
        if not self.paper_days or (self.meeting and not self.marks):
            self.finish_paper([])

    def finish_paper(self, papers):
        self.ballots |= {each.member: (each.choice, each.weight) for each in papers}
        self.stage = "closed" if self.is_sealed else "published"

    def allows_new_code(self, person):
        return person not in self.ballots

    @property
    def can_open(self):
        """A secret vote needs enough people, and of each weight if rare ones stay secret."""
        if not self.is_sealed:
            return self.fixed != {}
        casters = {(by, weight if self.weighted else 1) for by, weight in self.fixed.values()}
        if self.counts_every_ballot:
            return len({by for by, _ in casters}) >= (MIN_BALLOTS if self.meeting else 1)
        return min(Counter(weight for _, weight in casters).values(), default=0) >= MIN_BALLOTS

    def count(self):
        """Return the votes for each choice, and the votes that are withheld."""
        votes, withheld = self._open()
        return {each: votes[each] for each in self.choices}, withheld

    @property
    def void(self):
        """The votes on spoilt papers, and for withdrawn candidates."""
        return self._open()[0][None]

    def _open(self):
        cast = [
            (choice, weight if self.weighted else 1) for choice, weight in self.ballots.values()
        ]
        sharing = Counter(weight for _, weight in cast)
        least = MIN_BALLOTS if self.is_sealed and not self.counts_every_ballot else 0
        votes = Counter()
        for choice, weight in cast:
            counts_for = None if choice in self.withdrawn else choice
            votes[counts_for] += weight if sharing[weight] >= least else 0
        return votes, sum(weight for _, weight in cast) - sum(votes.values())

    def outcomes(self):
        """Return the outcomes that may be announced: one, unless the lot decides.

        It is the one that all ballots give, whatever the withheld and the uncounted ones say.
        """
        votes, unknown = self.count()
        unknown += sum(self.uncounted.values()) if self.weighted else len(self.uncounted)
        trials = (_decide(votes | {each: votes[each] + unknown}) for each in votes)
        return _decide(votes) if all(each == _decide(votes) for each in trials) else {"No decision"}


def _decide(votes):
    if tuple(votes) == MOTION:
        return {"Adopted" if votes["Yes"] > votes["No"] else "Rejected"}
    return {each for each in votes if votes[each] == max(votes.values()) > 0} or {"Nobody"}


@dataclass(eq=False, repr=False)
class Meeting:
    """`proxies` has the holder of each member's proxy.

    `minutes` has their words in each form, as of the meeting's end and the `erased` people.
    `guests` hold proxies, and are not among the club's people.
    `instructions` has each absent member's choices in the planned votes of the `agenda`.
    """

    name: str
    groups: tuple[str, ...]
    weighted: bool
    has_key: bool = True
    present: set = field(default_factory=set)
    proxies: dict = field(default_factory=dict)
    minutes: dict = field(default_factory=dict)
    erased: set = field(default_factory=set)
    codes: dict = field(default_factory=dict)
    rekeyed: int = 0
    takes_paper: bool = False
    guests: list = field(default_factory=list)
    deleted_roll_calls: int = 0
    agenda: list = field(default_factory=list)
    instructions: dict = field(default_factory=dict)

    def __repr__(self):
        return self.name

    @property
    def title(self):
        return self.name

    def rights(self, person):
        return bool(person.code) and person.group in self.groups

    def allows_new_code(self, _person):
        """With an electorate, a story closes each vote at once."""
        return True

    def end_proxies(self, person):
        self.proxies = dict(pair for pair in self.proxies.items() if person not in pair)

    def involves(self, person):
        return self.rights(person) or any(person in pair for pair in self.proxies.items())

    def arrive(self, person):
        if person not in self.present:
            self.proxies.pop(person, None)
        self.present.add(person)

    def allows_proxy(self, member, holder):
        holders = list(self.proxies.values())
        is_chain = member in holders or holder in self.proxies
        return not is_chain and member not in self.proxies and holders.count(holder) < MAX_PROXIES

    def entitled(self, excluded):
        here = {each: each for each in self.present}
        casters = {of: by for of, by in self.proxies.items() if by in here} | here
        return {
            of: (by, of.weight)
            for of, by in casters.items()
            if self.rights(of) and (self.rights(by) or by in self.guests)
            if excluded not in {of, by}
        }


@dataclass
class Club:
    """All that a backup holds, and a restore brings back.

    `replaced` has the codes for one election or meeting that must never be sent again.
    """

    people: list = field(default_factory=list)
    elections: list = field(default_factory=list)
    meeting: Meeting | None = None
    past_meetings: list = field(default_factory=list)
    mailed: set = field(default_factory=set)
    has_electorates: bool = False
    has_offline_votes: bool = False
    replaced: set = field(default_factory=set)

    @property
    def members(self):
        return [each for each in self.people if each.code]

    @property
    def open(self):
        return [each for each in self.elections if each.stage == "open"]

    @property
    def freezes(self):
        return [each for each in self.open if each.is_sealed and not each.has_electorate]

    @property
    def occasions(self):
        """The elections and the meeting that people are invited to."""
        return [each for each in self.open if not each.meeting] + [self.meeting] * bool(
            self.meeting
        )

    def has_weights(self, groups):
        return any(each.weight > 1 for each in self.members if each.group in groups)

    def remove(self, person):
        """Somebody who returns has no place in the meeting yet, and no second ballot."""
        person.code = None
        if meeting := self.meeting:
            meeting.present.discard(person)
            meeting.end_proxies(person)
            self.replaced.add(meeting.codes.pop(person, None))
        for each in self.open:
            if each.fixed and not each.has_electorate:
                each.fixed = {of: it for of, it in each.fixed.items() if it[0] is not person}

    def replace_code(self, occasion, person):
        self.replaced.add(occasion.codes.pop(person, None))
        occasion.rekeyed += 1

    def replace_unused_codes(self, person):
        """A new code or a corrected address replaces their codes for single elections too.

        The desk then sends all their invitations again.
        """
        for each in self.occasions if self.has_electorates else ():
            if each.rights(person) and each.allows_new_code(person):
                self.replace_code(each, person)
            self.mailed.discard((each.name, each.codes.get(person), person.email))

    def regroup(self, person, group, weight):
        person.group = group
        person.weight = weight
        if self.has_electorates and self.meeting and not self.meeting.rights(person):
            self.meeting.end_proxies(person)

    def allows_new_code(self, person):
        return not any(
            each.new_codes >= MAX_NEW_CODES or person in each.ballots.keys() & each.rights(person)
            for each in self.freezes
        )

    def codes_of(self, person):
        """Return how many codes a new one replaces: each proxy that they hold has its own."""
        proxies = self.meeting.proxies if self.meeting else {}
        return 1 + sum(holder is person for holder in proxies.values())

    def has_codes_left(self, *people):
        """If not, the manual has the officer enter their proxies again after the secret vote."""
        needed = sum(map(self.codes_of, people))
        return all(each.new_codes + needed <= MAX_NEW_CODES for each in self.freezes)

    def allows_erasure(self, person):
        running = [each for each in self.elections if each.takes_marks]
        takes_part = any(each.rights(person) or person in each.ballots for each in running)
        is_needed = self.freezes or (self.meeting and self.meeting.involves(person))
        return not takes_part and not (person.code and is_needed)

    def allows_deletion(self, election):
        finished = {"annulled", "final" if election.is_sealed else "published"}
        in_meeting = self.meeting is not None and election.meeting is self.meeting
        return election.stage in finished and not in_meeting

    def pass_time(self, now):
        for each in self.elections:
            if each.stage == "open" and each.ends <= now:
                each.end_voting(each.ends)
            if each.stage == "awaiting" and each.ends + timedelta(days=each.paper_days) <= now:
                each.uncounted = dict(each.marks)
                each.finish_paper([])

    def restore(self, now, open_until=None):
        """Continue from a backup. Later ballots are lost, so open sealed elections are annulled."""
        for each in self.elections:
            each.is_hit = each.takes_marks and not each.meeting
            if open_until and each.is_hit and each.stage == "open" and not each.is_sealed:
                each.ends = max(each.ends, open_until)
            each.stage = "annulled" if each.is_sealed and each.takes_marks else each.stage
            each.is_restored = True
        if self.meeting:
            self.meeting.has_key = False
        self.pass_time(now)
