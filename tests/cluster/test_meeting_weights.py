"""A meeting whose members have weights: its rule, the guards of closing, and its file."""

import json
import shlex
from pathlib import Path

import pytest

from quorate_cli.main import main
from quorate_client import Client, VoteState
from quorate_office.meetings.votes import draft_of, motion
from support.clubs.electorates import codes_of
from support.nodes.cluster import LocalCluster, eventually
from support.pages.scriptless_officer import officer_at_desk

pytestmark = [pytest.mark.cluster, pytest.mark.long]

WEIGHTS = {"Ada": 4, "Bob": 4, "Cyd": 4, "Dan": 1, "Eve": 1, "Flo": 1}
MOTION = '[[questions]]\ntext = "Repair the roof?"\nmethod = "motion"\n'
BY_WEIGHT = "weighted = true\n"
BY_HEADS = "weighted = false\n"
YES, NO = 0, 1


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    folder = tmp_path_factory.mktemp("weights")
    rows = "".join(f"{name},{weight}\n" for name, weight in WEIGHTS.items())
    (folder / "members.csv").write_text(f"name,weight\n{rows}")
    with LocalCluster(folder / "cluster", nodes=1):
        files = [str(folder / "members.csv"), "--codes", str(folder / "letters.csv")]
        assert main(["roll", "import", *files, "--cluster", str(folder / "cluster")]) == 0
        yield folder


@pytest.fixture(scope="module")
def desk(folder):
    with officer_at_desk(folder) as officer:
        yield officer


class Chair:
    """Types commands, and casts ballots in members' places."""

    def __init__(self, client, capsys):
        self.client, self._capsys = client, capsys

    def __call__(self, line, status=0):
        code, printed = main(shlex.split(line)), self._capsys.readouterr()
        assert code == status, printed
        return printed

    def save(self, name, text, options="", status=0):
        Path("meeting.toml").write_text(f'name = "{name}"\ngroups = ["members"]\n{text}')
        return self(f"meeting create meeting.toml {options}", status)

    def begin(self, name):
        self(f"meeting begin {name}")
        self(f"meeting check-in {name} {' '.join(WEIGHTS)}")

    def cast(self, meeting, **choices):
        client = self.client
        vote, codes = client.get_meeting(meeting).current, codes_of(client, Path(), meeting)
        for name, choice in choices.items():
            by, file = client.voter_by_code(code=codes[name]), Path(f"{vote.name}.{name}")
            if vote.sealed:
                client.seal_vote(client.get_sealed_election(vote.name), [[choice]], file, by=by)
                assert client.cast_sealed(file).is_cast
            else:
                assert client.cast_vote(vote.name, [[choice]], by=by)

    def weighted(self, name):
        votes = json.loads(self(f"meeting show {name} --json").out)["votes"]
        return [each["weighted"] for each in votes]


@pytest.fixture
def chair(folder, monkeypatch, capsys):
    monkeypatch.chdir(folder)
    monkeypatch.setenv("QUORATE_CLUSTER", str(folder / "cluster"))
    with Client(folder / "cluster") as client:
        yield Chair(client, capsys)


def test_a_motion_from_the_floor_follows_the_rule_and_a_repeat_its_first_vote(chair):
    chair.save("floor", BY_WEIGHT)
    chair.begin("floor")
    assert "by weight" in chair("meeting add floor 'Only the gutter?'").out
    chair("meeting add floor 'Adjourn?' --one-vote-each")
    for outcome in ("Rejected: 2 yes, 4 no", "Adopted: 2 yes, 1 no"):
        chair("meeting open floor")
        chair.cast("floor", Ada=NO, Dan=YES, Eve=YES)
        assert outcome in chair("meeting close floor").out
    chair("meeting add floor 'And the door?'")
    chair.save("floor", "weighted = false", "--replace")
    assert "by weight" in chair("meeting repeat floor 1").out
    assert "ANOTHER_VOTE_OPEN" in chair("meeting repeat floor floor-2", 3).err
    assert chair.weighted("floor") == [True, True, False, False]


