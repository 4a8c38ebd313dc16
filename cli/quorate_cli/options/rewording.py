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
        help="Whether absent members' instructions stay for a new wording. If there are any, a "
        "terminal asks, and a script must say.",
    ),
]


class MeaningQuestion:
    """Gets the officer's answer for each reworded vote, and remembers its effect."""

    def __init__(self, *, same_meaning: bool | None) -> None:
        self._same_meaning = same_meaning
        self._notes = list[str]()
        self.warnings = list[str]()

    def is_correction(self, rewording: Rewording) -> bool | None:
        """Return whether a vote keeps its meaning, or None without an option or a terminal."""
        name = rewording.vote.name
        count = rewording.instructions
        answer = self._same_meaning
        if answer is None and rewording.needs_decision and prompts.in_terminal():
            answer = _ask(rewording)

        if rewording.deletes_instructions:
            self.warnings.append(f"{name}: a secret vote takes no instructions; deleted: {count}")
        elif rewording.needs_answer and answer:
            self._notes.append(f"{name}: instructions of absent members that stay: {count}")
            for old, new in rewording.respelled:
                self._notes.append(f"{name}: those for {quoted(old)} now count for {quoted(new)}")
        elif rewording.needs_answer:
            self.warnings.append(
                f"{name}: instructions of absent members that no longer count: {count}"
            )
            self._notes.append(
                f"{name}: before the meeting, `quorate mail correction` asks them again"
            )
        return answer

    def report(self) -> None:
        """Print the effects, once the change is saved."""
        console.warn(*self.warnings)
        console.print_note(*self._notes)


def _ask(rewording: Rewording) -> bool:
    console.print_note(
        f"Absent members' instructions for {rewording.vote.name}: {rewording.instructions}",
        f"Before: {whole_wording_of(rewording.vote.draft)}",
        f"After:  {whole_wording_of(rewording.new)}",
    )
    if rewording.deletes_instructions or rewording.places is None:
        prompts.confirm("This change ends the instructions. Save it?", yes=False)
        return False
    console.print_note(
        "1  The meaning is the same. The instructions stay, and the minutes note the correction.",
        "2  The meaning changes. The instructions no longer count.",
    )
    answer = ""
    while answer not in {"1", "2"}:
        answer = prompts.ask("Choose 1 or 2: ")
    return answer == "1"
