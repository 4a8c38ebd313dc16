"""A set of elections on a real node: announcing it, its codes, its steps and its mishaps."""

from datetime import UTC, datetime
from itertools import count

import pytest

from quorate_client import (
    ActionOutcome,
    Client,
    ElectionState,
    LocalError,
    NotDone,
    SealedStage,
    Unauthenticated,
    reading_with,
)
from quorate_common.messages import message_of
from quorate_office.elections import corrections, deleting, manage, set_announcing, set_drafts
from quorate_office.elections.voters import missing_members
from quorate_office.jobs.keys import KeySweeper
from quorate_office.roll import members
from quorate_office.roll.electorates.announced import Replaced
from quorate_office.roll.electorates.secret import stored_ids
from quorate_office.roll.latecomers import kept_ballots
from quorate_office.roll.renewal import replace_unused_codes
from quorate_office.sealed import key_holder
from quorate_office.sealed.election_key import parse_backup
from quorate_office.sealed.opening import agreed_record
from quorate_office.votes.lookup import list_votes, look_up
from quorate_record.audit.audit import audit
from quorate_record.formats import archive
from support.clubs.districts import KINDS, MEMBERS, PASSPHRASE, USUAL, Union, part_names
from support.clubs.electorates import HELD, PLAIN
from support.nodes.cluster import LocalCluster, eventually

pytestmark = [pytest.mark.cluster, pytest.mark.long]
extended = pytest.mark.extended
both_kinds = pytest.mark.parametrize("kind", KINDS.values(), ids=KINDS)
EVERYBODY = [*MEMBERS["North"], *MEMBERS["South"]]
LATER = datetime(2040, 3, 20, tzinfo=UTC)
_serials = count()


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with LocalCluster(tmp_path_factory.mktemp("sets") / "cluster", nodes=1) as running:
        yield running


@pytest.fixture(scope="module")
def union(cluster, tmp_path_factory):
    with Client(cluster.folder) as client:
        union = Union(client, tmp_path_factory.mktemp("office"))
        union.enroll()
        yield union


@pytest.fixture
def name():
    return f"Congress {next(_serials)}"


@pytest.fixture
def movable(union):
    """Lets a test change Ada's district, and moves her back."""
    yield lambda group: members.edit_member(union.client, union.codes, "Ada", group=group)
    members.edit_member(union.client, union.codes, "Ada", group="North")


def refusal_code(action, *arguments, **options):
    with pytest.raises(LocalError) as raised:
        action(*arguments, **options)
    return message_of(raised.value).code


def key_files(union, name):
    set_id = union.client.find_set(name).terms.set_id
    return sorted(file.suffix for file in (union.folder / "keys").glob(f"{set_id.hex()}.*"))


def states(union, name):
    return [ElectionState(part.state) for part in union.client.find_set(name).parts]


def count_all(union, name):
    result = key_holder.open_and_publish(
        union.client, union.folder, look_up(union.client, name), PASSPHRASE, never_opened=False
    )
    assert result.outcome == ActionOutcome.DONE


def failing_at(monkeypatch, client, method, call_number):
    """Let one call of a client's method fail, as if the program were killed just before it."""
    calls = count(1)
    real = getattr(Client, method)

    def fail_once(*arguments, **options):
        if next(calls) == call_number:
            raise NotDone("killed")
        return real(*arguments, **options)

    monkeypatch.setattr(type(client), method, fail_once)


def test_secret_set_is_counted_with_one_key_and_each_record_is_audited_alone(union, name):
    client = union.client
    common, north, south = union.announce(name, HELD)
    union.vote_everywhere(name, MEMBERS["North"][:3], choice=0)
    union.vote_everywhere(name, MEMBERS["South"], choice=1)
    assert manage.close(client, look_up(client, name)).outcome == ActionOutcome.DONE
    count_all(union, name)

    counts = {
        part: [row.count for row in client.get_results(part).counts]
        for part in (common, north, south)
    }
    assert counts == {common: [3, 4], north: [3, 0], south: [0, 4]}
    assert not manage.confirm(client, union.folder, look_up(client, north)).is_key_spent
    assert key_files(union, name) == [".secret", ".signed"]
    assert manage.confirm(client, union.folder, look_up(client, name)).deleted_key is not None
    assert key_files(union, name) == []

    keys = []
    for part in (common, north, south):
        definition = client.get_sealed_election(part).definition
        record = eventually(lambda: agreed_record(client, definition, full=True), "record")  # noqa: B023
        report, _ = audit(archive.read(record), e=definition.e)
        assert report.findings == []
        [officer] = definition.trustees
        keys.append(officer.signing_key)
        for entry in client.list_entries(definition.election_id):
            keys += [entry.public_key, entry.ballot_key, entry.number]
    assert len(keys) == len(set(keys)) == 3 + 3 * 16