def test_one_weighted_vote_does_not_make_the_meeting_count_by_weight(chair):
    chair.save("heads", "")
    chair("meeting add heads 'Budget?' --weighted")
    assert "one vote each" in chair("meeting add heads 'Adjourn?'").out


def test_a_meeting_without_a_stored_rule_has_the_rule_of_its_votes(chair):
    chair.save("old", BY_WEIGHT + MOTION)
    assert chair.client.get_meeting("old").terms.weighted is None  # as in all of format 5
    assert "unchanged" in chair.save("old", BY_WEIGHT + MOTION).out
    chair("meeting add old 'Adjourn?' --one-vote-each")
    chair("meeting add old 'Only the gutter?'")
    assert chair.weighted("old") == [True, False, True]
    assert chair.client.put_vote("old", draft_of(motion("Added by version 0.3?")))
    assert "warning: this vote counts by heads" in chair("meeting add old 'And now?'").err
    assert not chair.weighted("old")[-1]


def test_weighted_file_of_an_old_release_gives_terms_that_this_old_release_can_read(chair):
    chair.save("true", BY_WEIGHT + MOTION)
    chair("meeting add true 'Only the gutter?'")
    assert chair.weighted("true") == [True, True]
    assert b"weighted" not in chair.client.get_meeting("true").terms.written


@pytest.mark.parametrize(
    ("name", "votes"),
    [("no-votes", ""), ("open-vote", MOTION), ("secret-vote", f"{MOTION}secret = true\n")],
)
def test_a_file_with_one_vote_each_keeps_that_rule_and_gets_no_advice(chair, desk, name, votes):
    assert chair.save(name, BY_HEADS + votes).err == ""
    assert "unchanged" in chair.save(name, BY_HEADS + votes).out
    assert chair(f"meeting add {name} 'Only the gutter?'").err == ""
    desk.open(f"/meeting/vote?name={name}")
    assert "Choose how" not in desk.press("Save", {"q0.text": "Paint it?"})
    assert chair.weighted(name) == [False] * (2 + bool(votes))


def test_a_meeting_that_lost_its_rule_of_one_vote_each_gets_it_from_the_same_file(chair):
    chair.save("lost", MOTION)  # as 0.5 stored the file below
    chair.save("lost", BY_HEADS + MOTION)
    assert chair("meeting add lost 'Only the gutter?'").err == ""


def test_a_secret_vote_by_heads_is_not_told_to_vote_by_heads(chair):
    quorum = 'quorum = { at_least = "1/2", by = "weight", counts = "represented" }\n'
    # Without Ada, the weight 4 is rare.
    vote = f'{MOTION}secret = true\nsmall = "withhold"\nexcluded = ["Ada"]\n'
    assert "by heads" in chair.save("rare-weight", BY_WEIGHT + quorum + vote).err
    assert chair.save("rare-heads", BY_HEADS + quorum + vote).err == ""


def test_a_chairs_file_is_not_asked_to_choose_for_rare_weights(chair):
    secret = f"{MOTION}secret = true\n"
    assert chair.save("unchosen", BY_WEIGHT + secret).err == ""
    assert chair.save("chosen", f'{BY_WEIGHT}small = "withhold"\n{secret}').err == ""
    assert chair.client.get_meeting("chosen").votes[0].draft.withhold_rare_weights


def test_a_rule_for_rare_weights_that_no_vote_can_keep_gets_a_warning(chair):
    small = 'small = "withhold"\n'
    assert "small applies to the secret" in chair.save("no-secret", BY_WEIGHT + small + MOTION).err
    assert "open-small-1: small has no" in chair.save("open-small", BY_WEIGHT + MOTION + small).err


@pytest.mark.parametrize(("verb", "option"), [("remove", ""), ("reword", "--one-vote-each")])
def test_the_rule_outlives_the_last_vote_that_showed_it(chair, verb, option):
    chair.save(verb, BY_WEIGHT + MOTION)
    chair(f"meeting {verb} {verb} 1 {option}")
    assert "by weight" in chair(f"meeting add {verb} 'Only the gutter?'").out


