"""Asks whether a vote's new wording has the same meaning, and reports what follows from it."""

from typing import Annotated

import typer

from quorate_cli.options import prompts
from quorate_cli.output import console
from quorate_counting.display import quoted
from quorate_office.meetings.minutes_notes import whole_wording_of
from quorate_office.meetings.rewording import Rewording

SameMeaningOption = Annotated[
    bool | None,
    typer.Option(
        "--same-meaning/--new-meaning",
        help="Whether absent members' instructions stay for a new wording. Default: a terminal "
        "asks, and in a script they no longer count.",
    ),
]


class MeaningQuestion:
    """Gets the officer's answer for each reworded vote, and remembers its effect."""

    def __init__(self, *, same_meaning: bool | None) -> None:
        self._same_meaning = same_meaning
        self._notes = list[str]()
        self.warnings = list[str]()

    def is_correction(self, rewording: Rewording) -> bool:
        """Return whether a vote keeps its meaning. Without an option or a terminal, it does not."""
        name = rewording.vote.name
        count = rewording.instructions
        if rewording.deletes_instructions:
            self.warnings.append(f"{name}: a secret vote takes no instructions; deleted: {count}")
        if not rewording.needs_answer:
            return bool(self._same_meaning)

        is_undecided = self._same_meaning is None and rewording.places is not None
        if self._same_meaning or (is_undecided and prompts.in_terminal() and _ask(rewording)):
            self._notes.append(f"{name}: instructions of absent members that stay: {count}")
            for old, new in rewording.respelled:
                self._notes.append(f"{name}: those for {quoted(old)} now count for {quoted(new)}")
            return True

        warning = f"{name}: instructions of absent members that no longer count: {count}"
        if is_undecided and not prompts.in_terminal():
            warning += "; to keep them, restore the wording, and correct it with --same-meaning"
        self.warnings.append(warning)
        self._notes.append(f"{name}: before the meeting, `quorate mail correction` asks them again")
        return False

    def report(self) -> None:
        """Print the effects, once the change is saved."""
        console.warn(*self.warnings)
        console.print_note(*self._notes)


def _ask(rewording: Rewording) -> bool:
    console.print_note(
        f"Absent members' instructions for {rewording.vote.name}: {rewording.instructions}",
        f"Before: {whole_wording_of(rewording.vote.draft)}",
        f"After:  {whole_wording_of(rewording.new)}",
        "1  The meaning is the same. The instructions stay, and the minutes note the correction.",
        "2  The meaning changes. The instructions no longer count.",
    )
    answer = ""
    while answer not in {"1", "2"}:
        answer = prompts.ask("Choose 1 or 2: ")
    return answer == "1"
