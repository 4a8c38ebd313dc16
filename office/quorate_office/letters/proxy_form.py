"""Renders the proxy form on paper, by which a member lets somebody else vote at a meeting.

The member can give an instruction for each vote. It holds only for the wording that they saw, which
`wording_digest` identifies.
"""

import json
from functools import lru_cache, partial
from hashlib import sha256

from quorate_counting.publishing.sentences import display_names
from quorate_counting.questions import Question
from quorate_office.i18n import format_time, translations
from quorate_office.letters.agenda import needed_majority
from quorate_office.letters.mailing import Mailing
from quorate_office.letters.wording import Wording
from quorate_office.printing.templates import grade_names, print_template
from quorate_record.meetings import VoteDraft


@lru_cache(maxsize=256)
def wording_digest(draft: VoteDraft) -> str:
    """Return a digest of what a vote asks. Exclusions, weights and majorities are no part of it."""
    texts = [draft.title, draft.description]
    options: list[tuple[object, ...]] = []
    for question in draft.questions:
        texts += [question.text, question.description]
        limits = (question.seats, question.min, question.max)
        options.append((question.choices, question.kind, *limits, question.grades, question.top))
        # Only a question that has them adds to the digest, so that stored instructions still fit.
        if added_rules := newer_ballot_rules(question):
            options.append(added_rules)
    words = [text.split() for text in texts]  # so that spaces and line breaks do not matter
    return sha256(json.dumps([words, options]).encode()).hexdigest()[:32]


def newer_ballot_rules(question: Question) -> tuple[object, ...]:
    """Return the rules for an answer that questions before version 4 lack; none for those."""
    if question.counting_method.cumulative:
        limits = ("votes", question.votes_to_spread, question.best)
        return (*limits, "write_ins") if question.write_ins else limits
    if question.max_yes:
        return "max_yes", question.max_yes
    if question.write_ins:
        return ("write_ins",)
    return ()


def proxy_form(mailing: Mailing, language: str, name: str = "") -> str:
    """Return a member's form as HTML, or a blank one. It is empty unless proxies are allowed."""
    if not mailing.allows_proxies:
        return ""
    gettext = translations(language, mailing.conventions).gettext
    unit = mailing.ballot.weight_unit if mailing.ballot else ""
    starts_us = mailing.ballot.opens_us if mailing.ballot else 0
    region = mailing.conventions.region
    return print_template("letters/proxy_form.html", language, mailing.conventions).render(
        mailing=mailing,
        starts=format_time(mailing.local(starts_us), language, region=region) if starts_us else "",
        member=name,
        digest=wording_digest,
        particulars=partial(Wording(language, mailing.conventions).particulars, weight_unit=unit),
        majority_of=partial(needed_majority, gettext=gettext, weight_unit=unit),
        names_of=partial(display_names, gettext=gettext),
        grades_of=partial(grade_names, gettext=gettext),
    )
