"""The registry of counting methods.

An entry declares everything that other code needs to know about a method: its kind of ballot, its
options, its counter, and the words for its result. Other code reads the entry and never tests a
method's name. The one exception is the booth, the static page for secret ballots, which has a table
of its own in `booth/formats/questions.js`; a test compares the two.

A released method never changes its results. A corrected rule is a new version, such as `irv/2`.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from typing import Literal

Kind = Literal["choosing", "ranking", "scoring"]
"""How a ballot is filled in."""

FRACTIONAL_UNIT = 100_000
"""The amount that stands for one vote under the Scottish rules, which have five decimals."""
MEEK_UNIT = 1_000_000_000
"""The amount that stands for one vote under Meek's rules, which have nine decimals."""

# The values of `CountingMethod.options` that several methods share.
_FOR_PEOPLE = frozenset({"elects_people", "none_of_the_above", "shuffle"})
_BY_CROSSES = _FOR_PEOPLE | {"majority", "runoff", "write_ins"}
_FOR_LISTS = frozenset({"list_sizes", "shuffle", "threshold"})


def _(text: str) -> str:
    """Mark a text for the translation catalogues."""
    return text


@dataclass(frozen=True, slots=True)
class RoundStep:
    """How to show the rounds that have one value of `Round.step`."""

    description: str
    """A phrase for what the round does. `{}` stands for the choice `Round.of`."""
    moves_votes: bool = False
    """The round transfers votes, so its figures can be compared with the previous round's."""
    heading: str = "votes"
    """The heading of the round's figures."""
    remainder: str = _("(not transferable)")
    """The label of `Round.lost`."""


@dataclass(frozen=True, slots=True, kw_only=True)
class CountingMethod:
    """One version of a counting method."""

    name: str
    version: int = 1
    kind: Kind
    counter: str
    """The module in `methods/` whose function `count` applies the rule."""
    since_version: int = 1
    """The first `Question.version` that has the method."""

    options: frozenset[str] = _FOR_PEOPLE
    """The fields of a question that this method has and some others lack."""
    yes_or_no: bool = False
    """Voters say yes, no or abstain: to a motion, or to each candidate."""
    lists: bool = False
    """The choices are party lists, which can win several seats each."""
    single_seat: bool = False
    """It cannot fill more than one seat."""
    max_is_seats: bool = False
    """A question's `max` defaults to its seats, not to the number of choices."""
    equal_ranks: bool = False
    """A voter may give several choices the same rank."""
    scale: int | Literal["top", "grades"] | None = None
    """For scoring: the highest score, or the option of the question that sets it."""
    cumulative: bool = False
    """For scoring: the scores are votes, of which a voter has a limited number to spread."""
    unit: int = 1
    """The amount that stands for one vote, in rounds and in the quota. A power of ten."""
    most_votes_win: bool = False
    """The largest `Result.counts` win, and each vote adds at most one to a choice's count."""

    title: str
    """The name on result pages."""
    summary: str
    """The line in the desk's menu of methods."""
    counts_label: str = _("votes")
    """The label of `Result.counts`."""
    round_names: tuple[str, str] = (_("Round {}"), _("round {}"))
    """A round's name at the start of a sentence and inside one."""
    round_steps: Mapping[str, RoundStep] = field(default_factory=dict[str, RoundStep])
    """Each `Round.step` that the counter writes."""
    tie_steps: Mapping[str, str] = field(default_factory=dict[str, str])
    """A phrase for what a tie was about, for each `Tie.step` other than "elect"."""
    tie_breaks: Mapping[str, str] = field(default_factory=dict[str, str])
    """A phrase for each `Tie.by` of the method's own. `{}` stands for `Tie.earlier`."""

    @property
    def rule(self) -> str:
        """The name with the version, as in `Question.rule`."""
        return f"{self.name}/{self.version}"

    @property
    def short_name(self) -> str:
        """The name as definitions and options have it: version 1 is left out."""
        return self.rule.removesuffix("/1")

    @property
    def is_motion(self) -> bool:
        """Whether the question is adopted or rejected, and nobody is elected."""
        return self.yes_or_no and self.kind == "choosing"

    @property
    def one_choice(self) -> bool:
        """Whether a ballot names one choice, however many seats there are."""
        return self.is_motion or self.lists

    @property
    def transfers_surplus(self) -> bool:
        """Whether it is a single transferable vote."""
        return "surplus" in self.round_steps


_TRANSFER_STEPS = {
    "first": RoundStep(_("first preferences")),
    "surplus": RoundStep(_("the surplus of {} is transferred"), moves_votes=True),
    "exclude": RoundStep(_("{} is excluded"), moves_votes=True),
}
_TRANSFER_TIES = {"exclude": _("who is excluded"), "surplus": _("whose surplus goes first")}
_EARLIER_ROUND = {"round": _("{}, the latest in which they differed")}
_RUNOFF_TIE = {"runoff": _("who is in the runoff")}

PLURALITY = CountingMethod(
    name="plurality",
    kind="choosing",
    counter="plurality",
    options=_BY_CROSSES,
    max_is_seats=True,
    most_votes_win=True,
    title=_("most votes win"),
    summary=_("Most votes win"),
    tie_steps=_RUNOFF_TIE,
)
"""The default method, and the only one of elections that have no definition."""

