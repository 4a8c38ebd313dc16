"""Validly signed records with write-ins, and with honest and forged reviews of them.

The second reader makes each review's results, also for a review that breaks a rule. So only the
check of that rule can refuse it. See `insiders` for steps and deviations.
"""

from collections.abc import Callable
from typing import Any

from quorate_counting.answers import SPOILT
from quorate_proto.signing.encoding import to_base64
from quorate_record.meetings import card_name
from support.forgery.forging import record
from support.sealed.bylaws import ask, ballots
from support.sealed.electorates import each_of
from support.sealed.insiders import ANNULS, HOUR, Deviation, Forgery, forge, sets, signs, unsigned
from support.sealed.memory_cluster import ENDS
from support.sealed.paper import HALS_CARD, LATE, NOT_DONE, Condominium, WithPaper, marks
from support.second_reader.ending import Record, files_of

ASTRAL = "\U00020bb7田"
FULL_WIDTH = "\uff3aoe"
"""By code point it comes before `ASTRAL`, and in UTF-16 after it."""
QUESTIONS = (
    ask("chair", "plurality", choices=["Ann"], write_ins=True),
    ask("board", "plurality", seats=2, write_ins=True),
    ask("auditor", "approval", write_ins=True, majority={"more_than": "1/2"}),
    ask("clerk", "plurality", write_ins=True),
)
VOTES: dict[str, Any] = {
    "bob": ([0], [0, "ann"], [0], [0]),
    "cyd": ([0], [1, "Dee"], [0, 1], [0]),
    "dan": (["zoe park"], [FULL_WIDTH, ASTRAL], [0, "Yan"], [1]),
    "eve": (['<b>"Mickey"</b>'], [3, "Yan"], ["Xi"], [1]),
    "flo": (["Zoe Park"], [0, 1], [0], [0]),
    "gil": (["Z. Park"], ["Yan", "Yan Li"], [0], []),
    "hal": ([0], [0, "Ben B."], [0], [2]),
    "ivy": (["Zoe Park"], [2], [1], [0]),
}
"""Flo, Gil and Hal have the weight 3. Dee withdraws from the board. Nobody writes in a clerk."""
REVIEW = {
    "chair": dict.fromkeys(("Z. Park", "Zoe Park", "zoe park"), "Zoe Park"),
    "board": {"Ben B.": "Ben", "ann": "Ann", FULL_WIDTH: "Zoe", ASTRAL: ASTRAL}
    | dict.fromkeys(("Yan", "Yan Li"), "Yan Li"),
    "auditor": {},
}
"""Zoe Park wins under three spellings. Bob names Ann twice, and Gil names Yan Li twice."""
TIED_REVIEW = REVIEW | {"board": dict.fromkeys(("Yan", "Yan Li"), "Yan Li") | {ASTRAL: ASTRAL}}
"""Without Hal's write-in, Ben ties with Yan Li for the second seat."""
PADDED = 768
NEWER_QUESTIONS = (
    ask("board", "cumulative", seats=3, max_per_candidate=2, write_ins=True),
    ask("treasurer", "plurality", choices=[], write_ins=True),
    ask("auditors", "cumulative", choices=[], seats=2, write_ins=True),
    ask("clerk", "plurality", choices=[], write_ins=True),
)
"""Each of them needs version 6."""
NEWER_VOTES: dict[str, Any] = {
    "bob": ([2, 0, 0, 0, ["ann", 1]], ["Xi"], [["Wu", 2]], []),
    "cyd": ([0, 1, 0, 2], [], [["Vi", 1], ["Wu", 1]], ["Mickey"]),
    "dan": ([0, 0, 0, 0, ["Z. Park", 1], ["Zoe Park", 2]], ["Yan"], [["Vi", 2]], []),
    "eve": ([0, 0, 0, 0, ["Mickey", 2]], ["yan"], [], []),
    "flo": ([1, 0, 0, 0, ["Zoe Park", 2]], ["Xi"], [["Uma", 2]], []),
    "gil": ([0, 2, 1, 0], ["Yan"], [["Vi", 1]], []),
    "hal": ([0, 0, 1, 0, ["ben", 1]], [], [["Wu", 1]], []),
    "ivy": ([0, 0, 0, 1, ["Zoe Park", 1]], [], [], []),
}
NEWER_REVIEW = {
    "board": {"Z. Park": "Zoe Park", "Zoe Park": "Zoe Park", "ann": "Ann", "ben": "Ben"},
    "treasurer": {"Xi": "Xi", "Yan": "Yan", "yan": "Yan"},
    "auditors": {"Uma": "Uma", "Vi": "Vi", "Wu": "Wu"},
    "clerk": {},
}
"""Bob and Dan exceed the limit for one person. The lot picks the auditors, and no clerk is left."""
REVIEWED_US = ENDS + HOUR // 2


class WithWriteIns(WithPaper):
    """An election with weights, in which Ada does not vote."""

    def ballot_of(self, name: str, *answers: object) -> Any:
        return super().ballot_of(name, *(answers or VOTES[name]))


