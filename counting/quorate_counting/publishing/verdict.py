"""The verdict on a question: its outcome, then the rule with the number that was needed.

    Adopted: 30 yes, 15 no. Two thirds of yes and no votes were needed, that is 30.

The terminal and the files for programs have these sentences whole. `sections.py` shares them out
between the parts of a report. They are derived from the result's fields, never from a method's
name.

The functions take `words`, a `CountWording`, which holds the question and its result and formats
names and figures. Most of them yield the sentences on one topic, or none if it does not apply.
"By heads" means with one vote for each voter. "Shares" are weights that are shown with a unit; see
`shares.py`. `doubts.py` explains withheld ballots, and uncounted and missing papers.
"""

from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import NamedTuple

from quorate_counting.answer_words import misplaced
from quorate_counting.decision import missed_majorities
from quorate_counting.publishing.rule_wording import describe_majority_share, share
from quorate_counting.publishing.sentences import (
    CountWording,
    Translate,
    capitalized,
    counts_label,
    describe_each_measure,
)
from quorate_counting.publishing.write_in_wording import describe_write_ins, warn_of_review
from quorate_counting.questions import NO, YES, Question
from quorate_counting.result import Attendance, Result
from quorate_counting.rules import Majority, Quorum, Recusal


@dataclass(frozen=True, slots=True)
class Verdict:
    """Whole sentences on one question's result.

    Attributes:
        headline: the outcome.
        reasons: the question's rules as they applied, and who withdrew.
        explanation: how the counting method chose the winners.
    """

    headline: str
    reasons: tuple[str, ...] = ()
    explanation: tuple[str, ...] = ()

    def __str__(self) -> str:
        return " ".join((self.headline, *self.explanation, *self.reasons))


class _QuorumTemplates(NamedTuple):
    """The sentences on a quorum by heads, and on one by weight, before their figures are put in."""

    by_heads: list[str]
    by_weight: list[str]


def verdict(words: CountWording) -> Verdict:
    """Return the verdict on a count."""
    result = words.result
    headline = words.outcome(capital=True) + "."
    # If nothing is decided, the reason for that comes first, and the other rules do not matter.
    if result.decision == "no-quorum":
        reasons = [*quorum_reasons(words), *_describe_withdrawals(words), *_describe_doubts(words)]
        return Verdict(headline, tuple(reasons))
    if result.decision == "undecided":
        reasons = [*grounds(words), *_describe_withdrawals(words), *quorum_reasons(words)]
        return Verdict(headline, tuple(reasons))

    if misplaced(words.question):  # in the headline, since lists of votes show nothing else
        headline += " " + words.gettext(
            "Warning: the answers were in the wrong order, so this result may be wrong."
        )
    reasons = [
        *_describe_misplaced_answers(words),
        *grounds(words),
        *_describe_list_threshold(words),
        *_describe_withdrawals(words),
        *_describe_doubts(words),
        *quorum_reasons(words),
    ]
    return Verdict(headline, tuple(reasons), tuple(_explain_method(words)))


def brief_verdict(words: CountWording) -> str:
    """Return the headline and the reasons in one line, or only the outcome if no rule applied."""
    full_verdict = verdict(words)
    if not full_verdict.reasons:
        return words.outcome()
    return " ".join((full_verdict.headline, *full_verdict.reasons))


def find_tied_winners(question: Question, result: Result) -> list[tuple[int, ...]]:
    """Return the groups of tied winners. Party lists win seats, and so have no order to misread."""
    return [] if question.counting_method.lists else result.tied_winners()


def describe_tied_winners(words: CountWording) -> list[str]:
    """Return a sentence for each group of tied winners. Bylaws may give terms by their order."""
    gettext = words.gettext
    template = gettext("Tie among the winners: {names} share place {place}.")
    if words.question.counting_method.yes_or_no:  # their no votes may differ
        template = gettext("Tie among the winners: {names} have the same number of yes votes.")
    sentences = list[str]()
    for winners in find_tied_winners(words.question, words.result):
        place = words.result.elected.index(winners[0]) + 1
        sentences.append(template.format(names=words.join(winners), place=place))
    return sentences


