"""The wording of a question's rules before the vote, for ballots, drafts and the certificate.

Bodies mean different things by "simple" and "absolute majority", so a majority is always worded as
a share of a named base: "at least two thirds of yes and no votes". `verdict.py` words the same
rules after the vote, with their figures.
"""

from collections.abc import Iterator, Sequence
from math import gcd
from typing import NamedTuple

from quorate_counting.answer_words import readings
from quorate_counting.publishing.sentences import Translate, format_weight, untranslated
from quorate_counting.questions import Question
from quorate_counting.rules import Base, Headcount, Majority, Quorum, Recusal, Threshold

_ = untranslated
_FRACTIONS = {
    (1, 2): _("half"),
    (1, 3): _("a third"),
    (2, 3): _("two thirds"),
    (1, 4): _("a quarter"),
    (3, 4): _("three quarters"),
    (1, 5): _("a fifth"),
    (2, 5): _("two fifths"),
    (3, 5): _("three fifths"),
    (4, 5): _("four fifths"),
    (1, 10): _("a tenth"),
    (9, 10): _("nine tenths"),
}
_PERCENT = 100
_BASES_OF_YES_VOTES = {
    "yes+no": _("{} of yes and no votes"),
    "yes+no+invalid": _("{} of yes, no and invalid votes"),
    "ballots": _("{} of all votes cast"),
    "present": _("{} of the votes present or represented"),
    "entitled": _("{} of the votes of everybody entitled"),
}
_BASES_OF_CANDIDATES = _BASES_OF_YES_VOTES | {
    "yes+no": _("{} of the valid ballots"),
    "yes+no+invalid": _("{} of the valid and invalid ballots"),
    "ballots": _("{} of all ballots cast"),
}
_ABSTENTIONS = {
    "yes+no": _("Abstentions do not count for or against."),
    "yes+no+invalid": _("Abstentions do not count for or against."),
    "ballots": _("An abstention has the same effect as a no."),
    "present": _("Abstaining or not voting has the same effect as a no."),
    "entitled": _("Abstaining or not voting has the same effect as a no."),
}


class _QuorumTexts(NamedTuple):
    """The wordings of one kind of quorum. `{}` stands for its threshold.

    A threshold is a fraction or a fixed amount. Weights are "shares" if they have a unit.
    """

    heads: str
    fraction_of_weight: str
    amount_of_weight: str
    fraction_of_shares: str
    amount_of_shares: str


_QUORUM_TEXTS = {
    "ballots": _QuorumTexts(
        heads=_("{} of the voters must vote"),
        fraction_of_weight=_("{} of the total weight must be cast"),
        amount_of_weight=_("ballots with a total weight of {} must be cast"),
        fraction_of_shares=_("{} of all shares must vote"),
        amount_of_shares=_("{} shares must vote"),
    ),
    "present": _QuorumTexts(
        heads=_("{} of the members must be present"),
        fraction_of_weight=_("{} of the total weight must be present"),
        amount_of_weight=_("a weight of {} must be present"),
        fraction_of_shares=_("{} of all shares must be present"),
        amount_of_shares=_("{} shares must be present"),
    ),
    "represented": _QuorumTexts(
        heads=_("{} of the members must be present or represented"),
        fraction_of_weight=_("{} of the total weight must be present or represented"),
        amount_of_weight=_("a weight of {} must be present or represented"),
        fraction_of_shares=_("{} of all shares must be present or represented"),
        amount_of_shares=_("{} shares must be present or represented"),
    ),
}
"""The wordings for each value of `Quorum.counts`."""
_TIE_RULES = {
    "lot": _("If the votes leave a tie, the computer draws lots."),
    "ballot-order": _("If the votes leave a tie, the choice that is earlier on the ballot wins."),
    "reverse-ballot-order": _(
        "If the votes leave a tie, the choice that is later on the ballot wins."
    ),
    "none": _("If the votes leave a tie, it stands, and a run-off can decide it."),
}


