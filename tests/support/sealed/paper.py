"""Validly signed records with paper ballots, guests, shares and double majorities.

`HONEST` lists records that keep the rules, and `WRONG` records that each break one. A mark is an
officer's action that says that a voter votes on paper. See `insiders` for steps and deviations.
"""

from dataclasses import replace
from typing import Any

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_counting import Question
from quorate_counting.answers import SPOILT
from quorate_proto.signing.electorate import GUEST
from quorate_proto.signing.encoding import to_base64
from quorate_proto.signing.roll import Change, Reissue, Remove
from quorate_record.meetings import PAPER_S, card_name
from support.sealed.electorates import (
    OWN,
    InMeeting,
    WithElectorate,
    admits,
    appends,
    changes_terms,
    each_of,
    plans,
    rekeys,
)
from support.sealed.insiders import (
    ANNULS,
    Deviation,
    Forgery,
    counts,
    forge,
    misses_ballot,
    sets,
    signs,
    unsigned,
)
from support.sealed.memory_cluster import ENDS, OPENS
from support.sealed.people import public, signing_key
from support.state.state_commands import HOUR, SECOND

LATE = ENDS + SECOND
DONE = ENDS + HOUR
DEADLINE = ENDS + PAPER_S * SECOND
GUEST_NUMBER = 77
HALS_CARD = card_name(98)
ROOF = Question.from_json(
    {
        "id": "roof",
        "text": "Renew the roof?",
        "method": "motion",
        "casting_vote": True,
        "majority": {"more_than": "1/2", "by": "both"},
    }
)
LIFT = Question.from_json(
    {
        "id": "lift",
        "text": "Build a lift?",
        "method": "motion",
        "majority": {"more_than": "1/2", "of": "entitled"},
        "heads_majority": {"at_least": "2/3", "of": "yes+no+invalid"},
    }
)


def mark_key(name: str) -> Ed25519PrivateKey:
    return signing_key("mark", name)


class WithPaper(WithElectorate):
    """The step "papers" comes after the marks, and signs `paper-done` unless `done` is None."""

    steps = (*WithElectorate.steps[:4], "papers", *WithElectorate.steps[4:])

    def prepare(self) -> None:
        super().prepare()
        self.marked: list[str] = []
        self.done: dict[str, int] | None = {}
        self.done_us = DONE
        self.closes_us = DONE

    def settings(self) -> dict[str, Any]:
        return super().settings() | {"paper_s": PAPER_S, "close_by_hand": True}

    def ballot_key(self, name: str) -> Ed25519PrivateKey:
        return mark_key(name) if name in self.marked else super().ballot_key(name)

    def _papers(self) -> None:
        marked = {self.numbers[name] for name in self.marked}
        papers = sum(row.number in marked for row in self.board_rows)
        if self.done is not None:
            numbers = {"marks": len(self.marked), "papers": papers} | self.done
            signs("paper-done", self.done_us, **numbers)(self)


class Condominium(WithPaper, InMeeting):
    """A meeting with shares in which a guest holds Hal's proxy, and Ada holds Ivy's."""

    def _draft(self) -> None:
        super()._draft()
        self.batches.append([self.newcomer("guest", GUEST_NUMBER, kind=GUEST)])
        self.terms[-1] |= {"max_proxies": 1, "paper": True, "weight_unit": "0.01"}
        self.holders = {98: GUEST_NUMBER, 99: 1}

    def settings(self) -> dict[str, Any]:
        settings = super().settings()
        entitled = settings["meeting"].entitled
        proxies = tuple(
            proxy._replace(holder=self.holders[proxy.card]) for proxy in entitled.proxies
        )
        entitled = replace(entitled, proxies=proxies, guests=(GUEST_NUMBER,))
        meeting = replace(settings["meeting"], entitled=entitled)
        return settings | {"meeting": meeting, "questions": (ROOF, LIFT), "weight_unit": "0.01"}

    def ballot_of(self, name: str, *answers: object) -> Any:
        """The three large owners say yes to both. Of the small ones, only Bob wants the lift."""
        is_large = self.voters[name] > 1
        roof = 0 if is_large else 1
        lift = 0 if is_large or name == "bob" else 1
        return super().ballot_of(name, *(answers or ([roof], [lift])))


