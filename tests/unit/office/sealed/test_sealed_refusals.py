"""The office's refusals about sealed elections and their keys, with a mock for the client."""

from datetime import UTC, datetime, timedelta
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from quorate_client import (
    ActionOutcome,
    Client,
    InvalidRequest,
    LocalError,
    NotDone,
    SealedStage,
    acting_for,
)
from quorate_common.messages import message_of
from quorate_office.sealed import (
    actions,
    announcing,
    election_files,
    key_backup,
    key_holder,
    key_records,
    restored,
    setups,
)
from quorate_office.sealed.election_key import ElectionKey, KeyMaker, check_passphrase
from quorate_office.sealed.setup_folder import SetupFolder
from quorate_office.store.database import Store
from quorate_office.votes.vote import Vote
from quorate_proto.signing.encoding import to_base64
from quorate_proto.v1.election_pb2 import Election
from quorate_record.crypto.trustee_keys import derive_keys
from quorate_record.trustees.files import Draft, PublicKeys, Takeover
from quorate_record.trustees.session import TooEarlyError
from support import trust
from support.fakes import fake_sealed
from support.fakes.lookups import hold

DEFINITION = fake_sealed.definition()
NOON = datetime(2030, 1, 1, 12, tzinfo=UTC)
ID = b"i" * 16
HELD = 'key_holder = "officer"'
TRUSTEES = 'trustees = ["Ada"]'
FILE = """
name = "Board"
groups = ["members"]
ends = 2031-01-01T00:00:00Z
{opened_by}
[[questions]]
text = "Who?"
choices = ["Ann", "Ben"]
"""


def refusal_code(action, *arguments, **options):
    with pytest.raises(LocalError) as raised:
        action(*arguments, **options)
    return message_of(raised.value).code


def public_keys(name, seed=b"s" * 32):
    return PublicKeys(ID, derive_keys(seed, ID).public(name)).written


@pytest.fixture
def client():
    """A client whose cluster has no elections and an empty audit log."""
    client = hold(Mock(spec=Client))
    client.cluster_clock.return_value = NOON
    client.read_audit_log.return_value.actions = []
    client.officer_name.return_value = "Ada"
    client.get_roll_log.return_value = []
    return client


@pytest.fixture
def setup_with(tmp_path, monkeypatch):
    monkeypatch.setattr(announcing, "Directory", Mock())

    def write(opened_by, *, drafted=False, frozen=None):
        setup = SetupFolder(tmp_path / "board.toml")
        setup.file.write_text(FILE.format(opened_by=opened_by))
        if drafted:
            setup.draft_file.write_bytes(Draft(ID, "Board", ("Ada",)).written)
        if frozen:
            setup.definition_file.write_bytes(frozen.written)
        return setup

    return write


@pytest.mark.parametrize(
    ("opened_by", "state", "step", "code"),
    [
        ('sealed = false\ntitle = "Board"', {}, setups.draft, "not-sealed"),
        (TRUSTEES, {"frozen": DEFINITION}, setups.draft, "setup-frozen"),
        (TRUSTEES, {}, announcing.freeze, "setup-not-drafted"),
        (TRUSTEES, {"drafted": True}, announcing.announce, "setup-not-frozen"),
        (HELD, {}, announcing.announce, "key-unsaved"),
    ],
)
def test_setup_step_out_of_order_is_refused(client, setup_with, opened_by, state, step, code):  # noqa: PLR0913, PLR0917
    assert refusal_code(step, client, setup_with(opened_by, **state)) == code


def test_setup_step_waits_for_every_trustees_file(client, setup_with):
    with pytest.raises(NotDone, match="the keys of Ada are not beside"):
        announcing.freeze(client, setup_with(TRUSTEES, drafted=True))
    frozen = setup_with(TRUSTEES, frozen=DEFINITION)
    with pytest.raises(NotDone, match="did not accept yet"):
        setups.collect(frozen)
    with pytest.raises(NotDone, match="did not check the acceptances yet"):
        announcing.announce(client, frozen)


def test_setup_whose_end_has_passed_is_refused(client, setup_with):
    client.cluster_clock.return_value = NOON + timedelta(days=400)
    assert refusal_code(setups.draft, client, setup_with(TRUSTEES)) == "setup-ended"


def test_setup_with_a_taken_name_is_refused_at_each_step(client, setup_with, tmp_path):
    hold(client, Election(name="Board"))
    assert refusal_code(announcing.review, client, setup_with(HELD)) == "election-name-taken"
    setup = setup_with(TRUSTEES, drafted=True)
    (tmp_path / "ada.json").write_bytes(public_keys("Ada"))
    assert setups.draft(client, setup).act.outcome == ActionOutcome.NAME_TAKEN
    assert announcing.freeze(client, setup).outcome == ActionOutcome.NAME_TAKEN