class WithNewerWriteIns(WithPaper):
    """The same voters, with the questions of version 6."""

    def ballot_of(self, name: str, *answers: object) -> Any:
        return super().ballot_of(name, *(answers or NEWER_VOTES[name]))


class WriteInMeeting(Condominium):
    """A meeting's vote on the chair."""

    def settings(self) -> dict[str, Any]:
        return super().settings() | {"questions": QUESTIONS[:1]}


def review_of(election: WithPaper, accepted: dict[str, dict[str, str]]) -> list[Any]:
    """Return the `questions` of a review, given the names of the spellings by question id."""
    reader = Record(files_of(record(election.files(), election)))
    reader.check()
    questions = []
    for question_id, names in accepted.items():
        pairs = [list(pair) for pair in sorted(names.items())]
        result = reader.recount(question_id, pairs)
        questions.append({"accepted": pairs, "question": question_id, "result": result})
    return questions


def reviews(
    accepted: dict[str, dict[str, str]] = REVIEW,
    alter: Callable[[list[Any]], object] = lambda _: None,
    *,
    before: Deviation = lambda _: None,
    at_us: int = ENDS,
) -> Deviation:
    """Sign a review. `alter` may change its `questions`, and `before` log another row first."""

    def deviate(election: WithPaper) -> None:
        questions = review_of(election, accepted)
        alter(questions)
        before(election)
        signs("write-ins", at_us, questions=questions)(election)

    return deviate


def reviews_twice(election: WithPaper) -> None:
    reviews(before=reviews(TIED_REVIEW))(election)


def nodes_review(election: WithPaper) -> None:
    unsigned("write-ins", questions=review_of(election, REVIEW))(election)


def confirms(election: WithPaper) -> None:
    signs("confirm", election.confirms_us, hash=to_base64(election.counted.hash))(election)


def accepts_for_board(spelling: str, name: str) -> Deviation:
    return reviews(REVIEW | {"board": REVIEW["board"] | {spelling: name}})


def changes_result(**fields: object) -> Deviation:
    return reviews(alter=lambda questions: questions[0]["result"].update(fields))


def steers_the_lot(questions: list[Any]) -> None:
    result = questions[1]["result"]
    [tie] = result["ties"]
    tie["chosen"] = [choice for choice in tie["among"] if choice not in tie["chosen"]]
    result["elected"][-1:] = tie["chosen"]


def sorts_by_utf_16(questions: list[Any]) -> None:
    questions[1]["accepted"].sort(key=lambda pair: pair[0].encode("utf-16-be"))


def on_paper(name: str, *chair: object, board: Any = ()) -> Deviation:
    return marks(name, list(chair), list(board), [], [])


WRITTEN = {"by": WithWriteIns, "questions": QUESTIONS, "padded": PADDED}
PUBLISHED = WRITTEN | {"until": "publish"}
DEE = signs("withdraw-candidate", question="board", withdrawn="Dee")
BY_POST = each_of(DEE, marks("ada", ["Zoe Park"], SPOILT, [], [0]), marks("ivy", at_us=LATE))
IN_THE_HALL = each_of(
    ballots({name: VOTES[name][:1] for name in ("bob", "cyd", "dan", "flo")}),
    lambda election: election.board_rows.append(election.ballot_of(card_name(99), ["Zoe"])),
    marks(HALS_CARD, ["Z. Park"]),
)
INVALID_NAMES = each_of(
    on_paper("ada", '"' + "z" * 99),  # one byte too long
    on_paper("bob", "Zoe "),
    on_paper("cyd", "Zoe\u202e"),
    on_paper("dan", ""),
    on_paper("eve", 0, "Zoe"),  # more than `max`
    on_paper("flo", board=["Zoe", 0]),
    on_paper("hal", board=["Zoe", "Zoe"]),
    on_paper("ivy", board=[ASTRAL, FULL_WIDTH]),
)
STRICT = WRITTEN | {"strict_review": True}
NEWER = {"by": WithNewerWriteIns, "questions": NEWER_QUESTIONS, "padded": 832}
COMPLAINTS_US = 60_000_000


def confirms_after_review(delay_us: int) -> Deviation:
    """Review long after the outcome, and confirm `delay_us` after the review."""
    return each_of(reviews(at_us=REVIEWED_US), sets(confirms_us=REVIEWED_US + delay_us))


def spreads(name: str, *board: object) -> Deviation:
    return marks(name, list(board), [], [], [])


