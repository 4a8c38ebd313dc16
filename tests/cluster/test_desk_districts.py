"""An election with a ballot for each district, at a real desk and on a real node."""

import re
from datetime import UTC, datetime
from itertools import count
from urllib.parse import urlencode

import pytest

from quorate_client import Client, NotDone, SealedStage
from quorate_office.elections import manage, set_announcing
from quorate_office.roll import members
from quorate_office.sealed import actions, key_holder
from quorate_office.sealed.election_files import file_for
from quorate_office.sealed.setup_folder import SetupFolder
from quorate_office.votes.lookup import list_votes, look_up
from support.clubs.districts import KINDS, MEMBERS, PASSPHRASE, Union, part_names
from support.clubs.electorates import HELD, PLAIN
from support.clubs.nominating import CHAIR, TREASURER, NominatingClub
from support.nodes.cluster import LocalCluster, eventually
from support.pages.scriptless_officer import officer_at_desk
from support.sealed.on_nodes import set_peers

pytestmark = [pytest.mark.cluster, pytest.mark.long]
extended = pytest.mark.extended
both_kinds = pytest.mark.parametrize("kind", KINDS.values(), ids=KINDS)
EVERYBODY = [*MEMBERS["North"], *MEMBERS["South"]]
SURE = {"sure": "yes"}
_serials = count()


@pytest.fixture(scope="module")
def union(tmp_path_factory):
    folder = tmp_path_factory.mktemp("office")
    with LocalCluster(folder / "cluster", nodes=1), Client(folder / "cluster") as client:
        union = Union(client, folder)
        union.enroll()
        yield union


@pytest.fixture(scope="module")
def officer(union):
    with officer_at_desk(union.folder) as officer:
        yield officer


@pytest.fixture
def name(union):
    """A new name. The election is annulled afterwards if it still runs."""
    yield f"Congress {next(_serials)}"
    for election in list_votes(union.client):
        if election.is_running:
            manage.annul(union.client, union.folder, election, "The test is over")


@pytest.fixture
def movable(union):
    """Lets a test change Ada's district, and moves her back."""
    yield
    members.edit_member(union.client, union.codes, "Ada", group="North")


def show(officer, name, path="/election", **query):
    return officer.open(f"{path}?{urlencode({'name': name, **query})}")


def actions_on(officer):
    return {form.action for form in officer.page.forms}


def save(officer, given):
    return officer.press("Save and check", {"groups": ["North", "South"], **given})


def write_ballots(officer, name, sealed, **fields):
    """Fill in the form with a common question and one for each district, and save it."""
    officer.open("/draft/new?template=person")
    officer.press("Add a question")
    officer.press("Add a question")
    given = {"title": name, "sealed": sealed}
    for index, choices in enumerate(("Ann\nBen", "Nia\nNed", "Sal\nSam")):
        given |= {f"q{index}.text": f"Who gets seat {index}?", f"q{index}.choices": choices}
    districts = {"q1.groups": ["North"], "q2.groups": ["South"]}
    return save(officer, given | districts | fields)


def ticked_districts(officer):
    [form] = [form for form in officer.page.forms if form.action == "/draft/write"]
    return [form.fields.get(f"q{index}.groups", []) for index in range(3)]


def interrupt_after_first_part(union, monkeypatch, name, kind):
    """Begin to announce a set, and stop before its second part."""
    calls = count()

    def stop_at_second(_client, _folder, _questions):
        if next(calls):
            raise NotDone("killed")

    with monkeypatch.context() as patch:
        patch.setattr(set_announcing, "_put_attachments", stop_at_second)
        with pytest.raises(NotDone):
            union.announce(name, kind)


