"""The sentences on write-in votes. A result has no spellings, so neither have these."""

from collections.abc import Iterator

from quorate_counting.publishing.sentences import CountWording
from quorate_counting.result import sort_by_votes


def describe_write_ins(words: CountWording) -> Iterator[str]:
    """Yield the write-in votes and whether they matter, or what their review did with them."""
    write_ins = words.result.write_ins
    gettext = words.gettext
    if write_ins is None:
        return
    if not write_ins.is_reviewed:
        votes = words.figure(write_ins.votes)
        yield gettext("Write-in votes that are not reviewed: {}.").format(votes)
        if write_ins.could_change:
            yield gettext("They are counted once an election officer has reviewed the names.")
        elif words.result.decision != "no-quorum":
            yield gettext("These votes could not have changed the outcome.")
        return

    gainers = [choice for choice, votes in enumerate(write_ins.moved) if votes]
    gains = [
        f"{words.names[choice]} {words.figure(write_ins.moved[choice])}"
        for choice in sort_by_votes(write_ins.moved, gainers)
    ]
    if gains:
        yield gettext("Write-in votes counted after the review: {}.").format(", ".join(gains))
    if write_ins.void:
        yield gettext("Void write-in votes: {}.").format(words.figure(write_ins.void))
