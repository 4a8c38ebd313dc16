"""Officers' commands on a real node, starting with those in docs/guides/terminal/election.md."""

import re
import shlex
import shutil
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from quorate_client import Client, Unknown, VoterKey, load_private_key
from quorate_client.keys import write_key_files
from support.nodes.cluster import LocalCluster, eventually
from support.processes.cli_user import Desk
from support.processes.terminal import Typist, command_in

pytestmark = [pytest.mark.cluster, pytest.mark.long]

GUIDE = (Path(__file__).parents[2] / "docs/guides/terminal/election.md").read_text()
SOUP = ("--group", "members", "--choice", "soup", "--choice", "pie")
LATER, LATEST = "2090-01-01T00:00:00Z", "2091-01-01T00:00:00Z"


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    """Return a directory with the folder `cluster`, and the list of voters of the guide."""
    place = tmp_path_factory.mktemp("desk")
    with LocalCluster(place / "cluster", nodes=1, voters_create=False):
        [table] = re.findall(r"^```csv\n(.*?)^```$", GUIDE, re.MULTILINE | re.DOTALL)
        (place / "members.csv").write_text(table)
        with Client(place / "cluster") as client:
            eventually(lambda: client.get_creators() is not None, "the cluster is settled")
        yield place


@pytest.fixture
def desk(folder: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch) -> Desk:
    monkeypatch.chdir(folder)
    monkeypatch.delenv("QUORATE_CLUSTER", raising=False)
    return Desk(capsys)


def test_the_officers_guide_leads_from_a_list_of_voters_to_a_result(desk: Desk) -> None:
    blocks: list[str] = re.findall(r"^```sh\n(.*?)^```$", GUIDE, re.MULTILINE | re.DOTALL)
    told: dict[str, str] = {}
    for line in "".join(blocks).replace("\\\n", "").splitlines():
        words, _, target = line.partition(" > ")
        if "announce" in words:  # it asks
            with Typist(line) as typist:
                typist.until("[y/N] ")
                typist.type("y")
                assert typist.end() == 0
            assert "; 3 may vote" in typist.screen
            continue
        told[line] = desk.type(*shlex.split(words)[1:])
        if words.startswith("quorate letters "):  # and voters get them, and vote
            desk.type("election", "close", "board", "--yes")
        if target:  # and somebody edits it
            text = told[line].replace("# close_by_hand", "close_by_hand")
            Path(target).write_text(text)
    assert "3. On which day shall we meet?" in told["quorate election draft board.toml"]
    log = told["quorate log --election board"]
    assert "registrar  announced board" in log
    assert "All signatures are valid" in log


def test_a_command_that_is_repeated_does_nothing_twice(desk: Desk) -> None:
    for _ in range(2):
        told = desk.type("election", "create", "twice", *SOUP, "--end", LATER)
        assert told.startswith("created: twice, open until 2090")
    for command in (("create", "far", *SOUP), ("extend", "twice")):
        told = desk.type("election", *command, "--end", "2300-01-01T00:00:00Z", exit_code=2)
        assert "before 2255" in told
    assert "NAME_TAKEN" in desk.type(
        "election", "create", "twice", *SOUP, "--end", LATEST, "--json", exit_code=3
    )
    again = ("--request-id", "ab" * 16)
    for _ in range(2):
        assert "extended: twice" in desk.type(
            "election", "extend", "twice", "--end", LATEST, *again
        )
    acts: Any = desk.ask("log", "--election", "twice")["actions"]
    assert [act["what"] for act in acts] == ["draft", "announce", "extend"]


@pytest.mark.parametrize(
    ("method", "words"),
    [
        ("extend_as_officer", ("extend", "lost", "--for", "90d")),
        ("announce_election", ("create", "- lost", *SOUP, "--for", "90d")),
    ],
)
def test_what_repeats_a_lost_answer_asks_for_the_same_end(
    desk: Desk, monkeypatch: pytest.MonkeyPatch, method: str, words: tuple[str, ...]
) -> None:
    if method == "extend_as_officer":
        desk.type("election", "create", "lost", *SOUP, "--for", "1d")
    done = getattr(Client, method)

    def lose_the_answer(*args: Any, **kwargs: Any) -> None:
        done(*args, **kwargs)
        raise Unknown("unknown (safe to repeat)", b"i" * 16)

    with monkeypatch.context() as patch:
        patch.setattr(Client, method, lose_the_answer)
        command, name, *options = words
        told = desk.type("election", command, *options, "--", name, exit_code=5)
    again = command_in(told, "(safe to repeat): ")
    assert "--for" not in again
    assert name in desk.type(*shlex.split(again)[1:])


