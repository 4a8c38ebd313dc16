"""What an officer gets from files and commands that set no option, and what older data keeps."""

import shlex
import shutil
from datetime import UTC, datetime, timedelta
from io import StringIO
from pathlib import Path
from secrets import token_bytes

import pytest

from quorate_cli.options import prompts
from quorate_client import ActionOutcome, Client, SealedStage
from quorate_counting.rules import Quorum, Threshold
from quorate_office.election_toml import read_election_file
from quorate_office.elections import drafting
from quorate_office.roll.credentials import codes_in
from quorate_office.sealed.setup_folder import SetupFolder
from quorate_office.sealed.setups import find_sealed
from quorate_record.meetings import MeetingTerms
from support.clubs.electorates import codes_of
from support.nodes.cluster import LocalCluster
from support.pages.scriptless_officer import officer_at_desk
from support.processes.cli_user import Desk
from support.sealed.frozen_roll import freeze_roll
from support.sealed.on_nodes import set_peers

pytestmark = [pytest.mark.cluster, pytest.mark.long]

ORDINARY = 'title = "Roof"\nsealed = false'
HELD = 'key_holder = "officer"'
EQUAL = "Name\nAda\nBob\nCyd\n"
UNEQUAL = "Name,Weight\nAda,60\nBob,20\nCyd,20\n"
MOTION = '[[questions]]\ntext = "Repair the roof?"\nmethod = "motion"\n'
REJECTED, LOCAL_ERROR = 3, 6


class Club:
    """A node, and a terminal in its officer's folder."""

    def __init__(self, client, terminal):
        self.client = client
        self.terminal = terminal

    def run(self, line, exit_code=0):
        return " ".join(self.terminal.type(*shlex.split(line), exit_code=exit_code).split())

    def run_as_stranger(self, line, exit_code=0):
        return self.run(f"--cluster public {line}", exit_code)

    def enroll(self, members):
        Path("members.csv").write_text(members)
        self.run("roll import members.csv --codes letters.csv --yes")

    def vote(self, election, member, choice):
        Path("code").write_text(codes_of(self.client, Path(), election)[member])
        self.run(f"vote {election} {choice} --code-from code")


