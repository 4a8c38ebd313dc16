"""What an office stores from 0.7 on opens whole. `make_board_data.py` says what it holds."""

import re

import pytest

from release.archives import check_reports, expected, unpack
from release.make_board_data import (
    COMMITTEE,
    FINISHED,
    KEPT_BOARDS,
    NOMINATIONS,
    REMARK,
    SMTP_PORT,
    STATEMENT,
    UNDER_WAY,
    accept,
    answer,
    at_portal,
    await_link,
    count_set,
    desk_with_portal,
    mailed_links,
    nominate,
    propose,
    vote_in_set,
)
from release.make_desk_data import type_in
from release.user import KEPT_PORT, REJECTED, RELEASES, kept_ports
from support.services.mail_server import MailServer

pytestmark = [pytest.mark.cluster, pytest.mark.long, pytest.mark.extended]


@pytest.fixture(params=RELEASES[5:])
def user(request, tmp_path):
    return unpack(KEPT_BOARDS / f"{request.param}.tar.gz", tmp_path)


def counts_of_parts(user, name):
    parts = user.ask("election", "result", name, "--wait", "--format=json")["parts"]
    return [part["result"]["questions"][0]["counts"] for part in parts]


def audit(user, name, fingerprint):
    parts = user.ask("record", "fetch", name, "--fingerprint", fingerprint)["parts"]
    assert len(parts) == 3
    for part in parts:
        user.run("audit", part["file"], "--fingerprint", part["e"])


def check_finished_set(user, kept):
    assert counts_of_parts(user, "season") == [[1, 5], [1, 2], [2, 1]]
    assert REMARK in user.run("election", "result", "season").stdout
    assert "finn@former.example.org" in user.run("mail", "status", "season", "--all").stdout
    audit(user, "season", kept["season"]["fingerprint"])


def finish_decision(user, kept, desk, server):
    """Two of three say yes, so only the stored rule rejects it."""
    decision = kept["under_way"]
    answer(user, decision, "Amir", "Yes", status=REJECTED)
    for member in ("Bea", "Dora"):
        answer(user, decision, member, "Yes")
    result = user.ask("election", "result", decision["name"], "--wait", "--format=json")
    assert [outcome["decision"] for outcome in result["outcomes"]] == ["rejected"]
    for member in COMMITTEE:
        await_link(server, UNDER_WAY, member)
    register = desk.open("/decisions")
    assert re.search(rf"/2 {re.escape(UNDER_WAY)}.*/1 {re.escape(FINISHED)}", register), register

    propose(desk, server, "Varnish the skiff?", "all")
    assert "Varnish the skiff?" in desk.open("/decisions")
    assert [len(mailed_links(server, UNDER_WAY, member)) for member in COMMITTEE] == [1, 1, 1]
    assert not mailed_links(server, FINISHED, "Amir")


def finish_nominations(user, kept, desk, server):
    links = kept["links"]
    with at_portal(links["Bea"]) as bea:
        assert STATEMENT in bea.text
        assert "November 20, 2099, 3:00 PM" in bea.text
    accept(await_link(server, "Captain", "Cleo"), "With pleasure.")
    nominate(links["Finn"], "Cleo")
    desk.open(NOMINATIONS)
    desk.press("Put on the ballot")
    user.run("election", "announce", "captain", "--yes")
    [question] = user.ask("election", "show", "captain")["definition"]["questions"]
    statements = {name: details["statement"] for name, details in question["details"].items()}
    assert statements == {"Bea": STATEMENT, "Cleo": "With pleasure."}


def go_on_at_desk(user, kept):
    with MailServer(SMTP_PORT) as server, desk_with_portal(user) as desk:
        await_link(server, "Dredging", "Emil")
        finish_decision(user, kept, desk, server)
        finish_nominations(user, kept, desk, server)
    assert len(mailed_links(server, "Dredging", "Emil")) == 1
    assert not mailed_links(server, "Dredging", "Finn")
    assert len(mailed_links(server, "accept or decline", "Cleo")) == 1
    assert not mailed_links(server, "accept or decline", "Bea")


def test_decisions_nominations_and_sets_are_finished(user):
    kept = expected(user)
    with kept_ports(), user.cluster():
        check_reports(user)
        check_finished_set(user, kept)

        vote_in_set(user, "crews", kept["crews"], "Bea", status=REJECTED)
        for member in ("Amir", "Cleo", "Emil", "Finn"):
            vote_in_set(user, "crews", kept["crews"], member)
        count_set(user, "crews")
        assert counts_of_parts(user, "crews") == [[2, 4], [1, 2], [2, 1]]
        audit(user, "crews", kept["crews"]["fingerprint"])
        assert "Uma" in user.run("verify", "first.ballot").stdout

        go_on_at_desk(user, kept)


def test_the_encrypted_backup_restores_decisions_nominations_and_sets(user):
    kept = expected(user)
    restored = user.at("new")
    (user.folder / "expected.json").rename(restored.folder / "expected.json")
    with kept_ports():
        type_in(
            user,
            "restore backups new/cluster --key cluster/backup.key --desk-folder new"
            f" --client-port {KEPT_PORT}",
        )
        with restored.cluster():
            type_in(restored, "desk resume", "election resume --no-record --yes")
            check_reports(restored, "roll", "organisation", "mail", "paper", "election result")
            check_finished_set(restored, kept)
            parts = restored.ask("election", "show", "crews")["parts"]
            assert [part["state"] for part in parts] == ["annulled"] * 3
            go_on_at_desk(restored, kept)