def test_a_mistake_in_an_election_has_a_way_out(desk: Desk) -> None:
    slip = ("election", "create", "slip", "--group", "Members", *SOUP[2:], "--for", "2d")
    told = desk.type(*slip, exit_code=2)
    assert "nobody on the roll is in the group Members; there is members" in told
    desk.type("election", "show", "slip", exit_code=3)
    assert "slip" not in desk.type("election", "drafts")
    assert "write members instead" in desk.type(*slip, "--yes", exit_code=6)
    for_nobody = (*slip[:4], "guests", *slip[5:], "--yes")
    assert "nobody on the member list" in desk.type(*for_nobody, exit_code=6)
    assert "slip" not in desk.type("election", "drafts")
    desk.type("election", "create", "slip", *SOUP, "--choice", "stwe", "--for", "2d")
    annul = ("election", "annul", "slip", "--reason", "a wrong choice")
    assert "--yes" in desk.type(*annul, exit_code=2)
    told = desk.type(*annul, "--yes")
    assert told == "annulled: slip; nobody had voted, and its name is free again\n"
    assert "has 501 bytes" in desk.type(*annul[:4], "x" * 501, exit_code=2)
    desk.type("election", "create", "slip", *SOUP, "--for", "2d")
    assert "annulled slip: a wrong choice" in desk.type("log", "--election", "slip")


def test_voters_create_elections_if_the_registrar_lets_them_and_she_takes_them_over(
    desk: Desk,
) -> None:
    write_key_files(Path("ada.pem"))
    desk.type("voter", "register", "ada", "--group", "staff", "--key", "ada.pem.pub")
    by_ada = ("--as", "ada", "--key", "ada.pem")
    create = ("election", "create", "tea", "--group", "staff", "--choice", "a", "--for", "1h")
    Path("voters").mkdir()
    for file in ("cluster.toml", "ca.pem"):
        shutil.copy(Path("cluster", file), "voters")
    told = desk.type(*create, *by_ada, "--cluster", "voters", exit_code=3)
    assert "your group may not create elections" in told
    told = desk.type("election", "creators", "--group", "staff")
    assert told == "elections may be created by voters of staff\n"
    slip = ("election", "create", "tee", "--group", "Staff", *create[3:], *by_ada)
    told = desk.type(*slip, exit_code=2)
    assert "nobody on the roll is in the group Staff; there is staff" in told
    desk.type(*slip, "--yes")
    assert "nobody" not in desk.type(*create, *by_ada)
    with Client("cluster") as client:
        client.cast_ballot("tee", "a", by=VoterKey("ada", load_private_key(Path("ada.pem"))))
    desk.type("voter", "unregister", "ada")
    desk.type("election", "extend", "tea", "--for", "2h")
    assert "no such voter" in desk.type("election", "take-over", "tea", "--to", "bob", exit_code=3)
    assert "only by officers" in desk.type("election", "take-over", "tea")
    for reason in ("she has left", "again"):
        told = desk.type("election", "annul", "tee", "--reason", reason, "--yes")
        assert told == "annulled: tee; voters will see the reason: she has left\n"
    assert desk.ask("election", "creators") == {"groups": ["staff"], "everyone": False}
    assert "officers only" in desk.type("election", "creators", "--officers")
    assert "every voter" in desk.type("election", "creators", "--everyone")
    desk.type("election", "creators", "--everyone", "--group", "staff", exit_code=2)


def test_drafts_are_listed_printed_to_go_on_with_and_thrown_away(desk: Desk) -> None:
    Path("next.toml").write_text(
        desk.type("election", "draft", "--example").replace("board", "next")
    )
    assert "drafted: next" in desk.type("election", "draft", "next.toml")
    assert "unchanged: next" in desk.type("election", "draft", "next.toml")
    assert "Board of the sailing club" in desk.type("election", "drafts")
    Path("again.toml").write_text(
        desk.type("election", "drafts", "next").replace("sailing", "chess")
    )
    assert "Board of the chess club" in desk.type("election", "draft", "again.toml")
    told = desk.type("election", "create", "next", *SOUP, "--for", "2d", exit_code=3)
    assert "Board of the chess club" in desk.type("election", "drafts")
    assert "discarded" in desk.type(*shlex.split(told.split("`")[3])[1:])
    assert "there is no such draft" in desk.type("election", "announce", "next", exit_code=3)


def test_a_log_that_is_not_what_was_signed_is_told_and_exits_with_1(
    desk: Desk, monkeypatch: pytest.MonkeyPatch
) -> None:
    desk.type("election", "create", "signed", *SOUP, "--end", LATER)

    def another_message(*_: object) -> bytes:
        return b"something else"

    monkeypatch.setattr("quorate_client.api.audit_log.action_message", another_message)
    told = desk.type("log", "--last", "1", exit_code=1)
    assert "announce by registrar: its signature is invalid" in told
