"""Loads the templates of ballot papers, letters and forms, in each language."""

from functools import cache, partial
from typing import Any

import jinja2

from quorate_counting.publishing.markup import FILTERS
from quorate_counting.publishing.sentences import Translate
from quorate_counting.questions import YES_NO_GRADES, Question
from quorate_office.i18n import USUAL_CONVENTIONS, Conventions, translate_markup, translations


def grade_names(question: Question, gettext: Translate) -> list[str]:
    """Return a question's grades. Only the built-in ones are translated."""
    if question.grades == YES_NO_GRADES:
        return [gettext(grade) for grade in question.grades]
    return list(question.grades)


@cache
def print_template(
    path: str, language: str, conventions: Conventions = USUAL_CONVENTIONS
) -> jinja2.Template:
    """Return the template at a path in this package."""
    environment: Any = jinja2.Environment(
        loader=jinja2.PackageLoader("quorate_office", "."),
        autoescape=True,
        undefined=jinja2.StrictUndefined,
        trim_blocks=True,
        lstrip_blocks=True,
        extensions=["jinja2.ext.i18n"],
    )
    catalogue = translations(language, conventions)
    environment.install_gettext_translations(catalogue, newstyle=True)
    environment.globals["gettext"] = partial(translate_markup, catalogue)
    environment.filters.update(FILTERS)
    template: jinja2.Template = environment.get_template(path)
    return template