def describe_rules(  # noqa: PLR0913 - all but the question are optional
    question: Question,
    *,
    weighted: bool = False,
    entitled: Headcount | None = None,
    gettext: Translate = untranslated,
    names: Sequence[str] = (),
    weight_unit: str = "",
) -> list[str]:
    """Return a sentence for each of a question's rules; none if the most votes simply win.

    Args:
        question: the question.
        weighted: `Definition.is_weighted(question)`.
        entitled: the electorate, if it is known. The quorum is then also given as a number.
        gettext: translates a text.
        names: the choices as displayed, if that differs from `question.choices`.
        weight_unit: the definition's `weight_unit`. With one, weights are worded as shares.
    """
    display_names = dict(zip(question.choices, names or question.choices, strict=True))
    sentences = [
        *_describe_majority(question, gettext, weight_unit),
        *_describe_choice_rules(question, display_names, gettext, weight_unit if weighted else ""),
    ]
    if question.quorum:
        sentences += describe_quorum(question.quorum, entitled, gettext, weight_unit=weight_unit)

    if question.heads_majority:
        return sentences  # the two majorities have said how ballots count
    if weighted and weight_unit:
        sentences.append(gettext("Each ballot counts with its voter's share."))
    elif weighted:
        sentences.append(gettext("Each ballot counts with its voter's weight."))
    elif question.weighted is False and (question.counting_method.cumulative or question.max_yes):
        sentences.append(gettext("All ballots count equally."))
    elif question.weighted is False:
        sentences.append(gettext("Each voter has one vote."))
    return sentences


def describe_vote_limits(question: Question, gettext: Translate = untranslated) -> list[str]:
    """Return the sentence on cumulative votes, a limit on yes votes or write-ins, if one applies.

    It is not among `describe_rules`, because a ballot has it in its instructions.
    """
    if question.write_ins:
        return [gettext("Voters may write in other names.")]
    if question.max_yes:
        return [gettext("Yes votes on each ballot: at most {}.").format(question.max_yes)]
    if not question.counting_method.cumulative:
        return []
    sentence = gettext("Votes on each ballot: {votes}.")
    if question.best < question.votes_to_spread:
        sentence = gettext("Votes on each ballot: {votes}, and at most {best} for one candidate.")
    return [sentence.format(votes=question.votes_to_spread, best=question.best)]


def describe_reading(
    question: Question, gettext: Translate = untranslated, name: Translate = untranslated
) -> list[str]:
    """Return what the officer's own words count as, where their position decides that.

    For example: "Aye counts as Yes." For other grades, the sentence names the worst and the best.
    `name` formats a word for use in a sentence.
    """
    if question.grades and not question.counting_method.yes_or_no:
        sentence = gettext("The worst grade is “{worst}”, and the best is “{best}”.")
        return [sentence.format(worst=name(question.grades[0]), best=name(question.grades[-1]))]
    sentence = gettext("{word} counts as {answer}.")
    return [
        sentence.format(word=name(reading.name), answer=gettext(reading.counts_as))
        for reading in readings(question)
        if reading.name != reading.counts_as
    ]


def describe_tie_rule(question: Question, gettext: Translate = untranslated) -> list[str]:
    """Return the sentence on the last tie-break. A motion's is among its `describe_rules`."""
    if question.counting_method.is_motion:
        return []
    return [gettext(_TIE_RULES[question.ties])]


def describe_withdrawal(question: Question, gettext: Translate = untranslated) -> list[str]:
    """Return what a candidate's withdrawal does to the ballots that are already cast."""
    if question.max == 1:
        sentences = [gettext("Ballots already cast for this candidate become void.")]
    else:
        other_ballots = gettext("Other ballots still count for the other candidates.")
        if question.kind == "ranking":
            other_ballots = gettext("On other ballots, later preferences move up.")
        sentences = [
            gettext("Ballots that name only withdrawn candidates become void."),
            other_ballots,
        ]
    majority = question.majority
    if majority and majority.of == "yes+no" and not question.counting_method.yes_or_no:
        sentences.append(
            gettext(
                "The majority is calculated without void ballots, so a minority of the voters may "
                "then elect somebody."
            )
        )
    return sentences


