"""The small print that letters and mail link to, on a page of the voting site.

It states every risk that concerns the voter, however unwelcome. It is the same for all voters of an
election; the personal facts that it refers to are on the invitation.
"""

import shlex
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from markupsafe import Markup

from quorate_counting.definition import ELECTION_CODES
from quorate_counting.display import visible
from quorate_office.letters.mailing import LetterElection
from quorate_office.letters.wording import Wording
from quorate_record.anonymity import ballots_needed
from quorate_record.formats.charter import Charter, has_tellers
from quorate_record.formats.definition import Definition
from quorate_record.meetings import MeetingTerms


class Paragraph(NamedTuple):
    """A paragraph of the small print."""

    title: Markup
    text: Markup


def small_print(wording: Wording, ballot: LetterElection | None) -> Iterator[Paragraph]:
    """Yield the small print of an election, or with None that of a code for all future ones."""
    yield Paragraph(wording("code.title"), Markup(" ").join(_code_notes(wording, ballot)))
    if ballot is not None:
        yield from _access_paragraphs(wording, ballot)
        if ballot.meeting is not None:
            yield from _meeting_paragraphs(wording, ballot.meeting)
            return
        if ballot.election_set is not None:
            yield Paragraph(wording("ballots.title"), wording("ballots.text"))
        yield from _election_paragraphs(wording, ballot)
    without_page = wording(
        "typed.text",
        command=_command(*_vote_command(ballot)),
        code=_command("--code"),
        key_file=_command("--key", "FILE.pem"),
        login=_command("--as", "NAME"),
    )
    yield Paragraph(wording("typed.title"), without_page)
    yield Paragraph(wording("roll.title"), wording("roll.text"))


def _code_notes(wording: Wording, ballot: LetterElection | None) -> Iterator[Markup]:
    """Explain who knows the code, and until when voters can make keys of their own."""
    if ballot is not None and ballot.codes == ELECTION_CODES:
        yield wording("code.meeting" if ballot.meeting else "code.election")
    yield wording("code.keep")
    if ballot is None:
        key = "code.ahead"
    elif ballot.codes:
        key = "code.electorate"
    else:
        key = "code.plain" if ballot.sealed is None else "code.sealed"
    yield wording(key, command=_command("quorate", "key", "replace", "--help"))


def _access_paragraphs(wording: Wording, ballot: LetterElection) -> Iterator[Paragraph]:
    """Explain the options that change who can read, vote or see who has voted."""
    applies = {
        "audience": ballot.members_only,
        "voters": ballot.officers_see_voters,
        "paper": ballot.paper,
        "late": bool(ballot.codes) and ballot.meeting is None,
    }
    for key, is_used in applies.items():
        if is_used:
            yield Paragraph(wording(f"{key}.title"), wording(f"{key}.text"))


def _election_paragraphs(wording: Wording, ballot: LetterElection) -> Iterator[Paragraph]:
    if ballot.sealed is not None:
        yield Paragraph(wording("page.title"), wording("page.sealed"))
        yield from _sealed_paragraphs(wording, ballot.sealed, ballot.sealed_parts)
        return
    yield Paragraph(wording("page.title"), wording("page.plain"))
    if ballot.roll_call:
        yield Paragraph(wording("roll_call.title"), wording("roll_call.election"))
    elif ballot.weighted:
        key = "weight.shares" if ballot.weight_unit else "weight.plain"
        yield Paragraph(wording("weight.title"), wording(key))


def _meeting_paragraphs(wording: Wording, terms: MeetingTerms) -> Iterator[Paragraph]:
    yield Paragraph(wording("page.title"), wording("page.meeting"))
    if has_tellers(terms.charter):
        names = wording.names([trustee.name for trustee in Charter.read(terms.charter).trustees])
        yield Paragraph(wording("trustees.title"), wording("trustees.meeting", names=names))
    elif terms.charter:
        yield Paragraph(wording("trustees.title"), wording("trustees.officer"))
    yield Paragraph(wording("roll_call.title"), wording("roll_call.text"))
    yield Paragraph(wording("attendance.title"), wording("attendance.text"))
    yield Paragraph(wording("roll.title"), wording("roll.text"))


def _command(*words: str) -> Markup:
    return Markup('<code translate="no">{}</code>').format(visible(shlex.join(words)))