def test_file_that_changed_since_its_review_is_not_frozen(client, setup_with, tmp_path):
    setup = setup_with(TRUSTEES, drafted=True)
    (tmp_path / "ada.json").write_bytes(public_keys("Ada"))
    assert announcing.freeze(client, setup, seen="other").outcome == ActionOutcome.DRAFT_CHANGED


def test_file_that_changed_since_the_freeze_is_not_announced(client, setup_with, monkeypatch):
    client.get_roll_head.return_value.cluster = DEFINITION.cluster
    monkeypatch.setattr(announcing, "_describes", Mock(return_value=False))
    setup = setup_with(HELD, frozen=DEFINITION)
    assert refusal_code(announcing.announce, client, setup) == "changed-after-freeze"


def test_officer_makes_no_key_for_trustees_and_no_second_key(client, setup_with):
    setup = setup_with(HELD, drafted=True)
    setup.own_keys_file.write_bytes(public_keys("Ada"))
    assert refusal_code(announcing.make_key, client, setup, "") == "key-elsewhere"
    setup = setup_with(TRUSTEES, frozen=DEFINITION)
    assert refusal_code(announcing.make_key, client, setup, "") == "key-not-held"


def test_backup_is_not_restored_to_a_draft_without_a_key(setup_with):
    without_key = setup_with(HELD)
    assert refusal_code(setups.restore_key, Mock(), without_key, Mock(), "") == "backup-foreign"


def test_announced_electorate_is_not_dropped(client, setup_with, monkeypatch):
    monkeypatch.setattr(setups, "is_written", Mock(return_value=True))
    client.get_election.side_effect = [Election(sealed=DEFINITION.e)]
    result = setups.thaw(client, setup_with(TRUSTEES, frozen=DEFINITION))
    assert result.refused_because == "it is announced"


@pytest.mark.parametrize("file", ["../board.toml", "board.secret"])
def test_setup_is_loaded_only_from_a_toml_file_in_the_folder(tmp_path, file):
    assert refusal_code(election_files.load_setup, tmp_path, file) == "setup-unknown"


def test_new_election_is_not_saved_over_another_file(tmp_path):
    (tmp_path / "Board.toml").write_text("mine")
    with pytest.raises(FileExistsError):
        election_files.save_election(tmp_path, "Board", {"name": "Board"})


@pytest.mark.parametrize(
    ("content", "code"),
    [(b"{}", "trustee-file-invalid"), (public_keys("Ada", b"t" * 32), "trustee-file-differs")],
    ids=["invalid", "differs"],
)
def test_upload_must_be_a_trustees_file_and_replaces_none(tmp_path, content, code):
    election_files.save_trustee_file(tmp_path, "ada.json", public_keys("Ada"))
    assert refusal_code(election_files.save_trustee_file, tmp_path, "ada.json", content) == code


def test_short_passphrase_is_refused():
    assert refusal_code(check_passphrase, "123456789 123456789 short") == "passphrase-short"


def test_missing_key_and_unusable_signing_log_are_reported(tmp_path):
    key = ElectionKey.at(tmp_path, ID)
    assert refusal_code(key.read) == "key-missing"
    key.path.with_suffix(".signed").mkdir(parents=True)
    assert refusal_code(key.create, Draft(ID, "Board", ("Ada",)), "") == "key-log-unusable"


@pytest.mark.parametrize(
    ("maker", "code"),
    [
        (None, "key-maker-unknown"),
        (KeyMaker("Ben", NOON), "key-of-other"),
        (KeyMaker("Ada", NOON - timedelta(days=1)), "key-older-than-passkeys"),
    ],
)
def test_key_is_saved_only_by_its_maker_with_an_older_passkey(client, monkeypatch, maker, code):
    accounts = Mock()
    accounts().current().named().passkeys = [SimpleNamespace(created=NOON)]
    monkeypatch.setattr(key_backup, "AccountStore", accounts)
    key = Mock(**{"read_maker.return_value": maker, "read.return_value.election_id": ID})
    with acting_for("Ada"):
        assert key_backup.objection_to_saving(client, None, key).code == code


def test_key_that_has_opened_some_ballots_opens_no_others(tmp_path):
    with Store(tmp_path):
        key_records.record_opening(tmp_path, DEFINITION, b"first", Mock())
    log = Mock()
    code = refusal_code(key_records.record_opening, tmp_path, DEFINITION, b"second", log)
    assert (code, log.called) == ("key-opened-other", False)


