"""Points out, before voting opens, the people who stand in several questions."""

from collections.abc import Collection, Sequence

from quorate_client import Meeting
from quorate_common.messages import Message
from quorate_counting.people import people_in
from quorate_counting.publishing.several_offices import shortened
from quorate_counting.questions import Question
from quorate_counting.same_person import in_several_offices
from quorate_office.votes.agenda_numbers import main_items, vote_numbers

Slate = tuple[str, Sequence[str]]
"""An office's label, and the people who stand for it."""


def candidacy_warnings(questions: Sequence[Question]) -> list[Message]:
    """Return the warning for an election or a set, if it needs one."""
    # The districts of a set often have one text, so the number tells them apart.
    slates = [_slate(str(number), question) for number, question in enumerate(questions, 1)]
    return _warn(slates, set(range(len(slates))))


def meeting_candidacy_warnings(meeting: Meeting, vote: str = "") -> list[Message]:
    """Return the warning for a meeting's agenda, or for the candidates in one `vote` of it."""
    numbers = vote_numbers(meeting)
    slates = list[Slate]()
    concerned = set[int]()
    for item in main_items(meeting):  # a run-off or a repeat is for the same office
        for question in item.draft.questions:
            if vote in {"", item.name}:
                concerned.add(len(slates))
            slates.append(_slate(numbers[item.name], question))
    return _warn(slates, concerned)


def _warn(slates: Sequence[Slate], concerned: Collection[int]) -> list[Message]:
    """Return one warning for all who stand for several offices, and for a `concerned` one."""
    entries = list[str]()
    for name, indexes in in_several_offices([names for _, names in slates]).items():
        if any(index in concerned for index in indexes):
            labels = ", ".join(slates[index][0] for index in indexes)
            entries.append(f"{name} ({labels})")
    if not entries:
        return []
    people = "; ".join(entries)
    text = (
        f"standing in several questions: {people}. That is no error if your bylaws let one person "
        "win more than one. If they are namesakes, add something in brackets to each name"
    )
    return [Message(text, code="several-candidacies", people=people)]


def _slate(number: str, question: Question) -> Slate:
    return f"{number}. {shortened(question.text)}", people_in(question)
