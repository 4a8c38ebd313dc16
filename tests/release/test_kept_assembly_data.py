"""What an office stores from 0.5 on opens whole. `make_assembly_data.py` says what it holds."""

from contextlib import ExitStack

import pytest

from release.archives import check_reports, check_roll, counts, unpack
from release.make_assembly_data import (
    FIRST_WORDING,
    KEPT_ASSEMBLIES,
    REPORT_ITEM,
    accept_proxy_forms,
    lasting_codes,
)
from release.make_data import FAR_END, define
from release.make_desk_data import type_in
from release.make_office_data import cast
from release.user import KEPT_PORT, RELEASES, kept_ports
from support.processes import programs

pytestmark = [pytest.mark.cluster, pytest.mark.long, pytest.mark.extended]

COX = """\
codes = "lasting"
key_holder = "officer"
weighted = false
close_by_hand = true
questions = [{text = "Who steers?", choices = ["Uma", "Vic"]}]
"""


@pytest.fixture(params=RELEASES[3:])
def user(request, tmp_path):
    return unpack(KEPT_ASSEMBLIES / f"{request.param}.tar.gz", tmp_path)


def check_decisions(user):
    right = {"crane": "undecided", "winter-1-hands": "adopted", "general-2": "adopted"}
    for election, decision in right.items():
        [outcome] = user.ask("election", "result", election, "--format=json")["outcomes"]
        assert outcome["decision"] == decision


def check_languages(user):
    check_roll(user)
    languages = [row["language"] for row in user.table("roll-today.csv")]
    assert sorted(languages) == ["", "de", "es", "pl", "pt"]


def check_a_new_desk_has_the_languages(user):
    new = user.at("new")
    type_in(
        new,
        "desk join ../office.handover --cluster ../cluster",
        "roll export export.csv --cluster ../cluster",
    )
    assert new.table("export.csv") == user.table("roll-export.csv")


def instructions(desk):
    return desk.open("/meeting/instructions?name=general")


def check_desk(user):
    with user.desk() as desk:
        assert "Printed letters 2 " in desk.open("/mail")
        assert "Which flag? stars" in instructions(desk)  # Dora's
        assert "Emil" not in instructions(desk)
        accept_proxy_forms(desk)
        assert "Which flag? stripes" in instructions(desk)  # Emil's


def finish_meeting(user):
    type_in(
        user,
        "meeting hands general 3 --total stripes=33.75 --total stars=66.25 --yes",
        "meeting end general --yes",
        "meeting audit general",
        "meeting minutes general --language en --output minutes.html",
    )
    assert counts(user, "general-3") == [[3375, 6625]]
    minutes = (user.folder / "minutes.html").read_text()
    assert REPORT_ITEM in minutes
    assert FIRST_WORDING in minutes
    votes = user.ask("meeting", "minutes", "general")["votes"]
    assert [vote["instructed"] for vote in votes] == [1, 2]


def test_languages_letters_and_proxy_forms_stay_and_the_meeting_goes_on(user):
    with kept_ports(), user.cluster():
        check_reports(user)
        check_decisions(user)
        check_languages(user)
        type_in(user, "roll import members.csv --codes letters.csv --reuse --yes")
        (user.folder / "roll-today.csv").unlink()
        check_languages(user)  # the old list has not undone Emil's new language
        check_a_new_desk_has_the_languages(user)
        check_desk(user)
        finish_meeting(user)


def test_two_nodes_remember_the_third_ones_receipt_key(user):
    file = define(user, "cox", COX, FAR_END)
    with kept_ports():
        with ExitStack() as stack:
            for name in ("n1", "n2"):
                config = user.folder / "cluster/nodes" / name / "node.toml"
                node = programs.start("quorate-node", "--config", config, log=user.folder / name)
                stack.callback(programs.kill_group, node)
            user.run("election", "list", "--timeout=90")  # waits for a leader
            fingerprint = user.ask("election", "announce", file, "--yes")["e"]
        with user.cluster():
            codes = lasting_codes(user)
            for voter, choice in (("Amir", "Uma"), ("Bea", "Vic"), ("Cleo", "Vic")):
                options = (f"--fingerprint={fingerprint}", f"--ballot=cox-{voter}.ballot")
                cast(user, "cox", codes[voter], choice, *options)
            type_in(user, "election close cox --yes", "election open cox --yes")
            assert counts(user, "cox") == [[1, 2]]


def test_the_encrypted_backup_restores_languages_results_and_instructions(user):
    restored = user.at("new")
    for name in ("expected.json", "roll-export.csv"):
        (user.folder / name).rename(restored.folder / name)
    with kept_ports():
        type_in(
            user,
            "restore backups new/cluster --key cluster/backup.key --desk-folder new"
            f" --client-port {KEPT_PORT}",
        )
        with restored.cluster():
            restored.run("desk", "resume")
            check_reports(restored)
            check_languages(restored)
            with restored.desk() as desk:
                assert "Which flag? stars" in instructions(desk)
            # No import has run here, so the decimal comma is the one that the release stored.
            newcomer = restored.ask("roll", "add", "Finn", "--weight=1,250", "--codes=letters.csv")
            assert newcomer["weight"] == 125
