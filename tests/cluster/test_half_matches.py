"""A half match needs an answer during every kind of election and meeting, on a real node."""

from pathlib import Path

import pytest

from quorate_client import Client, LocalError
from quorate_office.roll.credentials import CODES_FILE, open_codes
from quorate_office.roll.importing import ImportChoices, MemberList, apply_import, preview_import
from quorate_record.meetings import MeetingTerms
from support.cluster import LocalCluster
from support.electorates import HELD, PLAIN, USUAL, announce_file, write_election

pytestmark = [pytest.mark.cluster, pytest.mark.long]

ELECTIONS = {
    "own": (PLAIN, USUAL),
    "lasting": (PLAIN, 'codes = "lasting"'),
    "roll": (PLAIN, ""),
    "secret": (HELD, USUAL),
}


@pytest.fixture(scope="module")
def client(tmp_path_factory):
    folder = tmp_path_factory.mktemp("half-matches") / "cluster"
    with LocalCluster(folder, nodes=1) as cluster, Client(cluster.folder) as client:
        yield client


@pytest.mark.parametrize("group", [*ELECTIONS, "meeting"])
def test_a_new_surname_is_refused_while_she_could_vote(client, tmp_path, group):
    codes = open_codes(tmp_path / CODES_FILE)

    def preview(surname):
        lines = f"ID,Name\n1,Ann {surname} {group}\n2,Ben {group}\n3,Cy {group}"
        file = MemberList(lines.encode(), Path("members.csv"))
        return preview_import(client, codes, file, ImportChoices(group=group))

    apply_import(client, codes, preview("Alder"), new_people=True)
    too_early = preview("Zeller")
    assert not too_early.plan.half_matches
    if group in ELECTIONS:
        announce_file(client, write_election(tmp_path, group, *ELECTIONS[group], group))
    else:
        assert client.put_meeting("hall", MeetingTerms(b"h" * 16, "Hall", (group,)))
    for each in (too_early, preview("Zeller")):
        with pytest.raises(LocalError, match="--new-people"):
            apply_import(client, codes, each)
    names = f"Name\nNancy Alder\nBen {group}\nCy {group}"
    file = MemberList(names.encode(), Path("names.csv"))
    with pytest.raises(LocalError, match="--new-people"):
        apply_import(client, codes, preview_import(client, codes, file, ImportChoices(group=group)))
    assert len(list(codes)) == 3
