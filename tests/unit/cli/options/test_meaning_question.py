"""A terminal asks whether a new wording has the same meaning. A script is told the effect."""

import pytest

from quorate_cli.options import prompts
from quorate_cli.options.rewording import MeaningQuestion
from quorate_office.meetings.rewording import Rewording
from quorate_office.meetings.votes import draft_of, motion
from support.fakes.fake_meeting import vote

REWORDING = Rewording(vote(), draft_of(motion("Buy the meadow?")), instructions=3)


@pytest.mark.parametrize(("answer", "effect"), [("1", "stay: 3"), ("2", "no longer count: 3")])
def test_terminal_asks_until_the_officer_has_chosen(monkeypatch, capsys, answer, effect):
    typed = iter(["", "y", answer])
    monkeypatch.setattr(prompts, "in_terminal", lambda: True)
    monkeypatch.setattr(prompts, "ask_once", lambda _: next(typed))
    question = MeaningQuestion(same_meaning=None)
    assert question.is_correction(REWORDING) == (answer == "1")
    question.report()
    printed = capsys.readouterr().err
    assert "Before: Buy the field?" in printed
    assert effect in printed


def test_script_without_an_option_ends_the_instructions_with_a_warning():
    question = MeaningQuestion(same_meaning=None)
    assert not question.is_correction(REWORDING)
    [warning] = question.warnings
    assert "no longer count: 3" in warning
    assert "--same-meaning" in warning