def test_secret_ballots_go_from_the_form_to_their_deletion_with_one_step_each(union, officer, name):
    text = write_ballots(officer, name, "officer")
    assert "North (4) Ballot 1" in text
    assert f"{name} (South): Only 4 may vote" in text
    draft_url = officer.url
    words = re.search('id="suggested"[^>]*>([^<]+)', officer.browser.get(draft_url).text)[1]
    file = file_for(union.folder, name).name
    backup = officer.browser.post("/secret/backup", data={"file": file, "suggested": words})
    officer.open(draft_url)
    assert "not the passphrase" in officer.press("Open the election", {"passphrase": "wrong"})
    officer.press("Open the election", {"passphrase": words})
    eventually(lambda: "See the ballots" in show(officer, name), "all are announced")
    for part in part_names(name):
        set_peers(union.client, part, SealedStage.OPEN)

    union.vote_everywhere(name, EVERYBODY[:7])
    text = show(officer, name)
    assert "Common questions 7 / 8" in text
    assert "South 3 / 4" in text
    assert officer.open("/").count(name) == 2  # its title, and its button
    show(officer, name)
    officer.end_voting()
    eventually(lambda: "Count the votes" in show(officer, name), "the count is due")

    key_holder.find_key(union.client, union.folder, look_up(union.client, name)).delete()
    assert "Restore the key" in show(officer, name)
    upload = {"backup": ("key.secret", backup.content)}
    officer.browser.post("/secret/restore", data={"name": name, "passphrase": words}, files=upload)
    show(officer, name)
    officer.press("Count the votes", {"passphrase": words, **SURE})
    eventually(lambda: "Certificate to print" in show(officer, name), "all are counted")
    assert re.search("Common questions.*Ann.*North.*Nia.*South.*Sal", officer.text)
    assert "Download the list of fingerprints" in officer.text
    part_list = officer.browser.get("/record/parts", params={"name": name})
    assert part_list.content == union.client.find_set(name).terms.part_list.written
    in_full = show(officer, name, "/result")
    assert re.search(r"Ann.*North.*Nia.*South.*Sal.*The figures.*Table \(CSV\)", in_full)
    assert "Sal" not in show(officer, part_names(name)[1], "/result")
    show(officer, name)

    officer.press("Confirm the result", SURE)
    assert not key_holder.find_key(union.client, union.folder, look_up(union.client, name)).exists
    assert "were deleted" in officer.press("Delete the ballots", SURE)
    officer.follow("Make a copy")
    assert ticked_districts(officer) == [[], ["North"], ["South"]]


@extended
def test_plain_draft_moves_to_a_file_and_back_without_a_double(union, officer, name):
    file = file_for(union.folder, name.lower())
    write_ballots(officer, name, "no", **{"q1.groups": [], "q2.groups": []})
    assert (len(union.client.list_drafts()), file.exists()) == (1, False)

    officer.follow("Edit the draft")
    assert "Who gets which questions" in save(officer, {"q1.groups": ["North"]})
    assert (len(union.client.list_drafts()), file.exists()) == (0, True)

    officer.follow("Edit the draft")
    assert ticked_districts(officer) == [[], ["North"], []]
    text = save(officer, {"q1.groups": []})
    assert "Who gets which questions" not in text
    assert "Nia · Ned" in text
    assert (len(union.client.list_drafts()), file.exists()) == (1, False)
    officer.press("Discard the draft", SURE)


@extended
def test_set_replaces_an_unseen_draft_of_its_name_only_when_saved_again(union, officer, name):
    write_ballots(officer, name, "no", **{"q1.groups": [], "q2.groups": []})
    assert "There is a draft of that name already" in write_ballots(officer, name, "no")
    assert len(union.client.list_drafts()) == 1
    save(officer, {})
    assert not union.client.list_drafts()
    assert name not in officer.press("Discard the draft", SURE)


@extended
def test_trustees_are_refused_with_the_alternative(officer, name):
    text = write_ballots(officer, name, "yes", trustees="Tia\nTom")
    assert "Hold the key yourself, or make one election for each group" in text
    assert ticked_districts(officer) == [[], ["North"], ["South"]]
    assert "Who gets which" in save(officer, {"sealed": "officer", "trustees": ""})


@extended
def test_each_groups_ballot_can_be_previewed_before_and_after_opening(officer, name):
    write_ballots(officer, name, "no")
    draft_url = officer.url
    preview = officer.follow("Ballot 2: South")
    assert ("Sal" in preview, "Nia" in preview, "Ann" in preview) == (True, False, False)
    assert "Not secret" in preview

    officer.open(draft_url)
    officer.press("Open the election", SURE)
    short_name = name.lower().replace(" ", "-")
    eventually(lambda: "See the ballots" in show(officer, short_name), "it is open")
    officer.follow("See the ballots")
    assert "Nia" in officer.follow("Ballot 2: North")


@extended
def test_preview_of_a_secret_ballot_does_not_deny_its_secrecy(officer, name):
    write_ballots(officer, name, "officer")
    preview = officer.follow("Ballot 2: South")
    assert "Sal" in preview
    assert "Not secret" not in preview