def grounds(words: CountWording) -> list[str]:
    """Return the reasons that stand with the outcome: the rule that decided, or why none did."""
    if words.result.decision == "no-quorum":
        return list(quorum_reasons(words))
    if words.result.decision == "undecided":
        return [*_describe_recusal(words), *_describe_doubts(words)]
    describe_majorities = _describe_both_majorities if words.result.heads else _describe_majority
    return [
        *_describe_recusal(words),
        *_describe_weighting(words),
        *describe_majorities(words),
        *_describe_motion_tie(words),
        *_describe_default_option(words),
        *_describe_vacancies(words),
    ]


def caveats(words: CountWording) -> list[list[str]]:
    """Return the reasons that a reader of the figures must not miss, grouped by topic."""
    return [list(_describe_doubts(words)), list(_describe_withdrawals(words))]


def warnings(words: CountWording) -> list[str]:
    """Return the reasons why a decided outcome may be wrong. They stand before it."""
    result = words.result
    if result.decision in {"no-quorum", "undecided"}:
        return []
    sentences = list(_describe_misplaced_answers(words))
    if result.papers and result.papers.could_change is not False:
        sentences += _describe_absent_ballots(words)
    return [*sentences, *warn_of_review(words)]


def outcome_json(
    question: Question, result: Result, words: CountWording | None = None
) -> dict[str, object]:
    """Return the decision, the winners' names and the verdict in English, for programs."""
    return {
        "id": question.id,
        "decision": result.decision or None,
        "casting_vote": result.casting_vote or None,
        "elected": [question.choices[choice] for choice in result.elected],
        "sentence": str(verdict(words or CountWording(question, result, question.choices))),
    }


def _describe_misplaced_answers(words: CountWording) -> Iterator[str]:
    """Yield what each answer counts as whose word stands in the wrong position, such as "No" first.

    Releases up to 0.5 accepted most such questions, so their results still need this warning.
    """
    question = words.question
    gettext = words.gettext
    is_motion = question.counting_method.is_motion
    names = question.choices if is_motion else question.grades
    display_names = words.names if is_motion else words.grades
    for reading in misplaced(question):
        word = display_names[names.index(reading.name)]
        yield gettext("{word} counts as {answer}.").format(
            word=word, answer=gettext(reading.counts_as)
        )


def quorum_reasons(words: CountWording) -> Iterator[str]:
    """Yield the quorum as it applied, if there is one. A verdict has these sentences."""
    quorum = words.question.quorum
    check = words.result.quorum
    if quorum is None or check is None:
        return
    needs_one_head = check.heads is not None and check.heads.needed == 1
    if quorum.counts == "ballots":
        templates = _phrase_ballots_quorum(quorum, words, needs_one_head=needs_one_head)
    else:
        templates = _phrase_attendance_quorum(quorum, words, needs_one_head=needs_one_head)

    def fill_in(sentences: list[str], attendance: Attendance, figure: Callable[[int], str]) -> str:
        figures = {
            "share": share(quorum.threshold, words.gettext, short=True),
            "of": figure(attendance.entitled),
            "needed": figure(attendance.needed),
            "voted": figure(attendance.voted),
        }
        # A translation chooses its plural forms in `format`, which a joined text could not.
        return " ".join(sentence.format(**figures) for sentence in sentences)

    if check.heads:
        yield fill_in(templates.by_heads, check.heads, words.heads)
    if check.weight:
        yield fill_in(templates.by_weight, check.weight, words.weight)


