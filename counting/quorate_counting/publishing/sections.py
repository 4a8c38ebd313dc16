"""The data that the templates show: the turnout, and a section for each question.

`report.py` arranges them for a whole result. The macros of `templates/result_macros.html` draw
them, and hold no words of their own.
"""

from collections import Counter
from collections.abc import Collection, Sequence
from dataclasses import dataclass, replace
from typing import NamedTuple

from quorate_counting.answer_words import misplaced
from quorate_counting.decision import runoff_candidates
from quorate_counting.display import isolated
from quorate_counting.publishing.charts import Chart, round_charts, totals_chart
from quorate_counting.publishing.corrections import describe_dispute, swayed_by_disputes
from quorate_counting.publishing.figures import describe_figures
from quorate_counting.publishing.headline import Headline, headline
from quorate_counting.publishing.other_rounds import RoundNote, describe_rounds
from quorate_counting.publishing.pictures import pictures
from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.question_wording import wording
from quorate_counting.publishing.rule_wording import describe_rules, describe_vote_limits
from quorate_counting.publishing.sentences import (
    CountWording,
    Translate,
    capitalized,
    method,
    untranslated,
)
from quorate_counting.publishing.tables import Table, build_wide_tables
from quorate_counting.publishing.totals import list_totals
from quorate_counting.publishing.turnout import describe_turnout
from quorate_counting.publishing.verdict import (
    Verdict,
    caveats,
    describe_tied_winners,
    grounds,
    quorum_reasons,
    verdict,
    warnings,
)
from quorate_counting.questions import Question
from quorate_counting.result import Result, Tie


@dataclass(frozen=True, slots=True, kw_only=True)
class Section:
    """One question's result, in words and charts.

    Attributes:
        rule: the rule that decided, for a list that has only the verdict's headline.
        tone: "decided", "rejected" or "open". It only colours what the verdict says.
        turnout: the election's turnout, and whether it was a show of hands or a roll call.
        method: the counting method and the seats.
        ballots: the valid, blank and void votes.
        chart: the totals.
        rounds: a chart for each round, if there are several.
        tables: the grades or the pairwise comparisons, if the method has them.
        other_ties: the ties on the way.
        rules: the rules as the ballot stated them.
        labels: the headings, by key.
        description: the ballot's text below the question, which may be a motion's wording.
        figures: the totals in one line.
        totals: the figures of the pictures, as lines of text.
        heads: the chart by heads (one vote for each voter), if a motion needs two majorities.
        quorum: those of the verdict's reasons that are about the quorum.
        set_aside: the blank, void and withheld votes, as far as there are any.
        caveats: the paragraphs that stand beside the pictures.
        details: the other paragraphs on its verdict and its ties.
        common: the caveats and details that every question has, if there are several questions.
            The page shows them only once.
        headline: the outcome in large type, with its rule and what happens next.
        warnings: the paragraphs on why the outcome may be wrong. They stand before it.
        pictures: the charts that show why the outcome is what it is.
        may_be_brief: the ranked bars of all questions are plain, so all may take the brief form.
        other_rounds: the notes on the election's run-offs, and on the round before it.
    """

    text: str
    verdict: Verdict
    headline: Headline
    rule: str
    tone: str
    turnout: Sequence[str]
    method: str
    ballots: str
    chart: Chart
    rounds: Sequence[Chart]
    tables: Sequence[Table]
    other_ties: Sequence[str]
    rules: Sequence[str]
    labels: dict[str, str]
    description: str = ""
    figures: str = ""
    totals: Sequence[str] = ()
    heads: Chart | None = None
    quorum: Sequence[str] = ()
    set_aside: Sequence[str] = ()
    caveats: Sequence[str] = ()
    details: Sequence[str] = ()
    common: Sequence[str] = ()
    warnings: Sequence[str] = ()
    pictures: Sequence[Chart] = ()
    may_be_brief: bool = True
    other_rounds: Sequence[RoundNote] = ()


class _Paragraphs(NamedTuple):
    """The values of a `Section`. Each sentence of its verdict is in one, or in its headline."""

    warnings: list[str]
    caveats: list[str]
    details: list[str]


def sections(
    publication: Publication, gettext: Translate = untranslated, name: Translate = isolated
) -> list[Section]:
    """Return a section for each question. `name` formats a choice for use in a sentence."""
    swayed = swayed_by_disputes(publication)
    all_sections = list[Section]()
    for question, result in publication.counted:
        words = wording(publication, question, result, gettext, name)
        all_sections.append(_build_section(publication, words, is_swayed=question in swayed))
    # Find the paragraphs that all sections share, such as that on a quorum of the whole election.
    paragraph_counts = Counter[str]()
    for section in all_sections:
        paragraph_counts.update([*section.caveats, *section.details])
    common = [
        paragraph
        for paragraph, count in paragraph_counts.items()
        if count > 1 and count == len(all_sections)
    ]
    other_rounds = describe_rounds(publication, gettext, name)
    styled = _with_one_style(all_sections)
    return [replace(section, common=common, other_rounds=other_rounds) for section in styled]


def _with_one_style(all_sections: Sequence[Section]) -> Sequence[Section]:
    """Return the sections with one look for their ranked bars: the one that suits them all."""
    if len(all_sections) == 1:
        return all_sections
    ranked = list[Chart]()
    for section in all_sections:
        ranked += [picture for picture in section.pictures if not picture.is_stacked]
    are_plain = all(picture.is_plain for picture in ranked)
    have_track = all(picture.has_track for picture in ranked)
    styled = list[Section]()
    for section in all_sections:
        restyled = [replace(picture, has_track=have_track) for picture in section.pictures]
        styled.append(replace(section, pictures=restyled, may_be_brief=are_plain))
    return styled