def describe_quorum(
    quorum: Quorum,
    entitled: Headcount | None = None,
    gettext: Translate = untranslated,
    weight_unit: str = "",
) -> list[str]:
    """Return the sentences for a quorum. With `entitled`, they give the number needed."""
    threshold = quorum.threshold
    amount = share(threshold, gettext, weight_unit=weight_unit if quorum.by == "weight" else "")
    counts_ballots = quorum.counts == "ballots"

    def describe_measure(text: str, total: int, unit: str) -> str:
        rule = gettext(text).format(amount)
        if counts_ballots and entitled and threshold.denominator:
            rule = gettext("{rule}, that is {needed} of {total}").format(
                rule=rule,
                needed=format_weight(threshold.needed(total), unit, gettext),
                total=format_weight(total, unit, gettext),
            )
        return gettext("Quorum: {}.").format(rule)

    totals = entitled or Headcount()
    sentences = list[str]()
    if quorum.by != "weight":
        sentences.append(describe_measure(_QUORUM_TEXTS[quorum.counts].heads, totals.voters, ""))
    if quorum.by != "heads":
        text = _choose_weight_text(quorum, weight_unit)
        sentences.append(describe_measure(text, totals.weight, weight_unit))
    if counts_ballots:
        sentences.append(gettext("Abstentions and blank ballots count towards the quorum."))
    return sentences


def _choose_weight_text(quorum: Quorum, weight_unit: str) -> str:
    texts = _QUORUM_TEXTS[quorum.counts]
    is_fraction = bool(quorum.threshold.denominator)
    if weight_unit:
        return texts.fraction_of_shares if is_fraction else texts.amount_of_shares
    return texts.fraction_of_weight if is_fraction else texts.amount_of_weight