@extended
@both_kinds
@pytest.mark.parametrize("step", ["change_electorate", "put_set", "announce"])
def test_interrupted_announcement_is_finished_by_repeating_it(union, name, kind, step, monkeypatch):
    client = union.client
    setup = union.draft(name, kind)
    announcing_part = "announce_election" if kind == PLAIN else "announce_sealed"
    method = announcing_part if step == "announce" else step
    failing_at(monkeypatch, client, method, 1 if step == "put_set" else 2)
    with pytest.raises(NotDone):
        set_announcing.announce(client, setup, PASSPHRASE, makes_key=True)

    if step == "announce":
        assert list(set_drafts.review(client, setup).begun.unannounced) == part_names(name)[1:]
        assert refusal_code(union.electorate, name) == "set-interrupted"
        assert refusal_code(manage.close, client, look_up(client, name)) == "set-interrupted"
    assert set_announcing.announce(client, setup, PASSPHRASE).outcome == ActionOutcome.DONE
    assert set_drafts.review(client, setup).is_done
    assert [listed for listed in client.list_electorates() if not listed.name] == []
    assert list(client.list_drafts()) == []
    union.vote_everywhere(name, ["Ada", "Eli"])


@extended
def test_member_who_moves_during_an_interruption_gets_one_district(
    union, name, movable, monkeypatch
):
    setup = union.draft(name)
    failing_at(monkeypatch, union.client, "announce_election", 3)
    with pytest.raises(NotDone):
        set_announcing.announce(union.client, setup)
    movable("South")
    set_announcing.announce(union.client, setup)
    ballots = union.electorate(name).ballots(["Ada"])["Ada"]
    assert [ballot.part.name for ballot in ballots] == part_names(name)[:2]


@extended
def test_file_that_changed_after_the_first_part_is_not_announced(union, name, monkeypatch):
    client = union.client
    setup = union.draft(name)
    failing_at(monkeypatch, client, "announce_election", 2)
    with pytest.raises(NotDone):
        set_announcing.announce(client, setup)
    setup.file.write_text(setup.file.read_text().replace("Sam", "Sue"))
    assert refusal_code(set_announcing.announce, client, setup) == "set-changed-after-start"
    assert refusal_code(set_announcing.discard, client, setup) == "set-changed-after-start"

    secrets_before = len(stored_ids(union.codes))
    assert (
        manage.annul(client, union.folder, look_up(client, name), "Sue stands.").act.outcome
        == ActionOutcome.DONE
    )
    assert client.get_removal(name).annulled_because == "Sue stands."
    assert len(stored_ids(union.codes)) == secrets_before - 3
    assert set_announcing.announce(client, setup).outcome == ActionOutcome.DONE
    assert client.get_election(f"{name} (South)").choices == ["Sal", "Sue"]


@extended
@both_kinds
def test_interrupted_extension_and_close_are_finished_by_repeating_them(
    union, name, kind, monkeypatch
):
    client = union.client
    parts = union.announce(name, kind)
    assert refusal_code(manage.extend, client, look_up(client, parts[1]), LATER) == "part-of-set"
    failing_at(
        monkeypatch, client, "extend_as_officer" if kind == PLAIN else "submit_action_once", 2
    )
    with pytest.raises(NotDone):
        manage.extend(client, look_up(client, name), LATER)
    assert manage.extend(client, look_up(client, name), LATER).outcome == ActionOutcome.DONE
    assert {client.get_election(part).end_time.ToDatetime(UTC) for part in parts} == {LATER}
    assert (
        manage.extend(client, look_up(client, name), LATER).outcome
        == ActionOutcome.END_TIME_NOT_LATER
    )

    failing_at(monkeypatch, client, "close_election", 2)
    with pytest.raises(NotDone):
        manage.close(client, look_up(client, name))
    assert states(union, name)[1:] == [ElectionState.OPEN] * 2
    assert manage.close(client, look_up(client, name)).outcome == ActionOutcome.DONE
    assert ElectionState.OPEN not in states(union, name)


