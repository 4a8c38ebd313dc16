"""A sealed election's setup is killed after each call and write, and run by several at once."""

from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta
from itertools import count
from threading import Barrier

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_client import ActionOutcome, Client, LocalError, VoterKey
from quorate_office.relay.officer import TrusteeRelay
from quorate_office.roll.credentials import CODES_FILE, open_codes
from quorate_office.roll.members import add_member
from quorate_office.sealed import actions, announcing, setup_folder, setups
from quorate_office.sealed.freezes import abandon_freeze
from quorate_office.sealed.setup_folder import SetupFolder
from quorate_record.crypto.trustee_keys import derive_keys
from quorate_record.trustees.files import PublicKeys
from support.nodes.cluster import LocalCluster
from support.processes.cli_user import Desk
from support.processes.killing import is_killed
from support.sealed.frozen_roll import freeze_roll
from support.sealed.on_nodes import enroll

pytestmark = [pytest.mark.cluster, pytest.mark.extended]

HELD, TRUSTEES = 'key_holder = "officer"', 'trustees = ["Ada"]\nmin_class = 3'
FILE = """\
name = "{name}"
groups = ["staff"]
{who}
ends = {ends}

[[questions]]
text = "Who shall chair the club?"
choices = ["Ann", "Ben"]
"""
WORDS = "acid acorn acre acts afar affix"
NUMBERS = count()


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    names = [f"member {number}" for number in range(12)]
    voters = {
        name: VoterKey(name, Ed25519PrivateKey.generate(), Ed25519PrivateKey.generate())
        for name in names
    }
    with LocalCluster(tmp_path_factory.mktemp("setups") / "cluster", nodes=1) as cluster:
        with Client(cluster.folder) as client:
            enroll(client, voters, {name: number for number, name in enumerate(names, 1)})
        yield cluster


@pytest.fixture
def client(cluster, monkeypatch):
    monkeypatch.setattr(actions, "SIGNATURE_TIMEOUT_S", 0)
    with Client(cluster.folder) as client:
        yield client


def write(parent, who=HELD):
    name = f"election {next(NUMBERS)}"
    ends = datetime.now(UTC).replace(microsecond=0) + timedelta(days=1)
    (parent / name).mkdir()
    (file := parent / name / "e.toml").write_text(
        FILE.format(name=name, who=who, ends=ends.isoformat())
    )
    return SetupFolder(file)


def keys(setup):
    return [file.stem for file in setup.file.parent.glob("keys/*.secret")]


def announce(client, setup):
    return announcing.announce(client, setup, WORDS, makes_key=True)


def electorates(client):
    return [electorate.id for electorate in client.list_electorates()]


def finish(client, setup):
    """Announce, expect one key, one electorate and no freeze, and annul the election again."""
    act, definition, _ = announce(client, setup)
    assert act.outcome == ActionOutcome.DONE
    assert keys(setup) == [definition.election_id.hex()]
    assert (electorates(client), client.list_freezes()) == ([definition.election_id], [])
    client.submit_action_once(*actions.annulment(definition.e, "a test"))


def freeze_held(client, setup):
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Client, "announce_sealed", lambda *_, **__: setups.DONE)
        patch.setattr(announcing, "await_signatures", lambda *_: None)
        announce(client, setup)


def freeze_as_older_release(client, setup):
    freeze_roll(client, setup, WORDS)


def invite(client, setup):
    relay = TrusteeRelay(setup.file)
    relay.invite(client, "https://vote.example", {})
    election_id = setup.election_id()
    public = derive_keys(b"a" * 32, election_id).public("Ada")
    setup.file.with_name("ada.keys.json").write_bytes(PublicKeys(election_id, public).written)
    return relay


def test_a_killed_announcement_is_finished_by_the_next(client, tmp_path):
    for after in count(1):
        setup = write(tmp_path)
        was_killed = is_killed(after, announce, client, setup)
        finish(client, setup)
        if not was_killed:
            break
    assert after > 20


def test_a_killed_thaw_does_not_block_the_next_announcement(client, tmp_path):
    for after in count(1):
        freeze_held(client, setup := write(tmp_path))
        was_killed = is_killed(after, setups.thaw, client, setup)
        finish(client, setup)
        if not was_killed:
            break
    assert after > 8


def test_a_killed_thaw_of_a_frozen_roll_is_finished_by_the_next(client, tmp_path):
    for after in count(1):
        freeze_as_older_release(client, setup := write(tmp_path))
        was_killed = is_killed(after, setups.thaw, client, setup)
        assert setups.thaw(client, setup).outcome == ActionOutcome.DONE
        finish(client, setup)
        if not was_killed:
            break
    assert after > 8


def test_a_killed_freeze_and_a_killed_discard_are_finished_by_the_next(client, tmp_path):
    for after in count(1):
        relay = invite(client, setup := write(tmp_path, TRUSTEES))
        was_killed = is_killed(after, announcing.freeze, client, setup)
        assert announcing.freeze(client, setup).outcome == ActionOutcome.DONE
        assert electorates(client) == [setup.election_id()]
        was_killed |= is_killed(after, setups.thaw, client, setup, discard=True)
        assert setups.thaw(client, setup, discard=True).outcome == ActionOutcome.DONE
        assert (electorates(client), relay.is_used) == ([], False)
        assert not list(setup.file.parent.glob("e.*"))
        if not was_killed:
            break
    assert after > 15