_STAR = CountingMethod(
    name="star",
    kind="scoring",
    counter="star",
    scale=5,
    title=_("STAR voting"),
    summary=_("Points, then a run-off (STAR)"),
    counts_label=_("points"),
    round_steps={
        "score": RoundStep(_("points"), heading="points"),
        "runoff": RoundStep(
            _("votes for the finalist scored higher"), remainder=_("(no preference)")
        ),
    },
    tie_steps=_RUNOFF_TIE,
    tie_breaks={
        "head-to-head": _("who is preferred among them"),
        "points": _("points"),
        "fives": _("who has more fives"),
    },
)

_ALL = (
    PLURALITY,
    CountingMethod(
        name="motion",
        kind="choosing",
        counter="yes_or_no",
        since_version=2,
        options=frozenset({"casting_vote", "heads_majority", "majority"}),
        yes_or_no=True,
        single_seat=True,
        title=_("motion"),
        summary=_("Motion: yes, no or abstain"),
    ),
    CountingMethod(
        name="yes-no-abstain",
        kind="scoring",
        counter="yes_or_no",
        since_version=2,
        options=frozenset({"elects_people", "majority", "max_yes", "shuffle"}),
        yes_or_no=True,
        scale="grades",
        title=_("yes, no or abstain for each candidate"),
        summary=_("Yes, no or abstain for each candidate"),
        counts_label=_("yes votes"),
        tie_breaks={"no-votes": _("who has fewer no votes")},
    ),
    CountingMethod(
        name="approval",
        kind="choosing",
        counter="plurality",
        options=_BY_CROSSES,
        most_votes_win=True,
        title=_("approval voting"),
        summary=_("Approval: name all that you find good"),
        counts_label=_("approvals"),
        tie_steps=_RUNOFF_TIE,
    ),
    CountingMethod(
        name="cumulative",
        kind="scoring",
        counter="plurality",
        since_version=4,
        options=_FOR_PEOPLE | {"max_per_candidate", "votes", "write_ins"},
        cumulative=True,
        title=_("cumulative voting"),
        summary=_("Several votes to spread (cumulative)"),
    ),
    CountingMethod(
        name="irv",
        kind="ranking",
        counter="irv",
        single_seat=True,
        title=_("instant runoff"),
        summary=_("Ranking for one seat (instant run-off)"),
        counts_label=_("first preferences"),
        round_steps={step: _TRANSFER_STEPS[step] for step in ("first", "exclude")},
        tie_steps=_TRANSFER_TIES,
        tie_breaks=_EARLIER_ROUND,
    ),
    CountingMethod(
        name="scottish-stv",
        kind="ranking",
        counter="scottish_stv",
        unit=FRACTIONAL_UNIT,
        title=_("single transferable vote, Scottish rules"),
        summary=_("Ranking for several seats (single transferable vote)"),
        counts_label=_("first preferences"),
        round_names=(_("Stage {}"), _("stage {}")),
        round_steps=_TRANSFER_STEPS,
        tie_steps=_TRANSFER_TIES,
        tie_breaks=_EARLIER_ROUND,
    ),
    CountingMethod(
        name="meek",
        kind="ranking",
        counter="meek",
        since_version=2,
        unit=MEEK_UNIT,
        title=_("single transferable vote, Meek's rules"),
        summary=_("Ranking for several seats (Meek STV)"),
        counts_label=_("first preferences"),
        round_steps={
            **_TRANSFER_STEPS,
            "surplus": RoundStep(_("the surpluses are transferred"), moves_votes=True),
            "fill": RoundStep(_("{} is excluded, and the others fill the seats")),
        },
        tie_steps=_TRANSFER_TIES,
    ),
    CountingMethod(
        name="schulze",
        kind="ranking",
        counter="schulze",
        options=_FOR_PEOPLE | {"default_option", "no_opinion", "option_quorum", "ratios"},
        equal_ranks=True,
        title=_("Schulze method"),
        summary=_("Ranking, each against each (Schulze)"),
    ),
    CountingMethod(
        name="score",
        kind="scoring",
        counter="plurality",
        scale="top",
        title=_("score voting"),
        summary=_("Points, the sum decides"),
        counts_label=_("points"),
    ),
    _STAR,
    replace(
        _STAR,
        version=2,
        since_version=2,
        summary=_("Points, then a run-off (STAR, Equal Vote's tie-breaks)"),
    ),
    CountingMethod(
        name="majority-judgment",
        kind="scoring",
        counter="majority_judgment",
        scale="grades",
        title=_("majority judgment"),
        summary=_("Grades, the middle one decides (majority judgment)"),
    ),
    CountingMethod(
        name="dhondt",
        kind="choosing",
        counter="highest_averages",
        since_version=2,
        options=_FOR_LISTS,
        lists=True,
        title=_("party lists, D'Hondt method"),
        summary=_("Seats for lists (D'Hondt)"),
    ),
    CountingMethod(
        name="sainte-lague",
        kind="choosing",
        counter="highest_averages",
        since_version=2,
        options=_FOR_LISTS,
        lists=True,
        title=_("party lists, Sainte-Laguë method"),
        summary=_("Seats for lists (Sainte-Laguë)"),
    ),
)

METHODS: Mapping[str, CountingMethod] = {method.rule: method for method in _ALL}
"""Every method by its name with the version, in the order of the desk's menu."""


def find_method(name: str) -> CountingMethod | None:
    """Return the method with this name, or None. A name without a version means version 1."""
    return METHODS.get(name if "/" in name else f"{name}/1")


def method_names(*, scale: str | None = None) -> str:
    """Return the names for a message, sorted: all, or those of the methods with this `scale`."""
    matching = (method for method in METHODS.values() if scale is None or method.scale == scale)
    return ", ".join(sorted(method.short_name for method in matching))
