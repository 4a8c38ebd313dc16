"""The verdict on a question: its outcome, then the rule with the number that was needed.

    Adopted: 30 yes, 15 no. Two thirds of yes and no votes were needed, that is 30.

Every form of a result begins with these sentences. They are derived from the result's fields, never
from a method's name.
"""

from collections.abc import Iterator
from dataclasses import dataclass

from quorate_counting.answer_words import misplaced
from quorate_counting.decision import missed_majorities
from quorate_counting.publishing.figures import with_measures
from quorate_counting.publishing.rule_wording import majority_share, share
from quorate_counting.publishing.sentences import CountWording, Translate, capitalized, counts_label
from quorate_counting.questions import NO, YES, Question
from quorate_counting.result import Result
from quorate_counting.rules import Majority, Quorum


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


def verdict(words: CountWording) -> Verdict:
    """Return the verdict on a count."""
    result = words.result
    headline = words.outcome(capital=True) + "."
    if result.decision == "no-quorum":
        return Verdict(headline, (*quorum_reasons(words), *_withdrawals(words), *_doubts(words)))
    if result.decision == "undecided":
        return Verdict(headline, (*_doubts(words), *_withdrawals(words), *quorum_reasons(words)))
    if misplaced(words.question):  # in the headline, since lists of votes show nothing else
        headline += " " + words.gettext(
            "Warning: the answers were in the wrong order, so this result may be wrong."
        )
    reasons = (
        *_misplaced_answers(words),
        *_weighting(words),
        *(_both_majorities(words) if result.heads else _majority(words)),
        *_motion_tie(words),
        *_default_option(words),
        *_vacancies(words),
        *_list_threshold(words),
        *_withdrawals(words),
        *_doubts(words),
        *quorum_reasons(words),
    )
    return Verdict(headline, reasons, tuple(_explanation(words)))


def brief_verdict(words: CountWording) -> str:
    """Return the headline and the reasons in one line, or only the outcome if no rule applied."""
    said = verdict(words)
    return " ".join((said.headline, *said.reasons)) if said.reasons else words.outcome()


def announcement(words: CountWording) -> str:
    """Return the headline, with any standing tie and the votes that were not counted."""
    ties = (words.tie(tie) for tie in words.result.ties if not tie.chosen)
    more = (*_weighting(words), *_missed(words), *ties, *_withdrawals(words), *_doubts(words))
    return " ".join((verdict(words).headline, *_misplaced_answers(words), *more))


def caveats(words: CountWording) -> list[list[str]]:
    """Return the reasons that a reader of the headline must not miss, grouped by topic."""
    reasons = verdict(words).reasons
    quorum = quorum_reasons(words) if words.result.decision == "no-quorum" else ()
    said = [_weighting, _missed, _motion_tie, _doubts, _withdrawals]
    if words.result.decision not in {"adopted", "elected"}:  # as in "Rejected: 30 yes, 20 no"
        said[1:1] = [_majority, _vacancies] if words.question.majority else [_vacancies]
    topics = (topic(words) for topic in (_misplaced_answers, *said))
    return [[each for each in topic if each in reasons] for topic in (quorum, *topics)]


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


def _misplaced_answers(words: CountWording) -> Iterator[str]:
    """Yield what answers in the wrong order count as. Releases up to 0.5 accepted most."""
    question = words.question
    gettext = words.gettext
    is_motion = question.counting_method.is_motion
    names = question.choices if is_motion else question.grades
    shown = words.names if is_motion else words.grades
    for reading in misplaced(question):
        word = shown[names.index(reading.name)]
        yield gettext("{word} counts as {answer}.").format(
            word=word, answer=gettext(reading.counts_as)
        )