def _vote_command(ballot: LetterElection | None) -> list[str]:
    """Return the words of the command that votes, or without an election lists the elections."""
    options = ["--code"]
    if ballot is None:
        return ["quorate", "election", "mine", *options]
    if ballot.sealed:
        # The fingerprint is to be copied from the invitation, since this page might be a false one.
        options += ["--fingerprint", "FINGERPRINT"]
    if ballot.name.startswith("-"):  # it would be read as an option
        return ["quorate", "vote", *options, "--", ballot.name]
    return ["quorate", "vote", ballot.name, *options]


def _sealed_paragraphs(
    wording: Wording, definition: Definition, parts: Sequence[Definition]
) -> Iterator[Paragraph]:
    names = [trustee.name for trustee in definition.trustees]
    if definition.key_holder:
        who_opens = wording("trustees.officer")
    elif len(names) == 1:
        who_opens = wording("trustees.one", names=wording.names(names))
    else:
        enough = len(names) // 2 + 1
        who_opens = wording("trustees.many", names=wording.names(names), enough=enough)
    yield Paragraph(wording("trustees.title"), who_opens)
    if definition.close_by_hand:
        yield Paragraph(wording("early.title"), wording("early.text"))
    # A set's letters have no number, so its voters get the command with theirs by their code.
    options = ["--code"] if parts else ["--number", "N"]
    command = _command("quorate", "vote", "NAME", "--check", *options)
    notes = [*_verification_notes(wording, definition), wording("look.absent", command=command)]
    yield Paragraph(wording("look.title"), Markup(" ").join(notes))
    for part in parts or [definition]:
        if any(weight_class.weight != 1 for weight_class in part.classes):
            text = _weight_text(wording, part)
            if parts:
                text = Markup("<bdi>{}</bdi>{} {}").format(
                    visible(part.title), wording("colon"), text
                )
            yield Paragraph(wording("weight.title"), text)
    yield from _low_turnout_paragraphs(wording, parts or [definition])
    has_unequal_weights = any(len(part.classes) > 1 for part in parts or [definition])
    published = wording("published.weights" if has_unequal_weights else "published.text")
    yield Paragraph(wording("published.title"), published)


def _low_turnout_paragraphs(wording: Wording, parts: Sequence[Definition]) -> Iterator[Paragraph]:
    """Say what happens to a few ballots. In a set, the parts of unequal weights decide the text."""
    definition = max(parts, key=lambda part: len(part.classes))
    if definition.min_cast == 1:
        return
    if definition.key_holder and definition.small == "accept":
        text = wording("small.all", least=ballots_needed(definition, 1))
    else:
        text = wording(f"small.{definition.small}", least=definition.min_cast)
    yield Paragraph(wording("small.title"), text)


def _verification_notes(wording: Wording, definition: Definition) -> Iterator[Markup]:
    """Explain how to verify a ballot, and how much time there is for it."""
    has_several_trustees = len(definition.trustees) > 1
    first_wait_s = definition.wait_board_s
    if len(definition.trustees) == 1:  # there is one step, and the longer of both waits holds
        first_wait_s = max(definition.wait_board_s, definition.wait_last_s)
    yield wording("look.file")
    if first_wait_s:
        yield wording("look.board", wait=wording.format_duration(first_wait_s))
    else:
        yield wording("look.no_board")
    if has_several_trustees and definition.wait_last_s:
        yield wording("look.last", wait=wording.format_duration(definition.wait_last_s))
    elif has_several_trustees:
        yield wording("look.no_last")


def _weight_text(wording: Wording, definition: Definition) -> Markup:
    """Say how many voters have each weight, since a rare one can reveal a vote."""
    unit = definition.weight_unit
    if not unit and len(definition.classes) == 1:
        [only_class] = definition.classes
        times = wording("weight.times", count=only_class.weight)
        return wording("weight.same", times=times, holders=wording.number(only_class.holders))
    sentences = list[Markup]()
    if len(definition.classes) > 1:
        sentences.append(
            wording("weight.secret" if definition.counts_by_weight else "weight.quorum")
        )
    for weight_class in definition.classes:
        holders = wording.number(weight_class.holders)
        if unit:
            share = wording.share(weight_class.weight, unit)
            sentences.append(wording("weight.share", share=share, holders=holders))
        else:
            weight = wording.number(weight_class.weight)
            sentences.append(wording("weight.class", weight=weight, holders=holders))
    return Markup(" ").join(sentences)
