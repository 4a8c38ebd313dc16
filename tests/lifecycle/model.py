"""The oracle: people, their ballots, and the rules as the manual states them.

It imports nothing of the product, and knows no login ids, roll numbers or keys.

Terms of the whole harness:

- An *occasion* is an election or a meeting: something that people are invited to.
- A *lasting code* lets a member log in to every occasion. An occasion with its own *electorate*
  has its own list of voters instead, and gives each a code that works only there.
- The model never sees a real code. A serial number stands for each.
- A *sealed* election is a secret one. Its key is the officer's, or the trustees share it.
- A *mark* records that a member votes on paper, and so cannot vote online.
"""

from collections import Counter
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import NamedTuple

MOTION = ("Yes", "No", "Abstain")
CANDIDATES = ("Oak", "Elm", "Fir")
NEW_NAMES = ("Yew",)
"""Those whom only a write-in can elect."""
GROUPS = ("members", "youth")
MIN_BALLOTS = 3
"""A sealed election withholds the ballots of a weight that fewer ballots than this have."""
MAX_NEW_CODES = 5
"""The number of lasting codes that may be replaced while a sealed election freezes the roll."""
MAX_PROXIES = 2
LATECOMERS = 2
"""The number of members who may be added to an electorate after the announcement."""
PAPER_DAYS = 14
ANNULMENT_REASON = "The date was wrong"
GUESTS = "guests"
"""The group of those who hold proxies, and are no members."""


@dataclass(eq=False)
class Person:
    """A member, a former member or a guest.

    Attributes:
        number: their membership number.
        code: stands for their valid lasting code. It is None once they have left.
        former_details: the names and addresses that they have had.
        language: the language of their mail, or "" for the organisation's.
    """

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
    def row(self):
        """Their row in a list of members."""
        return self.name, self.email, self.number, self.group, self.weight

    def loses_address(self, edited):
        """Return whether an edited copy no longer has the address that their codes went to."""
        return bool(self.email) and self.email != edited.email

    def __repr__(self):
        return f"{self.name} (no. {self.number})"


class Paper(NamedTuple):
    """A paper ballot. `choice` is None if it is spoilt.

    `Choices` shuffles papers by their repr, so another name for a field changes the stories.
    """

    member: Person
    choice: str | None
    weight: int


def personal_ballots(members, groups):
    """Return an `Election.fixed` in which each member of these groups casts their own ballot."""
    return {member: (member, member.weight) for member in members if member.group in groups}


