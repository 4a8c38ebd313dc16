"""`quorate desk invite`, and the options of a hosted desk."""

import json
import os
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest

from quorate_office import sharing
from quorate_office.accounts.model import Accounts, Passkey, Rights, Role
from quorate_office.accounts.store import AccountStore
from quorate_office.store.replication.connection import connection_of
from quorate_web.desk.hosted import __main__ as hosted
from support.nodes.cluster import LocalCluster
from support.processes.terminal import Terminal

DESK = "https://desk.example.org"


@pytest.fixture
def store(tmp_path: Path) -> AccountStore:
    """Return the accounts of a desk that has run in the current folder."""
    store = AccountStore(tmp_path)
    with store.changing() as accounts:
        accounts.public_url = DESK
    return store


def invite(terminal: Terminal, *words: str) -> str:
    printed, _ = terminal.run("desk", "invite", *words)
    return printed.removesuffix("\n").partition("/invitation#")[2]


def accept(store: AccountStore, token: str, name: str = "") -> Accounts:
    with store.changing() as accounts:
        invitation = accounts.invitation(token)
        assert invitation is not None
        passkey = Passkey(token, "key", "desk.example.org")
        accounts.enrol(invitation, accounts.invitee(invitation, name), passkey)
    return accounts


def test_a_first_link_is_printed_until_an_officer_has_a_passkey(terminal, store):
    earlier, first = invite(terminal, "--first"), invite(terminal, "--first")
    assert store.current().invitation(earlier) is None
    accept(store, invite(terminal, "Ada"))
    assert store.current().invitation(first) is None  # it may stand in a container's log
    assert terminal.run("desk", "invite", "--first")[0] == f"{DESK}\n"
    assert json.loads(terminal.run("--json", "desk", "invite", "--first")[0])["link"] is None


def test_the_only_officer_gets_back_in_by_name(terminal, store):
    [before] = accept(store, invite(terminal), "Ada Lovelace").officers
    assert "give one of: Ada Lovelace" in terminal.run("desk", "invite")[1]
    token = invite(terminal, "ada lovelace")
    assert store.current().owner_of(before.passkeys[0].id) is None
    [after] = accept(store, token).officers
    assert (after.id, after.name) == (before.id, before.name)


def test_at_a_new_address_the_first_link_returns_an_officer_to_their_name(terminal, store):
    accept(store, invite(terminal), "Ada")
    token = invite(terminal, "--first", "--public-url", "https://desk.example.net")
    assert [each.name for each in accept(store, token, "Ada").officers] == ["Ada"]


def test_a_wrong_folder_is_named_and_left_alone(terminal, tmp_path):
    assert "no hosted desk has run" in terminal.run("desk", "invite", exit_code=6)[1]
    assert not list(tmp_path.glob("officers.*"))


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
def test_root_leaves_the_accounts_to_the_folders_owner(terminal):
    with TemporaryDirectory() as name:  # pytest's own folders are closed to other users
        os.chown(name, 12345, 12345)
        invite(terminal, "--folder", name, "--public-url", DESK)
        assert {each.stat().st_uid for each in Path(name).iterdir()} == {12345}
    assert os.geteuid() == 0


@pytest.mark.cluster
@pytest.mark.long
@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
def test_root_invites_from_a_home_that_the_folders_owner_cannot_enter(terminal, tmp_path):
    tmp_path.chmod(0o700)  # the current folder
    with TemporaryDirectory() as name, LocalCluster(Path(name, "cluster"), nodes=1) as cluster:
        (folder := Path(name, "files")).mkdir()
        sharing.share(folder, cluster.folder)
        for path in (Path(name), *Path(name).rglob("*")):
            os.chown(path, 12345, 12345)
        connection_of(folder).reset()
        assert invite(terminal, "Ada", "--folder", str(folder), "--public-url", DESK)


@pytest.mark.parametrize(
    ("words", "problem"),
    [
        ("--listen 127.0.0.1:7850", "need --public-url"),
        (f"--public-url {DESK} --port 7850", "takes --listen"),
        ("--folder files invite", "after `invite`"),
    ],
)
def test_options_that_do_not_go_together_are_refused(terminal, words, problem):
    assert problem in terminal.run("desk", *words.split(), exit_code=2)[1]


@pytest.mark.parametrize(
    ("words", "problem"),
    [
        ("--listen 0.0.0.0:7850", "name the proxy"),
        ("--listen 7850", "--listen: "),
        ("--trusted-proxy caddy", "not an IP address"),
        (f"--site {DESK}/", "is the voting site"),
        ("--public-url http://desk.example.org", "need HTTPS"),
        ("--site http://vote.example.org", "--site: http://vote.example.org: must begin with"),
    ],
)
def test_an_unsafe_desk_does_not_start(capsys, words, problem):
    usual = f"--cluster none --folder none --public-url {DESK} --listen 127.0.0.1:7850"
    assert hosted.main(f"{usual} {words}".split()) == 2
    assert problem in capsys.readouterr().err


def test_a_role_is_chosen_when_inviting_and_changed_later(terminal, store):
    accept(store, invite(terminal, "Ada"))
    accept(store, invite(terminal, "Ben", "--role", "door", "--show-codes"))
    roles = [each.rights for each in accept(store, invite(terminal, "Ben")).officers]
    assert roles == [Rights(Role.ADMINISTRATOR), Rights(Role.DOOR, shows_codes=True)]
    assert "lock you out" in terminal.run("desk", "role", "Ada", "officer", exit_code=6)[1]
    assert "one of: Ada, Ben" in terminal.run("desk", "role", "Bem", "officer", exit_code=6)[1]
    terminal.run("desk", "role", "Ben", "officer", "--add-members", exit_code=2)
    assert terminal.run("desk", "role", "ben", "administrator")[0] == "Ben: administrator\n"
    assert json.loads(terminal.run("--json", "desk", "role", "Ada", "door")[0])["role"] == "door"