@extended
def test_district_without_members_blocks_the_opening(union, officer, name):
    setup = union.draft(name)
    setup.file.write_text(setup.file.read_text().replace("South", "West"))
    text = officer.open(f"/sealed?{urlencode({'file': setup.file.name})}")
    assert "cannot be opened yet" in text
    assert "/districts/announce" not in actions_on(officer)
    officer.press("Discard the draft", SURE)
    assert not setup.file.exists()


@extended
@both_kinds
def test_interrupted_opening_is_shown_and_finished(union, officer, name, kind, monkeypatch):
    interrupt_after_first_part(union, monkeypatch, name, kind)
    assert f"{name}Opening was interrupted" in officer.open("/")
    draft_page = officer.open(f"/sealed?{urlencode({'file': f'{name}.toml'})}")
    assert draft_page == show(officer, part_names(name)[0]) == show(officer, name)
    assert "missing: 2 of 3" in officer.text

    if kind == HELD:
        assert "not the passphrase" in officer.press("Finish opening", {"passphrase": "wrong"})
    officer.press("Finish opening", {"passphrase": PASSPHRASE} if kind == HELD else {})
    assert not union.client.find_set(name).unannounced
    assert f"{name}Opening was interrupted" not in officer.open("/")


@extended
def test_opening_that_stopped_before_any_ballot_is_shown_and_repeated(union, officer, name):
    def stop(_done, _total):
        raise NotDone("killed")

    setup = union.draft(name)
    with pytest.raises(NotDone):
        set_announcing.announce(union.client, setup, progress=stop)
    assert f"{name}Opening was interrupted" in officer.open("/")
    assert "Open the election again" in officer.follow(f"Finish opening: {name}")
    officer.press("Open the election", SURE)
    eventually(lambda: "See the ballots" in show(officer, name), "it is open")


@extended
def test_interrupted_opening_can_be_annulled(union, officer, name, monkeypatch):
    interrupt_after_first_part(union, monkeypatch, name, HELD)
    show(officer, name)
    assert "The election is annulled" in officer.press("Annul", {"reason": "Typo", **SURE})
    assert f"{name}Annulled" in officer.open("/")


@extended
def test_half_done_steps_are_shown_and_finished(union, officer, name):
    client = union.client
    common, _, _ = union.announce(name, HELD)
    union.vote_everywhere(name, EVERYBODY)
    later = datetime(2040, 3, 20, 12, 0, 30, tzinfo=UTC)
    client.submit_action_once(*actions.extension(client.get_election(common).sealed, later))
    assert "A step is only half done" in officer.open("/")
    assert "The end has moved for only 1 of 3 ballots" in show(officer, name)
    officer.press("Move the end for all ballots")
    assert {part.end_time.ToDatetime(UTC) for part in client.find_set(name).parts} == {later}

    client.close_election(common)
    assert "Voting has ended for only 1 of 3 ballots" in show(officer, name)
    officer.press("End voting for all ballots", SURE)
    key_holder.open_and_publish(
        client, union.folder, look_up(client, common), PASSPHRASE, never_opened=False
    )
    eventually(lambda: "Only 1 of 3 ballots have their result" in show(officer, name), "it waits")
    officer.press("Count the votes", {"passphrase": PASSPHRASE})
    eventually(lambda: "Certificate to print" in show(officer, name), "all are counted")

    manage.confirm(client, union.folder, look_up(client, common))
    assert "Only 1 of 3 results are confirmed" in show(officer, name)
    assert "Only 1 of 3" not in officer.press("Confirm the result", SURE)


@extended
@both_kinds
def test_one_district_is_annulled_and_another_has_its_runoff(union, officer, name, kind):
    setup = union.draft(name, kind)
    setup.file.write_text(setup.file.read_text().replace('"Ned"]', '"Ned"]\nties = "none"'))
    set_announcing.announce(union.client, setup, PASSPHRASE, makes_key=True)
    _, north, south = part_names(name)
    eventually(lambda: "Voting is open" in show(officer, south), "it is open")
    assert f"This is one ballot of {name}" in officer.text
    assert {action for action in actions_on(officer) if action.startswith("/election")} == {
        "/election/notice",
        "/election/withdraw",
        "/election/annul",
    }
    union.vote_everywhere(name, ["Ada", "Bo", "Eli"], choice=0)
    union.vote_everywhere(name, ["Cal", "Di"], choice=1)
    assert "This ballot is annulled" in officer.press("Annul this", {"reason": "Typo", **SURE})

    assert "South Annulled" in show(officer, name)
    officer.end_voting()
    if kind == HELD:
        key_holder.open_and_publish(
            union.client, union.folder, look_up(union.client, name), PASSPHRASE, never_opened=False
        )
    eventually(lambda: "Hold the run-off: North" in show(officer, name), "it is counted")
    assert re.search("North.*Nia.*South.*Typo", show(officer, name, "/result"))
    show(officer, name)
    officer.follow("Hold the run-off: North")
    if kind == HELD:
        assert "Write this passphrase on paper" in officer.press("Prepare the run-off")
    else:
        officer.press("Open the run-off", SURE)
        assert union.client.get_election(f"{north} run-off").groups == ["North"]
        assert "Hold the run-off" not in show(officer, name)