def _build_section(publication: Publication, words: CountWording, *, is_swayed: bool) -> Section:
    """Return one question's section. `sections` fills in `common`.

    `is_swayed` says that disputed ballots may have changed its outcome.
    """
    question = words.question
    result = words.result
    gettext = words.gettext
    section_verdict = verdict(words)
    outcome = _complete_headline(publication, words)
    paragraphs = _arrange_paragraphs(words, section_verdict, outcome)
    if dispute := describe_dispute(publication, question, result, gettext):
        (paragraphs.warnings if is_swayed else paragraphs.caveats).append(dispute)

    method_title = capitalized(method(question, gettext))
    if not (question.counting_method.is_motion or question.default_option):
        method_title += f", {words.seats(question.seats)}"

    chart = totals_chart(words)
    if not result.pairs:  # head-to-head wins are not votes, so they have no measure
        chart = replace(chart, title=words.measured(chart.title))
    ballots = words.counted_by(words.ballots())
    heads_chart = None
    if by_heads := words.by_heads():
        ballots = gettext("{}; by heads: {}").format(ballots, by_heads.ballots())
        heads_chart = replace(totals_chart(by_heads), title=gettext("Votes by heads"))

    return Section(
        text=question.text,
        description=question.description,
        verdict=section_verdict,
        headline=outcome,
        rule=" ".join(grounds(words)),
        warnings=paragraphs.warnings,
        pictures=pictures(words),
        caveats=paragraphs.caveats,
        details=paragraphs.details,
        tone=_choose_tone(question, result),
        turnout=describe_turnout(replace(publication, paper=None, all_voted=False), gettext),
        method=method_title,
        ballots=ballots,
        chart=chart,
        heads=heads_chart,
        quorum=list(quorum_reasons(words)),
        set_aside=words.set_aside(),
        figures=describe_figures(words),
        totals=list_totals(words),
        rounds=round_charts(words) if len(result.rounds) > 1 else (),
        tables=build_wide_tables(words),
        other_ties=[words.tie(tie) for tie in result.ties if not _is_final(tie)],
        rules=_list_rules(words),
        labels={
            "choice": gettext("Choice"),
            "colon": gettext(":"),
            "count": gettext("The votes in detail"),
            "gained": gettext("Votes gained"),
            "lost": gettext("Votes passed on"),
            "others": gettext("The other choices"),
            "rounds": gettext("How the count went"),
        },
    )


def _list_rules(words: CountWording) -> list[str]:
    rules = describe_rules(
        words.question,
        weighted=words.weighted,
        gettext=words.gettext,
        names=words.names,
        weight_unit=words.weight_unit,
    )
    return describe_vote_limits(words.question, words.gettext) + rules


def _complete_headline(publication: Publication, words: CountWording) -> Headline:
    """Return the headline with the ties that stand, and the run-off that can break them."""
    outcome = headline(words)
    result = words.result
    notes = [*outcome.notes]
    notes += [words.tie(tie) for tie in result.ties if not tie.chosen]
    finalists = runoff_candidates(words.question, result)
    is_announced = any(runoff.stage != "annulled" for runoff in publication.later_rounds)
    if finalists and not result.runoff and not is_announced:
        sentence = words.gettext("Next, the officers can hold a run-off between {}.")
        notes.append(sentence.format(words.join(finalists)))
    return replace(outcome, notes=notes)


def _is_final(tie: Tie) -> bool:
    """Return whether a tie decided a seat or stands, and was not just a step within the rounds."""
    return tie.step == "elect" or not tie.chosen or not tie.round


def _arrange_paragraphs(
    words: CountWording, section_verdict: Verdict, outcome: Headline
) -> _Paragraphs:
    """Sort the sentences that the headline lacks by how near to it they belong."""
    final_ties = [tie for tie in words.result.ties if _is_final(tie)]
    sentences = [*section_verdict.explanation, *section_verdict.reasons]
    if words.question.method == "plurality" and words.result.valid:  # its name explains it
        sentences = [*section_verdict.reasons]
    sentences += [words.tie(tie) for tie in final_ties if not words.is_in_outcome(tie)]

    def take(topic: Collection[str]) -> list[str]:
        """Remove the sentences on a topic, and return them as one paragraph, or none."""
        taken = [sentence for sentence in sentences if sentence in topic]
        sentences[:] = [sentence for sentence in sentences if sentence not in topic]
        return [" ".join(taken)] if taken else []

    take(outcome.notes)
    # The quorum has a paragraph of its own, which all questions may have in common.
    about_quorum = take(list(quorum_reasons(words)))
    urgent = take(warnings(words))
    if urgent and misplaced(words.question):
        warning = words.gettext(
            "Warning: the answers were in the wrong order, so this result may be wrong."
        )
        urgent = [f"{warning} {urgent[0]}"]
    notable = list[str]()
    if tied_winners := describe_tied_winners(words):
        notable.append(" ".join(tied_winners))
    for topic in caveats(words):
        notable += take(topic)
    return _Paragraphs(urgent, notable, [*take(sentences), *about_quorum])


def _choose_tone(question: Question, result: Result) -> str:
    if misplaced(question):
        return "open"  # it has a warning, so it must not look settled
    if result.decision == "rejected":
        return "rejected"
    is_decided = result.decision == "adopted" or len(result.elected) == question.seats
    return "decided" if is_decided else "open"