def quorum_reasons(words: CountWording) -> Iterator[str]:
    """Yield the quorum as it applied, if there is one. A verdict has these sentences."""
    quorum = words.question.quorum
    check = words.result.quorum
    gettext = words.gettext
    if quorum is None or check is None:
        return
    is_one = check.heads is not None and check.heads.needed == 1
    heads = gettext("The quorum was {needed} voters; {voted} voted.")
    if is_one:
        heads = gettext("The quorum was 1 voter; {voted} voted.")
    weight = gettext("The quorum was a weight of {needed}, and {voted} was cast.")
    if quorum.threshold.denominator:
        heads = gettext("The quorum was {share} of {of} voters, that is {needed}; {voted} voted.")
        weight = gettext(
            "The quorum was {share} of the total weight of {of}, that is {needed}; "
            "{voted} was cast."
        )
    by_heads = [heads]
    by_weight = [weight]
    if words.weight_unit:
        by_weight = [_shares_quorum(quorum, gettext), gettext("Shares that voted: {voted}.")]
    if quorum.counts != "ballots":
        by_heads, by_weight = _attendance_quorum(quorum, words, is_one=is_one)
    measures = ((by_heads, check.heads, words.heads), (by_weight, check.weight, words.weight))
    for sentences, attendance, figure in measures:
        if attendance:
            voted, needed, of = map(figure, attendance)
            amount = share(quorum.threshold, gettext, short=True)
            yield " ".join(
                each.format(share=amount, of=of, needed=needed, voted=voted) for each in sentences
            )


def _shares_quorum(quorum: Quorum, gettext: Translate) -> str:
    if quorum.threshold.denominator:
        return gettext("The quorum was {share} of all {of} shares, that is {needed}.")
    return gettext("The quorum was {needed} shares.")


def _attendance_quorum(quorum: Quorum, words: CountWording, *, is_one: bool) -> list[list[str]]:
    """Return the sentences on a meeting's quorum, by heads and by weight."""
    gettext = words.gettext
    heads = gettext("The quorum was {needed} members.")
    if is_one:
        heads = gettext("The quorum was 1 member.")
    weight = gettext("The quorum was a weight of {needed}.")
    if quorum.threshold.denominator:
        heads = gettext("The quorum was {share} of {of} members, that is {needed}.")
        weight = gettext("The quorum was {share} of the total weight of {of}, that is {needed}.")
    if words.weight_unit:
        weight = _shares_quorum(quorum, gettext)
    there = gettext("Present or represented: {voted}.")
    if quorum.counts == "present":
        there = gettext("Present: {voted}.")
    return [[heads, there], [weight, there]]


def _weighting(words: CountWording) -> Iterator[str]:
    """Say that a headline's figures are weights, unless it does so itself or programs read it."""
    is_unsaid = words.neutral and not (words.weight_unit or words.result.heads)
    if words.weighted and is_unsaid and words.question.counting_method.is_motion:
        yield words.gettext("Votes are counted by weight.")


def _both_majorities(words: CountWording) -> Iterator[str]:
    yield from _missed(words)
    yield from with_measures(words, lambda each: next(_majority(each)))


def _missed(words: CountWording) -> Iterator[str]:
    """Yield which of a rejected motion's two majorities it lacks."""
    result = words.result
    gettext = words.gettext
    if not result.heads or result.decision != "rejected" or result.casting_vote:
        return
    first, *more = missed_majorities(result)
    if more:
        yield gettext("Both majorities were missed.")
    elif first is result.heads:
        yield gettext("The majority by heads was missed.")
    elif words.weight_unit:
        yield gettext("The majority by shares was missed.")
    else:
        yield gettext("The majority by weight was missed.")


def _majority(words: CountWording) -> Iterator[str]:
    question = words.question
    result = words.result
    gettext = words.gettext
    majority = question.required_majority
    if majority is None:
        return
    sentence = gettext("{share} were needed, that is {needed} of {base}.")
    if not result.needed:
        sentence = gettext("Each candidate needed {share}.")
    elif not result.base or (question.counting_method.is_motion and majority.of == "yes+no"):
        sentence = gettext("{share} were needed, that is {needed}.")
    yield capitalized(
        sentence.format(
            share=majority_share(question, majority, gettext, short=True),
            needed=words.figure(result.needed),
            base=words.figure(result.base),
        )
    )


