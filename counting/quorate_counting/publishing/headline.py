"""The outcome as pages show it in large type: one word, and the winners' names.

`verdict.py` has the same outcome as a sentence with its figures, for the terminal and for lists.
"""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Literal

from quorate_counting.answer_words import misplaced
from quorate_counting.publishing.sentences import CountWording, Translate, capitalized, join_names
from quorate_counting.publishing.verdict import grounds

Sign = Literal["check", "cross", "equals", "arrow", "dash", "warning"]


@dataclass(frozen=True, slots=True)
class Headline:
    """An outcome at a glance.

    Attributes:
        word: such as "Adopted" or "Elected".
        sign: the symbol beside it. "warning" means that the votes decide nothing, or that the
            outcome may be wrong.
        names: the winners. A party list has its seats.
        notes: sentences that complete the outcome: open seats, the rule, and what happens next.
    """

    word: str
    sign: Sign
    names: Sequence[str] = ()
    notes: Sequence[str] = ()

    def as_text(self, gettext: Translate) -> str:
        """Return the word and the names in one line."""
        if not self.names:
            return self.word
        return f"{self.word}{gettext(':')} {join_names(self.names, gettext)}"


def headline(words: CountWording) -> Headline:
    """Return the headline of a count."""
    question = words.question
    gettext = words.gettext
    if words.result.decision == "no-quorum":
        notes = [gettext("Nothing is decided."), *grounds(words)]
        notes.append(gettext("To reach a decision, the vote must be repeated."))
        return Headline(gettext("No quorum"), "warning", notes=notes)
    if words.result.decision == "undecided":
        notes = [_explain_undecided(words), *grounds(words)]
        return Headline(gettext("No decision"), "warning", notes=notes)

    if question.counting_method.is_motion or question.default_option:
        outcome = _announce_decision(words)
    else:
        outcome = _announce_winners(words)
    sign = "warning" if misplaced(question) else outcome.sign
    return replace(outcome, sign=sign, notes=[*outcome.notes, *words.remarks(), *grounds(words)])


def _explain_undecided(words: CountWording) -> str:
    papers = words.result.papers
    write_ins = words.result.write_ins
    if write_ins and write_ins.could_change_alone:
        return words.gettext("Write-in votes could change the outcome.")
    if words.result.lost:
        return words.gettext("Ballots that a restore may have lost could change the outcome.")
    if papers and papers.could_change:
        return words.gettext("Uncounted paper ballots could change the outcome.")
    return words.gettext("Withheld ballots could change the outcome.")


def _announce_decision(words: CountWording) -> Headline:
    """Return the headline of a motion, or of options that had to beat a default one."""
    question = words.question
    result = words.result
    gettext = words.gettext
    if result.decision == "tied":
        return Headline(gettext("Tied"), "equals")

    notes = [gettext("The chair's casting vote decided.")] if result.casting_vote else []
    if result.decision == "adopted":
        options = [words.names[choice] for choice in result.elected]
        return Headline(gettext("Adopted"), "check", options, notes)
    if question.default_option:
        default = words.names[question.choices.index(question.default_option)]
        notes.append(gettext("“{}” prevails.").format(default))
    return Headline(gettext("Rejected"), "cross", notes=notes)


def _announce_winners(words: CountWording) -> Headline:
    elected = words.result.elected
    gettext = words.gettext
    if not elected and words.result.runoff:
        return Headline(gettext("Run-off"), "arrow")
    if not elected:
        return Headline(capitalized(words.no_winner()), "dash")

    if words.question.counting_method.lists:
        lists = [
            f"{words.names[choice]} {elected.count(choice)}" for choice in dict.fromkeys(elected)
        ]
        return Headline(gettext("Seats"), "check", lists)
    names = [words.names[choice] for choice in elected]
    return Headline(words.winners_heading(), "check", names)
