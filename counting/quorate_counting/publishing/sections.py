"""The data that the templates show: the turnout, and a section for each question.

The voting site, the desk, the exported page and the certificate all draw these with the macros of
`templates/result_macros.html`, which hold no words of their own.
"""

from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, replace

from quorate_counting.answer_words import misplaced
from quorate_counting.display import isolated
from quorate_counting.publishing.charts import Chart, round_charts, totals_chart
from quorate_counting.publishing.corrections import describe_corrections, describe_dispute
from quorate_counting.publishing.figures import describe_figures
from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.rule_wording import describe_rules
from quorate_counting.publishing.sentences import (
    CountWording,
    Translate,
    capitalized,
    display_names,
    method,
    untranslated,
)
from quorate_counting.publishing.tables import Table, wide_tables
from quorate_counting.publishing.turnout import describe_turnout
from quorate_counting.publishing.verdict import Verdict, caveats, quorum_reasons, verdict
from quorate_counting.questions import Question
from quorate_counting.result import Result


@dataclass(frozen=True, slots=True, kw_only=True)
class Section:
    """One question's result, in words and charts.

    Attributes:
        tone: "decided", "rejected" or "open". It only colours what the verdict says.
        turnout: the election's turnout.
        method: the counting method and the seats.
        ballots: the valid, blank and void votes.
        final_ties: the ties that decided a seat, or stand.
        other_ties: the ties on the way.
        rules: the rules as the ballot stated them.
        labels: the headings, by key.
        description: the ballot's text below the question, which may be a motion's wording.
        dispute: whether disputed ballots could have changed the outcome, if there are any.
        corrections: the election's corrections.
        figures: the totals in one line.
        heads: the second chart of a motion that needs two majorities.
        quorum: those of the verdict's reasons that are about the quorum.
        set_aside: the blank, void and withheld votes, as far as there are any.
        caveats: the topics beside the outcome on the result's page. A sole question has all there.
        details: the other topics of its verdict and its ties.
        common: the caveats and details that several questions all have, which the page says once.
    """

    text: str
    verdict: Verdict
    tone: str
    turnout: Sequence[str]
    method: str
    ballots: str
    chart: Chart
    rounds: Sequence[Chart]
    tables: Sequence[Table]
    final_ties: Sequence[str]
    other_ties: Sequence[str]
    rules: Sequence[str]
    labels: dict[str, str]
    description: str = ""
    dispute: str = ""
    corrections: Sequence[str] = ()
    figures: str = ""
    heads: Chart | None = None
    quorum: Sequence[str] = ()
    set_aside: Sequence[str] = ()
    caveats: Sequence[str] = ()
    details: Sequence[str] = ()
    common: Sequence[str] = ()


def sections(
    publication: Publication, gettext: Translate = untranslated, name: Translate = isolated
) -> list[Section]:
    """Return a section for each question. `name` formats a choice for use in a sentence."""
    made = [_section(publication, *counted, gettext, name) for counted in publication.counted]
    topics = Counter(topic for each in made for topic in (*each.caveats, *each.details))
    common = [topic for topic, count in topics.items() if count == len(made) > 1]
    return [replace(each, common=common) for each in made]


def wording(  # noqa: PLR0913 - the last three are optional
    publication: Publication,
    question: Question,
    result: Result,
    gettext: Translate = untranslated,
    name: Translate = isolated,
    *,
    neutral: bool = True,
) -> CountWording:
    """Return the wording of one question, with weights as shares if the election has a unit."""
    return CountWording(
        question,
        result,
        [name(each) for each in display_names(question, gettext)],
        gettext=gettext,
        name=name,
        neutral=neutral,
        weighted=publication.definition.is_weighted(question),
        weight_unit=publication.definition.weight_unit,
        paper=bool(publication.paper and publication.paper.ballots),
    )


def _section(
    publication: Publication,
    question: Question,
    result: Result,
    gettext: Translate,
    name: Translate,
) -> Section:
    words = wording(publication, question, result, gettext, name)
    final = [tie for tie in result.ties if tie.step == "elect" or not tie.chosen or not tie.round]
    title = capitalized(method(question, gettext))
    has_seats = not (question.counting_method.is_motion or question.default_option)
    ballots = words.counted_by(words.ballots())
    heads = None
    if by_heads := words.by_heads():
        ballots = gettext("{}; by heads: {}").format(ballots, by_heads.ballots())
        heads = replace(totals_chart(by_heads), title=gettext("Votes by heads"))
    chart = totals_chart(words)
    said = verdict(words)
    quorum = list(quorum_reasons(words))
    dispute = describe_dispute(publication, question, result, gettext)
    ties = (words.tie(tie) for tie in final if not words.is_in_outcome(tie))
    whole = [*said.explanation, *said.reasons, *ties]
    standing = [words.tie(tie) for tie in final if not tie.chosen]
    beside = [standing, *caveats(words)] if publication.results[1:] else [whole]
    rest = [each for each in whole if not any(each in topic for topic in beside)]
    below = [each for each in rest if each not in quorum], [each for each in rest if each in quorum]
    return Section(
        text=question.text,
        description=question.description,
        verdict=said,
        caveats=[" ".join(topic) for topic in (*beside, [dispute]) if any(topic)],
        details=[" ".join(topic) for topic in below if topic],
        dispute=dispute,
        corrections=describe_corrections(publication, gettext, name=name),
        tone=_tone(question, result),
        turnout=describe_turnout(publication, gettext, with_missing=not result.papers),
        method=f"{title}, {words.seats(question.seats)}" if has_seats else title,
        ballots=ballots,
        chart=chart if result.pairs else replace(chart, title=words.measured(chart.title)),
        heads=heads,
        quorum=quorum,
        set_aside=words.set_aside(),
        figures=describe_figures(words),
        rounds=round_charts(words) if result.rounds[1:] else (),
        tables=wide_tables(words),
        final_ties=[words.tie(tie) for tie in final],
        other_ties=[words.tie(tie) for tie in result.ties if tie not in final],
        rules=describe_rules(
            question,
            weighted=words.weighted,
            gettext=gettext,
            names=words.names,
            weight_unit=words.weight_unit,
        ),
        labels={
            "choice": gettext("Choice"),
            "corrections": gettext("Changes after the announcement"),
            "count": gettext("The votes in detail"),
            "gained": gettext("Votes gained"),
            "lost": gettext("Votes passed on"),
            "rounds": gettext("How the count went"),
            "rules": gettext("The rules of this question"),
        },
    )


def _tone(question: Question, result: Result) -> str:
    if misplaced(question):
        return "open"  # the headline warns, so it must not look settled
    if result.decision == "rejected":
        return "rejected"
    is_decided = result.decision == "adopted" or len(result.elected) == question.seats
    return "decided" if is_decided else "open"
