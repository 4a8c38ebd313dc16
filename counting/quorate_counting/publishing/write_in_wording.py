"""The sentences on write-in votes. A result has no spellings, so neither have these."""

from collections.abc import Iterator, Sequence

from quorate_counting.publishing.sentences import CountWording
from quorate_counting.result import WriteIns, sort_by_votes
from quorate_counting.write_ins import can_have_excess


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

    if gains := _list_votes(words, write_ins.moved):
        yield gettext("Write-in votes counted after the review: {}.").format(gains)
    if write_ins.void and not write_ins.void_could_change:
        yield _describe_void(words, write_ins)
    yield from warn_of_review(words)


def warn_of_review(words: CountWording) -> Iterator[str]:
    """Yield the ways in which the officer's review may have decided the outcome."""
    write_ins = words.result.write_ins
    gettext = words.gettext
    if write_ins is None or not write_ins.is_reviewed:
        return
    if unlike := _list_votes(words, write_ins.unlike, at_most=write_ins.unlike_at_most):
        yield gettext(
            "The review counted write-in votes for a name that does not clearly resemble what the "
            "voters wrote: {}."
        ).format(unlike)
    if write_ins.void_could_change:
        yield _describe_void(words, write_ins)
        yield gettext(
            "Had the review counted the void write-in votes, the outcome could be different."
        )
    if any(tie.by == "lot" for tie in words.result.ties):
        yield gettext(
            "The lot was drawn after the review of write-ins. The officer's decisions in a review "
            "can change whom the lot picks."
        )


def _describe_void(words: CountWording, write_ins: WriteIns) -> str:
    total = words.gettext("Void write-in votes: {}.").format(words.figure(write_ins.void))
    return " ".join([total, *_explain_void(words, write_ins)])


def _explain_void(words: CountWording, write_ins: WriteIns) -> Iterator[str]:
    """Yield why write-in votes are void, with the figures if they are known."""
    gettext = words.gettext
    is_cumulative = words.question.counting_method.cumulative
    excess = write_ins.excess if can_have_excess(words.question) else 0
    if excess is None:
        if is_cumulative:
            yield gettext("They were declared invalid, or exceeded the limit for one candidate.")
        else:
            yield gettext("They were declared invalid, or named a person twice on one ballot.")
        return
    if invalid := write_ins.void - excess:
        yield gettext("Declared invalid in the review: {}.").format(words.figure(invalid))
    if excess and is_cumulative:
        yield gettext("Above the limit for one candidate: {}.").format(words.figure(excess))
    elif excess:
        yield gettext("Duplicates of a name on the same ballot: {}.").format(words.figure(excess))


def _list_votes(words: CountWording, votes: Sequence[int], *, at_most: bool = False) -> str:
    """Return the choices that have any of these votes, with their figures, the most first."""
    entries = list[str]()
    for choice in sort_by_votes(votes, [choice for choice in range(len(votes)) if votes[choice]]):
        figure = words.figure(votes[choice])
        if at_most:
            figure = words.gettext("at most {}").format(figure)
        entries.append(f"{words.names[choice]} {figure}")
    return ", ".join(entries)