@dataclass(eq=False, repr=False)
class Election:
    """An election, or a meeting's vote.

    Attributes:
        id: names it in the story. `name` is the product's name for it.
        kind: plain, secret (the officer has the key) or trustees.
        counts_every_ballot: whether the officer has said so. A key holder's officer is not asked.
        stage: open, awaiting (its papers), held (after a restore), closed, published, final or
            annulled.
        new_codes: the number of lasting codes that were replaced while it froze the roll.
        fixed: by member, who casts their ballot and its weight, as fixed at the opening.
            It is None if the right to vote follows the current roll.
        ballots: by member, the choice and the weight of each acknowledged ballot.
            Counted papers, and the hands of a show of hands, are ballots too.
        announced: the result as it was first published.
        has_electorate: whether it has its own electorate. A removal then leaves `fixed` as it is.
        codes: by member, what stands for their code in that electorate.
        added: the number of latecomers.
        rekeyed: the number of codes that were replaced in the electorate.
        disputed: the members who say that somebody else has cast their ballot.
        withdrawn: the candidates who have withdrawn.
        paper_days: for how long after its end it takes papers. With 0, it takes none.
        marks: by member, the weight of each who votes on paper.
        uncounted: the marks whose papers were not entered before the deadline. If it was held and
            then published, everybody without a ballot.
        late_marks: the number of marks that were made after online voting had ended.
        needs_making_up: the last restore may have lost ballots, and officers have yet to react.
        style: how the club writes shares, as one of `notation.STYLES`.
        rule: one of `bylaws.RULES`, or None if a voter makes one choice. With a rule, a ballot's
            choice is one of its answers.
        is_named: its voters are named, so it has no groups.
        closes_when_all_voted: the last voter's ballot closes it.
        is_reviewed: whether the officer has reviewed its write-ins.
        informed: the members who have been mailed that it is annulled.
        leaves_ties: a tie leads to its `runoff`, and not to the lot.
        elects_people: whether its winners are "elected", and not "chosen".
        amendment: the adopted amendment that this motion's wording includes.
        moved_as: the wording before that amendment.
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
    remarks: list = field(default_factory=list, kw_only=True)
    documents: dict = field(default_factory=dict, kw_only=True)
    """The content of each by its file name, or None once it is withdrawn."""
    withdrawn: list = field(default_factory=list, kw_only=True)
    paper_days: int = 0
    marks: dict = field(default_factory=dict)
    uncounted: dict = field(default_factory=dict)
    late_marks: int = 0
    is_restored: bool = False
    needs_making_up: bool = False
    is_roll_call: bool = False
    is_named: bool = False
    closes_when_all_voted: bool = False
    is_by_hands: bool = False
    style: str = "whole"
    rule: object = None
    is_reviewed: bool = False
    informed: set = field(default_factory=set)
    leaves_ties: bool = False
    runoff: "Election | None" = None
    elects_people: bool = True
    amendment: "Election | None" = None
    moved_as: str = ""

    def __repr__(self):
        return self.id

    @property
    def title(self):
        """The title in its mails. A plain repeat has the name "repeat-" and the first one's."""
        return self.name.replace("repeat-", "Repeat: ").replace("-refill-", ": new vote on seat ")

    @property
    def is_sealed(self):
        return self.kind != "plain"

    @property
    def all_voted(self):
        """Whether the last voter's ballot has closed it."""
        return self.closes_when_all_voted and self.ballots.keys() == self.fixed.keys()

    @property
    def is_decision(self):
        """Whether the register lists it."""
        return self.is_named and self.is_roll_call

    @property
    def has_result(self):
        return self.stage in {"published", "final"}

    @property
    def answers(self):
        """All that a voter can put on the ballot."""
        return self.rule.answers(self.choices) if self.rule else self.choices

    @property
    def progress(self):
        """Names what its record has: the stage, and any review."""
        return f"{self.stage}-reviewed" if self.is_reviewed else self.stage

    @property
    def counting_rule(self):
        """Its `rule`, which counts the written names once they are reviewed."""
        return self.rule._replace(is_reviewed=True) if self.is_reviewed else self.rule

    @property
    def spellings(self):
        """The votes for each spelling on the ballots that are opened."""
        votes = Counter()
        if self.rule and self.rule.has_write_ins:
            opened, _ = self._open_ballots()
            for choice, weight in opened:
                _, spellings = self.rule.split(choice or ())
                for spelling in spellings:
                    votes[spelling] += weight
        return votes

    @property
    def allows_review(self):
        is_kept = self.stage == "published" and not self.is_deleted
        return is_kept and not self.is_reviewed and bool(self.spellings)

    @property
    def awaits_review(self):
        return self.allows_review and self.outcomes() == {"No decision"}

    @property
    def takes_totals(self):
        """Whether tellers may enter totals in place of each paper."""
        return not self.is_roll_call and (not self.rule or self.rule.takes_totals)

    def rights(self, person):
        """Return the weight of each ballot that is this person's to cast, by member."""
        keeps_place = self.has_electorate and not person.is_erased
        if not person.code and not keeps_place:
            return {}
        if self.fixed is None:
            return {person: person.weight} if person.group in self.groups else {}
        return {
            member: weight for member, (caster, weight) in self.fixed.items() if caster is person
        }

    def uncast(self, person):
        """Return those of a person's `rights` that they can still use online."""
        rights = self.rights(person) if self.stage == "open" else {}
        return {member: weight for member, weight in rights.items() if self._is_unused(member)}

    def counted_weight(self, weight):
        """Return the number of votes that a member of this weight has here."""
        return weight if self.weighted else 1

    def _is_unused(self, member):
        return member not in self.ballots and member not in self.marks

    @property
    def next_deadline(self):
        """When its voting ends, or else its waiting for papers."""
        return self.ends + timedelta(days=0 if self.stage == "open" else self.paper_days)

    @property
    def takes_marks(self):
        return self.stage in {"open", "awaiting"}

    def allows_mark(self, member):
        return self.takes_marks and member in self.fixed and self._is_unused(member)

    @property
    def paper(self):
        """The numbers that its result states about paper ballots."""
        papers = len(self.marks.keys() & self.ballots.keys())
        return {"ballots": papers, "late_marks": self.late_marks, "marks": len(self.marks)}

    @property
    def voted(self):
        """The number of ballots. Nobody counts the heads of a show of hands by weight."""
        return 0 if self.is_by_hands and self.weighted else len(self.ballots)

    def end_voting(self, when):
        """End online voting, and wait for papers if it takes any.

        A meeting's vote waits only if somebody is marked.
        """
        self.ends = when
        self.stage = "awaiting"
        if not self.paper_days or (self.meeting and not self.marks):
            self.finish_paper([])

    def finish_paper(self, papers):
        for paper in papers:
            self.ballots[paper.member] = paper.choice, paper.weight
        self.stage = "closed" if self.is_sealed else "published"

    def publish_held(self, members):
        """Publish it after a restore. Everybody without a ballot may have lost theirs."""
        if self.fixed is None:
            entitled = {member: member.weight for member in members if member.group in self.groups}
        else:
            entitled = {member: weight for member, (_, weight) in self.fixed.items()}
        self.uncounted = {
            member: weight for member, weight in entitled.items() if member not in self.ballots
        }
        self.stage = "published"

    def allows_new_code(self, person):
        return person not in self.ballots

    @property
    def opens_rare_weights(self):
        """A key holder counts every ballot of unequal weights, and trustees if told to."""
        if self.counts_every_ballot or self.kind != "secret":
            return self.counts_every_ballot
        return len({self.counted_weight(weight) for _, weight in self.fixed.values()}) > 1

    @property
    def has_too_few_to_open(self):
        """A key holder who counts every ballot opens nothing if only one or two were cast."""
        is_held = self.kind == "secret" and self.opens_rare_weights
        return is_held and 0 < len(self.ballots) < MIN_BALLOTS

    @property
    def can_open(self):
        """A secret vote needs enough people, and of each weight if rare ones stay secret."""
        if not self.is_sealed:
            return self.fixed != {}
        casters = {(caster, self.counted_weight(weight)) for caster, weight in self.fixed.values()}
        if self.opens_rare_weights:
            people = {caster for caster, _ in casters}
            people_needed = MIN_BALLOTS if self.kind == "secret" else 1
            return len(people) >= people_needed
        casters_by_weight = Counter(weight for _, weight in casters)
        return min(casters_by_weight.values(), default=0) >= MIN_BALLOTS

    def count(self):
        """Return the votes for each choice, and the votes that are withheld."""
        votes, withheld = self._tally()
        new_names = [name for name in NEW_NAMES if votes[name]]
        return {choice: votes[choice] for choice in (*self.choices, *new_names)}, withheld

    @property
    def void(self):
        """The votes on spoilt papers, and for withdrawn candidates."""
        votes, _ = self._tally()
        return votes[None]

    @property
    def yes_and_no(self):
        """The yes and the no votes of a motion, or of each candidate."""
        votes, _ = self._tally()
        if self.rule:
            return [(votes[name], votes[name, "no"]) for name in self.choices]
        return [(votes["Yes"], votes["No"])]

    def _open_ballots(self):
        """Return the choice and the votes of each ballot that is opened, and the withheld votes."""
        ballots = [
            (choice, self.counted_weight(weight)) for choice, weight in self.ballots.values()
        ]
        ballots_by_weight = Counter(weight for _, weight in ballots)
        withholds_rare_weights = self.is_sealed and not self.opens_rare_weights
        opened = []
        withheld = 0
        for choice, weight in ballots:
            if withholds_rare_weights and ballots_by_weight[weight] < MIN_BALLOTS:
                withheld += weight
            else:
                opened.append((choice, weight))
        return opened, withheld

    def _tally(self):
        """Return the votes by choice, with the void ones under None, and the withheld votes."""
        opened, withheld = self._open_ballots()
        votes = Counter()
        for choice, weight in opened:
            if self.rule and choice:
                votes += self.counting_rule.totals(self.choices, choice, weight)
            elif choice in self.withdrawn:
                votes[None] += weight
            else:
                votes[choice] += weight
        return votes, withheld

    def outcomes(self):
        """Return the outcomes that may be announced: one, unless the lot decides.

        It is "No decision" if the withheld and the uncounted ballots could change the outcome.
        """
        votes, withheld = self.count()
        unknown = withheld + sum(map(self.counted_weight, self.uncounted.values()))
        if self.rule:
            totals, _ = self._tally()
            unknown += totals["unreviewed"]
            if withheld and self.rule.method != "plurality":
                return {"No decision"}
            if unknown and self.rule.could_change(list(votes), totals, unknown):
                return {"No decision"}
            return self.rule.outcomes(list(votes), totals)
        outcomes = _decide(votes)
        for choice in votes:
            if _decide(votes | {choice: votes[choice] + unknown}) != outcomes:
                return {"No decision"}
        return outcomes


