"""The texts beside a question in the terminal: its description, rules and candidates' details."""

from collections.abc import Callable, Iterator

from quorate_client import QuorateError
from quorate_common.attachments import statement_text
from quorate_counting.details import ChoiceDetails
from quorate_counting.publishing.markdown import to_text
from quorate_counting.publishing.rule_wording import describe_rules, describe_vote_limits
from quorate_counting.questions import Question


def prose_lines(text: str) -> list[str]:
    """Return a text in Markdown as plain lines."""
    return to_text(text).splitlines() if text else []


def explanation_lines(question: Question, weight_unit: str = "") -> Iterator[str]:
    """Yield what a voter should know before answering."""
    yield from prose_lines(question.description)
    if question.seats > 1 and question.counting_method.lists:
        yield f"The lists share {question.seats} seats in proportion to their votes."
    elif question.seats > 1:
        yield f"There are {question.seats} seats."
    yield from describe_vote_limits(question)
    yield from describe_rules(question, weighted=bool(question.weighted), weight_unit=weight_unit)


def detail_lines(details: ChoiceDetails, fetch: Callable[[str], bytes] | None) -> Iterator[str]:
    """Yield a candidate's statement and link. `fetch` returns a verified attachment."""
    yield from prose_lines(details.statement)
    if details.statement_file and fetch is not None:
        try:
            yield from prose_lines(statement_text(fetch(details.statement_file)))
        except QuorateError as error:
            yield f"(the statement could not be fetched: {error})"
    if details.link:
        yield details.link


def yes_no_words(question: Question) -> str:
    """Return the answers for each candidate in their usual order: "Yes, No or Abstain"."""
    no, abstain, yes = question.grades
    return f"{yes}, {no} or {abstain}"