INVALID_VOTES = each_of(
    spreads("ada", 0, 0, 0, 0, "Zoe"),
    spreads("bob", 0, 0, 0, 0, ["Zoe", 0]),
    spreads("cyd", 0, 0, 0, 0, ["Zoe", 3]),  # more than `max_per_candidate`
    spreads("dan", 2, 0, 0, 0, ["Zoe", 2]),  # more than `votes`
    spreads("eve", 0, 0, 0, ["Zoe", 1]),
    spreads("flo", 0, 0, 0, 0, ["Zoe", 1], ["Yan", 1]),
    spreads("hal", 0, 0, 0, 0, ["Zoe", 1, 1]),
    marks("ivy", [], [["Zoe", 1]], [], []),  # votes where a voter chooses
)
HONEST: dict[str, tuple[dict[str | int, Deviation], dict[str, Any]]] = {
    "a write-in wins": ({"announcement": DEE, "publish": reviews()}, WRITTEN),
    "a new name ties": ({"announcement": DEE, "publish": reviews(TIED_REVIEW)}, WRITTEN),
    "write-ins await their review": ({"announcement": DEE}, PUBLISHED),
    "write-ins are never reviewed": ({"announcement": DEE}, WRITTEN),
    "a write-in beside an uncounted paper": (
        {"announcement": each_of(BY_POST, NOT_DONE), "publish": reviews(TIED_REVIEW)},
        WRITTEN,
    ),
    "a write-in wins in the hall": (
        {
            "announcement": IN_THE_HALL,
            "publish": reviews({"chair": {"Z. Park": "Zoe Park", "Zoe Park": "Zoe Park"}}),
        },
        {"by": WriteInMeeting, "padded": 192},
    ),
    "the longest name": ({"announcement": on_paper("ada", '"' + "ü" * 49)}, PUBLISHED),
    "invalid written names": ({"announcement": INVALID_NAMES}, WRITTEN),
    "version 5 is confirmed right after its review": (
        {"announcement": DEE, "publish": confirms_after_review(0)},
        WRITTEN,
    ),
    "version 6 waits for complaints about its review": (
        {"announcement": DEE, "publish": confirms_after_review(COMPLAINTS_US)},
        STRICT,
    ),
    "written names get cumulative votes": (
        {"announcement": DEE, "publish": reviews(NEWER_REVIEW)},
        NEWER,
    ),
    "cumulative write-ins await their review": (
        {"announcement": DEE},
        NEWER | {"until": "publish"},
    ),
    "invalid votes for written names": ({"announcement": INVALID_VOTES}, NEWER),
}
"""The arguments of `forge` for records that keep the rules."""


def misplaced(finding: str, after: dict[str | int, Deviation], until: str = "publish") -> Forgery:
    return Forgery(
        finding, "action-wrong", {"announcement": DEE} | after, WRITTEN | {"until": until}
    )


def invalid(finding: str, review: Deviation) -> Forgery:
    return Forgery(finding, "write-ins-wrong", {"announcement": DEE, "publish": review}, WRITTEN)


WRONG = {
    "nodes review write-ins": misplaced("must be signed", {"publish": nodes_review}),
    "a review before the outcome": misplaced("before the outcome", {"count": reviews()}),
    "a second review": misplaced("a second time", {"publish": reviews_twice}),
    "a review after the annulment": misplaced("or annulled", {"publish": reviews(before=ANNULS)}),
    "a review after the confirmation": misplaced(
        "was confirmed", {"publish": reviews(before=confirms)}
    ),
    "a review of no question": misplaced("0 entries", {"publish": reviews({})}),
    "a review leaves a question out": invalid("review", reviews(alter=list.pop)),
    "a review has its questions in another order": invalid("review", reviews(alter=list.reverse)),
    "spellings in the order of UTF-16": invalid("review", reviews(alter=sorts_by_utf_16)),
    "a spelling that nobody wrote": invalid("no ballot", accepts_for_board("Benn", "Ben")),
    "a new name looks like a listed one": invalid("only in case", accepts_for_board("ann", "ANN")),
    "two new names look alike": invalid("only in case", accepts_for_board("Yan", "yan-li")),
    "a new name is no valid name": invalid("invalid review", accepts_for_board("Yan", "Yan\n")),
    "a withdrawn candidate gets a write-in": invalid("withdrawn", accepts_for_board("Yan", "Dee")),
    "a withdrawn candidate returns as another": invalid(
        "withdrawn", accepts_for_board("Dee", "Dee Jones")
    ),
    "a review invents votes": invalid("counted wrongly", changes_result(counts=[9, 8])),
    "a review hides void votes": invalid("counted wrongly", changes_result(void=0)),
    "a review steers the lot": invalid("counted wrongly", reviews(TIED_REVIEW, steers_the_lot)),
    "version 6 is confirmed too soon after its review": Forgery(
        "complaints may still come",
        "action-wrong",
        {"announcement": DEE, "publish": confirms_after_review(COMPLAINTS_US - 1)},
        STRICT,
    ),
    "version 6 gives a listed name to somebody else": Forgery(
        "own name for somebody else",
        "action-wrong",
        {"announcement": DEE, "publish": accepts_for_board("ann", "Ben")},
        STRICT | {"until": "publish"},
    ),
}
"""Records that each break one rule."""


def honest_record(name: str) -> bytes:
    after, options = HONEST[name]
    return forge(after, **options)