def share(
    threshold: Threshold,
    gettext: Translate = untranslated,
    *,
    short: bool = False,
    weight_unit: str = "",
) -> str:
    """Return a threshold in words: "at least two thirds", "more than 5%", "at least 20".

    `short` leaves out "at least", except before "half", where it matters most.
    """
    numerator = threshold.numerator
    denominator = threshold.denominator
    if numerator == denominator:
        return gettext("{}%").format(_PERCENT)

    if not denominator:
        amount = format_weight(numerator, weight_unit, gettext)
    elif denominator == _PERCENT:
        amount = gettext("{}%").format(numerator)
    else:
        divisor = gcd(numerator, denominator)
        words = _FRACTIONS.get((numerator // divisor, denominator // divisor))
        amount = gettext(words) if words else f"{numerator}/{denominator}"

    if threshold.more_than:
        return gettext("more than {}").format(amount)
    is_half = numerator * 2 == denominator
    if short and not is_half:
        return amount
    return gettext("at least {}").format(amount)


def describe_majority_share(
    question: Question, majority: Majority, gettext: Translate, *, short: bool = False
) -> str:
    """Return a majority with its base: "more than half of the valid ballots"."""
    recusal = Recusal.of(question.id)
    if recusal and majority == recusal.majority_of_all:
        return gettext("more than half of the votes of all {} directors").format(recusal.size)
    return describe_with_base(
        question, majority.of, share(majority.threshold, gettext, short=short), gettext
    )


def describe_with_base(question: Question, base: Base, amount: str, gettext: Translate) -> str:
    """Return an amount with its base, in the words for this kind of question."""
    if base == "entitled" and Recusal.of(question.id):
        return gettext("{} of the votes of the directors without a conflict").format(amount)
    bases = _BASES_OF_YES_VOTES if question.counting_method.yes_or_no else _BASES_OF_CANDIDATES
    return gettext(bases[base]).format(amount)


def _describe_majority(question: Question, gettext: Translate, weight_unit: str) -> Iterator[str]:
    """Yield the majority that is needed, and what happens without it or in a tie."""
    majority = question.required_majority
    method = question.counting_method
    if majority is None:
        return
    if question.heads_majority:
        yield from _describe_double_majority(
            question, majority, question.heads_majority, gettext, weight_unit
        )
        return

    needed = describe_majority_share(question, majority, gettext)
    if method.is_motion:
        yield gettext("To be adopted, the motion needs {}.").format(needed)
    elif method.yes_or_no:
        yield gettext("To be elected, a candidate's yes votes must be {}.").format(needed)
        yield gettext("Of the candidates who reach this, those with the most yes votes win.")
    else:
        yield gettext("To be elected, a candidate needs {}.").format(needed)

    if method.yes_or_no:
        yield gettext(_ABSTENTIONS[majority.of])
    elif question.runoff:
        rule = gettext("If nobody reaches this, the best {} candidates go to a run-off.")
        if question.seats > 1:
            rule = gettext("For each seat that stays open, the next {} candidates go to a run-off.")
        yield rule.format(question.runoff)
    else:
        yield gettext("There is no run-off: a seat that nobody wins stays vacant.")

    if question.casting_vote:
        yield gettext("In a tie, the chair has a casting vote.")
    elif method.is_motion and majority == Majority():
        yield gettext("In a tie, the motion is rejected.")


def _describe_double_majority(
    question: Question, weights: Majority, heads: Majority, gettext: Translate, weight_unit: str
) -> Iterator[str]:
    """Yield a motion's two majorities. What abstentions mean is said once if it is the same."""
    yield gettext("To be adopted, the motion needs two majorities.")
    weights_label = gettext("By shares: {}") if weight_unit else gettext("By weight: {}")
    abstentions_differ = _ABSTENTIONS[weights.of] != _ABSTENTIONS[heads.of]
    for label, majority in ((weights_label, weights), (gettext("By heads: {}"), heads)):
        yield label.format(describe_majority_share(question, majority, gettext)) + "."
        if abstentions_differ:
            yield gettext(_ABSTENTIONS[majority.of])
    if not abstentions_differ:
        yield gettext(_ABSTENTIONS[heads.of])
    if question.casting_vote:
        yield gettext("In a tie, the chair has a casting vote.")


def _describe_choice_rules(
    question: Question, display_names: dict[str, str], gettext: Translate, weight_unit: str
) -> Iterator[str]:
    """Yield the rules on none of the above, the default option, unranked choices and lists."""
    if question.none_of_the_above:
        rule = gettext("A candidate must be ahead of “{}” to be elected.")
        if question.counting_method.transfers_surplus:
            rule = gettext("Each seat that “{}” wins stays vacant.")
        yield rule.format(display_names[question.none_of_the_above])
    if question.default_option:
        default = display_names[question.default_option]
        yield gettext("An option is dropped unless it beats “{}”.").format(default)
        for name, (pro, con) in question.ratios:
            rule = gettext("“{option}” must beat it by at least {pro} to {con}.")
            yield rule.format(option=display_names[name], pro=pro, con=con)
        if question.option_quorum:
            rule = gettext("At least {votes} votes must rank an option above “{default}”.")
            yield rule.format(
                votes=format_weight(question.option_quorum, weight_unit, gettext), default=default
            )
    if question.no_opinion:
        yield gettext("A choice that a ballot leaves unranked is not compared with the others.")
    if question.threshold:
        rule = gettext("A list needs {} of the valid votes to win a seat.")
        yield rule.format(share(question.threshold, gettext))
    if question.list_sizes:
        yield gettext("A list wins no more seats than it has candidates.")
