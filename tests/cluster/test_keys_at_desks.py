"""Secret votes go on in a second folder of a shared office, and every folder deletes its key."""

import secrets
import shutil
from concurrent.futures import ThreadPoolExecutor
from itertools import count
from unittest.mock import Mock

import pytest

from quorate_client import Client, LocalError, SealedStage, VoterKey
from quorate_client.sync import download_record
from quorate_office import sharing
from quorate_office.elections import manage
from quorate_office.folder_backup import backup_files
from quorate_office.jobs.keys import KeySweeper
from quorate_office.meetings import chairing, door, secret, votes
from quorate_office.meetings.meeting_key import keep_backup
from quorate_office.meetings.minutes import read_minutes
from quorate_office.meetings.minutes_notes import read_notes, save_notes
from quorate_office.roll.credentials import open_codes
from quorate_office.roll.directory import Directory
from quorate_office.roll.members import add_member
from quorate_office.sealed import announcing, key_holder, setup_folder, setups
from quorate_office.sealed.election_files import save_election, save_trustee_file
from quorate_office.sealed.election_key import ElectionKey
from quorate_office.sealed.key_sheet import KeySheet
from quorate_office.sealed.passphrase import suggest_passphrase
from quorate_office.sealed.setup_folder import SetupFolder
from quorate_office.store.database import Store
from quorate_office.store.replication.connection import Connection
from quorate_office.store.replication.errors import unavailable
from quorate_office.votes.lookup import look_up
from quorate_proto.signing.codes import derive_card_code
from quorate_record.crypto.trustee_keys import derive_keys
from quorate_record.formats import archive
from quorate_record.meetings import MeetingTerms, VoteDraft, card_name
from quorate_record.trustees import decrypt, session
from quorate_record.trustees.files import AllAccepted, PublicKeys
from support.clubs.electorates import codes_of
from support.nodes.cluster import LocalCluster, eventually
from support.sealed.on_nodes import announce

pytestmark = [pytest.mark.cluster, pytest.mark.long]

NAMES, WORDS = ("Ada", "Bob", "Cyd", "Dan"), "acid acorn acre acts afar affix"
ELECTION = {
    "groups": ["members"],
    "close_by_hand": True,
    "ends": "2099-01-01T12:00:00Z",
    "questions": [{"text": "Who?", "choices": ["Ann", "Ben"]}],
}
_serials = count()


@pytest.fixture(scope="module")
def office(tmp_path_factory):
    """The cluster's folder, and the first folder of its office."""
    first = tmp_path_factory.mktemp("first")
    with LocalCluster(tmp_path_factory.mktemp("keys") / "cluster", nodes=1) as cluster:
        sharing.share(first, cluster.folder)
        with Client(cluster.folder) as client:
            for name in NAMES:
                add_member(client, codes(first), name, group="members")
        yield cluster.folder, first


@pytest.fixture
def client(office):
    with Client(office[0]) as connected:
        yield connected


@pytest.fixture
def desks(office, tmp_path):
    folders = [tmp_path / name for name in "ab"]
    for folder in folders:
        sharing.join(folder, office[0], sharing.handover(office[1]))
    return folders


@pytest.fixture
def swept(office):
    """Run a folder's job once, and return the files that it leaves in `keys`."""

    def sweep(folder):
        sharing.catch_up(folder)
        KeySweeper(folder, lambda: Client(office[0])).sweep()
        return sorted(each.suffix for each in (folder / "keys").glob("[!.]*"))

    return sweep


def codes(folder):
    return open_codes(folder / "letters.csv")


def cast(client, folder, election, name, card=0):
    code, cluster = codes(folder).get(name).code, client.get_roll_head().cluster
    name, code = (card_name(card), derive_card_code(code, card)) if card else (name, code)
    file, by = folder.parent / secrets.token_hex(8), VoterKey.from_code(name, code, cluster)
    if client.get_election(election).electorate:
        by = client.voter_by_code(code=codes_of(client, folder, election)[name])
    sealed = client.get_sealed_election(election, e=client.get_election(election).sealed)
    client.seal_vote(sealed, [[0]], file, by=by)
    assert client.cast_sealed(file).is_cast


def drafted(folder, **terms):
    name = f"board-{next(_serials)}"
    return SetupFolder(save_election(folder, name, {"name": name, **ELECTION, **terms}))


def seen_at(folder, setup):
    sharing.catch_up(folder)
    return SetupFolder(folder / setup.file.name)


