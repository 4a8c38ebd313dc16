"""A count's figures in one line, for lists of votes and for the minutes."""

from quorate_counting.publishing.charts import totals_chart
from quorate_counting.publishing.sentences import CountWording, describe_each_measure


def describe_figures(words: CountWording) -> str:
    """Return each choice's total, and the blank and void votes: "Ann 5, Ben 3, 1 blank."."""
    return " ".join(describe_each_measure(words, _describe_totals))


def _describe_totals(words: CountWording) -> str:
    """Return the figures of one count as a sentence, without their measure."""
    question = words.question
    result = words.result
    gettext = words.gettext
    if question.counting_method.is_motion:
        labels = gettext("{} yes"), gettext("{} no"), gettext("{} abstained")
        totals = zip(labels, result.counts, strict=False)
        parts = [label.format(words.figure(votes)) for label, votes in totals]
    else:
        chart = totals_chart(words)
        parts = [
            f"{row.name} ({row.note})" if row.note else f"{row.name} {row.figure}"
            for row in chart.rows
            if row.figure
        ]
        # Points, grades and preferences need their name. Plain votes do not.
        needs_title = question.kind != "choosing" and not question.counting_method.yes_or_no
        if parts and needs_title:
            colon = words.gettext(":")
            parts[0] = f"{chart.title}{colon} {parts[0]}"
    return ", ".join((*parts, *words.set_aside())) + "."