def test_the_rule_outlives_a_file_whose_votes_now_all_override_it(chair):
    chair.save("edited", BY_WEIGHT + MOTION)
    chair.save("edited", f"{BY_WEIGHT}{MOTION}weighted = false", "--replace")
    assert "by weight" in chair("meeting add edited 'Only the gutter?'").out


def test_the_desk_stores_a_files_rule_only_when_it_would_be_lost(chair, desk):
    chair.save("filed", BY_WEIGHT + MOTION)
    desk.open("/meeting/settings?name=filed")
    desk.press("Save", {"proxies": "yes", "max_proxies": "1"})
    assert chair.client.get_meeting("filed").terms.weighted is None
    desk.open("/meeting/vote?name=filed&vote=filed-1")
    desk.press("Save", {"weighted": "no"})
    assert chair.client.get_meeting("filed").terms.weighted


def test_a_voter_who_is_not_prompted_is_still_told_of_rare_weights(chair):
    chair.save("told", f'{BY_WEIGHT}{MOTION}id = "roof"')
    chair.begin("told")
    chair("meeting open told")
    Path("answers.json").write_text('{"roof": "Yes"}')
    for name, given in (("Ada", "Yes"), ("Dan", "--answers answers.json")):
        Path("code").write_text(codes_of(chair.client, Path(), "told")[name])
        assert "others of your weight" in chair(f"vote told-1 {given} --code-from code").err


def test_the_desk_asks_for_a_rule_and_every_page_states_it(chair, desk):
    chair.save("hall", f"{MOTION * 2}secret = true")
    chair.begin("hall")
    assert "Next vote · One vote each" in desk.open("/meeting?name=hall")
    desk.follow("Add a motion")
    assert "Choose how the ballots count" in desk.press("Save and open", {"q0.text": "Paint it?"})
    desk.open("/meeting/settings?name=hall")
    assert "Next vote · By weight" in desk.press("Save", {"weighted": "yes"})
    assert "Edit each secret vote" not in desk.text
    desk.follow("Add a motion")
    desk.press("Save and open", {"q0.text": "Paint it?"})
    chair.cast("hall", Ada=NO, Dan=YES, Eve=YES)
    desk.press("Close the vote")
    desk.press("Close the vote anyway")
    eventually(lambda: "2 yes, 4 no" in desk.open("/meeting?name=hall"), "the result")
    assert "Votes by weight: Yes 2" in desk.open("/meeting/minutes?name=hall")
    for page in ("projector?name=hall", "minutes?name=hall&document=for-auditors"):
        assert "By weight" in desk.open(f"/meeting/{page}")


def test_a_chair_who_withholds_rare_weights_is_warned_before_closing(chair, desk):
    chair.save("rare", f'{BY_WEIGHT}small = "withhold"\n{MOTION}secret = true\n')
    chair.begin("rare")
    ballots = {"Ada": NO, "Dan": YES, "Eve": YES, "Flo": YES}
    desk.open("/meeting/vote?name=rare&vote=rare-1")
    assert "Keep rare weights secret." in desk.press("Save and open")
    chair.cast("rare", **ballots)
    assert "would not be counted" in desk.press("Close the vote")
    assert chair.client.get_meeting("rare").current.state == VoteState.OPEN
    desk.press("Close the vote anyway")
    eventually(lambda: "No decision" in desk.open("/meeting?name=rare"), "the result", 90)

    chair("meeting add rare 'Lease?' --secret --keep-rare-weights-secret")
    chair("meeting open rare")
    chair.cast("rare", **ballots)
    assert "withheld" in chair("meeting close rare --yes").err
    chair("meeting add rare 'Let?' --secret --count-every-ballot")
    chair("meeting open rare")
    chair.cast("rare", Ada=NO, Dan=YES, Eve=YES)
    closed = chair("meeting close rare")
    assert "Rejected: 2 yes, 4 no" in closed.out
    assert closed.err == "warning: ballots that are still missing: 3 of 6\n"