def closed_election(client, a, b):
    """Make the key in `a`, announce with its sheet in `b`, vote and close."""
    setup = drafted(a, key_holder="officer")
    sheet, there = KeySheet.of(announcing.make_key(client, setup, WORDS)), seen_at(b, setup)
    with pytest.raises(LocalError, match="made elsewhere"):
        announcing.announce(client, there, WORDS, makes_key=True)
    setups.restore_key(client, there, sheet, WORDS)
    definition = announcing.announce(client, there, WORDS).definition
    vote_and_close(client, b, definition.title)
    return definition


def vote_and_close(client, folder, name):
    eventually(lambda: client.get_sealed_election(name).stage is SealedStage.OPEN, "it is open")
    for voter in NAMES[:3]:
        cast(client, folder, name, voter)
    assert client.close_election(name)


def opened_by(trustee, record):
    audited = decrypt.AuditedRecord.read(archive.read(record), trustee.definition())
    decrypt.begin(context := decrypt.DecryptionContext(trustee, audited, 0), 1, first=True)
    return decrypt.open_ballots(context, decrypt.LayerKey(1, trustee.keys.opening))


def test_a_meeting_goes_on_at_a_second_desk(client, desks, swept):
    (a, b), terms = desks, MeetingTerms(bytes(16), "Meeting", ("members",), max_proxies=1)
    assert client.put_meeting("agm", terms)
    secret.prepare(client, a, "agm")
    terms = client.get_meeting("agm").terms
    backup = keep_backup(a, terms, WORDS)
    suggest_passphrase(a, terms.meeting_id.hex())
    chairing.begin_meeting(client, "agm")
    directory = Directory(client, codes(b))
    for name in NAMES[:3]:
        door.set_attendance(directory, "agm", directory.get(name).number, present=True)
    card, warning = door.give_proxy(directory, "agm", directory.get("Dan"), directory.get("Ada"))
    assert warning is None

    def hold_vote(opener):
        draft = VoteDraft("Buy?", (votes.motion("Buy?"),), secret=True)
        vote = votes.open_vote(client, opener, "agm", client.put_vote("agm", draft).name).vote
        for name, held in (("Ada", 0), ("Ada", card), ("Bob", 0)):
            cast(client, b, vote.name, name, held)
        votes.close_vote(client, vote)
        return lambda: eventually(
            lambda: secret.advance_secret_vote(client, b, "agm", vote.name).done, "a result", 60
        )

    count_at_b = hold_vote(a)
    with pytest.raises(LocalError, match="restore it from its backup"):
        count_at_b()
    secret.restore_key(b, terms, "\n".join(KeySheet.of(backup).lines).encode(), WORDS)
    count_at_b()
    count_at_b = hold_vote(b)
    assert chairing.end_meeting(client, b, codes(b), "agm", force=True).uncounted == ["agm-2"]
    assert swept(a) == [".backup", ".secret", ".signed", ".words"]
    stored = b"".join(content for folder in desks for _, content in backup_files(folder))
    assert b"trustee-secret" not in stored

    count_at_b()
    assert swept(a) == swept(b) == []
    minutes = read_minutes(client, a, codes(a), "agm")
    assert {each.member.display_name for each in minutes.attendance} == set(NAMES)
    assert [each.vote.ballots for each in minutes.votes if each.publication] == [3, 3]
    for folder, chair in ((b, "Ada"), (a, "Bob")):
        save_notes(client, folder, minutes.meeting, {"chair": chair})
        for desk in desks:
            Store(desk).catch_up()
            assert read_notes(client, desk, minutes.meeting) == {"chair": chair}


