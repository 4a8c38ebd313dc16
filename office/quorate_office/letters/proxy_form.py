"""The proxy form on paper, and the digest of the wording that an instruction belongs to."""

import json
from functools import lru_cache, partial
from hashlib import sha256

from quorate_counting.publishing.sentences import display_names
from quorate_office.i18n import translations
from quorate_office.letters.mailing import Mailing
from quorate_office.print_templates import grade_names, print_template
from quorate_record.meetings import VoteDraft


@lru_cache(maxsize=256)
def wording_digest(draft: VoteDraft) -> str:
    """Return a digest of what a vote asks. Exclusions, weights and majorities are no part of it."""
    asked = draft.questions
    texts = [draft.title, draft.description, *(t for q in asked for t in (q.text, q.description))]
    options = [(q.choices, q.kind, q.seats, q.min, q.max, q.grades, q.top) for q in asked]
    return sha256(json.dumps([[each.split() for each in texts], options]).encode()).hexdigest()[:32]


def proxy_form(mailing: Mailing, language: str, name: str = "") -> str:
    """Return a member's form as HTML, or a blank one. It is empty unless proxies are allowed."""
    if not mailing.allows_proxies:
        return ""
    gettext = translations(language).gettext
    return print_template("letters/proxy_form.html", language).render(
        mailing=mailing,
        member=name,
        digest=wording_digest,
        names_of=partial(display_names, gettext=gettext),
        grades_of=partial(grade_names, gettext=gettext),
    )