@pytest.mark.parametrize(
    ("payload", "message"),
    [
        ({"election": "other", "layer": 1, "by": 2}, "a different election"),
        ({"layer": 1}, "who opens for whom"),
        ({"layer": 0, "by": 2}, "names a trustee"),
    ],
)
def test_takeover_must_name_this_election_and_two_of_its_trustees(payload, message):
    takeover = Takeover(ID, {"election": to_base64(DEFINITION.e), **payload})
    with pytest.raises(ValueError, match=message):
        actions.read_loss(DEFINITION, takeover.written)


def sealed_election(**fields):
    usual = {"definition": DEFINITION, "is_on_hold": False, "is_uncountable": False}
    response = SimpleNamespace(waits_for="", outcome=b"")
    return SimpleNamespace(**{"stage": SealedStage.COUNTED, "response": response} | usual | fields)


def test_outcome_that_does_not_exist_is_not_signed():
    assert refusal_code(actions.publication, sealed_election()) == "no-outcome"


@pytest.mark.parametrize(("meeting", "code"), [(b"m", "key-of-meeting"), (b"", "key-not-held")])
def test_officer_opens_only_an_election_whose_key_they_hold(client, monkeypatch, meeting, code):
    election = sealed_election(definition=SimpleNamespace(meeting=meeting, key_holder=""))
    monkeypatch.setattr(key_holder, "require_sealed", Mock(return_value=election))
    board = Vote.of_election(Election(name="Board"))
    assert refusal_code(key_holder.find_held, client, None, board) == code


@pytest.mark.parametrize(
    ("state", "code"),
    [("is_on_hold", "restored-on-hold"), ("is_uncountable", "restored-uncountable")],
)
def test_restored_election_is_not_published_until_it_can_go_on(state, code):
    election = sealed_election(**{state: True})
    assert refusal_code(key_holder.check_and_publish, None, election) == code


@pytest.fixture
def audited(monkeypatch):
    """Stand in for the audited record, in which it is the first trustee's turn."""
    audited = Mock(turn=1, steps=[b"step"])
    audited.record.definition = DEFINITION
    audited.record.openings = {}
    audited.record.rows = [Mock()] * 3
    audited.history.overrides = []
    monkeypatch.setattr(key_holder, "_audited", Mock(return_value=audited))
    return audited


@pytest.mark.usefixtures("audited")
@pytest.mark.parametrize(
    ("readiness", "code"),
    [(TooEarlyError("wait", 0), "opening-too-early"), (None, "key-is-copy")],
)
def test_ballots_stay_closed_during_the_wait_and_for_an_unconfirmed_copy(
    client, monkeypatch, readiness, code
):
    monkeypatch.setattr(key_holder, "session", Mock())
    monkeypatch.setattr(key_holder, "decrypt", Mock(**{"require_ready.side_effect": readiness}))
    arguments = (client, [], sealed_election(), Mock())
    assert refusal_code(key_holder.open_ballots, *arguments, never_opened=False) == code
    client.put_opening.assert_not_called()


def test_result_is_published_only_after_a_complete_and_equal_recount(client, audited, monkeypatch):
    with pytest.raises(NotDone, match="does not have the opened ballots"):
        key_holder.check_and_publish(client, sealed_election())

    audited.turn = len(DEFINITION.trustees) + 1
    monkeypatch.setattr(key_holder, "Outcome", Mock())
    monkeypatch.setattr(key_holder, "count_record", Mock(return_value=Mock(written=b"other")))
    assert refusal_code(key_holder.check_and_publish, client, sealed_election()) == "count-differs"

    audited.record.openings = {(len(DEFINITION.trustees), 1): Mock()}
    monkeypatch.setattr(key_holder, "has_many_losses", Mock(return_value=True))
    assert refusal_code(key_holder.check_and_publish, client, sealed_election()) == "many-unopened"
    client.submit_action_once.assert_not_called()


def test_invalid_record_is_not_counted(monkeypatch):
    monkeypatch.setattr(key_holder, "agreed_record", Mock(return_value=b"rubbish"))
    assert refusal_code(key_holder.check_and_publish, None, sealed_election()) == "record-invalid"


def test_election_is_resumed_only_with_its_own_valid_record(client, monkeypatch):
    files = [("board.qrecord", b"rubbish")]
    assert refusal_code(restored.records_by_election, files, ["Board"]) == "restored-record-invalid"

    report = SimpleNamespace(findings=(), title="Other")
    monkeypatch.setattr(restored, "audit", Mock(return_value=(report, None)))
    files = [("board.qrecord", trust.record())]
    assert refusal_code(restored.records_by_election, files, ["Board"]) == "restored-record-other"

    client.resume_election.side_effect = InvalidRequest("it contradicts the backup")
    assert refusal_code(restored.resume, client, ["Board"], {}) == "restored-record-refused"
