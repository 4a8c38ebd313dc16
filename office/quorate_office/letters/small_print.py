"""The small print that letters and mail link to, on a page of the voting site.

It states every risk that concerns the voter, however unwelcome. It is the same for all voters of an
election; the personal facts that it refers to are on the invitation.
"""

import shlex
from collections.abc import Iterator
from typing import NamedTuple

from markupsafe import Markup

from quorate_counting.definition import ELECTION_CODES
from quorate_counting.display import visible
from quorate_office.letters.mailing import LetterElection
from quorate_office.letters.wording import Wording
from quorate_record.formats.charter import Charter
from quorate_record.formats.definition import Definition
from quorate_record.meetings import MeetingTerms


class Paragraph(NamedTuple):
    """A paragraph of the small print."""

    title: Markup
    text: Markup


def small_print(wording: Wording, ballot: LetterElection | None) -> Iterator[Paragraph]:
    """Yield the small print of an election, or with None that of a code for all future ones."""
    sealed = None if ballot is None else ballot.sealed
    kind = "ahead" if ballot is None else "plain" if sealed is None else "sealed"
    yield Paragraph(wording("code.title"), Markup(" ").join(_code_notes(wording, ballot, kind)))
    if ballot is not None:
        yield from _access(wording, ballot)
    if ballot is not None and ballot.meeting is not None:
        yield from _meeting(wording, ballot.meeting)
        return
    if ballot is not None:
        yield Paragraph(wording("page.title"), wording(f"page.{kind}"))
    if sealed is not None:
        yield from _sealed(wording, sealed)
    elif ballot is not None and ballot.weighted:
        yield Paragraph(
            wording("weight.title"),
            wording("weight.shares" if ballot.weight_unit else "weight.plain"),
        )
    command = _command(*_vote_command(ballot))
    key_file = _command("--key", "FILE.pem")
    code = _command("--code")
    login = _command("--as", "NAME")
    typed = wording("typed.text", command=command, code=code, key_file=key_file, login=login)
    yield Paragraph(wording("typed.title"), typed)
    yield Paragraph(wording("roll.title"), wording("roll.text"))


def _code_notes(wording: Wording, ballot: LetterElection | None, kind: str) -> Iterator[Markup]:
    if ballot is not None and ballot.codes == ELECTION_CODES:
        yield wording("code.meeting" if ballot.meeting else "code.election")
    yield wording("code.keep")
    key = "code.electorate" if ballot is not None and ballot.codes else f"code.{kind}"
    yield wording(key, command=_command("quorate", "key", "replace", "--help"))


def _access(wording: Wording, ballot: LetterElection) -> Iterator[Paragraph]:
    has = {
        "audience": ballot.members_only,
        "voters": ballot.officers_see_voters,
        "paper": ballot.paper,
        "late": ballot.codes and ballot.meeting is None,
    }
    for key in filter(has.get, has):
        yield Paragraph(wording(f"{key}.title"), wording(f"{key}.text"))


def _meeting(wording: Wording, terms: MeetingTerms) -> Iterator[Paragraph]:
    yield Paragraph(wording("page.title"), wording("page.meeting"))
    if terms.charter:
        names = wording.names([each.name for each in Charter.read(terms.charter).trustees])
        yield Paragraph(wording("trustees.title"), wording("trustees.meeting", names=names))
    yield Paragraph(wording("roll_call.title"), wording("roll_call.text"))
    yield Paragraph(wording("attendance.title"), wording("attendance.text"))
    yield Paragraph(wording("roll.title"), wording("roll.text"))


def _command(*words: str) -> Markup:
    return Markup('<code translate="no">{}</code>').format(visible(shlex.join(words)))


def _vote_command(ballot: LetterElection | None) -> list[str]:
    words = ["--code"]
    if ballot is None:
        return ["quorate", "election", "mine", *words]
    # The fingerprint is to be copied from the invitation, since this page might be a false one.
    words += ["--fingerprint", "FINGERPRINT"] if ballot.sealed else []
    if ballot.name.startswith("-"):
        return ["quorate", "vote", *words, "--", ballot.name]
    return ["quorate", "vote", ballot.name, *words]


def _sealed(wording: Wording, definition: Definition) -> Iterator[Paragraph]:
    names = [trustee.name for trustee in definition.trustees]
    if definition.key_holder:
        opened = wording("trustees.officer")
    elif len(names) == 1:
        opened = wording("trustees.one", names=wording.names(names))
    else:
        enough = len(names) // 2 + 1
        opened = wording("trustees.many", names=wording.names(names), enough=enough)
    yield Paragraph(wording("trustees.title"), opened)
    if definition.close_by_hand:
        yield Paragraph(wording("early.title"), wording("early.text"))
    yield Paragraph(
        wording("look.title"), Markup(" ").join(_verification_notes(wording, definition))
    )
    if any(each.weight != 1 for each in definition.classes):
        yield Paragraph(wording("weight.title"), _weight(wording, definition))
    if definition.min_cast > 1:
        text = wording(f"small.{definition.small}", least=definition.min_cast)
        yield Paragraph(wording("small.title"), text)
    yield Paragraph(wording("published.title"), wording("published.text"))


def _verification_notes(wording: Wording, definition: Definition) -> Iterator[Markup]:
    """Explain how to verify a ballot, and how much time there is for it."""
    board = definition.wait_board_s
    last = definition.wait_last_s
    if len(definition.trustees) == 1:
        board, last = max(board, last), 1  # the longer of both waits holds, and there is one step
    yield wording("look.file")
    yield (
        wording("look.board", wait=wording.format_duration(board))
        if board
        else wording("look.no_board")
    )
    if len(definition.trustees) > 1:
        yield (
            wording("look.last", wait=wording.format_duration(last))
            if last
            else wording("look.no_last")
        )
    yield wording(
        "look.absent", command=_command("quorate", "vote", "NAME", "--check", "--number", "N")
    )


def _weight(wording: Wording, definition: Definition) -> Markup:
    if unit := definition.weight_unit:
        shares = (
            wording(
                "weight.share",
                share=wording.share(c.weight, unit),
                holders=wording.number(c.holders),
            )
            for c in definition.classes
        )
        return Markup(" ").join((wording("weight.shares"), *shares))
    if len(definition.classes) == 1:
        [only] = definition.classes
        times = wording("weight.times", count=only.weight)
        return wording("weight.same", times=times, holders=wording.number(only.holders))
    classes = (
        wording("weight.class", weight=wording.number(c.weight), holders=wording.number(c.holders))
        for c in definition.classes
    )
    return Markup(" ").join((wording("weight.classes"), *classes))
