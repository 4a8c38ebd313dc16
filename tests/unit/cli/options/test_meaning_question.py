"""A terminal asks whether a new wording has the same meaning. A script must say."""

from dataclasses import replace

import pytest
import typer

from quorate_cli.options import prompts
from quorate_cli.options.rewording import MeaningQuestion
from quorate_client import LocalError
from quorate_office.meetings.rewording import Rewording, check_meaning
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


def test_script_without_an_option_is_refused_with_both_options(tmp_path):
    answer = MeaningQuestion(same_meaning=None).is_correction(REWORDING)
    with pytest.raises(LocalError, match="--same-meaning to keep them, or --new-meaning"):
        check_meaning(tmp_path, REWORDING, is_correction=answer)


def test_terminal_asks_before_a_secret_vote_deletes_instructions(monkeypatch):
    monkeypatch.setattr(prompts, "in_terminal", lambda: True)
    monkeypatch.setattr(prompts, "ask_once", lambda _: "n")
    made_secret = REWORDING._replace(new=replace(REWORDING.new, secret=True))
    with pytest.raises(typer.Abort):
        MeaningQuestion(same_meaning=None).is_correction(made_secret)