@extended
@both_kinds
def test_new_code_works_in_the_parts_without_a_ballot(union, name, kind):
    common, north, _ = union.announce(name, kind)
    old_code = union.code_of(name, "Ada")
    union.vote(common, "Ada")
    new = corrections.replace_code(union.client, union.codes, look_up(union.client, name), "Ada")
    assert new.here.outcome == Replaced.REPLACED
    assert new.others.names(Replaced.HAS_VOTED) == [common]
    with pytest.raises(Unauthenticated):
        union.vote(north, "Ada", code=old_code)
    union.vote(north, "Ada")

    spent = corrections.replace_code(union.client, union.codes, look_up(union.client, north), "Ada")
    assert (spent.here.outcome, list(spent.others)) == (Replaced.HAS_VOTED, [])


@extended
def test_latecomer_gets_all_ballots_of_their_district(union, name):
    common, _, south = union.announce(name)
    new = corrections.NewMember(group="South")
    admitted = corrections.admit(
        union.client, union.codes, look_up(union.client, common), "Ivy", new=new
    )
    ballots = union.electorate(name).ballots([admitted.member.login_id])["Ivy"]
    assert [ballot.part.name for ballot in ballots] == [common, south]
    union.vote_everywhere(name, ["Ivy"])
    members.remove_member(union.client, "Ivy")


@extended
@both_kinds
def test_member_in_the_wrong_district_keeps_their_code_and_loses_the_unused_ballot(
    union, name, kind, movable
):
    client = union.client
    _, north, south = union.announce(name, kind)
    corrections.replace_code(client, union.codes, look_up(client, name), "Ada")
    code = union.code_of(name, "Ada")
    movable("South")
    assert [
        member.login_id for member in missing_members(client, union.codes, look_up(client, name))
    ] == ["Ada"]
    assert corrections.admit(client, union.codes, look_up(client, name), "Ada").is_new

    assert union.code_of(name, "Ada") == code
    assert union.electorate(name).other_ballots("Ada") == ([north], [])
    assert north not in [election.name for election in kept_ballots(client, "Ada")]
    corrections.replace_code(client, union.codes, look_up(client, name), "Ada")
    for old_or_new in (code, ""):
        with pytest.raises(Unauthenticated):
            union.vote(north, "Ada", code=old_or_new)
    union.vote_everywhere(name, ["Ada"])
    assert client.get_election(south, as_officer=True).turnout.voted == 1
    assert "Ada" in union.electorate(name).voted()


@extended
def test_member_who_voted_in_the_wrong_district_keeps_that_ballot(union, name, movable):
    _, north, south = union.announce(name)
    union.vote(north, "Ada")
    movable("South")
    corrections.admit(union.client, union.codes, look_up(union.client, name), "Ada")
    assert union.electorate(name).other_ballots("Ada") == ([], [north])
    union.vote(south, "Ada")


@extended
def test_member_who_was_moved_by_mistake_gets_their_ballot_back(union, name, movable):
    _, north, south = union.announce(name)
    for district in ("South", "North"):
        movable(district)
        assert [member.login_id for member in union.electorate(name).missing()] == ["Ada"]
        assert corrections.admit(
            union.client, union.codes, look_up(union.client, name), "Ada"
        ).is_new
    assert union.electorate(name).other_ballots("Ada") == ([south], [])
    union.vote_everywhere(name, ["Ada"])
    assert union.client.get_election(north, as_officer=True).turnout.voted == 1


@extended
def test_shutting_out_an_officer_leaves_each_member_one_code(tmp_path):
    with LocalCluster(tmp_path / "cluster", nodes=1), Client(tmp_path / "cluster") as client:
        union = Union(client, tmp_path)
        union.enroll()
        common, north, _ = union.announce("Congress")
        old_code = union.code_of("Congress", "Bo")
        union.vote(common, "Ada")
        replace_unused_codes(client, union.codes)
        assert union.code_of("Congress", "Bo") != old_code
        union.vote(north, "Ada")
        union.vote_everywhere("Congress", ["Bo", "Eli"])