def test_a_key_opens_only_the_recorded_ballots(client, desks, swept, monkeypatch):
    a, b = desks
    definition = closed_election(client, a, b)
    decrypting = Mock(side_effect=KeyboardInterrupt)

    def opens(folder, *, never_opened=True):
        return key_holder.open_and_publish(
            client, folder, look_up(client, definition.title), WORDS, never_opened=never_opened
        )

    def replace_hash(ballots):
        with Store(a) as store, store.transaction() as database:
            values = {"id": definition.election_id, "new": ballots}
            [(before,)] = database.execute("SELECT input FROM openings WHERE subject = :id", values)
            database.execute("UPDATE openings SET input = :new WHERE subject = :id", values)
        return before

    with monkeypatch.context() as patch:
        patch.setattr(decrypt, "open_ballots", decrypting)
        with pytest.raises(KeyboardInterrupt):
            opens(a, never_opened=False)
        with pytest.raises(LocalError, match="--never-opened"):
            opens(b, never_opened=False)
        right = replace_hash(bytes(32))
        for folder in desks:
            with pytest.raises(LocalError, match="begun to count other ballots"):
                opens(folder)
        replace_hash(right)
        patch.setattr(Connection, "call", Mock(side_effect=unavailable("no leader")))
        with pytest.raises(sharing.StoreUnavailableError):
            opens(b)
        assert decrypting.call_count == 1
    assert opens(b)
    assert swept(a) == [".secret", ".signed"]
    assert manage.confirm(client, b, look_up(client, definition.title)).act
    eventually(lambda: swept(a) == [], "the first desk deletes its key")


def test_only_the_keys_that_were_given_up_are_deleted(client, desks, swept):
    a, b = desks
    setup = drafted(b, key_holder="officer")
    suggest_passphrase(a, setup.file.name)
    assert swept(a) == [".words"]
    sheet = KeySheet.of(announcing.make_key(client, setup, WORDS))
    assert swept(a) == []
    setups.restore_key(client, seen_at(a, setup), sheet, WORDS)
    assert client.put_meeting("dropped", MeetingTerms(b"d" * 16, "Meeting", ("members",)))
    secret.prepare(client, a, "dropped")
    foreign = ElectionKey.at(a, b"f" * 16).path
    shutil.copy(ElectionKey.at(a, b"d" * 16).path, foreign)
    assert swept(a).count(".secret") == 3

    assert setups.thaw(client, setup, discard=True)
    chairing.delete_meeting(client, b, "dropped")
    assert swept(a) == [".secret"]
    assert foreign.exists()


def test_desks_take_turns_in_a_setup_with_trustees(client, desks, monkeypatch):
    a, b = desks
    setup = drafted(a, trustees=["Tess"], min_class=3, min_cast=3, wait_board="0s", wait_last="0s")
    monkeypatch.setattr(setup_folder, "LOCK_TIMEOUT_S", 0)
    there = seen_at(b, setup)
    with (
        setup.locked(),
        ThreadPoolExecutor(1) as other,
        pytest.raises(LocalError, match="somebody else is working"),
    ):
        other.submit(setups.draft, client, there).result()
    assert setups.draft(client, there).missing == ["Tess"]

    election_id = seen_at(a, setup).election_id()
    tess = session.TrusteeSession(
        derive_keys(b"t" * 32, election_id), election_id, session.SigningLog()
    )
    save_trustee_file(a, "tess", PublicKeys(election_id, tess.keys.public("Tess")).written)
    assert announcing.freeze(client, there)
    definition = seen_at(a, setup).definition()
    accepted = session.accept(tess, definition)
    save_trustee_file(b, "tess", accepted.written)
    assert setups.collect(setup)
    checked = session.check(tess, AllAccepted(definition.e, (accepted.accept,)))
    save_trustee_file(a, "tess", checked.written)
    assert announcing.announce(client, there).act
    vote_and_close(client, a, name := definition.title)

    eventually(lambda: client.get_sealed_election(name).response.waits_for, "a board")
    client.put_opening(definition.e, opened_by(tess, download_record(client, definition.e)))
    eventually(lambda: client.get_sealed_election(name).stage is SealedStage.COUNTED, "a count")
    assert manage.publish(client, look_up(client, name))
    assert manage.confirm(client, a, look_up(client, name)).act


def test_tellers_keep_their_links_at_a_second_desk(client, desks):
    assert client.put_meeting("told", MeetingTerms(b"t" * 16, "Meeting", ("members",)))
    site = "https://vote.example.org"
    invited = [secret.invite_tellers(client, each, "told", ["Tess"], site) for each in desks]
    assert invited[0] == invited[1] != []


def test_an_election_with_several_trustees_does_not_keep_other_keys_alive(client, desks, swept):
    a, b = desks
    announced = announce(client, "merger", ["Uma", "Vic", "Wes"], seconds=3600)
    assert len(announced.definition.trustees) > 1
    setup = drafted(a, key_holder="officer")
    announcing.make_key(client, setup, WORDS)
    assert swept(a).count(".secret") == 1
    assert setups.thaw(client, seen_at(b, setup), discard=True)
    assert swept(a) == []
