"""The club, its kinds of vote, and the figures that its members' answers must give.

Like the lifecycle's model, this imports nothing of the product.
"""

from dataclasses import dataclass, field, replace
from datetime import timedelta

from lifecycle.model import MOTION, PAPER_DAYS, Election, Meeting, Person, personal_ballots

NORTH = "North"
SOUTH = "South"
DISTRICTS = NORTH, SOUTH
UNOPPOSED_QUESTION = "Who shall keep the books?"


def _member(name, number, group, weight, language=""):
    email = f"{name.split()[0].lower()}@club.test"
    return Person(name, name, email, str(number), group, weight, code=number, language=language)


ADA = _member("Ada Aalto", 101, NORTH, 50, "de")
BERT = _member("Bert Brook", 102, NORTH, 50)
CLEO = _member("Cleo Cruz", 103, NORTH, 21, "de")
DINA = _member("Dina Dahl", 104, NORTH, 21)
EMIL = _member("Emil Eck", 105, SOUTH, 50)
FINN = _member("Finn Frey", 106, SOUTH, 50)
GRETA = _member("Greta Gold", 107, SOUTH, 21)
HUGO = _member("Hugo Hahn", 108, SOUTH, 21)
IRIS = _member("Iris Ito", 109, NORTH, 21)

MEMBERS = ADA, BERT, CLEO, DINA, EMIL, FINN, GRETA, HUGO
"""The member list at the beginning."""
EARLY_VOTERS = ADA, EMIL
LATECOMER = IRIS
MISDIRECTED = CLEO
ON_PAPER = DINA
CROWD = tuple(_member(f"Voter{number} Vale", number, NORTH, 21) for number in range(200, 220))
"""With these further members, a vote has enough ballots to export them."""
CONFLICT = "They own the boatyard."
READER = ADA
"""She follows the result on the voting site, in German."""

# The index of each member's choice. Hugo never votes. The ties hold by heads and by weight, among
# all members and in the North.
_CLEAR = {ADA: 0, BERT: 0, CLEO: 0, DINA: 1, EMIL: 0, FINN: 0, GRETA: 1, IRIS: 0}
_TIE_OF_THREE = {ADA: 0, BERT: 1, CLEO: 0, DINA: 1, EMIL: 0, FINN: 1, GRETA: 2, IRIS: 2}
_SPLIT = {member: index % 2 for index, member in enumerate(CROWD)}
_CLEAR |= _SPLIT
_TIE_OF_THREE |= _SPLIT
_TIE_OF_TWO = _TIE_OF_THREE | {GRETA: 1, IRIS: 0}
_TIE_OF_TWO_IN_THE_NORTH = {ADA: 0, BERT: 1, CLEO: 0, DINA: 1} | _SPLIT