def marks(name: str, *paper: object, at_us: int = OPENS, key: Any = None) -> Deviation:
    """Mark a voter, whose only ballot is then this paper. `key` is a function of the election."""

    def deviate(election: WithPaper) -> None:
        election.marked.append(name)
        written = to_base64(key(election) if key else public(mark_key(name)))
        signs("paper", at_us, key=written, number=election.numbers[name])(election)
        election.board_rows = [
            row for row in election.board_rows if row.number != election.numbers[name]
        ]
        if paper:
            election.board_rows.append(election.ballot_of(name, *paper))

    return deviate


def marks_number(number: int, at_us: int = OPENS) -> Deviation:
    return signs("paper", at_us, key=to_base64(public(mark_key(str(number)))), number=number)


def casts(name: str, *answers: object) -> Deviation:
    return lambda election: election.board_rows.append(election.ballot_of(name, *answers))


def unmarked(deviate: Deviation) -> Deviation:
    """Let voters use their own keys for one deviation."""

    def with_own_keys(election: WithPaper) -> None:
        marked = election.marked
        election.marked = []
        deviate(election)
        election.marked = marked

    return with_own_keys


def ties_roof(election: WithPaper) -> None:
    """Tie the first motion by shares and by heads, without Ada."""
    roof = {"bob": 0, "cyd": 1, "dan": 0, card_name(99): 1, "flo": 0, "gil": 1, HALS_CARD: 2}
    election.board_rows = [election.ballot_of(name, [choice], [1]) for name, choice in roof.items()]


def forgets_spoilt(election: WithPaper) -> dict[str, Any]:
    roof, lift = election.counted.questions
    return {"questions": (roof, lift | {"heads": lift["heads"] | {"void": 0}})}


