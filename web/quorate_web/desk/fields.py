"""The fields of the desk's forms: their labels, their errors, and readers for their values."""

import re
from collections.abc import Mapping
from datetime import UTC, datetime
from typing import NamedTuple
from zoneinfo import ZoneInfo

from quorate_client.validation import from_microseconds
from quorate_counting.definition import MAX_TIME_US
from quorate_web.server.form import Form
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.i18n.locales import to_zone

LABELS: Mapping[str, Text] = {
    "title": lazy("Title"),
    "name": lazy("Short name"),
    "description": lazy("Description"),
    "groups": lazy("Groups that may vote"),
    "voters": lazy("Who votes"),
    "roll_call": lazy("Roll call"),
    "opens": lazy("Opens"),
    "ends": lazy("Ends"),
    "zone": lazy("Time zone"),
    "quorum": lazy("Quorum"),
    "latecomers": lazy("Forgotten members whom you can add"),
    "paper_days": lazy("Days after the end in which papers can be entered"),
    "trustees": lazy("Trustees"),
    "wait_board": lazy("Wait before the first trustee opens"),
    "wait_last": lazy("Wait before the last trustee opens"),
    "opening_days": lazy("Days for all trustees together"),
    "complaints": lazy("Time for complaints about the result"),
    "min_class": lazy("Fewest members who may vote"),
    "held_complaints": lazy("Time for complaints about the result"),
    "held_min_class": lazy("Fewest members who may vote"),
    "text": lazy("Wording"),
    "choices": lazy("Candidates or options"),
    "yes": lazy("Answer that counts as Yes"),
    "no": lazy("Answer that counts as No"),
    "abstain": lazy("Answer that counts as Abstain"),
    "seats": lazy("Seats"),
    "min": lazy("A voter chooses at least"),
    "max": lazy("A voter chooses at most"),
    "votes": lazy("Votes for each voter"),
    "max_per_candidate": lazy("Most votes for one candidate"),
    "max_yes": lazy("Most yes votes"),
    "write_ins": lazy("Allow write-ins"),
    "top": lazy("Most points"),
    "grades": lazy("Grades"),
    "ties": lazy("If the votes leave a tie"),
    "majority": lazy("Majority needed"),
    "heads_majority": lazy("Majority of heads, if it differs"),
    "casting_vote": lazy("The chair has a casting vote in a tie"),
    "runoff": lazy("Candidates in a run-off, for each seat"),
    "weighted": lazy("How ballots count"),
    "none_of_the_above": lazy("Offer “None of the above”"),
    "none_name": lazy("Another name for that choice"),
    "default_option": lazy("Default option"),
    "ratios": lazy("Supermajorities"),
    "option_quorum": lazy("Votes that must prefer an option to the default"),
    "no_opinion": lazy("An unranked choice means “no opinion”"),
    "threshold": lazy("Share of the votes that a list needs"),
    "list_sizes": lazy("Candidates on each list"),
    "shuffle": lazy("Show each voter the choices in another order"),
    "choice": lazy("Choice"),
    "statement": lazy("Statement"),
    "link": lazy("Link"),
    "upload": lazy("Photo"),
}
"""Each field's label, by its name without the prefixes `qN.` (question) and `cM_` (choice)."""
_FIELD_NAME = re.compile(r"(?:q([0-9]{1,3})\.)?(?:c[0-9]{1,3}_)?(.*)", re.DOTALL)
"""Matches any name. Its groups are the question's index, and the name without prefixes."""
_MAX_DIGITS = 16


def label_of(field: str) -> Text | None:
    """Return a field's label, with its question's number. None if the field has no label."""
    question_index, name = _FIELD_NAME.findall(field)[0]
    label = LABELS.get(re.sub("_(is|meant)$", "", name))  # what the form asks about a field
    if label is None or not question_index:
        return label
    if name == "groups":  # the election has a field of that name too
        label = lazy("Only for")
    question = lazy("Question %(number)s", number=int(question_index) + 1)
    return Text("%(question)s, %(label)s", {"question": question, "label": label})


class FieldError(NamedTuple):
    """An error, and the field that it belongs to."""

    field: str
    message: Text

    @property
    def label(self) -> Text | None:
        """The field's label."""
        return label_of(self.field)


class FormError(Exception):
    """The form has errors."""

    def __init__(self, *errors: FieldError) -> None:
        super().__init__("the form has errors")
        self.errors = errors


class DeskForm(Form):
    """A form of the desk. Its readers of numbers and times raise FormError for their field."""

    def lines(self, name: str) -> list[str]:
        """Return the entries of a text area that has one on each line."""
        return read_lines(self.value(name))

    def paragraphs(self, name: str) -> str:
        """Return the text of a text area, with the line ends that a file would have."""
        return read_paragraphs(self.value(name))

    def number(self, name: str, default: int | None = None) -> int:
        """Return a whole number. An empty field gives `default`, or an error if there is none."""
        text = self.text(name)
        if not text and default is not None:
            return default
        return read_number(name, text)

    def timestamp(self, name: str, zone: str) -> datetime:
        """Return the date and time of a field, read in a time zone."""
        return datetime.fromisoformat(read_timestamp(name, self.value(name), zone))


def read_lines(text: str) -> list[str]:
    """Return the entries of a list that has one on each line."""
    return [line.strip() for line in text.splitlines() if line.strip()]


def read_paragraphs(text: str) -> str:
    """Return the text of a text area, with the line ends that a file would have."""
    return text.replace("\r\n", "\n").strip()


def read_number(field: str, text: str) -> int:
    """Return a whole number. Raises FormError."""
    if not (text.isascii() and text.isdecimal() and len(text) <= _MAX_DIGITS):
        raise FormError(FieldError(field, lazy("Enter a whole number.")))
    return int(text)


def read_timestamp(field: str, text: str, zone: str) -> str:
    """Return a time in ISO 8601. Raises FormError, also for a time that daylight saving skips."""
    try:
        typed = datetime.fromisoformat(text).replace(tzinfo=ZoneInfo(zone))
        round_trip = typed.astimezone(UTC).astimezone(typed.tzinfo)
    except (KeyError, ValueError, OSError, OverflowError):
        invalid = lazy("Enter a date, a time, and a time zone such as Europe/Berlin.")
        raise FormError(FieldError(field, invalid)) from None
    # A time that does not exist comes back from UTC as another one.
    if round_trip.replace(tzinfo=None) != typed.replace(tzinfo=None):
        raise FormError(
            FieldError(field, lazy("This time does not exist, because the clocks change then."))
        )
    if not from_microseconds(0) <= typed <= from_microseconds(MAX_TIME_US):
        raise FormError(FieldError(field, lazy("That time is too far away.")))
    return typed.isoformat()


def format_timestamp(moment: datetime, zone: str) -> str:
    """Format a time for a form field. The zone has a field of its own."""
    return to_zone(moment, ZoneInfo(zone)).strftime("%Y-%m-%dT%H:%M")