def _motion_tie(words: CountWording) -> Iterator[str]:
    question = words.question
    result = words.result
    gettext = words.gettext
    if not question.counting_method.is_motion or result.casting_vote:
        return
    if result.decision == "tied":
        yield gettext("The chair's casting vote will decide.")
    elif result.heads:
        return
    elif 0 < result.counts[YES] == result.counts[NO] and question.required_majority == Majority():
        yield gettext("A tied motion is rejected.")


def _default_option(words: CountWording) -> Iterator[str]:
    question = words.question
    result = words.result
    gettext = words.gettext
    if not question.default_option or not result.pairs:
        return
    default = question.choices.index(question.default_option)
    for option in (*(each for each in result.elected if each != default), *result.dropped):
        pro = result.pairs[option][default]
        con = result.pairs[default][option]
        more, fewer = dict(question.ratios).get(question.choices[option], (1, 1))
        if option not in result.dropped:
            sentence = gettext("“{option}” beat “{default}” by {pro} to {con}.")
            if more != fewer:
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
            ratio=f"{more}:{fewer}",
            quorum=words.figure(question.option_quorum),
        )


def _vacancies(words: CountWording) -> Iterator[str]:
    question = words.question
    result = words.result
    gettext = words.gettext
    if question.none_of_the_above:
        none = question.choices.index(question.none_of_the_above)
        if not question.counting_method.transfers_surplus:
            yield gettext("A candidate had to be ahead of “{}”.").format(words.names[none])
        elif won := sum(each.elected.count(none) for each in result.rounds):
            one = gettext("“{name}” won a seat, which stays vacant.")
            several = gettext("“{name}” won {seats} seats, which stay vacant.")
            yield (one if won == 1 else several).format(name=words.names[none], seats=won)
    standing = len(question.candidates) - len(result.withdrawn)
    if result.decision == "vacant" and standing < question.seats:
        yield gettext("There were fewer candidates than seats.")


def _list_threshold(words: CountWording) -> Iterator[str]:
    question = words.question
    result = words.result
    gettext = words.gettext
    if question.threshold and result.needed:
        yield gettext("A list needed {share} of the valid votes, that is {needed}.").format(
            share=share(question.threshold, gettext, short=True), needed=words.figure(result.needed)
        )
        if result.dropped:
            yield gettext("Below this threshold: {}.").format(words.join(result.dropped))
    sizes = enumerate(zip(result.seats_by_choice, question.list_sizes, strict=False))
    if full := [choice for choice, (won, size) in sizes if won == size < question.seats]:
        yield gettext("No candidates left for a further seat: {}.").format(words.join(full))


def _withdrawals(words: CountWording) -> Iterator[str]:
    result = words.result
    majority = words.question.required_majority
    gettext = words.gettext
    if not result.withdrawn:
        return
    one = gettext("{} withdrew, and is left out of the count.")
    several = gettext("{} withdrew, and are left out of the count.")
    yield (several if result.withdrawn[1:] else one).format(words.join(result.withdrawn))
    if result.void:
        cast = result.valid + result.blank + result.void + result.withheld
        yield gettext(
            "Ballots that named nobody else are void. Void votes in all: {void} of {cast}."
        ).format(void=words.figure(result.void), cast=words.figure(cast))
        if majority and majority.of == "yes+no":
            yield gettext("The majority is calculated without them.")