def _phrase_ballots_quorum(
    quorum: Quorum, words: CountWording, *, needs_one_head: bool
) -> _QuorumTemplates:
    """Return the sentences on a quorum of returned ballots."""
    gettext = words.gettext
    heads = gettext("The quorum was {needed} voters; {voted} voted.")
    if needs_one_head:
        heads = gettext("The quorum was 1 voter; {voted} voted.")
    weight = gettext("The quorum was a weight of {needed}, and {voted} was cast.")
    if quorum.threshold.denominator:
        heads = gettext("The quorum was {share} of {of} voters, that is {needed}; {voted} voted.")
        weight = gettext(
            "The quorum was {share} of the total weight of {of}, that is {needed}; "
            "{voted} was cast."
        )
    if words.weight_unit:
        shares = [_phrase_shares_quorum(quorum, gettext), gettext("Shares that voted: {voted}.")]
        return _QuorumTemplates([heads], shares)
    return _QuorumTemplates([heads], [weight])


def _phrase_shares_quorum(quorum: Quorum, gettext: Translate) -> str:
    if quorum.threshold.denominator:
        return gettext("The quorum was {share} of all {of} shares, that is {needed}.")
    return gettext("The quorum was {needed} shares.")


def _phrase_attendance_quorum(
    quorum: Quorum, words: CountWording, *, needs_one_head: bool
) -> _QuorumTemplates:
    """Return the sentences on a quorum of the members at a meeting."""
    gettext = words.gettext
    heads = gettext("The quorum was {needed} members.")
    if needs_one_head:
        heads = gettext("The quorum was 1 member.")
    weight = gettext("The quorum was a weight of {needed}.")
    if quorum.threshold.denominator:
        heads = gettext("The quorum was {share} of {of} members, that is {needed}.")
        weight = gettext("The quorum was {share} of the total weight of {of}, that is {needed}.")
    if words.weight_unit:
        weight = _phrase_shares_quorum(quorum, gettext)
    attendance = gettext("Present or represented: {voted}.")
    if quorum.counts == "present":
        attendance = gettext("Present: {voted}.")
    return _QuorumTemplates([heads, attendance], [weight, attendance])


def _describe_recusal(words: CountWording) -> Iterator[str]:
    """Yield how many of a committee have voted, if some were left out. Each has one vote."""
    recusal = Recusal.of(words.question.id)
    if recusal is None:
        return
    result = words.result
    gettext = words.gettext
    voted = result.valid + result.blank + result.void
    yield gettext("{voted} of {size} directors took part.").format(voted=voted, size=recusal.size)
    if recusal.left_out == 1:
        yield gettext("1 was left out because of a conflict of interest.")
    else:
        yield gettext("{} were left out because of a conflict of interest.").format(
            recusal.left_out
        )


def _describe_weighting(words: CountWording) -> Iterator[str]:
    """Yield the note that a motion's headline has weights, unless the headline says so itself.

    The forms that programs read, whose wording is not `neutral`, lack the note.
    """
    headline_names_measure = words.weight_unit or words.result.heads
    is_weighted_motion = words.weighted and words.question.counting_method.is_motion
    if is_weighted_motion and words.neutral and not headline_names_measure:
        yield words.gettext("Votes are counted by weight.")


def _describe_both_majorities(words: CountWording) -> Iterator[str]:
    """Yield which majority a motion has missed, and what each of the two needed."""
    yield from _describe_missed_majorities(words)
    yield from describe_each_measure(
        # Both counts have a majority, so `_describe_majority` yields exactly one sentence for each.
        words,
        lambda count_words: next(_describe_majority(count_words)),
    )


def _describe_missed_majorities(words: CountWording) -> Iterator[str]:
    """Yield which of a rejected motion's two majorities it lacks."""
    result = words.result
    gettext = words.gettext
    if not result.heads or result.decision != "rejected" or result.casting_vote:
        return
    missed_counts = missed_majorities(result)
    if len(missed_counts) > 1:
        yield gettext("Both majorities were missed.")
    elif missed_counts[0] is result.heads:
        yield gettext("The majority by heads was missed.")
    elif words.weight_unit:
        yield gettext("The majority by shares was missed.")
    else:
        yield gettext("The majority by weight was missed.")


