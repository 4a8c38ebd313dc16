"""The trustee's page, click by click, beside the command line's implementation."""

import re
from collections.abc import Iterator
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from playwright.sync_api import Browser, expect

from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.encoding import to_base64, to_json
from quorate_record import evidence
from quorate_record.crypto.trustee_keys import TrusteeKeys, derive_keys
from quorate_record.formats import archive
from quorate_record.formats.definition import format_fingerprint
from quorate_record.formats.trustee_page import build
from quorate_record.trustees import key_recovery
from quorate_record.trustees.decrypt import AuditedRecord, DecryptionContext, begin, open_ballots
from quorate_record.trustees.files import (
    Accepted,
    Checked,
    Draft,
    LossNotice,
    LossObjection,
    PublicKeys,
    RecoveryShares,
    Takeover,
)
from quorate_record.trustees.session import DEFINITION, MADE, SigningLog, TrusteeSession
from support.forgery.forging import receipt_for, record, sign_board
from support.pages.accessibility import barriers
from support.pages.trustee import (
    PACKAGE,
    PASSWORD,
    BrowserTrustee,
    MemoryRelay,
    backup_file,
    seed_in,
)
from support.sealed import SealedElection
from support.sealed.memory_cluster import ELECTION_ID
from support.sealed.scenarios import annulled, lost

pytestmark = pytest.mark.extended

NO_WAITS = {"wait_board_s": 0, "wait_last_s": 0}
NEVER = "I have never opened these ballots"
OPEN = "Open the ballots"
YOUR_TURN = "It is your turn"


@pytest.fixture(autouse=True)
def _close_browsers(chromium: Browser) -> Iterator[None]:
    yield
    for context in chromium.contexts:
        context.close()


def closed(**changes: object) -> tuple[SealedElection, MemoryRelay]:
    election = SealedElection(**{**NO_WAITS, **changes})
    election.begin()
    for name, number in election.numbers.items():
        election.cast(name, [number % 3])
    election.close()
    relay = MemoryRelay.of(election)
    publish(election, relay)
    return election, relay


def publish(election: SealedElection, relay: MemoryRelay) -> None:
    relay.record = record(election.files(), election)


def with_a_ballot_less(election: SealedElection) -> bytes:
    files = election.files()
    fewer = b"".join(files[archive.BOARD_ROWS].splitlines(keepends=True)[1:])
    return record(sign_board(election, files | {archive.BOARD_ROWS: fewer}), election)


def restored(
    browser: Browser, election: SealedElection, relay: MemoryRelay, number: int, then: str
) -> BrowserTrustee:
    trustee = relay.trustee(browser, number)
    trustee.visit("Your key is not in this browser")
    trustee.enter_backup(backup_file(election.trustees[number - 1].seed, ELECTION_ID), PASSWORD)
    trustee.press("Restore my key", then)
    return trustee


def command_line(election: SealedElection, relay: MemoryRelay, number: int) -> DecryptionContext:
    log = SigningLog()
    log.record_once(MADE, b"")
    log.record_once(DEFINITION, election.definition.written)
    audited = AuditedRecord.read(archive.read(relay.record), election.definition)
    session = TrusteeSession(election.trustees[number - 1], ELECTION_ID, log)
    return DecryptionContext(session, audited, election.now_us)


def opened_by_python(election: SealedElection, layer: int) -> bytes:
    election.open(layer)
    files = {name: data for name, data in election.files().items() if f"layer-{layer}/" in name}
    return b"".join(archive.write(election.definition.e, files))


def accessible(trustee: BrowserTrustee, picture: str) -> None:
    assert barriers(trustee.page, f"trustee/{picture}", "phone") == []


def make_key_with_mistakes(trustee: BrowserTrustee, relay: MemoryRelay) -> TrusteeKeys:
    trustee.visit("Make your key")
    trustee.press("Make my key", "Back up your key")
    trustee.visit("Back up your key")
    accessible(trustee, "backup")
    backup, password = trustee.save_backup()
    for file, typed, problem in (
        (backup, PASSWORD, "The password does not open this file"),
        (b"[1]", password, "This is not a backup file"),
        (backup_file(bytes(32), ELECTION_ID), PASSWORD, "the backup of another key"),
    ):
        trustee.enter_backup(file, typed)
        trustee.press("Test my backup")
        trustee.reads(problem)
    accessible(trustee, "test-backup")
    assert relay.received == []
    trustee.enter_backup(backup, password.lower())
    trustee.press("Test my backup", "Your key is ready")
    keys = derive_keys(seed_in(backup, password.replace("-", "")), ELECTION_ID)
    assert relay.received == [PublicKeys(ELECTION_ID, keys.public("t1")).written]
    return keys