@extended
def test_one_part_is_annulled_alone_and_the_key_goes_with_the_last(cluster, union, name):
    client = union.client
    common, north, south = union.announce(name, HELD)
    union.vote_everywhere(name, EVERYBODY)
    assert not manage.annul(
        client, union.folder, look_up(client, south), "A name was missing."
    ).is_key_spent
    assert [ballot.part.name for ballot in union.electorate(name).ballots(["Eli"])["Eli"]] == [
        common
    ]
    manage.close(client, look_up(client, name))
    count_all(union, name)
    for part in (common, north):
        KeySweeper(union.folder, lambda: Client(cluster.folder)).sweep()
        assert key_files(union, name) == [".secret", ".signed"]
        manage.confirm(client, union.folder / "another desk", look_up(client, part))
    KeySweeper(union.folder, lambda: Client(cluster.folder)).sweep()
    assert key_files(union, name) == []


@extended
def test_backup_of_the_key_counts_all_parts(union, name):
    client = union.client
    parts = union.announce(name, HELD)
    _, key = key_holder.find_held(client, union.folder, look_up(client, name))
    backup = parse_backup(key.path.read_bytes())
    key.delete()
    union.vote_everywhere(name, EVERYBODY)
    manage.close(client, look_up(client, name))
    key.restore(backup, key_holder.wanted_key(client, look_up(client, name)), PASSPHRASE)
    assert refusal_code(count_all, union, name) == "key-is-copy"
    key_holder.open_and_publish(
        client, union.folder, look_up(client, name), PASSPHRASE, never_opened=True
    )
    assert {client.get_sealed_election(part).stage for part in parts} == {SealedStage.PROVISIONAL}


@extended
def test_deleting_takes_the_whole_set(union, name):
    client = union.client
    parts = union.announce(name)
    union.vote_everywhere(name, ["Ada", "Eli"])
    assert (
        refusal_code(deleting.delete, client, union.folder, look_up(client, name)) == "not-finished"
    )
    manage.close(client, look_up(client, name))
    for part in parts:
        client.wait_results(part)
    assert (
        refusal_code(deleting.delete, client, union.folder, look_up(client, parts[1]))
        == "part-of-set"
    )
    assert not look_up(client, name).is_deleted
    result = deleting.delete(client, union.folder, look_up(client, name))
    assert result.outcome == ActionOutcome.DONE
    electorates = {part.electorate for part in client.find_set(name).parts}
    assert electorates.isdisjoint(stored_ids(union.codes))
    [listed] = [vote for vote in list_votes(client) if vote.whole == name]
    assert (listed.name, listed.is_deleted) == (name, True)


@extended
def test_set_for_members_only_is_read_with_any_parts_token(union, name):
    client = union.client
    parts = union.announce(name)
    token = client.get_read_token(parts[1])
    with reading_with(b""):
        assert client.find_set(name) is None
    with reading_with(token):
        assert client.find_set(name).read_tokens.keys() & parts
        assert client.find_set(parts[2])
    corrections.disclose(client, look_up(client, name))
    with reading_with(b""):
        assert [part.name for part in client.find_set(name).parts] == parts


@extended
def test_review_counts_each_part_and_names_one_that_is_too_small(union, name):
    setup = union.draft(name, HELD, f"{USUAL}\nmin_class = 5")
    reviewed = set_drafts.review(union.client, setup)
    assert (reviewed.voters, [part.voters for part in reviewed.parts]) == (8, [8, 4, 4])
    assert [getattr(part.problem, "code", "") for part in reviewed.parts] == [
        "",
        *["too-few-voters"] * 2,
    ]
    assert "set-part-small-sealed" in [warning.code for warning in reviewed.parts[1].warnings]
    with pytest.raises(LocalError, match=r"\(North\): only 4 may vote"):
        set_announcing.announce(union.client, setup, PASSPHRASE, makes_key=True)
    assert set_announcing.discard(union.client, setup).outcome == ActionOutcome.DONE
    assert not setup.file.exists()


@pytest.mark.extended
def test_set_is_held_in_lab_mode(tmp_path):
    folder = tmp_path / "cluster"
    with LocalCluster(folder, nodes=1, lab=True), Client(folder) as client:
        union = Union(client, tmp_path)
        union.enroll()
        union.announce("Congress")
        union.vote_everywhere("Congress", ["Ada"])
        parts = client.find_set("Congress", as_officer=True).parts
        assert [part.turnout.voted for part in parts] == [1, 1, 0]