PAPER = {"by": WithPaper}
CONDO = {"by": Condominium}
VOTE = [0], [0], [1]
NOT_DONE = sets(done=None, closes_us=DEADLINE)
BY_POST = each_of(
    marks("ada", *VOTE), marks("bob", [2], SPOILT, [0], at_us=LATE), marks("flo", at_us=LATE)
)
IN_THE_HALL = each_of(marks(HALS_CARD, [0], SPOILT), marks("ada", [1], [0], at_us=LATE))
HONEST: dict[str, tuple[dict[str | int, Deviation], dict[str, Any]]] = {
    "paper by post": ({"announcement": BY_POST}, PAPER),
    "marks before the board": (
        {"announcement": marks_number(50)},
        PAPER | {"until": "announcement"},
    ),
    "disputed marks": (
        {
            "announcement": each_of(
                BY_POST, *(signs("disputed", number=number) for number in (1, 6))
            )
        },
        PAPER,
    ),
    "no marks": ({}, PAPER),
    "the deadline for paper passes": ({"announcement": each_of(BY_POST, NOT_DONE)}, PAPER),
    "a latecomer and a rekeyed member on paper": (
        {
            "announcement": each_of(
                admits(3),
                marks("late0", *VOTE),
                marks("bob", *VOTE),
                unmarked(rekeys("bob", votes=False)),
            )
        },
        PAPER,
    ),
    "paper after an early close": (
        {
            "announcement": each_of(
                signs("close-early"), marks("ada", *VOTE), sets(done_us=OPENS, closes_us=OPENS)
            )
        },
        PAPER,
    ),
    "a receipt of a mark's key": (
        {"announcement": marks("ada"), "board": misses_ballot},
        PAPER | {"until": "board"},
    ),
    "a receipt of a marked member": (
        {"announcement": marks("ada", *VOTE), "board": unmarked(misses_ballot)},
        PAPER | {"until": "board"},
    ),
    "a spoilt answer without paper is invalid": ({"setup": casts("ada", [0], SPOILT, [0])}, OWN),
    "false is no spoilt answer": ({"announcement": marks("ada", [0], False, [0])}, PAPER),
    "paper in the hall": ({"announcement": IN_THE_HALL}, CONDO),
    "a casting vote beside an uncounted paper": (
        {
            "announcement": each_of(marks("ada"), ties_roof, NOT_DONE),
            "publish": signs("casting-vote", DEADLINE, question="roof", vote="yes"),
        },
        CONDO,
    ),
    "a meeting's vote without marks": ({"announcement": sets(done=None, closes_us=ENDS)}, CONDO),
    "a guest returns with new keys": (
        {
            "draft": each_of(plans(Remove(GUEST_NUMBER)), plans(Change(GUEST_NUMBER, GUEST, 1))),
            "announcement": each_of(rekeys("guest", votes=False), marks("ada")),
        },
        CONDO,
    ),
}
"""The arguments of `forge` for records that keep the rules."""
WRONG = {
    "a mark without paper": Forgery(
        "allows no paper", "action-wrong", {"announcement": marks_number(1)}, OWN
    ),
    "nodes mark a voter": Forgery(
        "must be signed",
        "action-wrong",
        {"announcement": unsigned("paper", key=to_base64(public(mark_key("ada"))), number=1)},
        PAPER,
    ),
    "a mark before the opening": Forgery(
        "before voting has begun",
        "action-wrong",
        {"announcement": marks("ada", at_us=OPENS - 1)},
        PAPER,
    ),
    "a mark at the deadline": Forgery(
        "time for paper has ended",
        "action-wrong",
        {"announcement": each_of(marks("ada", at_us=DEADLINE), NOT_DONE)},
        PAPER,
    ),
    "a mark after paper-done": Forgery(
        "time for paper has ended", "action-wrong", {"papers": marks("ada")}, PAPER
    ),
    "a mark after the board": Forgery(
        "time for paper has ended",
        "action-wrong",
        {"announcement": NOT_DONE, "board": marks_number(2)},
        PAPER | {"until": "board"},
    ),
    "a mark after the annulment": Forgery(
        "time for paper has ended",
        "action-wrong",
        {"announcement": each_of(ANNULS, marks("ada"))},
        PAPER | {"until": "announcement"},
    ),
    "a dispute before its mark": Forgery(
        "has no ballot",
        "action-wrong",
        {"announcement": each_of(signs("disputed", number=1), marks("ada"))},
        PAPER,
    ),
    "a second mark": Forgery(
        "a second time",
        "action-wrong",
        {"announcement": each_of(marks("ada"), marks_number(1))},
        PAPER,
    ),
    "two marks with one key": Forgery(
        "key of another mark",
        "action-wrong",
        {
            "announcement": each_of(
                marks("ada"), marks("bob", key=lambda _: public(mark_key("ada")))
            )
        },
        PAPER,
    ),
    "a mark with a weak key": Forgery(
        "anybody can sign",
        "action-wrong",
        {"announcement": marks("ada", key=lambda _: bytes(32))},
        PAPER,
    ),
    "a mark with a login key": Forgery(
        "key of the electorate",
        "paper-wrong",
        {"announcement": marks("ada", key=lambda election: public(election.login_key("bob")))},
        PAPER,
    ),
    "a member gets a mark's key": Forgery(
        "key of the electorate",
        "paper-wrong",
        {
            "announcement": each_of(
                marks("ada"),
                appends(Reissue(1, 2, public(signing_key("login")), public(mark_key("ada")))),
            )
        },
        PAPER,
    ),
    "a mark of nobody": Forgery(
        "may not vote here",
        "paper-wrong",
        {"announcement": each_of(marks_number(50), NOT_DONE)},
        PAPER,
    ),
    "a mark of own keys": Forgery(
        "keys of their own", "paper-wrong", {"announcement": marks("gil", *VOTE)}, PAPER
    ),
    "a marked member votes online": Forgery(
        "not that of the paper mark",
        "ballot-invalid",
        {"announcement": each_of(marks("ada"), unmarked(casts("ada")))},
        PAPER,
    ),
    "a paper and an online ballot": Forgery(
        "ascending order",
        "ballot-invalid",
        {"announcement": each_of(marks("ada", *VOTE), unmarked(casts("ada")))},
        PAPER,
    ),
    "a paper without a mark": Forgery(
        "not the current key",
        "ballot-invalid",
        {"announcement": each_of(sets(marked=["ada"]), casts("ada"), NOT_DONE)},
        PAPER,
    ),
    "a paper is lost": Forgery(
        "missing from the board",
        "ballots-lost",
        {"announcement": marks("ada"), "board": misses_ballot},
        PAPER,
    ),
    "paper-done hides a mark": Forgery(
        "after 3 marks",
        "action-wrong",
        {"announcement": each_of(BY_POST, sets(done={"marks": 2}))},
        PAPER,
    ),
    "a paper after paper-done": Forgery(
        "the board has 3", "paper-wrong", {"announcement": BY_POST, "papers": casts("flo")}, PAPER
    ),
    "paper-done states a paper too many": Forgery(
        "the board has 2",
        "paper-wrong",
        {"announcement": each_of(BY_POST, sets(done={"papers": 3}))},
        PAPER,
    ),
    "paper-done during online voting": Forgery(
        "before online voting has ended",
        "action-wrong",
        {"announcement": sets(done_us=ENDS - 1)},
        PAPER,
    ),
    "a second paper-done": Forgery(
        "time for paper has ended",
        "action-wrong",
        {"papers": signs("paper-done", DONE, marks=0, papers=0)},
        PAPER,
    ),
    "an extension after paper-done": Forgery(
        "after it has passed", "action-wrong", {"papers": signs("extend", ends=DONE)}, PAPER
    ),
    "a close while papers may come": Forgery(
        "may still come",
        "action-wrong",
        {"announcement": sets(done=None, closes_us=DEADLINE - 1)},
        PAPER,
    ),
    "an extension moves the deadline": Forgery(
        "may still come",
        "action-wrong",
        {"announcement": each_of(signs("extend", ends=LATE), NOT_DONE)},
        PAPER,
    ),
    "a meeting's vote closes despite a mark": Forgery(
        "may still come",
        "action-wrong",
        {"announcement": each_of(marks("ada"), sets(done=None))},
        CONDO,
    ),
    "a meeting's first mark is late": Forgery(
        "time for paper has ended",
        "action-wrong",
        {"announcement": each_of(signs("close-early", OPENS + 1), marks("ada"))},
        CONDO,
    ),
    "a mark of a represented member": Forgery(
        "may not vote here", "paper-wrong", {"announcement": marks("hal")}, CONDO
    ),
    "a mark of a guest": Forgery(
        "may not vote here", "paper-wrong", {"announcement": marks("guest")}, CONDO
    ),
    "a guest votes": Forgery(
        "not in the entitled set",
        "ballot-invalid",
        {"announcement": casts("guest")},
        CONDO | {"until": "board"},
    ),
    "a guest outside a meeting": Forgery(
        "unknown kind", "roll-wrong", {"announcement": admits(1, kind=GUEST)}, OWN
    ),
    "a struck guest holds a proxy": Forgery(
        "is not a guest",
        "entitled-wrong",
        {"draft": plans(Remove(GUEST_NUMBER)), "announcement": marks("ada")},
        CONDO,
    ),
    "a guest holds too many proxies": Forgery(
        "holds 2 proxies",
        "entitled-wrong",
        {
            "draft": sets(holders=dict.fromkeys((98, 99), GUEST_NUMBER)),
            "announcement": marks("ada"),
        },
        CONDO,
    ),
    **{
        f"terms with other {name}": Forgery(
            f"field {name}",
            "entitled-wrong",
            {"draft": changes_terms(**{name: value}), "announcement": marks("ada")},
            CONDO,
        )
        for name, value in {"paper": False, "weight_unit": "0.1"}.items()
    },
    "a vote without the paper of its terms": Forgery(
        "field paper", "entitled-wrong", {"draft": changes_terms(paper=True)}, {"by": InMeeting}
    ),
    "a spoilt answer is left out of the heads": Forgery(
        "questions",
        "count-wrong",
        {"announcement": IN_THE_HALL, "count": counts(forgets_spoilt)},
        CONDO,
    ),
}


def honest_record(name: str) -> bytes:
    after, options = HONEST[name]
    return forge(after, **options)


def at_the_board() -> tuple[WithPaper, bytes]:
    """Return the postal election before the first trustee opens, and its record."""
    captured: list[WithPaper] = []
    after = {"announcement": BY_POST, "board": captured.append}
    record = forge(after, "board", WithPaper, wait_board_s=0, wait_last_s=0)
    return captured[0], record