def test_from_a_new_key_to_the_opening_every_file_is_the_command_lines(chromium: Browser) -> None:
    election = SealedElection(**NO_WAITS)
    relay = MemoryRelay(Draft(ELECTION_ID, "Board 2027", ("t1", "t2", "t3")))
    trustee = relay.trustee(chromium, 1)
    keys = election.trustees[0] = make_key_with_mistakes(trustee, relay)
    election.begin()
    definition = relay.definition = election.definition
    trustee.visit("Accept the election")
    assert trustee.code() == format_fingerprint(definition.e)
    assert barriers(trustee.page, "trustee/accept") == []
    relay.is_down = True
    trustee.press("I accept")
    trustee.reads("The server does not answer")
    relay.is_down = False
    trustee.visit("You have accepted")
    assert relay.sent("accept") == [Accepted(definition.e, election.accepts[0]).written]

    relay.definition = replace(definition, title="Another")
    trustee.visit("The page has stopped")
    trustee.reads("has changed since you accepted it")
    relay.definition = definition
    relay.files += [Accepted(definition.e, each).written for each in election.accepts[1:]]
    trustee.visit("All trustees have accepted")
    trustee.press("Check and confirm", "Everything is in order")
    assert relay.sent("checked") == [Checked(definition.e, election.checked[0]).written]

    publish(election, relay)
    trustee.visit("Nothing to do until voting ends")
    for name in election.voters:
        election.cast(name, [1])
    election.close()
    relay.record = with_a_ballot_less(election)
    trustee.visit(YOUR_TURN)  # looking binds the key to nothing
    publish(election, relay)
    trustee.visit(YOUR_TURN)
    assert trustee.code() == format_fingerprint(election.held.step_hashes()[0])
    accessible(trustee, "open")
    assert relay.openings == []
    with trustee.page.expect_response("**/opening"):
        trustee.press(OPEN)
    relay.record = with_a_ballot_less(election)
    trustee.visit("The page has stopped")
    assert relay.openings == [opened_by_python(election, 1)]
    publish(election, relay)
    trustee.visit("You have opened your lock")
    trustee.page.get_by_role("button", name="Deutsch").click()
    trustee.sees("Sie haben Ihr Schloss geöffnet")
    accessible(trustee, "opened-de")

    secrets = (keys.seed, keys.opening.private_bytes_raw(), keys.signing.private_bytes_raw())
    forms = [form for each in secrets for form in (each, to_base64(each).encode())]
    assert not any(form in sent for form in forms for sent in relay.received)
    assert trustee.errors == []


def test_a_key_opens_one_input_only_and_empty_storage_is_a_second_copy(chromium: Browser) -> None:
    election, relay = closed()
    honest, other = relay.record, with_a_ballot_less(election)
    first = restored(chromium, election, relay, 1, "Have you begun to open before?")
    accessible(first, "copy")
    first.press(NEVER, YOUR_TURN)
    paper = first.code()

    relay.record = other
    first.visit("The page has stopped")
    first.reads("has begun to open other ballots")
    second = restored(chromium, election, relay, 1, "Have you begun to open before?")
    second.page.get_by_label("Code of the ballots").fill(paper)
    second.press("Compare the code")
    second.reads("Your paper names other ballots")

    relay.record = honest
    second.press("Compare the code", YOUR_TURN)
    relay.record = other  # after the page has shown the ballots, and before the yes
    second.page.evaluate("document.querySelector('main button')?.click()")
    second.sees("The page has stopped")
    assert relay.received == []


def test_the_wait_runs_from_first_sight_and_evidence_stops_the_opening(chromium: Browser) -> None:
    election, relay = closed(wait_board_s=3600)
    trustee, start = relay.trustee(chromium, 1), datetime(2100, 1, 1, tzinfo=UTC)
    trustee.context.clock.set_fixed_time(start)
    trustee.visit("Your key is not in this browser")
    accessible(trustee, "restore")
    trustee.enter_backup(backup_file(election.trustees[0].seed, ELECTION_ID), PASSWORD)
    trustee.press("Restore my key", "Not yet")
    trustee.context.clock.set_fixed_time(start + timedelta(seconds=3599))
    trustee.visit("Not yet")
    trustee.context.clock.set_fixed_time(start + timedelta(seconds=3600))
    trustee.visit("Have you begun to open before?")
    trustee.press(NEVER, YOUR_TURN)

    missing = receipt_for(election, "ada", election.seal("ada", [2]).cast, (1, 2))
    trustee.page.get_by_text("Has someone given you evidence?").click()
    trustee.choose("Evidence file", evidence.write(evidence.ReceiptEvidence(missing)))
    trustee.press("Check the evidence", "The page has stopped")
    trustee.visit("The page has stopped")
    trustee.reads("There is evidence against n1, n2")
    assert relay.received == []