def test_a_chair_counts_every_ballot_without_a_question_and_opens_no_two(chair, desk):
    chair.save("all", BY_WEIGHT)
    chair.begin("all")
    form = desk.open("/meeting/vote?name=all")
    assert "The totals can give your vote away" in form
    assert "What matters more?" not in form
    desk.press("Save and open", {"q0.text": "Sell?", "secret": "yes"})
    chair.cast("all", Ada=NO, Dan=YES, Eve=YES)
    desk.press("Close the vote")
    desk.press("Close the vote anyway")
    eventually(lambda: "2 yes, 4 no" in desk.open("/meeting?name=all"), "the result", 90)

    assert chair("meeting add all 'Lease?' --secret").err == ""
    chair("meeting open all")
    chair.cast("all", Ada=NO, Dan=YES)
    refused = chair("meeting close all --yes", status=6).err
    assert "cannot be counted" in refused
    assert "quorate election annul all-2" in refused
    eventually(lambda: "Nothing was opened" in desk.open("/meeting?name=all"), "the refusal", 90)
    desk.follow("Annul vote 2")
    desk.press("Annul election", {"reason": "Too few ballots", "sure": "yes"})
    assert chair.client.get_meeting("all").vote("all-2").state == VoteState.ANNULLED


def test_every_way_of_closing_a_vote_without_ballots_is_guarded(chair, desk):
    chair.save("empty", BY_HEADS + f"{MOTION}secret = true\n" * 2)
    chair.begin("empty")
    chair("meeting open empty")
    desk.open("/election?name=empty-1")
    assert "Nobody has voted yet. To stop" in desk.press("End voting now", {"sure": "yes"})
    assert "warning: nobody has voted" in chair("meeting close empty --yes").err
    chair("meeting open empty")
    chair.cast("empty", Ada=YES)
    assert "cannot be counted" in chair("election close empty-2 --yes").err
    assert "no result yet: empty-2" in chair("meeting end empty --yes").err


def test_a_refused_file_changes_nothing(chair):
    client = chair.client
    chair.save("taken-2", "")
    chair.save("kept-3", "")
    chair.save("kept", MOTION)
    before = client.list_meetings(), client.get_meeting("kept")
    assert "101 votes" in chair.save("long", MOTION * 101, status=3).err
    # Not the number of rows: the desk may still be counting another test's secret vote.
    named = {action.object.get("name") for action in client.read_audit_log().actions}
    assert "kept" in named
    assert "long" not in named
    assert "NAME_TAKEN" in chair.save("taken", MOTION * 2, status=3).err
    assert "NAME_TAKEN" in chair.save("kept", BY_WEIGHT + MOTION * 3, "--replace", 3).err
    assert (client.list_meetings(), client.get_meeting("kept")) == before


ITEM = '[[questions]]\ntext = "{}"\nvote = false\n'.format


def test_numbers_that_shift_before_the_meeting_get_a_warning(chair):
    chair.save("shift", ITEM("Welcom") + MOTION)
    agenda = ITEM("Welcome") + MOTION + ITEM("Close")
    assert "new numbers" not in chair.save("shift", agenda, "--replace").err
    assert "new numbers" not in chair("meeting add shift 'Adjourn?'").err
    assert "new numbers" not in chair("meeting remove shift 4").err
    assert "new numbers" in chair.save("shift", ITEM("Report") + agenda, "--replace").err
    for line in ("add shift 'Sell?' --position 1", "reword shift 2 --position 1", "remove shift 1"):
        assert "mail correction" in chair(f"meeting {line}").err


@pytest.mark.extended
def test_an_item_without_a_vote_can_be_added(chair):
    chair.save("report", MOTION)
    assert "no rules" in chair("meeting add report News --no-vote --secret", status=2).err
    assert "1000" in chair(f"meeting add report {'x' * 1001} --no-vote", status=2).err
    assert "added: item 1" in chair("meeting add report News --no-vote --position 1").out
    [(place, item)] = chair.client.get_meeting("report").without_vote
    assert (place, item.draft.title) == (1, "News")