def _describe_majority(words: CountWording) -> Iterator[str]:
    """Yield the votes that were needed, if a majority applies."""
    question = words.question
    result = words.result
    gettext = words.gettext
    majority = question.required_majority
    if majority is None:
        return
    is_motion = question.counting_method.is_motion
    # A majority of a whole committee is not one of the count's base, which lacks those left out.
    omits_base = is_motion and (majority.of == "yes+no" or Recusal.of(question.id) is not None)
    sentence = gettext("{share} were needed, that is {needed} of {base}.")
    if not result.needed:
        sentence = gettext("Each candidate needed {share}.")
    elif not result.base or omits_base:
        sentence = gettext("{share} were needed, that is {needed}.")
    yield capitalized(
        sentence.format(
            share=describe_majority_share(question, majority, gettext, short=True),
            needed=words.figure(result.needed),
            base=words.figure(result.base),
        )
    )


def _describe_motion_tie(words: CountWording) -> Iterator[str]:
    """Yield what follows from a tie between yes and no, unless the chair has decided it."""
    question = words.question
    result = words.result
    gettext = words.gettext
    if not question.counting_method.is_motion or result.casting_vote:
        return
    if result.decision == "tied":
        yield gettext("The chair's casting vote will decide.")
        return
    has_simple_majority = question.required_majority == Majority() and not result.heads
    yes = result.counts[YES]
    if has_simple_majority and yes > 0 and yes == result.counts[NO]:
        yield gettext("A tied motion is rejected.")


def _describe_default_option(words: CountWording) -> Iterator[str]:
    """Yield how the adopted option, and each dropped one, fared against the default option."""
    question = words.question
    result = words.result
    gettext = words.gettext
    if not question.default_option or not result.pairs:
        return
    default = question.choices.index(question.default_option)
    adopted = [option for option in result.elected if option != default]
    for option in (*adopted, *result.dropped):
        pro = result.pairs[option][default]
        con = result.pairs[default][option]
        ratio_pro, ratio_con = dict(question.ratios).get(question.choices[option], (1, 1))
        if option not in result.dropped:
            sentence = gettext("“{option}” beat “{default}” by {pro} to {con}.")
            if ratio_pro != ratio_con:
                sentence = gettext(
                    "“{option}” beat “{default}” by {pro} to {con}, and needed {ratio}."
                )
        elif pro <= con:
            sentence = gettext("“{option}” is dropped: it had {pro} to {con} against “{default}”.")
        elif pro < question.option_quorum:
            sentence = gettext(
                "“{option}” is dropped: {pro} ranked it above “{default}”, and it needed {quorum}."
            )
        else:
            sentence = gettext(
                "“{option}” is dropped: it had {pro} to {con} against “{default}”, "
                "and needed {ratio}."
            )
        yield sentence.format(
            option=words.names[option],
            default=words.names[default],
            pro=words.figure(pro),
            con=words.figure(con),
            ratio=f"{ratio_pro}:{ratio_con}",
            quorum=words.figure(question.option_quorum),
        )


def _describe_vacancies(words: CountWording) -> Iterator[str]:
    """Yield why seats may have stayed vacant."""
    question = words.question
    result = words.result
    gettext = words.gettext
    if question.none_of_the_above:
        none_choice = question.choices.index(question.none_of_the_above)
        none_name = words.names[none_choice]
        seats_won = sum(count_round.elected.count(none_choice) for count_round in result.rounds)
        if not question.counting_method.transfers_surplus:
            yield gettext("A candidate had to be ahead of “{}”.").format(none_name)
        elif seats_won:
            singular = gettext("“{name}” won a seat, which stays vacant.")
            plural = gettext("“{name}” won {seats} seats, which stay vacant.")
            yield (singular if seats_won == 1 else plural).format(name=none_name, seats=seats_won)
    standing_count = len(question.candidates) - len(result.withdrawn)
    if result.decision == "vacant" and standing_count < question.seats:
        yield gettext("There were fewer candidates than seats.")


