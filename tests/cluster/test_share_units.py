"""A member list with shares, from its import to the drafts and meetings that state its unit."""

import pytest

from quorate_client import Client, LocalError
from quorate_counting.shares import WeightUnit
from quorate_office.roll import importing
from quorate_office.roll.credentials import open_codes
from quorate_office.roll.csv_import import ListOptions
from quorate_office.roll.shares import units
from release.user import User
from support.cluster import LocalCluster

pytestmark = [pytest.mark.cluster, pytest.mark.long]

INVALID = 6
OWNERS = "Name;Anteile\nAnn;125,50\nBen;300\nCyn;500,25\nAnn;74,25\n"
FINER = OWNERS.replace("300", "299,995")
RULES = 'groups = ["members"]\nweighted = true\n'
MOTION = '[[questions]]\ntext = "Sell?"\nmethod = "motion"\nmajority = { by = "both" }\n'
ELECTION = f'{RULES}close_by_hand = true\nends = 2090-01-01T00:00:00Z\npaper = "2d"\n'
PLAIN = f'name = "plain"\ntitle = "Plain"\nsealed = false\n{ELECTION}'
SEALED = f'name = "sealed"\nkey_holder = "officer"\nsmall = "accept"\nmin_class = 1\n{ELECTION}'
HELD_UP = (
    "roll add Eli --weight 1 --codes letters.csv",
    "election announce plain --yes",
    "meeting begin agm",
)


def test_the_unit_stays_with_the_list_and_changes_only_for_everybody(tmp_path, monkeypatch):
    user = User(tmp_path)

    def roll(*words, status=0):
        ended = user.run("roll", *words, "--codes", "letters.csv", status=status)
        return ended.stdout + ended.stderr

    def imported(text, *words, status=0):
        (tmp_path / "owners.csv").write_text(text)
        return roll("import", "owners.csv", *words, status=status)

    def save(settings, *command, status=0):
        (tmp_path / "vote.toml").write_text(settings + MOTION)
        return user.run(*command, "vote.toml", status=status).stderr

    def weights():
        return {each.name: each.weight for each in client.list_voters()}

    def stated_units():
        draft = client.get_draft("plain").definition.decode()
        unit = client.get_meeting("agm").terms.weight_unit
        return unit, f'"weight_unit":"{unit}"' in draft

    with LocalCluster(tmp_path / "cluster", nodes=1) as cluster, Client(cluster.folder) as client:
        refused = imported(OWNERS, status=INVALID)
        assert "--weight-unit 0.01" in refused
        assert "--sum-weights" in refused
        assert "shares: 1000.00" in imported(OWNERS, "--weight-unit", "0,01", "--sum-weights")
        assert "as before" in imported(OWNERS)
        assert "--weight" in roll("add", "Dee", status=INVALID)
        assert "share 12.50" in roll("add", "Dee", "--weight", "12,5")
        assert "never rounded" in roll("edit", "Dee", "--weight", "0.125", status=INVALID)
        assert "has no share" in imported("Name\nEli\n", status=INVALID)
        assert weights() == {"Ann": 19975, "Ben": 30000, "Cyn": 50025, "Dee": 1250}
        exported = user.run("roll", "export").stdout
        assert "Ann,members,199.75," in exported
        assert "4 as before" in imported(exported)

        fixed = 'quorum = { at_least = 500, by = "weight" }\n'
        assert "as a fraction" in save(PLAIN + fixed, "election", "draft", status=INVALID)
        save(PLAIN, "election", "draft")
        save(f'name = "agm"\npaper = true\n{RULES}', "meeting", "create")
        assert stated_units() == ("0.01", True)

        assert "--weight-unit 0.001 fits" in imported(FINER, status=INVALID)
        assert "lacks 'Dee'" in imported(FINER, "--weight-unit", "0.001", status=INVALID)
        letters = open_codes(tmp_path / "letters.csv")
        options = ListOptions(weight_unit=WeightUnit("0.001"))
        file = importing.MemberList(f"{FINER}Dee;12,5".encode(), tmp_path / "owners.csv", options)
        preview = importing.preview_import(client, letters, file, importing.ImportChoices())
        with monkeypatch.context() as patch:
            patch.setattr(units, "spread_unit", interrupt)
            with pytest.raises(LocalError, match="interrupted"):
                importing.apply_import(client, letters, preview)
        assert all("not finished" in user.run(*it.split(), status=INVALID).stderr for it in HELD_UP)
        imported(f"{FINER}Dee;12,5")
        assert weights() == {"Ann": 199750, "Ben": 299995, "Cyn": 500250, "Dee": 12500}
        assert stated_units() == ("0.001", True)

        save(SEALED, "election", "announce", "--yes")
        sealed = client.get_sealed_election("sealed").definition
        assert (sealed.weight_unit, sealed.paper_s) == ("0.001", 2 * 86_400)
        assert sealed.questions[0].heads_majority
        coarser = (f"{OWNERS}Dee;12,5", "--weight-unit", "0.01")
        assert "while 'sealed' is under way" in imported(*coarser, status=INVALID)


def interrupt(*_):
    raise LocalError("interrupted")