def test_a_lost_key_is_rebuilt_with_help_from_either_kind_of_trustee(chromium: Browser) -> None:
    election, relay = closed()
    owner = relay.trustee(chromium, 1)
    owner.visit("Your key is not in this browser")
    owner.page.get_by_text("I have lost the backup too").click()
    owner.press("Report my key as lost", "You have reported")
    substitute = restored(chromium, election, relay, 3, "A key is reported lost")
    substitute.press("Offer to stand in for t1", "t3 has offered to stand in")
    offer = Takeover.read(*relay.sent("takes"))
    election.give(election.act_under(offer.action_id, "lost", dict(offer.payload)))
    publish(election, relay)
    substitute.visit("Not yet")
    substitute.reads("So far you have 0 of 1")

    helper = restored(chromium, election, relay, 2, "Help to rebuild the key of t1")
    accessible(helper, "help")
    assert relay.sent("help") == []
    helper.press("Give my share", "It is not your turn yet")
    python = command_line(election, relay, 3)
    key = key_recovery.recover_key(python, [RecoveryShares.read(*relay.sent("help"))])
    begin(python, 1)
    expected = b"".join(archive.write(election.definition.e, open_ballots(python, key)))

    relay.files.remove(*relay.sent("help"))
    relay.files.append(key_recovery.release_shares(command_line(election, relay, 2)).written)
    substitute.visit("Have you begun to open before?")
    substitute.press(NEVER, "Open the ballots for t1")
    with substitute.page.expect_response("**/opening"):
        substitute.press(OPEN)
    assert relay.openings == [expected]


def test_an_owner_objects_to_a_false_loss_and_then_nobody_helps(chromium: Browser) -> None:
    election, relay = closed()
    election.give(lost(election, 1, 3))
    publish(election, relay)
    helper = restored(chromium, election, relay, 2, "Help to rebuild")
    owner = restored(chromium, election, relay, 1, "Your key was declared lost")
    with owner.page.expect_response(lambda response: response.request.method == "POST"):
        owner.press("I still have my key")
    python = command_line(election, relay, 1)
    assert relay.received == [key_recovery.object_to_loss(python.session, python.audited).written]
    payload = to_json(LossObjection.read(*relay.received).payload)
    election.give(pb.Command(put_note=pb.PutNote(what="here", object=payload)))
    publish(election, relay)
    helper.visit("It is not your turn yet")


STORED_KEYS = """() => new Promise((resolve) => {
  indexedDB.open("quorate-trustee").onsuccess = ({ target }) => {
    const request = target.result.transaction("entries").objectStore("entries").getAllKeys();
    request.onsuccess = () => resolve(request.result.filter(([, name]) => name === "key").length);
  };
})"""


def test_a_found_backup_ends_the_report_and_no_copy_outlives_its_link(chromium: Browser) -> None:
    election, relay = closed()
    election.open(1)
    publish(election, relay)
    relay.files.append(LossNotice(election.definition.e, 2).written)
    trustee = relay.trustee(chromium, 2)
    trustee.visit("You have reported")
    trustee.page.get_by_text("I have found my backup").click()
    trustee.enter_backup(backup_file(election.trustees[1].seed, ELECTION_ID), PASSWORD)
    trustee.press("Restore my key", "Have you begun to open before?")
    assert relay.received[0] == LossNotice(election.definition.e, 2, found=True).written

    earlier = format_fingerprint(election.held.step_hashes()[0])
    trustee.page.get_by_label("Code of the ballots").fill(earlier)
    trustee.press("Compare the code")
    trustee.reads("the code of an earlier step")

    trustee.link, relay.is_closed = trustee.link.replace("#", "#new-"), True
    trustee.visit("This election is over")
    assert trustee.page.evaluate(STORED_KEYS) == 1
    trustee.press("Delete my key", "Your key is deleted")
    assert trustee.page.evaluate(STORED_KEYS) == 0


def test_the_saved_file_works_from_disk_and_deletes_the_key_at_the_end(
    chromium: Browser, tmp_path: Path
) -> None:
    election = annulled()
    relay = MemoryRelay.of(election)
    publish(election, relay)
    saved = tmp_path / "saved.html"
    saved.write_bytes(build(PACKAGE).content)
    trustee = relay.trustee(chromium, 2)
    link, trustee.link = trustee.link, saved.as_uri()
    trustee.visit("Enter your link")
    trustee.page.get_by_label("Your link").fill(link.replace("https:", "http:"))
    trustee.press("Continue")
    trustee.reads("This is not a trustee's link")
    trustee.page.get_by_label("Your link").fill(link)
    trustee.press("Continue", "Your key is not in this browser")
    trustee.enter_backup(backup_file(election.trustees[1].seed, ELECTION_ID), PASSWORD)
    trustee.press("Restore my key", "This election was annulled")
    trustee.press("Delete my key", "Your key is deleted")
    expect(trustee.page).to_have_url(re.compile("^file:"))
    trustee.link = trustee.page.url
    trustee.visit("Your key is deleted")


def test_a_browser_without_a_database_is_told_of_lockdown_mode(chromium: Browser) -> None:
    _, relay = closed()
    trustee = relay.trustee(chromium, 1)
    trustee.context.add_init_script("delete window.indexedDB")
    trustee.page.goto(trustee.link)
    trustee.reads("turn off Lockdown Mode")
