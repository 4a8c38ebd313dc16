"""A count's totals as lines of text, for mail. They are the figures of the result's pictures."""

from quorate_counting.publishing.charts import Chart, Row
from quorate_counting.publishing.pictures import pictures
from quorate_counting.publishing.sentences import CountWording

MAX_LISTED_CHOICES = 20
"""The most lines for the choices of one picture."""


def list_totals(words: CountWording) -> list[str]:
    """Return a line for each choice, the winners first, and one for the votes set aside."""
    first_picture, *other_pictures = pictures(words)
    lines = _list_picture(words, first_picture)
    if set_aside := words.set_aside():  # they have the measure of the first picture
        lines.append(", ".join(set_aside))
    for picture in other_pictures:
        lines += _list_picture(words, picture)
    return lines


def _list_picture(words: CountWording, picture: Chart) -> list[str]:
    rows = [row for row in picture.rows if row.figure]
    lines = [picture.title] if rows and not picture.is_plain else []
    lines += [_describe_row(words, picture, row) for row in rows[:MAX_LISTED_CHOICES]]
    if len(rows) > MAX_LISTED_CHOICES:
        others = len(rows) - MAX_LISTED_CHOICES
        lines.append(words.gettext("Further choices, in the full result: {}").format(others))
    return lines


def _describe_row(words: CountWording, picture: Chart, row: Row) -> str:
    label = row.name + words.gettext(":")
    if row.note:  # the yes and no votes for one candidate
        return f"{label} {row.note}"
    if picture.source == "transfers":  # figures of different rounds must not be compared
        return f"{label} {row.figure} ({row.aside})"
    return f"{label} {row.figure}"