def _decide(votes):
    """Return the outcome of these votes, or all candidates who tie for the lead."""
    if tuple(votes) == MOTION:
        return {"Adopted" if votes["Yes"] > votes["No"] else "Rejected"}
    most_votes = max(votes.values())
    if most_votes == 0:
        return {"Nobody"}
    return {candidate for candidate in votes if votes[candidate] == most_votes}


@dataclass(eq=False, repr=False)
class Meeting:
    """A general meeting. Its votes are `Election`s.

    Attributes:
        has_key: whether the desk has the key for secret votes. A restore loses it.
        proxies: by member, the holder of their proxy.
        minutes: by form, the words of the minutes when they were last read.
        erased: the ids of the people who had been erased by then.
        deleted_details: how many roll calls and reviewed votes had been deleted by then.
        minutes_readers: the members who have had its minutes by mail.
        codes: by member, what stands for their code in its electorate.
        rekeyed: the number of those codes that were replaced.
        guests: the holders of proxies who are not among the club's people.
        agenda: the votes that were planned before it began.
        instructions: by absent member, their choices in those votes.
    """

    name: str
    groups: tuple[str, ...]
    weighted: bool
    has_key: bool = True
    present: set = field(default_factory=set)
    proxies: dict = field(default_factory=dict)
    minutes: dict = field(default_factory=dict)
    minutes_readers: set = field(default_factory=set)
    erased: set = field(default_factory=set)
    codes: dict = field(default_factory=dict)
    rekeyed: int = 0
    takes_paper: bool = False
    guests: list = field(default_factory=list)
    deleted_details: int = 0
    agenda: list = field(default_factory=list)
    instructions: dict = field(default_factory=dict)

    def __repr__(self):
        return self.name

    @property
    def title(self):
        return self.name

    def rights(self, person):
        """Return whether a person is one of its members."""
        return bool(person.code) and person.group in self.groups

    def allows_new_code(self, _person):
        """Always allow it. With an electorate, a story closes each vote before the next step."""
        return True

    def end_proxies(self, person):
        """End the proxies that a person has given or holds."""
        self.proxies = dict(pair for pair in self.proxies.items() if person not in pair)

    def involves(self, person):
        return self.rights(person) or any(person in pair for pair in self.proxies.items())

    def arrive(self, person):
        """Check a person in. That ends the proxy that they have given."""
        if person not in self.present:
            self.proxies.pop(person, None)
        self.present.add(person)

    def allows_proxy(self, member, holder):
        holders = list(self.proxies.values())
        is_chain = member in holders or holder in self.proxies
        return not is_chain and member not in self.proxies and holders.count(holder) < MAX_PROXIES

    def entitled(self, excluded):
        """Return `Election.fixed` for a vote that opens now, without the person `excluded`."""
        casters = {
            member: holder for member, holder in self.proxies.items() if holder in self.present
        }
        casters |= {person: person for person in self.present}
        fixed = {}
        for member, caster in casters.items():
            may_cast = self.rights(caster) or caster in self.guests
            if self.rights(member) and may_cast and excluded not in {member, caster}:
                fixed[member] = caster, member.weight
        return fixed