@pytest.fixture
def club(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    with LocalCluster(tmp_path / "cluster", nodes=1) as cluster, Client(cluster.folder) as client:
        Path("public").mkdir()
        shutil.copy("cluster/ca.pem", "public")
        profile, _, _ = Path("cluster/cluster.toml").read_text().partition("[officers")
        Path("public/cluster.toml").write_text(profile)
        yield Club(client, Desk(capsys))


def write(settings, name="roof"):
    ends = (datetime.now(UTC) + timedelta(days=1)).replace(microsecond=0).isoformat()
    head = f'name = "{name}"\ngroups = ["members"]\nends = {ends}\nclose_by_hand = true\n'
    file = Path(f"{name}.toml")
    file.write_text(f"{head}{settings}\n{MOTION}")
    return file


def write_meeting(settings=""):
    Path("agm.toml").write_text(f'name = "agm"\ngroups = ["members"]\n{settings}\n{MOTION}')


def announce(club, settings=ORDINARY):
    club.run(f"election draft {write(settings)}")
    club.run("election announce roof --yes")


def result_of(club):
    club.run("election close roof --yes")
    return club.run("election result roof --wait")


def test_stranger_reads_only_what_was_made_public(club):
    club.enroll(EQUAL)
    announce(club)
    club.run(f"election announce {write(HELD, 'secret')} --yes")
    write_meeting()
    club.run("meeting create agm.toml")
    for line in ("election show roof", "election show secret", "meeting show agm"):
        assert "Repair" not in club.run_as_stranger(line, REJECTED)

    club.run("election create open --group members --choice Ann --choice Ben --for 1h --public")
    assert "Ann" in club.run_as_stranger("election show open")
    public = write(f'{ORDINARY}\naudience = "public"', "fee")
    club.run(f"election draft {public}")
    club.run("election announce fee --yes")
    assert "Repair" in club.run_as_stranger("election show fee")


def test_share_that_is_sold_during_the_vote_counts_once(club):
    club.enroll("Name,Weight\nAda,10\nBob,6\nCyd,6\n")
    announce(club, f"{ORDINARY}\nweighted = true")
    for member, choice in (("Ada", "Yes"), ("Bob", "No"), ("Cyd", "No")):
        club.vote("roof", member, choice)
    club.run("roll remove Ada")
    club.run("roll add Zed --weight 10 --codes letters.csv")
    Path("code").write_text(codes_in(Path())["Zed"].code)
    club.run("vote roof Yes --code-from code", REJECTED)
    assert "Rejected: 10 yes, 12 no" in result_of(club)


def test_weights_that_arrive_after_the_draft_keep_it_shut_until_the_file_chooses(club):
    club.enroll(EQUAL)
    club.run(f"election draft {write(ORDINARY)}")
    club.enroll(UNEQUAL)
    assert "write weighted = true" in club.run("election announce roof --yes", LOCAL_ERROR)
    secret = write(f"{HELD}\nquorum = {{ at_least = 1, by = 'weight' }}", "secret")
    assert "write weighted = true" in club.run(f"election announce {secret} --yes", LOCAL_ERROR)
    assert not club.client.list_elections()
    assert "does not open until" in club.run(f"election draft {write(ORDINARY)}")
    by_heads = write(f"{ORDINARY}\nweighted = false")
    assert "weights" not in club.run(f"election draft {by_heads}")

    announce(club, f"{ORDINARY}\nweighted = true")
    for member, choice in (("Ada", "Yes"), ("Bob", "No"), ("Cyd", "No")):
        club.vote("roof", member, choice)
    assert "Adopted: 60 yes, 40 no" in result_of(club)


@pytest.mark.parametrize(
    ("option", "by_weight"), [("--weighted", True), ("--one-vote-each", False)]
)
def test_create_among_unequal_weights_needs_an_option(club, option, by_weight):
    club.enroll(UNEQUAL)
    line = "election create roof --group members --choice Ann --choice Ben --for 1h --yes"
    assert option in club.run(line, LOCAL_ERROR)
    club.run(f"{line} {option}")
    definition = club.client.get_election_details("roof").definition
    assert definition.counts_by_weight == by_weight


@pytest.mark.parametrize(("answer", "by_weight"), [("w", True), ("O", False)])
def test_create_among_unequal_weights_asks_in_a_terminal(club, monkeypatch, answer, by_weight):
    club.enroll(UNEQUAL)
    monkeypatch.setattr(prompts, "in_terminal", lambda: True)
    monkeypatch.setattr("sys.stdin", StringIO(f"yes\n{answer}\n"))
    club.run("election create roof --group members --choice Ann --choice Ben --for 1h --yes")
    assert club.client.get_election_details("roof").definition.counts_by_weight == by_weight


def test_meetings_vote_among_unequal_weights_stays_shut_until_the_file_chooses(club):
    club.enroll(EQUAL)
    write_meeting()
    club.run("meeting create agm.toml")
    club.enroll(UNEQUAL)
    club.run("meeting begin agm")
    club.run("meeting check-in agm Ada Bob Cyd")
    assert "write weighted = true" in club.run("meeting open agm --yes", LOCAL_ERROR)
    refusal = club.run("meeting hands agm 1 --for 1 --against 2 --yes", LOCAL_ERROR)
    assert "write weighted = true" in refusal

    write_meeting("weighted = true")
    club.run("meeting create agm.toml --replace")
    club.run("meeting open agm --yes")
    assert club.client.get_election_details("agm-1").definition.counts_by_weight


def test_voter_with_only_a_key_file_votes_and_reads(club):
    club.enroll(EQUAL)
    club.run("key new kim.pem")
    club.run("voter register kim --group members --key kim.pem.pub")
    announce(club)
    as_kim = "--as kim --key kim.pem"
    assert "Repair" in club.run_as_stranger(f"election show roof {as_kim}")
    receipt = club.run_as_stranger(f"vote roof Yes {as_kim}")
    club.run(receipt.partition("ask any time: quorate ")[2])
    club.run("election close roof --yes")
    assert "1 yes" in club.run_as_stranger(f"election result roof --wait {as_kim}")


def test_codes_are_not_made_in_a_folder_without_the_member_list(club, tmp_path, monkeypatch):
    club.enroll(EQUAL)
    Path("elsewhere").mkdir()
    monkeypatch.chdir("elsewhere")
    monkeypatch.setenv("QUORATE_CLUSTER", str(tmp_path / "cluster"))
    write_meeting()
    create = "election create roof --group members --choice Ann --choice Ben --for 1h"
    for line in (create, "meeting create agm.toml"):
        assert "--codes" in club.run(line, LOCAL_ERROR)
        club.run(f"{line} --codes ../letters.csv")
    assert codes_of(club.client, tmp_path, "roof").keys() == {"Ada", "Bob", "Cyd"}


def test_meeting_that_is_created_before_the_import_gets_its_members(club):
    write_meeting()
    club.run("meeting create agm.toml")
    club.enroll(EQUAL)
    club.run("meeting begin agm")
    assert codes_of(club.client, Path(), "agm").keys() == {"Ada", "Bob", "Cyd"}
    assert club.client.get_meeting("agm").members_only


def put_older_draft(club):
    definition = read_election_file(write(ORDINARY)).definition
    assert club.client.put_draft("roof", definition).outcome == ActionOutcome.DONE
    return drafting.hash_of(definition)


def test_older_draft_shows_the_new_defaults_before_a_command_opens_it(club):
    club.enroll(EQUAL)
    older_hash = put_older_draft(club)
    unseen = drafting.announce(club.client, "roof", older_hash, codes=codes_in(Path()))
    assert unseen.outcome == ActionOutcome.DRAFT_CHANGED
    assert "codes for this election alone" in club.run("election announce roof", 2)
    club.run("election announce roof --yes")
    assert club.client.get_election("roof").members_only


def test_older_draft_shows_the_new_defaults_before_the_desk_opens_it(club):
    club.enroll(EQUAL)
    put_older_draft(club)
    with officer_at_desk(Path.cwd()) as desk:
        assert "Only members and your auditors" in desk.open("/draft?name=roof")
        desk.press("Open the election", {"sure": "yes"})
    assert club.client.get_election_details("roof").definition.codes == "election"


def test_setup_on_a_frozen_roll_is_announced_as_it_was_frozen(club):
    club.enroll(EQUAL)
    frozen = freeze_roll(club.client, SetupFolder(write(HELD)))
    for _ in range(2):
        club.run("election announce roof.toml --yes")
    set_peers(club.client, "roof", SealedStage.OPEN)
    assert find_sealed(club.client, "roof").definition == frozen
    assert "Repair" in club.run_as_stranger("election show roof")


def test_older_meeting_keeps_its_terms_when_its_file_is_saved_again(club):
    club.enroll(UNEQUAL)
    terms = MeetingTerms(token_bytes(16), "agm", ("members",), Quorum(Threshold(1, 2)))
    assert club.client.put_meeting("agm", terms).outcome == ActionOutcome.DONE
    write_meeting('quorum = { at_least = "1/2" }')
    club.run("meeting create agm.toml")
    assert club.client.get_meeting("agm").terms == terms
    club.run("meeting begin agm")
    club.run("meeting check-in agm Ada Bob Cyd")
    club.run("meeting open agm --yes")
