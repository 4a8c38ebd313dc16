"""The code list keeps every valid code, and the roll's log does not show whose it is."""

import json
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from quorate_client import Client, NotDone, PutRollBatchOutcome
from quorate_office.roll import credentials, members
from quorate_office.roll.apply import RollUpdater
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.csv_import import Entry
from quorate_office.roll.electorates.upkeep import CodeStillWorks
from quorate_office.roll.plan import Plan
from quorate_office.roll.renewal import renew_codes
from quorate_proto.signing.codes import derive_lookup
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.roll.signed import BatchValidator

FILE = Path("letters.csv")
ANN, BEN = "Ann,ann@example.org,1", "Ben,ben@example.org,1"


@pytest.fixture
def client(terminal):
    with Client(terminal.cluster.profile) as client:
        yield client


def run(terminal, *words, exit_code=0):
    return "".join(terminal.ask(*words, "--codes", str(FILE), exit_code=exit_code))


def imported(terminal, lines, *options):
    Path("list.csv").write_text("\n".join(["Name,Email,Weight", *lines]))
    return run(terminal, "roll", "import", "list.csv", *options)


def who_logs_in(terminal, letters=None):
    roll = terminal.cluster.state.roll.state.roll
    found = (roll.name_by_code(derive_lookup(each.code)) for each in letters or CodeList(FILE))
    return sorted(filter(None, found))


def lose_the_store():
    for path in Path().glob("office.sqlite*"):
        path.unlink()


def test_a_refused_code_leaves_the_list_as_it_was(terminal, monkeypatch):
    imported(terminal, [ANN])
    before = FILE.read_bytes()
    monkeypatch.setattr(BatchValidator, "check", lambda *_: Outcome.HAS_CAST)
    run(terminal, "code", "reissue", "Ann", exit_code=3)
    assert FILE.read_bytes() == before
    FILE.unlink()
    lose_the_store()
    run(terminal, "code", "reissue", "Ann", exit_code=3)
    assert not FILE.exists()


def test_a_code_that_reaches_no_leader_is_not_kept(terminal, client, monkeypatch):
    def fail(*_, **__):
        raise NotDone("no leader")

    imported(terminal, [ANN])
    monkeypatch.setattr(Client, "change_roll", fail)
    with pytest.raises(NotDone):
        members.reissue_code(client, CodeList(FILE), "Ann")
    assert who_logs_in(terminal) == ["Ann"]


@pytest.mark.long
def test_fresh_codes_log_in_without_a_name(terminal, client):
    imported(terminal, [ANN, BEN])
    before = CodeList(FILE)
    renew_codes(client, CodeList(FILE), "lunch", ["members"])
    assert (who_logs_in(terminal), who_logs_in(terminal, before)) == (["Ann", "Ben"], [])


@pytest.mark.long
def test_writers_at_the_same_time_keep_all_codes(terminal):
    def add(name):
        with Client(terminal.cluster.profile) as client:
            members.add_member(client, lists[name], name)

    lists = {name: CodeList(FILE) for name in ("Ann", "Ben", "Cy", "Di")}
    with ThreadPoolExecutor() as pool:
        list(pool.map(add, lists))
    assert who_logs_in(terminal) == list(lists)


def test_a_writer_gives_up_on_a_list_that_stays_locked(terminal, monkeypatch):
    monkeypatch.setattr(credentials, "LOCK_TIMEOUT_S", 0)
    with CodeList(FILE).locked():
        assert "somebody else is changing" in run(terminal, "roll", "add", "Ann", exit_code=6)


def test_an_outdated_plan_does_not_overwrite_a_valid_code(terminal, client):
    imported(terminal, [ANN])
    result = RollUpdater(client, CodeList(FILE)).apply(Plan(new=[Entry(2, "Ann", "members")]))
    assert (result.outcome, who_logs_in(terminal)) == (PutRollBatchOutcome.NAME_TAKEN, ["Ann"])


@pytest.mark.long
def test_codes_that_an_older_list_lacks_are_named_and_replaced_together(terminal):
    imported(terminal, [ANN, "Cy,,1"])
    older = FILE.read_bytes()
    imported(terminal, [BEN])
    run(terminal, "code", "reissue", "Ann")
    FILE.write_bytes(older)
    lose_the_store()
    assert "no valid code for Ann, Ben;" in imported(terminal, [ANN, BEN])
    assert "done: 2 changes" in imported(terminal, [ANN, BEN], "--replace-missing-codes")
    assert who_logs_in(terminal) == ["Ann", "Ben", "Cy"]
    assert CodeList(FILE)["Ben"].email == "ben@example.org"


@pytest.mark.parametrize("keep", [(), ("--keep-codes",)])
def test_new_address_replaces_the_lasting_code_unless_it_is_kept(terminal, keep):
    imported(terminal, [ANN, "Ben,,1"])
    kept = ["Ann", "Ben"] if keep else ["Ben"]
    before = CodeList(FILE)
    run(terminal, "roll", "edit", "Ann", "--email", "a@example.org", *keep)
    assert (who_logs_in(terminal), who_logs_in(terminal, before)) == (["Ann", "Ben"], kept)
    before = CodeList(FILE)
    imported(terminal, [ANN, BEN], "--undo-corrections", *keep)
    assert (who_logs_in(terminal), who_logs_in(terminal, before)) == (["Ann", "Ben"], kept)


def test_edit_that_cannot_replace_a_code_fails_and_is_finished_by_repeating_it(
    terminal, client, monkeypatch
):
    imported(terminal, [ANN, "Ben,,1"])
    before = CodeList(FILE)
    edit = ("roll", "edit", "Ann", "--email", "a@example.org")
    with monkeypatch.context() as patch:
        patch.setattr(BatchValidator, "check", lambda *_: Outcome.ROLL_FULL)
        assert "lasting code of Ann still works" in run(terminal, *edit, exit_code=3)
        with pytest.raises(CodeStillWorks):
            members.edit_member(client, CodeList(FILE), "Ann", email="a@example.org")
    run(terminal, *edit)
    assert (who_logs_in(terminal), who_logs_in(terminal, before)) == (["Ann", "Ben"], ["Ben"])


def test_refused_edit_leaves_no_code_to_be_replaced(terminal, monkeypatch):
    imported(terminal, [ANN])
    before = CodeList(FILE)
    with monkeypatch.context() as patch:
        patch.setattr(BatchValidator, "check", lambda *_: Outcome.ROLL_FULL)
        run(terminal, "roll", "edit", "Ann", "--email=a@example.org", "--weight=2", exit_code=3)
    imported(terminal, [ANN])
    assert who_logs_in(terminal, before) == ["Ann"]


@pytest.mark.long
def test_every_batch_is_in_the_order_of_the_random_numbers(terminal, client):
    imported(terminal, [f"Voter {n},,1" for n in range(30)])
    imported(terminal, [f"Voter {n},,2" for n in range(30)])
    renew_codes(client, CodeList(FILE), "lunch", ["members"])
    imported(terminal, [f"Voter {n},,2" for n in range(20)], "--remove-absent")
    terminal.ask("roll", "remove", *(f"Voter {n}" for n in range(10)))
    batches = [[act["number"] for act in json.loads(row)["acts"]] for row in client.get_roll_log()]
    assert list(map(len, batches)) == [30, 30, 30, 10, 10]
    assert batches == list(map(sorted, batches))