def test_officers_who_announce_at_once_make_one_key_and_one_electorate(cluster, client, tmp_path):
    setup, start = write(tmp_path), Barrier(4)

    def officer(_):
        with Client(cluster.folder) as own:
            start.wait()
            act, definition, _ = announce(own, setup)
            return act.outcome, definition.e

    with ThreadPoolExecutor(4) as pool:
        assert set(pool.map(officer, range(4))) == {(ActionOutcome.DONE, setup.definition().e)}
    finish(client, setup)


def test_every_step_waits_for_the_setups_lock(client, tmp_path, monkeypatch):
    monkeypatch.setattr(setup_folder, "LOCK_TIMEOUT_S", 0)
    relay = invite(client, setup := write(tmp_path, TRUSTEES))
    with setup.locked():
        for step in (setups.draft, setups.thaw, announcing.freeze, announcing.announce):
            with pytest.raises(LocalError, match="is working on this draft"):
                step(client, setup)
        with pytest.raises(LocalError, match="is working on this draft"):
            relay.advance(client)


@pytest.mark.parametrize("freeze", [freeze_held, freeze_as_older_release])
def test_a_setup_that_was_thawed_by_its_id_starts_again(client, tmp_path, freeze):
    freeze(client, setup := write(tmp_path))
    abandon_freeze(client, setup.election_id())
    finish(client, setup)


def test_a_roll_that_is_frozen_for_a_setup_refuses_a_removal(cluster, client, tmp_path, capsys):
    freeze_as_older_release(client, setup := write(tmp_path))
    removal = ("--cluster", str(cluster.folder), "roll", "remove", "member 0")
    refusal = Desk(capsys).type(*removal, exit_code=3)
    assert "until the end of an election that is not announced yet" in refusal
    assert setups.thaw(client, setup).outcome == ActionOutcome.DONE


def test_the_key_of_an_announced_election_survives_a_thaw(client, tmp_path):
    announce(client, setup := write(tmp_path))
    written, before = setup.definition_file.read_bytes(), keys(setup)
    setup.definition_file.unlink()
    assert setups.thaw(client, setup, discard=True).outcome == ActionOutcome.ACT_REFUSED
    assert keys(setup) == before
    setup.definition_file.write_bytes(written)
    finish(client, setup)


def test_a_thaw_before_the_freeze_is_refused_and_keeps_the_trustees_links(client, tmp_path):
    links = (relay := invite(client, setup := write(tmp_path, TRUSTEES))).links()
    assert setups.thaw(client, setup).outcome == ActionOutcome.ACT_REFUSED
    assert relay.links() == links
    assert setup.draft() is not None


def test_only_the_reviewed_file_is_announced_and_only_with_a_saved_key(client, tmp_path):
    seen = announcing.review(client, setup := write(tmp_path)).seen
    with pytest.raises(LocalError, match="save the backup first"):
        announcing.announce(client, setup, WORDS, seen=seen)
    setup.file.write_text(setup.file.read_text().replace("Ben", "Bea"))
    act = announcing.announce(client, setup, WORDS, seen=seen, makes_key=True).act
    assert (act.outcome, keys(setup), electorates(client)) == (
        ActionOutcome.DRAFT_CHANGED,
        [],
        [],
    )


def test_links_are_kept_in_the_store_and_an_old_file_of_them_is_imported(client, tmp_path):
    links = invite(client, setup := write(tmp_path, TRUSTEES)).links()
    assert not setup.links_file.parent.exists()
    old = write(tmp_path, TRUSTEES)
    old.links_file.parent.mkdir()
    old.links_file.write_bytes(setup.links())
    assert [each.links() for each in TrusteeRelay.all_in(old.file.parent)] == [links]


def test_links_are_deleted_with_the_elections_file_once_nobody_needs_them(client, tmp_path):
    relay = invite(client, setup := write(tmp_path, TRUSTEES))
    announcing.freeze(client, setup)
    setup.file.unlink()
    relay.advance(client)
    assert relay.is_used
    setups.thaw(client, setup)
    relay.advance(client)
    assert not relay.is_used


@pytest.mark.parametrize("weight", [1, 3])
def test_a_review_counts_the_voters_without_reading_the_roll(client, tmp_path, monkeypatch, weight):
    setup = write(tmp_path, f"{HELD}\nweighted = true\nmin_class = 1")
    codes = open_codes(setup.file.with_name(CODES_FILE))
    add_member(client, codes, f"Ann {weight}", group="staff", weight=weight)
    with monkeypatch.context() as patch:
        announcing.review(client, setup)  # the store's copy catches up
        patch.delattr(Client, "get_roll_log")
        patch.delattr(Client, "list_voters")
        shown = announcing.review(client, setup).definition
    finish(client, setup)
    assert shown.classes == setup.definition().classes