@dataclass(eq=False, repr=False, kw_only=True)
class Vote(Election):
    """An election, a set, a part of a set, a decision or a meeting's vote.

    Attributes:
        question: its only question. A set has none of its own.
        intentions: by member, the index of the choice that they will make.
        district_ballots: the parts of a set.
        label: what a part's name adds to the set's.
        voters: by member, the browser with the code of their last invitation.
        fingerprint: that of the invitations.
        copied: its copy for next year.
        left_out: the directors with a conflict, who are not among its voters.
        has_erased_voter: whether one of its voters has been erased since.
        unopposed: the lone candidate of a further question, which only its draft has.
        is_in_advance: whether it has opened with a meeting's notice; see `advance.py`.
    """

    question: str = ""
    intentions: dict = field(default_factory=dict)
    district_ballots: list = field(default_factory=list)
    label: str = ""
    voters: dict = field(default_factory=dict)
    fingerprint: str = ""
    copied: "Vote | None" = None
    left_out: tuple = ()
    has_erased_voter: bool = False
    unopposed: str = ""
    is_in_advance: bool = False

    @property
    def drafted(self):
        """Its parts, and then any question that is declared without a vote."""
        declared = replace(self, question=UNOPPOSED_QUESTION, choices=(self.unopposed,))
        return [*self.parts, declared] if self.unopposed else self.parts

    @property
    def parts(self):
        """What is counted by itself. A single election is its own only part."""
        return self.district_ballots or [self]

    @property
    def occasion(self):
        """What members are invited to."""
        return self.meeting or self

    @property
    def readers(self):
        """Those who get its result."""
        return [*self.fixed, *self.left_out]

    @property
    def milestone(self):
        """Changes whenever a link about this vote may lead to something else than before."""
        stage = {"closed": "open", "final": "published"}.get(self.stage, self.stage)
        return stage, self.is_deleted, self.has_erased_voter

    @property
    def figures(self):
        """The votes for each choice of one part."""
        votes = dict.fromkeys(self.choices, 0)
        for choice, weight in self.ballots.values():
            votes[choice] += self.counted_weight(weight)
        return votes

    @property
    def leaders(self):
        """The choices with the most votes."""
        most = max(self.figures.values())
        return tuple(choice for choice, votes in self.figures.items() if votes == most)

    def parts_of(self, member):
        return [part for part in self.parts if member in part.fixed]

    def entitle(self, member):
        """Give a member the ballots of their group."""
        for vote in {self, *self.parts}:
            if vote.is_named or member.group in vote.groups:
                vote.fixed[member] = member, member.weight

    def rename(self, name):
        self.name = name
        for part in self.district_ballots:
            part.name = f"{name} ({part.label})"

    def choice_of(self, member):
        return self.choices[self.intentions[member]]

    def copy(self, name, ends, members):
        """Return the same vote under another name, for today's members and without ballots."""
        if self.is_named:
            entitled = {member: (member, member.weight) for member in self.readers}
        else:
            entitled = personal_ballots(members, self.groups)
        parts = [
            part.copy(f"{name} ({part.label})", ends, members) for part in self.district_ballots
        ]
        return replace(
            self,
            id=name,
            name=name,
            ends=ends,
            fixed=entitled,
            district_ballots=parts,
            stage="draft",
            ballots={},
            marks={},
            remarks=[],
            voters={},
            fingerprint="",
            left_out=(),
            unopposed="",
            is_in_advance=False,
        )

    def next_round(self, name, ends, members, *, is_tied=False):
        """Return the run-off of one tied part."""
        runoff = self.copy(name, ends, members)
        runoff.choices = self.leaders
        runoff.label = ""
        runoff.intentions = _CLEAR
        if is_tied:
            runoff.intentions = _TIE_OF_TWO_IN_THE_NORTH if self.label else _TIE_OF_TWO
        return runoff


def election(now, members, kind, *, weighted, name="Élection du bureau"):
    """Return an election that will end in a tie."""
    return Vote(
        id=name,
        name=name,
        kind=kind,
        question="Who shall chair the club?",
        choices=("Oak", "Elm", "Fir"),
        intentions=_TIE_OF_THREE,
        groups=DISTRICTS,
        fixed=personal_ballots(members, DISTRICTS),
        weighted=weighted,
        counts_every_ballot=False,
        ends=(now + timedelta(days=7)).replace(second=0, microsecond=0),
        stage="draft",
        has_electorate=True,
        officers_see_voters=kind != "trustees",
        paper_days=PAPER_DAYS,
    )


def election_set(now, members, kind, *, weighted):
    """Return a set, of whose three parts only the North's will end in a tie."""
    whole = election(now, members, kind, weighted=weighted, name="Congrès régional")

    def part(label, groups, question, choices, intentions):
        ballot = replace(whole, label=label, groups=groups, question=question)
        ballot.choices = choices
        ballot.intentions = intentions
        return ballot.copy(f"{whole.name} ({label})", whole.ends, members)

    whole.district_ballots = [
        part("common questions", DISTRICTS, whole.question, ("Oak", "Elm"), _CLEAR),
        part(NORTH, (NORTH,), "Who speaks for the North?", ("Ash", "Bay", "Yew"), _TIE_OF_THREE),
        part(SOUTH, (SOUTH,), "Who speaks for the South?", ("Lime", "Pine"), _CLEAR),
    ]
    return whole


def decision(now, members):
    """Return a motion that the board will adopt by e-mail."""
    directors = [member for member in members if member.group == NORTH or member is HUGO]
    return replace(
        election(now, members, "plain", weighted=False, name="boat"),
        question="We buy the boat Ondine.",
        choices=MOTION,
        intentions=_CLEAR,
        fixed=personal_ballots(directors, DISTRICTS),
        is_named=True,
        is_roll_call=True,
        closes_when_all_voted=True,
        paper_days=0,
    )


def decision_with_conflict(now, members):
    """Return a decision of five directors, from which two more are left out."""
    return replace(decision(now, members), left_out=(FINN, GRETA))


def meetings_vote(now, members, kind, *, weighted):
    """Return a meeting's election, which will end in a tie."""
    vote = election(now, members, kind, weighted=weighted)
    return in_meeting(vote, "assembly")


def in_meeting(vote, name):
    """Make a vote the first on the agenda of a new meeting, and return it."""
    vote.meeting = Meeting(name, DISTRICTS, vote.weighted)
    vote.meeting.takes_paper = True
    vote.name = f"{name}-1"
    vote.id = vote.name
    return vote