@dataclass
class Club:
    """The organisation: all that a backup holds, and a restore brings back.

    Attributes:
        people: its members, and those who have left or been erased.
        meeting: the meeting that is planned or in progress.
        mailed: the occasion's name, the code and the address of each invitation that was sent.
        has_electorates: whether each occasion has its own electorate.
        has_offline_votes: whether it uses paper, shows of hands, roll calls and guests.
        has_bylaws: whether most of its questions have one of `bylaws.RULES`.
        has_committees: whether most of its elections have the settings of a committee's.
        replaced: the codes for one occasion that must never be sent again.
        removed: by name, the last election that was annulled before its first ballot.
        conventions: the region and the word for shares, by setting, once they are set.
    """

    people: list = field(default_factory=list)
    elections: list = field(default_factory=list)
    meeting: Meeting | None = None
    past_meetings: list = field(default_factory=list)
    mailed: set = field(default_factory=set)
    has_electorates: bool = False
    has_offline_votes: bool = False
    has_bylaws: bool = False
    has_committees: bool = False
    replaced: set = field(default_factory=set)
    removed: dict = field(default_factory=dict)
    conventions: dict = field(default_factory=dict)

    @property
    def members(self):
        return [person for person in self.people if person.code]

    @property
    def open_elections(self):
        """The elections and the meeting's votes that are open."""
        return [election for election in self.elections if election.stage == "open"]

    @property
    def open_outside_meetings(self):
        return [election for election in self.open_elections if not election.meeting]

    @property
    def freezing_elections(self):
        """The open sealed elections with lasting codes. They freeze the roll."""
        return [
            election
            for election in self.open_elections
            if election.is_sealed and not election.has_electorate
        ]

    @property
    def occasions(self):
        """The elections and the meeting that people are invited to."""
        occasions = self.open_outside_meetings
        if self.meeting:
            occasions.append(self.meeting)
        return occasions

    def has_weights(self, groups):
        return any(member.weight > 1 for member in self.members if member.group in groups)

    def remove(self, person):
        """Remove a member. If they return, they are not checked in, and get no second ballot."""
        person.code = None
        if self.meeting:
            self.meeting.present.discard(person)
            self.meeting.end_proxies(person)
            self.replaced.add(self.meeting.codes.pop(person, None))
        for election in self.open_elections:
            if election.fixed and not election.has_electorate:
                election.fixed = {
                    member: (caster, weight)
                    for member, (caster, weight) in election.fixed.items()
                    if caster is not person
                }

    def annul(self, election):
        """Annul an election. An ordinary one without ballots is removed, and frees its name."""
        election.stage = "annulled"
        is_untouched = not election.ballots and not election.marks
        is_kept = election.is_sealed or election.is_decision
        if is_untouched and not is_kept:
            self.elections.remove(election)
            self.removed[election.name] = election
            self.mailed = {mail for mail in self.mailed if mail[0] != election.name}

    def replace_code(self, occasion, person):
        self.replaced.add(occasion.codes.pop(person, None))
        occasion.rekeyed += 1

    def replace_unused_codes(self, person):
        """Replace a person's code in each electorate in which they have not voted.

        A new lasting code or a corrected address does that. The desk then sends all their
        invitations again.
        """
        if not self.has_electorates:
            return
        for occasion in self.occasions:
            if occasion.rights(person) and occasion.allows_new_code(person):
                self.replace_code(occasion, person)
            self.mailed.discard((occasion.name, occasion.codes.get(person), person.email))

    def regroup(self, person, group, weight):
        person.group = group
        person.weight = weight
        if self.has_electorates and self.meeting and not self.meeting.rights(person):
            self.meeting.end_proxies(person)

    def allows_new_code(self, person):
        """A frozen roll takes only a few new codes, and none for somebody who has voted."""
        for election in self.freezing_elections:
            has_voted = person in election.ballots and person in election.rights(person)
            if has_voted or election.new_codes >= MAX_NEW_CODES:
                return False
        return True

    def codes_of(self, person):
        """Return how many codes a new one replaces: each proxy that they hold has its own."""
        proxies = self.meeting.proxies if self.meeting else {}
        return 1 + sum(holder is person for holder in proxies.values())

    def has_codes_left(self, *people):
        """Return whether a frozen roll still takes all codes that these people's new ones replace.

        If not, the manual has the officer enter their proxies again after the secret vote.
        """
        needed = sum(map(self.codes_of, people))
        return all(
            election.new_codes + needed <= MAX_NEW_CODES for election in self.freezing_elections
        )

    def allows_erasure(self, person):
        running = [election for election in self.elections if election.takes_marks]
        takes_part = any(
            election.rights(person) or person in election.ballots for election in running
        )
        is_needed = self.freezing_elections or (self.meeting and self.meeting.involves(person))
        return not takes_part and not (person.code and is_needed)

    def allows_deletion(self, election):
        finished = {"annulled", "final" if election.is_sealed else "published"}
        in_meeting = self.meeting is not None and election.meeting is self.meeting
        return election.stage in finished and not in_meeting and not election.awaits_review

    def pass_time(self, now):
        """End the voting, and the waiting for papers, whose time is over."""
        for election in self.elections:
            if election.stage == "open" and election.ends <= now:
                election.end_voting(election.ends)
            if (
                election.stage == "awaiting"
                and election.ends + timedelta(days=election.paper_days) <= now
            ):
                election.uncounted = dict(election.marks)
                election.finish_paper([])

    def restore(self, now, open_until=None):
        """Continue from a backup. Later ballots are lost, so running sealed elections are annulled.

        With `open_until`, the open plain elections outside meetings last at least until then.
        A plain election that has ended since the backup is held.
        """
        for election in self.elections:
            election.needs_making_up = election.takes_marks and not election.meeting
            if (
                open_until
                and election.needs_making_up
                and election.stage == "open"
                and not election.is_sealed
            ):
                election.ends = max(election.ends, open_until)
            if election.is_sealed and election.takes_marks:
                election.stage = "annulled"
            elif election.takes_marks and election.next_deadline <= now:
                election.stage = "held"
            election.is_restored = True
        if self.meeting:
            self.meeting.has_key = False
        self.pass_time(now)
