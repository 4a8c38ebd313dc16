"""The off-site target is asked for one part at a time, and needs no escapes."""

import io
import sys

import pytest

from quorate_cli.options import off_site
from quorate_operations.backups.target import ENVIRONMENT, Target
from support.processes.terminal import Typist

PASSWORD = " p@ss:%40/w?rd#é"  # noqa: S105 - of no account


@pytest.fixture
def answer(monkeypatch):
    """Return a function that types these lines, and PASSWORD wherever the input is hidden."""

    def answer(*lines: str) -> Target:
        monkeypatch.delenv(ENVIRONMENT, raising=False)
        monkeypatch.setattr(off_site, "in_terminal", lambda: True)
        monkeypatch.setattr(off_site, "ask_secret", lambda _: PASSWORD)
        monkeypatch.setattr(sys, "stdin", io.StringIO("".join(f"{line}\n" for line in lines)))
        return off_site.ask_target()

    return answer


@pytest.mark.parametrize(
    ("lines", "shown"),
    [
        (["sftp", "box.example.org:23", "a@b", ""], "sftp://box.example.org:23/~/quorate"),
        (["SFTP", "[2001:db8::1]", "a@b", "/srv/old"], "sftp://[2001:db8::1]/srv/old"),
        (
            ["webdav", "https://cloud.example.org/dav/a%40b/", "a@b", "our club"],
            "webdav://cloud.example.org/dav/a@b/our club",
        ),
        (["s3", "https://s3.example.org", "a@b", "club/q", "eu-1"], "s3://s3.example.org/club/q"),
    ],
)
def test_answers_make_a_target_with_the_password_as_it_was_typed(answer, lines, shown):
    target = Target.parse(answer(*lines).portable())
    assert (str(target), target.user, target.password) == (shown, "a@b", PASSWORD)


def test_mistakes_are_named_and_a_whole_url_still_works(answer, capsys):
    wrong_kind = ["ftp"]
    user_in_host = ["sftp", "ada@box.example.org", "ada", ""]
    plaintext = ["webdav", "http://cloud.example.org", "ada", ""]
    url = "sftp://ada:secret@box.example.org/old"
    assert answer(*wrong_kind, *user_in_host, *plaintext, url).value == url
    notes = capsys.readouterr().err
    for problem in ("type sftp, webdav", "without a user or password", "without encryption"):
        assert problem in notes
    assert PASSWORD not in notes


@pytest.mark.extended
def test_terminal_shows_every_answer_but_the_password():
    with Typist(f"unset {ENVIRONMENT}; quorate backups list off-site") as typist:
        answers = {"Kind": "sftp", "Host": "box.example.org", "User": "ada", "Password": "hunter2"}
        for question, line in answers.items():
            typist.until(question)
            typist.type(line)
        typist.until("Folder [quorate]")
        assert "User: ada" in typist.screen
        assert "hunter2" not in typist.screen