def _describe_list_threshold(words: CountWording) -> Iterator[str]:
    """Yield the threshold for party lists, and the lists that missed it or ran out."""
    question = words.question
    result = words.result
    gettext = words.gettext
    if question.threshold and result.needed:
        yield gettext("A list needed {share} of the valid votes, that is {needed}.").format(
            share=share(question.threshold, gettext, short=True), needed=words.figure(result.needed)
        )
        if result.dropped:
            yield gettext("Below this threshold: {}.").format(words.join(result.dropped))

    exhausted_lists = [
        choice
        for choice, size in enumerate(question.list_sizes)
        if result.elected.count(choice) == size and size < question.seats
    ]
    if exhausted_lists:
        names = words.join(exhausted_lists)
        yield gettext("No candidates left for a further seat: {}.").format(names)


def _describe_withdrawals(words: CountWording) -> Iterator[str]:
    """Yield who withdrew, and what became of their ballots."""
    result = words.result
    majority = words.question.required_majority
    gettext = words.gettext
    if not result.withdrawn:
        return
    singular = gettext("{} withdrew, and is left out of the count.")
    plural = gettext("{} withdrew, and are left out of the count.")
    yield (singular if len(result.withdrawn) == 1 else plural).format(words.join(result.withdrawn))
    if result.void:
        votes_cast = result.valid + result.blank + result.void + result.withheld
        yield gettext(
            "Ballots that named nobody else are void. Void votes in all: {void} of {cast}."
        ).format(void=words.figure(result.void), cast=words.figure(votes_cast))
        if majority and majority.of == "yes+no":
            yield gettext("The majority is calculated without them.")


def _describe_doubts(words: CountWording) -> Iterator[str]:
    """Yield the write-in votes and the ballots that the count lacks, and whether they matter."""
    yield from describe_write_ins(words)
    yield from _describe_absent_ballots(words)


def _describe_withheld(words: CountWording) -> str:
    gettext = words.gettext
    if words.weighted:
        sentence = gettext(
            "Votes withheld: {}. Too few ballots have their weight to keep them secret, so they "
            "stay unopened."
        )
    else:
        sentence = gettext(
            "Votes withheld: {}. They are too few to keep them secret, so they stay unopened."
        )
    return sentence.format(words.withheld())


def _describe_absent_ballots(words: CountWording) -> Iterator[str]:
    """Yield the withheld, uncounted, lost and missing ballots, and whether they matter."""
    result = words.result
    papers = words.result.papers
    gettext = words.gettext
    has_withheld = result.withheld and result.decision != "no-quorum"
    if has_withheld:
        yield _describe_withheld(words)
    has_uncounted = papers and not papers.is_confirmed
    if has_uncounted:
        yield from _describe_papers(
            words, gettext("Paper ballots not counted by the deadline: {}.")
        )
    yield from _describe_lost(words)
    if result.decision == "undecided":
        if not result.unreviewed:  # their review may still decide it
            yield gettext("To reach a decision, the vote must be repeated.")
        return
    if has_withheld or has_uncounted or result.lost:
        yield gettext("They could not have changed the outcome.")

    if papers and papers.is_confirmed:
        yield from _describe_papers(
            words, gettext("Papers that the tellers report as missing: {}.")
        )
        effects = {
            True: gettext("They could have changed the outcome, but the result stands."),
            False: gettext("They could not have changed the outcome."),
            None: gettext("The totals do not show whether they could have changed the outcome."),
        }
        yield effects[papers.could_change]


def _describe_lost(words: CountWording) -> Iterator[str]:
    """Yield how many ballots a restore may have lost, then their weight if it counts."""
    lost = words.result.lost
    gettext = words.gettext
    if lost is None:
        return
    sentence = gettext("Voters without a ballot, who may have lost it in the restore: {}.")
    yield sentence.format(lost.voters.voters)
    if words.weighted:
        yield gettext("Their weight is {}.").format(words.figure(lost.votes))


def _describe_papers(words: CountWording, sentence: str) -> Iterator[str]:
    """Yield the sentence with the number of absent papers, then their weight if that differs.

    A weight in shares is always given.
    """
    papers = words.result.papers
    gettext = words.gettext
    if papers is None:
        return
    yield sentence.format(papers.marks.voters)
    is_in_shares = words.weighted and words.weight_unit
    if papers.votes != papers.marks.voters or is_in_shares:
        weight = words.figure(papers.votes)
        if papers.at_most:
            weight = gettext("at most {}").format(weight)
        yield gettext("Their weight is {}.").format(weight)