@extended
def test_copy_has_a_district_that_was_annulled_before_its_first_ballot(union, officer, name):
    _, north, _ = union.announce(name, PLAIN)
    show(officer, north)
    assert f"{north} Annulled" in officer.press("Annul this", {"reason": "Typo", **SURE})
    officer.follow("Make a copy")
    assert ticked_districts(officer) == [[], ["North"], ["South"]]


@extended
def test_new_code_names_the_ballot_that_keeps_the_old_one(union, officer, name):
    common, north, _ = union.announce(name)
    union.vote(common, "Ada")
    assert "Has ballots left" in show(officer, name, "/election/voters")
    show(officer, name, "/election/member", member="Ada")
    text = officer.press("Replace the code")
    assert f"The code for {common} was already used" in text
    assert "Common questions Has voted North Has not voted" in text
    union.vote(north, "Ada")


@extended
@pytest.mark.parametrize(
    ("has_voted", "fate"), [(False, "no code opens it"), (True, "they keep it and it counts")]
)
@pytest.mark.usefixtures("movable")
def test_member_in_the_wrong_district_is_admitted_to_the_right_one(
    union, officer, name, has_voted, fate
):
    _, north, south = union.announce(name)
    if has_voted:
        union.vote(north, "Ada")
    show(officer, "Ada", "/voter")
    text = officer.press("Save changes", {"group": "South"})
    assert f"1 member lacks a ballot in {name}" in text
    assert "You can block it, unless it is already cast" in text
    assert fate in officer.press("Add and invite")
    union.vote(south, "Ada")


@extended
def test_latecomer_gets_all_ballots_of_their_district(union, officer, name):
    union.announce(name)
    show(officer, name)
    refusal = officer.press("Add and invite", {"display_name": "Ivy"})
    assert "Choose their group: North, South" in refusal
    text = officer.press("Add and invite", {"display_name": "Ivy", "group": "South"})
    assert "Common questions Has not voted South Has not voted" in text
    members.remove_member(union.client, "Ivy")


@extended
def test_notice_for_all_ballots_is_mailed_from_the_whole_elections_page(union, officer, name):
    _, north, south = union.announce(name)
    show(officer, name)
    assert "The ballot has changed" in officer.press("Show the notice", {"notice": "Ann is Anne"})
    assert "The ballot has changed" not in show(officer, north)
    assert "The ballot has changed" in officer.press("Show the notice", {"notice": "Ned is Ted"})
    assert "Ted" not in show(officer, south)


@extended
def test_nominations_follow_a_draft_that_gains_and_loses_its_districts(tmp_path):
    cluster = tmp_path / "cluster"
    with LocalCluster(cluster, nodes=1), NominatingClub(cluster, tmp_path) as club:
        officer = club.officer
        both_groups = {"groups": ["members", "guests"]}
        club.import_members()
        club.save_draft("board", both_groups)
        club.call()
        club.phone("Ann Archer").stand(0)
        club.phone("Ben Bold").stand(1)

        text = club.edit_draft("board", both_groups | {"q1.groups": ["members"]})
        assert "has no candidates yet" in text
        assert "nominations are still open" in text.lower()
        assert CHAIR in club.phone("Gus Guest").text
        assert TREASURER not in club.phone("Gus Guest").text
        officer.follow("Nominations")
        officer.press("Put on the ballot")
        written = SetupFolder(tmp_path / "board.toml").written()
        assert written.question_groups == {"q2": ("members",)}
        choices = [question.choices for question in written.definition.questions]
        assert choices == [("Ann Archer",), ("Ben Bold",)]

        officer.open("/sealed/edit?file=board.toml")
        officer.press("Save and check", both_groups | {"q1.groups": []})
        assert "Ben Bold" in officer.follow("Nominations")