def _doubts(words: CountWording) -> Iterator[str]:
    """Yield the withheld, uncounted and missing ballots, and whether they matter."""
    result = words.result
    papers = words.result.papers
    gettext = words.gettext
    withheld = result.withheld and result.decision != "no-quorum"
    if withheld:
        yield gettext(
            "Votes withheld: {}. Too few ballots have their weight to keep them secret, so they "
            "stay unopened."
        ).format(words.withheld())
    uncounted = papers and not papers.is_confirmed
    if uncounted:
        yield from _papers(words, gettext("Paper ballots not counted by the deadline: {}."))
    if result.decision == "undecided":
        yield gettext("To reach a decision, the vote must be repeated.")
        return
    if withheld or uncounted:
        yield gettext("They could not have changed the outcome.")
    if papers and papers.is_confirmed:
        yield from _papers(words, gettext("Papers that the tellers report as missing: {}."))
        yield {
            True: gettext("They could have changed the outcome, but the result stands."),
            False: gettext("They could not have changed the outcome."),
            None: gettext("The totals do not show whether they could have changed the outcome."),
        }[papers.could_change]


def _papers(words: CountWording, sentence: str) -> Iterator[str]:
    if papers := words.result.papers:
        yield sentence.format(papers.marks.voters)
        if papers.votes != papers.marks.voters or (words.weighted and words.weight_unit):
            weight = words.figure(papers.votes)
            gettext = words.gettext
            weight = gettext("at most {}").format(weight) if papers.at_most else weight
            yield gettext("Their weight is {}.").format(weight)


def _explanation(words: CountWording) -> Iterator[str]:
    question = words.question
    result = words.result
    gettext = words.gettext
    method = question.counting_method
    if method.is_motion:
        return
    if not result.valid:
        yield gettext("There was no valid vote.")
    elif method.transfers_surplus:
        yield from _quota(words)
    elif not result.elected or question.default_option or question.required_majority:
        return
    elif result.rounds:
        yield from _final_rounds(words)
    elif result.pairs:
        yield _head_to_head(words)
    elif result.grades:
        for choice in result.elected:
            grade = words.grades[result.middle_grade(choice)]
            yield gettext("The middle grade of {} is “{}”.").format(words.names[choice], grade)
    elif not method.lists:
        yield gettext("The most {} win.").format(counts_label(question, gettext))


def _quota(words: CountWording) -> Iterator[str]:
    result = words.result
    gettext = words.gettext
    quotas = [each.quota or result.quota for each in result.rounds]
    if result.quota:
        quota = words.figure(result.quota // result.unit)
        yield gettext("The quota for a seat was {}.").format(quota)
    elif quotas:
        first, last = (words.figure(quotas[at], result.unit) for at in (0, -1))
        sentence = gettext("The quota for a seat began at {} and ended at {}.")
        if first == last:
            sentence = gettext("The quota for a seat was {}.")
        yield sentence.format(first, last)
    short = [
        choice
        for each, quota in zip(result.rounds, quotas, strict=True)
        for choice in each.elected
        if each.votes[choice] < quota and choice in result.elected
    ]
    if short:
        sentence = gettext("Elected below the quota, as no other candidate was left: {}.")
        yield sentence.format(words.join(short))


def _final_rounds(words: CountWording) -> Iterator[str]:
    """Yield how each winner won an instant runoff, or the runoff of STAR."""
    result = words.result
    gettext = words.gettext
    for number, each in enumerate(result.rounds, 1):
        total = sum(each.votes)
        for choice in each.elected:
            votes = each.votes[choice]
            name = words.names[choice]
            if choice not in result.elected or votes * 2 <= total:
                continue  # the sentence of a tie explains it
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
            elif each.step == "runoff":
                sentence = gettext("{} won the runoff of the two with the most points by {} to {}.")
                yield sentence.format(name, words.figure(votes), words.figure(total - votes))


def _head_to_head(words: CountWording) -> str:
    result = words.result
    gettext = words.gettext
    first = result.elected[0]
    pairs = result.pairs
    others = set(range(len(pairs))) - {first, *result.withdrawn}
    if len(result.elected) == 1 and all(pairs[first][n] > pairs[n][first] for n in others):
        return gettext("{} beat every other choice head to head.").format(words.names[first])
    return gettext("The strongest chains of head-to-head wins decide the order.")