def _explain_method(words: CountWording) -> Iterator[str]:
    """Yield how the counting method chose the winners, unless the reasons already say so."""
    question = words.question
    result = words.result
    gettext = words.gettext
    method = question.counting_method
    if method.is_motion:
        return
    if not result.valid:
        yield gettext("There was no valid vote.")
    elif method.transfers_surplus:
        yield from _explain_quota(words)
    elif not result.elected or question.default_option or question.required_majority:
        return
    elif result.rounds:
        yield from _explain_final_rounds(words)
    elif result.pairs:
        yield _explain_head_to_head(words)
    elif result.grades:
        for choice in result.elected:
            grade = words.grades[result.middle_grade(choice)]
            yield gettext("The middle grade of {} is “{}”.").format(words.names[choice], grade)
    elif not method.lists:
        yield gettext("The most {} win.").format(counts_label(question, gettext))


def _explain_quota(words: CountWording) -> Iterator[str]:
    """Yield the quota of a single transferable vote, and the winners who stayed below it.

    The Scottish rules have one quota, `Result.quota`. Under Meek's rules each round has its own.
    """
    result = words.result
    gettext = words.gettext
    quotas = [count_round.quota or result.quota for count_round in result.rounds]
    if result.quota:
        quota_figure = words.figure(result.quota // result.unit)
        yield gettext("The quota for a seat was {}.").format(quota_figure)
    elif quotas:  # Meek's quota changes from round to round
        first = words.figure(quotas[0], result.unit)
        last = words.figure(quotas[-1], result.unit)
        if first == last:
            yield gettext("The quota for a seat was {}.").format(first)
        else:
            yield gettext("The quota for a seat began at {} and ended at {}.").format(first, last)

    below_quota = list[int]()
    for count_round, quota in zip(result.rounds, quotas, strict=True):
        winners = [choice for choice in count_round.elected if choice in result.elected]
        below_quota += [winner for winner in winners if count_round.votes[winner] < quota]
    if below_quota:
        sentence = gettext("Elected below the quota, as no other candidate was left: {}.")
        yield sentence.format(words.join(below_quota))


def _explain_final_rounds(words: CountWording) -> Iterator[str]:
    """Yield how each winner won an instant runoff, or the runoff of STAR."""
    result = words.result
    gettext = words.gettext
    for number, count_round in enumerate(result.rounds, 1):
        total = sum(count_round.votes)
        for choice in count_round.elected:
            votes = count_round.votes[choice]
            name = words.names[choice]
            if choice not in result.elected or votes * 2 <= total:
                continue  # not a winner, or a winner by a tie-break, which has its own sentence
            if words.question.kind == "ranking":
                yield gettext(
                    "More than half of the {total} votes still in the count were needed, that is "
                    "{needed}; {name} had {votes} in round {round}."
                ).format(
                    total=words.figure(total),
                    needed=words.figure(total // 2 + 1),
                    name=name,
                    votes=words.figure(votes),
                    round=number,
                )
            elif count_round.step == "runoff":
                sentence = gettext("{} won the runoff of the two with the most points by {} to {}.")
                yield sentence.format(name, words.figure(votes), words.figure(total - votes))


def _explain_head_to_head(words: CountWording) -> str:
    """Return whether Schulze's winner beat all others directly, or the strongest paths decided."""
    result = words.result
    gettext = words.gettext
    winner = result.elected[0]
    pairs = result.pairs
    rivals = set(range(len(pairs))) - {winner, *result.withdrawn}
    beats_all = all(pairs[winner][rival] > pairs[rival][winner] for rival in rivals)
    if len(result.elected) == 1 and beats_all:
        return gettext("{} beat every other choice head to head.").format(words.names[winner])
    return gettext("The strongest chains of head-to-head wins decide the order.")
