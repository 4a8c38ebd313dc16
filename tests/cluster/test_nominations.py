"""Nominations at the desk and the portal, on a real node."""

import logging
import re
import secrets
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from datetime import timedelta
from functools import partial
from io import BytesIO
from threading import Event
from unittest.mock import AsyncMock, patch

import pytest
from PIL import Image

from quorate_client import LocalError
from quorate_counting.questions import AWAITED_CANDIDATES
from quorate_office import sharing
from quorate_office.election_toml import read_attachment, read_election_file
from quorate_office.election_toml.attachments import MAX_SOURCE_BYTES
from quorate_office.elections import deleting, drafting, manage, set_announcing, set_drafts
from quorate_office.erasure import Eraser
from quorate_office.folder_backup import backup_files
from quorate_office.jobs.nominations import NominationJob
from quorate_office.meetings import votes
from quorate_office.meetings.codes import creating, follow_members
from quorate_office.nominating import answers, ballots, calls, filling
from quorate_office.nominations.records import Records, Source, SourceKind, find_call, read_calls
from quorate_office.roll.credentials import codes_in
from quorate_office.roll.directory import Directory
from quorate_office.roll.languages import set_language
from quorate_office.sealed.setup_folder import SetupFolder
from quorate_office.store.database import STORE_FILE, Store
from quorate_office.votes.lookup import look_up
from quorate_record.meetings import MeetingTerms
from quorate_web.desk.mail.mail_state import mailer_for
from quorate_web.desk.portal import nominate
from quorate_web.server.middleware.rate_limit import RateLimiter
from support.clubs.nominating import (
    CHAIR,
    MEMBERS,
    TREASURER,
    NominatingClub,
    Phone,
    address_of,
    in_days,
    link_in,
    token_in,
)
from support.nodes.cluster import LocalCluster, eventually
from support.processes import programs
from support.samples.photos import encoded, portrait
from support.services.mail_server import HANG_UP, text_of

pytestmark = [pytest.mark.cluster, pytest.mark.long]
extended = pytest.mark.extended
ANN, BEN, CYN, DAN, EVE, OTTO = MEMBERS


@pytest.fixture(scope="module")
def shared_club(tmp_path_factory):
    folder = tmp_path_factory.mktemp("desk")
    with (
        LocalCluster(folder / "cluster", nodes=1),
        NominatingClub(folder / "cluster", folder) as club,
    ):
        club.import_members()
        yield club


@pytest.fixture
def club(shared_club, monkeypatch):
    """The club, without the calls, the mail and the rate limits of earlier tests."""
    shared_club.codes.store.query("DELETE FROM nomination_calls")
    shared_club.codes.store.query("DELETE FROM mail_batches")
    shared_club.mail_server.mails.clear()
    monkeypatch.setattr(shared_club.desk.rate_limiter, "allow", RateLimiter().allow)
    return shared_club


@pytest.fixture
def own_club(tmp_path):
    folder = tmp_path / "desk"
    folder.mkdir()
    with (
        LocalCluster(tmp_path / "cluster", nodes=1),
        NominatingClub(tmp_path / "cluster", folder) as club,
    ):
        club.import_members()
        yield club


@pytest.fixture
def name():
    return f"board{secrets.token_hex(3)}"


@pytest.fixture
def called(club, name):
    club.save_draft(name)
    club.call()
    return club


def located_photo():
    exif = Image.Exif()
    exif[0x010E] = "taken at home"
    return encoded(Image.new("RGB", (900, 1200), "navy"), "JPEG", exif=exif)


def stand(club, member, statement="", photo=b"", office=0):
    phone = club.phone(member)
    phone.stand(office)
    phone.send_entry(statement, photo)
    return phone


def close(club):
    club.show_list()
    source = read_calls(club.folder)[0].source
    club.ada.post("/nominations/close", data={"kind": source.kind, "name": source.name})


def assert_stays_shut(club, name):
    """Check that a draft whose ballot lacks a nominee says so, and cannot be opened."""
    assert "The ballot differs from the nominations" in club.officer.text
    club.edit_draft(name, {"q0.choices": "Gus Gray"})
    refusal = club.officer.press("Open the election", {"sure": "yes"})
    assert "The ballot differs from the nominations" in refusal
    club.edit_draft(name, {"q0.choices": "", "q0.nominated": "yes"})


def test_nominations_fill_the_ballot_of_an_election(club, name, caplog):
    caplog.set_level(logging.INFO, "quorate_web")
    assert "has no candidates yet" in club.save_draft(name)
    club.call({"seconders": "1"})
    assert sorted(club.mail_server.recipients) == [address_of(member) for member in MEMBERS[:-1]]

    ann = stand(club, ANN, "I <b>sail</b>.", located_photo())
    assert "I <b>sail</b>." in ann.text
    assert "Seconders still needed: 1" in ann.text
    club.phone(BEN).name("archer ann")
    club.phone(CYN).name(DAN)
    club.phone(EVE).name("Dann Dunn")
    club.phone(ANN).name(EVE, office=1)
    assert "Name not matched" in club.show_list()
    club.officer.press("This is Dan Dunn", times=2)
    club.show_nominee(EVE)
    club.officer.press("Refuse the nomination", {"reason": "Too new."}, times=2)
    club.deliver()
    for member in (EVE, ANN):
        assert "Reason: Too new." in text_of(club.mails(member)[-1])
    assert "Please accept or decline" in text_of(club.mails(DAN)[-1])

    dan = club.phone(DAN)
    dan.follow("Accept the nomination")
    page = club.officer.open(f"/draft?name={name}")
    assert "Nominations are still open" in page
    assert "Some nominations are undecided (1)" in page
    close(club)
    assert "Nominations are closed" in dan.send_entry("A late word")
    assert "A late word" in dan.text
    club.show_nominee(DAN)
    club.officer.press("They accept", {"statement": "On paper"}, times=2)
    club.edit_draft(name, {"q1.choices": "Hal Hand\nIda Ink"})
    assert_stays_shut(club, name)
    club.fill()

    chair, treasurer = club.questions(name)
    assert chair.choices == (ANN, DAN)
    assert treasurer.choices == ("Hal Hand", "Ida Ink")
    assert [details.statement for details in chair.details] == ["I <b>sail</b>.", "On paper"]
    photo = club.client.get_attachment(chair.details[0].photo)
    assert Image.open(BytesIO(photo)).size == (360, 480)
    assert b"taken at home" not in photo + club.codes.store.content()
    assert "Please check" not in club.officer.open(f"/draft?name={name}")
    club.officer.press("Open the election", {"sure": "yes"})

    club.deliver()
    club.officer.open(f"/election?name={name}")
    club.officer.follow("Nominations")
    record = club.officer.follow("Print the record")
    assert re.search(r"Dan Dunn Cyn Cole nominated.* Eve East seconded.*Dann Dunn", record)
    assert "Reason: Too new." in record
    assert token_in(ann.url) not in caplog.text
    club.close_election(name)
    club.ada.post("/election/delete", data={"name": name, "sure": "yes"})
    assert club.rows() == 0


@extended
def test_a_member_sees_the_same_whoever_is_on_the_list_or_was_named(called):
    called.phone(CYN).name(DAN)
    called.show_nominee(DAN)
    called.officer.press("Refuse the nomination", {"reason": "Too new."})
    pages = set()
    for member, written in ((ANN, DAN), (BEN, CYN), (EVE, "Zed Nobody")):
        page = called.phone(member).name(written)
        pages.add(page.replace(member, "me").replace(written, "them"))
    assert len(pages) == 1
    assert not any(member in pages.copy().pop() for member in MEMBERS)


@extended
def test_neither_a_repeated_name_nor_the_nominee_is_a_seconder(club, name):
    club.save_draft(name)
    club.call({"seconders": "1"})
    ann = club.phone(ANN)
    ann.press("Nominate this person", {"office": "0", "written": BEN}, times=2)
    ann.name("Bold, Ben")
    stand(club, BEN)
    assert "Seconders missing: 1" in club.show_list()
    club.fill()
    assert club.questions(name)[0].choices == (AWAITED_CANDIDATES,)

    club.officer.press("Enter the nomination", {"written": BEN, "proposer": "Otto"}, times=2)
    club.fill()
    assert club.questions(name)[0].choices == (BEN,)


@extended
def test_a_nominee_is_mailed_once_however_many_name_them(called):
    for member in (ANN, CYN, DAN):
        called.phone(member).name(BEN)
        called.deliver()
    called.phone(BEN).press("Decline the nomination")
    called.phone(EVE).name(BEN)
    called.deliver()
    assert len(called.mails(BEN)) == 2


@extended
def test_a_member_can_name_only_a_few_people(called):
    ann = called.phone(ANN)
    for written in (BEN, "Zed Nobody", CYN):
        assert "Thank you" in ann.name(written)
    assert "as many people as you can" in ann.name(DAN)
    assert "Your candidacy" in ann.stand()
    ann = called.phone(ANN)
    assert "Enter the person's name" in ann.name(" \u200b ", office=1)
    assert "This name is too long" in ann.name("x" * 101, office=1)


@extended
def test_forms_and_photos_of_one_member_are_limited(called):
    ann = stand(called, ANN)
    ann.follow("Change my entry")
    pages = [ann.send_entry("Kept", b"no photo") for _ in range(int(nominate.UPLOADS.burst) + 1)]
    assert "is not a JPEG" in pages[0]
    assert "is not a JPEG" not in pages[-1]
    assert "Nothing was saved" in pages[-1]


@extended
def test_slow_photos_hold_up_no_other_form(called, monkeypatch):
    release = Event()
    photo = answers.prepare_photo(portrait("red"))
    monkeypatch.setattr(answers, "prepare_photo", lambda _: release.wait() and photo)
    receive = AsyncMock(wraps=nominate._receive)  # noqa: SLF001
    monkeypatch.setattr(nominate, "_receive", receive)
    phones = [called.phone(member) for member in (ANN, BEN)]
    for phone in phones:
        phone.stand()
    with ThreadPoolExecutor(3) as threads:
        try:
            entries = [threads.submit(phone.send_entry, "", portrait("red")) for phone in phones]
            eventually(lambda: receive.await_count == 2, "both photos have arrived")
            threads.submit(lambda: called.phone(CYN).name(DAN)).result(timeout=30)
        finally:
            release.set()
    assert all("Your answer is saved" in entry.result() for entry in entries)


@extended
def test_a_refused_photo_or_statement_keeps_the_text(called, monkeypatch):
    ann = called.phone(ANN)
    ann.stand()
    for size in (MAX_SOURCE_BYTES + 1, MAX_SOURCE_BYTES + (5 << 20)):
        assert "more than 30 MB" in ann.send_entry("My words", bytes(size))
        assert ann.page.forms[0].fields["statement"] == ["My words"]
    assert "Characters to remove: 5." in ann.send_entry("ä" * 10_005)
    with monkeypatch.context() as patched:
        patched.setattr(answers, "MAX_CALL_PHOTO_BYTES", 10)
        assert "no room for more photos" in ann.send_entry("My words", portrait("red"))
    assert "No statement" in called.show_list()
    assert "Your answer is saved" in ann.send_entry("ä" * 10_000, portrait("red"))


@extended
def test_an_old_form_does_not_undo_a_withdrawal(called):
    old_tab = called.phone(ANN)
    old_tab.stand()
    called.phone(ANN).press("Withdraw my candidacy", times=2)
    assert "This page was out of date" in old_tab.send_entry("Mine")
    assert "Has withdrawn" in called.show_list()
    assert "You have accepted" in old_tab.send_entry("Mine")


@extended
def test_a_link_serves_only_its_member_and_cannot_vote(called):
    ann = stand(called, ANN, "Mine", portrait("red"))
    own_token = token_in(ann.url)
    other_token = token_in(link_in(called.mails(BEN)[0]))
    form_url = ann.page.links["Change my entry"]
    photo_url = re.search(r'src="(/nominate/photo[^"]*)"', called.portal.get(ann.url).text)[1]
    photo_url = photo_url.replace("&amp;", "&")
    assert called.portal.get(photo_url).headers["content-type"] == "image/jpeg"
    assert called.portal.get(photo_url.replace(own_token, other_token)).status_code == 404
    withdrawal = called.portal.post(form_url.replace(own_token, other_token), data={"answer": "no"})
    assert withdrawal.status_code == 404
    assert "does not work" in Phone(called.portal).open(f"/nominate?code={own_token[::-1]}")
    with pytest.raises((LocalError, ValueError)):
        called.client.voter_by_code(code=own_token)


@extended
def test_a_letter_has_a_code_to_type_and_the_news(called):
    called.phone(ANN).name(OTTO)
    called.show_list()
    letter = called.ada.get(called.officer.page.links["No e-mail: print their letter"]).text
    assert letter == called.ada.get(called.officer.page.links["Print letters"]).text
    assert "You are nominated for" in letter
    assert "<svg" in letter
    code = re.search(r"<dd>([\w-]+)</dd>", letter)[1]
    assert "Accept the nomination" in Phone(called.portal).open(f"/nominate?code={code.lower()}")


@extended
def test_list_reads_the_members_again_only_after_a_change(own_club):
    club = own_club
    club.save_draft("board")
    club.call()
    before = club.show_list()
    assert "Need a letter 1" in before
    with patch.object(calls.LiveCall, "entitled", side_effect=AssertionError("it reads them all")):
        assert club.show_list() == before

    club.edit(BEN, email="")
    assert "Need a letter 2" in club.show_list()
    club.edit(BEN, group="guests")
    assert "Need a letter 1" in club.show_list()


@extended
def test_mail_is_in_the_members_language_and_follows_a_corrected_address(own_club):
    club = own_club
    set_language(club.codes, ANN, "fr")
    club.mail_server.script["DATA", address_of(CYN)] = [HANG_UP]
    club.mail_server.script["RCPT", address_of(DAN)] = ["550 5.1.1 no such user"]
    club.save_draft("board")
    club.call()
    assert club.mails(ANN)[0]["Subject"].startswith("Appel à candidatures")
    assert "Proposer cette personne" in club.phone(ANN).text
    assert len({mail["Message-ID"] for mail in club.mails(CYN)}) == 1
    assert "Need a letter 2" in club.show_list()

    misdirected = club.phone(BEN)
    club.edit(BEN, email="bold@example.org")
    club.mail_server.mails.clear()
    club.deliver()
    assert club.mail_server.recipients == ["bold@example.org"]
    assert "does not work" in misdirected.open(misdirected.url)


@extended
def test_mail_that_the_server_refuses_is_reported_and_sent_later(club, name):
    club.mail_server.script["MAIL", ""] = ["550 5.7.1 sender blocked"]
    club.save_draft(name)
    club.call()
    assert "sender blocked" in club.show_list()
    club.deliver()
    assert len(club.mail_server.mails) == len(MEMBERS) - 1
    assert "sender blocked" not in club.show_list()


@extended
def test_filling_again_follows_withdrawals_and_keeps_the_officers_edits(called, name):
    called.edit_draft(name, {"q0.choices": f"Hal Hand\n{CYN}"})
    phones = {member: stand(called, member, f"By {member}") for member in (ANN, BEN, CYN, DAN)}
    called.fill()
    assert called.questions(name)[0].choices == ("Hal Hand", CYN, ANN, BEN, DAN)
    filled = called.client.get_draft(name).definition_hash
    called.fill()
    assert called.client.get_draft(name).definition_hash == filled

    edited = f"{ANN} (Cox)"
    choices = f"{edited}\nHal Hand\n{CYN}\n{BEN}\n{DAN}"
    called.officer.open(f"/draft/edit?name={name}")
    form = next(form for form in called.officer.page.forms if form.action == "/draft/write")
    edits = {
        "q0.choices": choices,
        "q0.c2_choice": edited,
        "q0.c2_statement": "Fixed",
        "do": "save",
    }
    called.ada.post(
        "/draft/write", data=form.filled({"groups": "members"}) | edits
    ).raise_for_status()
    phones[BEN].press("Withdraw my candidacy")
    phones[CYN].press("Withdraw my candidacy")
    called.show_nominee(DAN)
    page = called.officer.press("Refuse the nomination", {"reason": "Too new."})
    assert page.count("Still on the ballot") == 2
    assert "On the ballot, entered by hand" in page
    called.fill()
    chair = called.questions(name)[0]
    assert chair.choices == (edited, "Hal Hand", CYN)
    assert chair.details[0].statement == "Fixed"

    called.show_nominee(DAN)
    called.officer.press("Take back the refusal")
    called.fill()
    assert called.questions(name)[0].choices[-1] == DAN


@extended
def test_filling_that_is_killed_after_saving_still_removes_a_withdrawal(called, name, monkeypatch):
    ann = stand(called, ANN)
    live = calls.LiveCall.read(
        Directory(called.client, called.codes), Source(SourceKind.DRAFT, name)
    )
    save = live.ballot.save

    def save_and_die(*arguments):
        save(*arguments)
        raise KeyboardInterrupt

    monkeypatch.setattr(live, "ballot", replace(live.ballot, save=save_and_die))
    with pytest.raises(KeyboardInterrupt):
        filling.put_on_ballot(live)
    assert called.questions(name)[0].choices == (ANN,)
    ann.press("Withdraw my candidacy")
    called.fill()
    assert called.questions(name)[0].choices == (AWAITED_CANDIDATES,)


@extended
def test_nominations_follow_their_question_when_the_draft_changes(called, name):
    stand(called, ANN)
    stand(called, BEN, office=1)
    called.edit_draft(name, {"q0.text": TREASURER, "q1.text": CHAIR})
    called.fill()
    assert [question.choices for question in called.questions(name)] == [(BEN,), (ANN,)]

    called.edit_draft(name, {"q0.text": "Treasurer?", "q0.choices": "", "q0.nominated": "yes"})
    called.officer.open(f"/draft/edit?name={name}")
    called.officer.press("Remove question 2", {"groups": "members"})
    called.officer.press("Save and check", {"groups": "members"})
    page = called.show_list()
    assert "This question has changed" in page
    assert "The ballot no longer has this question" in page
    called.officer.press("Save", {"question": ""})
    source = {"kind": "draft", "name": name}
    called.ada.post("/nominations/question", data=source | {"office": "1", "question": "/q1"})
    called.fill()
    [treasurer] = called.questions(name)
    assert treasurer.choices == (BEN,)


@extended
def test_a_wrong_match_is_corrected_and_a_non_member_can_stand(called, name):
    called.phone(ANN).name("Bold")
    called.show_list()
    called.officer.press("This is Ben Bold")
    called.show_nominee(BEN)
    assert "is not on the member list" in called.officer.press(
        "Match the name", {"person": "Bea Bold"}
    )
    page = called.officer.press("Match the name", {"person": "Bea Bold", "non_member": "yes"})
    assert BEN not in page
    called.show_nominee("Bea Bold")
    called.officer.press("They accept")
    assert "no more candidates than seats" in called.show_list()
    called.fill("Hold a yes or no vote on each")
    chair = called.questions(name)[0]
    assert (chair.choices, chair.method) == (("Bea Bold",), "yes-no-abstain")


@extended
def test_the_call_goes_with_a_draft_that_becomes_a_secret_ballot(called, name):
    stand(called, ANN, "Long. " * 500, portrait("red"))
    ben = stand(called, BEN, photo=portrait("blue"), office=1)
    called.edit_draft(name, {"sealed": "officer", "q0.method": "irv"})
    secret_page = called.officer.url
    assert "has no candidates yet" in called.officer.text
    called.officer.open(f"/draft?name={name}")
    called.officer.press("Discard the draft", {"sure": "yes"})

    called.officer.open(secret_page)
    called.officer.follow("Nominations")
    called.officer.press("Put on the ballot")
    written = read_election_file(called.folder / f"{name}.toml")
    assert [question.choices for question in written.definition.questions] == [(ANN,), (BEN,)]
    assert len(written.attachments) == 3
    assert "Nominations are still open" in called.officer.open(secret_page)

    ben.press("Withdraw my candidacy")
    called.officer.follow("Nominations")
    called.officer.press("Put on the ballot")
    assert sum(bool(read_attachment(called.folder, digest)) for digest in written.attachments) == 2
    called.officer.open(secret_page)
    called.officer.press("Discard the draft", {"sure": "yes"})
    assert called.rows() == 0
    assert not any(read_attachment(called.folder, digest) for digest in written.attachments)


@extended
def test_deleting_the_call_ends_its_links_and_keeps_the_ballot(club, name):
    club.save_draft(name, {"sealed": "officer"})
    club.call()
    ann = stand(club, ANN, photo=portrait("green"))
    club.fill()
    club.officer.press("Delete the nominations", {"sure": "yes"})
    assert club.rows() == 0
    assert "does not work" in ann.open(ann.url)
    assert len(read_election_file(club.folder / f"{name}.toml").attachments) == 1


@extended
def test_only_a_district_nominates_its_delegate(club, name):
    both = {"groups": ["members", "guests"]}
    club.save_draft(name, both)
    club.call()
    club.phone(ANN).stand(office=0)
    club.officer.open(f"/draft/edit?name={name}")
    club.officer.press("Save and check", both | {"q1.groups": "guests"})
    club.officer.follow("Nominations")
    club.list_url = club.officer.url
    [call] = [call for call in read_calls(club.folder) if call.election == name]
    setup = SetupFolder(club.folder / call.source.name)
    with pytest.raises(LocalError, match="has no candidates yet"):
        set_announcing.announce(club.client, setup)

    assert TREASURER not in Phone(club.portal).open(link_in(club.mails(ANN)[-1]))
    club.phone("Gus Guest").stand(office=1)
    club.fill()
    parts = [part.definition for part in setup.written().parts]
    assert [(part.groups, part.questions[0].choices) for part in parts] == [
        (("guests", "members"), (ANN,)),
        (("guests",), ("Gus Guest",)),
    ]
    warnings = set_drafts.review(club.client, setup).warnings
    assert "nominations-open" in [warning.code for warning in warnings]

    set_announcing.announce(club.client, setup)
    assert "Put on the ballot" not in club.show_list()
    setup.file.unlink()
    club.deliver()
    club.officer.open(f"/election?name={name}")
    assert "Gus Guest" in club.officer.follow("Nominations")
    manage.close(club.client, look_up(club.client, name))
    for part in club.client.find_set(name).parts:
        club.client.wait_results(part.name)
    deleting.delete(club.client, club.folder, look_up(club.client, name))
    assert find_call(club.folder, name) is None


@extended
def test_a_draft_without_candidates_cannot_be_opened(called, name):
    called.officer.open(f"/draft?name={name}")
    assert "has no candidates yet" in called.officer.press("Open the election", {"sure": "yes"})
    assert called.client.get_draft(name)

    called.edit_draft(name, {"q0.choices": "A\nB", "q1.choices": "C\nD"})
    done = programs.run("quorate", "election", "announce", name, "--yes", cwd=called.folder)
    assert done.returncode == 0, done.stderr
    assert "nominations are still open" in done.stderr
    assert "Nominations are closed" in called.phone(ANN).text


@extended
def test_the_job_deletes_the_call_of_a_draft_that_was_discarded_elsewhere(called, name):
    stand(called, ANN, "Mine", portrait("red"))
    assert drafting.discard(
        called.client, None, name, called.client.get_draft(name).definition_hash
    )
    called.deliver()
    assert called.rows() == 0


@extended
def test_a_call_is_refused_with_the_reason(club, name):
    club.save_draft(name)
    club.officer.follow("Nominations")
    assert "The desk must keep running" in club.officer.text
    for changes, reason in (
        ({"deadline": in_days(-1)}, "Choose a deadline in the future"),
        ({"deadline": in_days(1), "seconders": "101"}, "at most 100 seconders"),
        ({"seconders": "0", "questions": []}, "Choose at least one question"),
    ):
        assert reason in club.officer.press("Send the call", changes)
    directory = Directory(club.client, club.codes)
    arguments = (directory, Source(SourceKind.DRAFT, name), ["/q1"], club.client.cluster_clock())
    with pytest.raises(LocalError, match="portal"):
        calls.make_call(*arguments, portal="")
    assert club.rows() == 0


@extended
def test_a_moved_deadline_opens_the_call_again(called):
    close(called)
    assert "Nominations are closed" in called.phone(ANN).text
    called.show_list()
    called.officer.press("Save", {"deadline": in_days(3)})
    assert "Thank you" in called.phone(ANN).name(BEN)


def announce_and_annul(club, name):
    """Put Ann and Ben on the ballot, open the election, and annul it."""
    club.edit_draft(name, {"q1.choices": "Hal Hand\nIda Ink"})
    stand(club, ANN, "Hers", portrait("red"))
    stand(club, BEN, "His", portrait("blue"))
    club.fill()
    club.deliver()
    club.officer.open(f"/draft?name={name}")
    club.officer.press("Open the election", {"sure": "yes"})
    assert "To use its nominations again" in club.officer.open(f"/election?name={name}")
    club.officer.press("Annul election", {"reason": "The end is wrong.", "sure": "yes"})
    club.mail_server.mails.clear()
    club.deliver()


@extended
@pytest.mark.parametrize("suffix", ["", "again"])
def test_a_new_draft_gets_the_nominations_of_an_annulled_election(called, name, suffix):
    announce_and_annul(called, name)
    assert "The election is annulled" in called.show_list()
    assert BEN in called.officer.follow("Print the record")

    called.save_draft(name + suffix)
    called.officer.follow("Nominations")
    if suffix:
        called.officer.press("Use these nominations", times=2)
    called.officer.press("Put on the ballot")
    chair = called.questions(name + suffix)[0]
    assert [details.statement for details in chair.details] == ["Hers", "His"]
    assert all(called.client.get_attachment(details.photo) for details in chair.details)
    called.deliver()
    assert called.mail_server.mails == []


@extended
def test_nominations_of_an_annulled_election_go_if_no_draft_takes_them(called, name, monkeypatch):
    announce_and_annul(called, name)
    assert called.rows() > 0
    monkeypatch.setattr(ballots, "KEPT_AFTER_REMOVAL", timedelta(0))
    called.deliver()
    assert called.rows() == 0


@extended
def test_a_draft_cannot_take_the_nominations_of_an_election_that_stands(called, name):
    [call] = read_calls(called.folder)
    called.save_draft(f"other{name}")
    assert "Use these nominations" not in called.officer.follow("Nominations")
    form = {"kind": "draft", "name": f"other{name}", "call": call.id}
    assert called.ada.post("/nominations/take-over", data=form).status_code == 404


@extended
def test_a_changed_call_and_an_early_close_are_each_mailed_once(called):
    assert "has changed" not in text_of(called.mails(ANN)[0])
    for _ in range(2):
        called.show_list()
        called.officer.press("Save", {"deadline": f"{in_days(20)[:10]}T12:34"})
        called.deliver()
    close(called)
    called.deliver()
    called.deliver()
    _, changed, closed = called.mails(ANN)
    assert "have closed nominations early" in text_of(closed)
    assert "This call has changed" in text_of(changed)
    assert "12:34" in text_of(changed)


@extended
def test_an_added_question_is_mailed(club, name):
    club.save_draft(name)
    club.call({"questions": "/q1"})
    club.officer.press("Save", {"questions": "/q2"})
    club.deliver()
    assert [TREASURER in text_of(mail) for mail in club.mails(ANN)] == [False, True]


@extended
def test_a_member_takes_back_only_their_own_name(called):
    ann = called.phone(ANN)
    ann.name(BEN)
    cyn = called.phone(CYN)
    cyn.name(BEN)
    called.deliver()
    page = ann.press("Take this name back", times=5)
    assert "You have taken the name back" in page
    assert BEN not in page
    assert f"{BEN} {CYN} No answer yet" in called.show_list()
    assert "no longer nominated" not in called.phone(BEN).text

    assert cyn.press("Take this name back").replace(CYN, ANN) == page
    assert BEN not in called.show_list()
    assert "You are no longer nominated" in called.phone(BEN).text


@extended
def test_taking_a_name_back_keeps_an_answer_and_a_refusal(called):
    ann = called.phone(ANN)
    ann.name(BEN)
    called.phone(BEN).press("Decline the nomination")
    ann.press("Take this name back")
    assert f"{BEN} Nobody Has declined" in called.show_list()

    ann.name(CYN)
    called.show_nominee(CYN)
    called.officer.press("Refuse the nomination", {"reason": "Too new."})
    assert "Nothing was saved" in ann.press("Take this name back")
    assert f"{CYN} {ANN} Nomination refused" in called.show_list()

    ann.name(DAN)
    close(called)
    assert "Nominations are closed" in ann.press("Take this name back")
    assert DAN in called.show_list()


@extended
def test_naming_and_taking_back_cannot_flood_a_nominee(called):
    ann = called.phone(ANN)
    for _ in range(8):
        ann.name(BEN)
        called.deliver()
        page = ann.press("Take this name back")
        called.deliver()
    assert "cannot take back more names" in page
    assert len(called.mails(BEN)) == 2 + nominate.TAKE_BACKS.burst


@extended
def test_an_officer_removes_only_an_entry_from_paper(called, name):
    called.phone(ANN).name(BEN)
    called.officer.press("Enter the nomination", {"written": BEN, "proposer": OTTO})
    called.show_nominee(BEN)
    called.officer.press(f"Remove the entry for {OTTO}", times=2)
    form = {"kind": "draft", "name": name, "office": "0", "written": BEN, "login": ANN}
    called.ada.post("/nominations/remove", data=form).raise_for_status()
    assert f"{BEN} {ANN} No answer yet" in called.show_list()


@extended
def test_a_name_can_be_matched_after_its_nominator_is_erased(own_club):
    club = own_club
    club.save_draft("board")
    club.call()
    club.phone(ANN).name("Dann Dunn")
    Eraser(club.client, [club.folder], [club.folder / "letters.csv"]).erase(ANN, wait_s=None)
    assert "Who is meant?" in club.show_nominee("Dann Dunn")
    assert f"{DAN} Nobody No answer yet" in club.officer.press("This is Dan Dunn")


@extended
def test_a_desk_without_the_portal_leaves_the_mail_to_another(club, name):
    job = NominationJob(club.folder, club.desk.connect, partial(mailer_for, club.desk))
    job.follow_up()
    assert not job.lacks_portal
    club.save_draft(name)
    club.call()
    job.follow_up()
    assert job.lacks_portal


@extended
def test_the_proposed_deadline_is_before_the_vote_opens(club, name):
    club.save_draft(name, {"opens": in_days(4)})
    club.call()
    assert "leave no time" not in club.show_list()


@extended
def test_a_meetings_vote_gets_nominees_without_photos(club, name):
    terms = MeetingTerms(secrets.token_bytes(16), name, ("members",), codes="election")
    with creating(club.client, club.codes, terms):
        assert club.client.put_meeting(name, terms)
    follow_members(club.client, club.codes, club.client.get_meeting(name))
    club.officer.open(f"/meeting/vote?name={name}&kind=election")
    club.officer.press("Save", {"q0.text": CHAIR, "q0.nominated": "yes", "secret": []})
    club.call()
    ann = club.phone(ANN)
    assert "Your photo" not in ann.stand()
    assert "Characters to remove: 1." in ann.send_entry("x" * 1001)
    ann.send_entry("Mine", portrait("red"))
    stand(club, BEN, "His")
    assert club.client.begin_meeting(name)
    with pytest.raises(LocalError, match="no candidates yet"):
        votes.open_vote(club.client, club.folder, name, codes=club.codes)
    club.fill()
    [vote] = club.client.get_meeting(name).votes
    assert vote.draft.questions[0].choices == (ANN, BEN)
    assert [details.photo for details in vote.draft.questions[0].details] == ["", ""]

    club.officer.open(f"/meeting/vote?name={name}&vote={vote.name}")
    page = club.officer.press("Save", {"q0.choices": f"{BEN}\nHal Hand"})
    assert "Nominations are still open" in page
    [vote] = club.client.get_meeting(name).votes
    assert vote.draft.questions[0].details[0].statement == "His"
    club.ada.post("/meeting/end", data={"name": name, "sure": "yes"}).raise_for_status()
    club.deliver()
    assert club.rows() == 0


@extended
def test_nominations_are_shared_backed_up_and_erased(own_club, tmp_path):
    club = own_club
    cluster = club.desk.settings.cluster
    sharing.share(club.folder, cluster)
    other = tmp_path / "other"
    other.mkdir()
    sharing.join(other, cluster, sharing.handover(club.folder))
    club.save_draft("board")
    club.call()
    stand(club, ANN, "Her own words", portrait("red"))
    club.phone(BEN).name(ANN)
    club.phone(ANN).name(CYN, office=1)
    club.deliver()
    assert len(club.mails(CYN)) == 2

    restored = tmp_path / "restored"
    restored.mkdir()
    (restored / STORE_FILE).write_bytes(dict(backup_files(club.folder))[STORE_FILE])
    sharing.catch_up(other)
    for folder in (other, restored):
        with Store(folder) as store:
            records = Records(store)
            [call] = records.calls()
            ann, _ = records.nominations(call)
            assert (ann.statement, len(ann.seconds)) == ("Her own words", 1)
            assert records.photo(ann).startswith(b"\xff\xd8")

    Eraser(club.client, [club.folder], [club.folder / "letters.csv"]).erase(ANN, wait_s=None)
    sharing.catch_up(other)
    for folder in (club.folder, other):
        content = codes_in(folder).store.content()
        assert ANN.encode() not in content
        assert b"Her own words" not in content
        assert not codes_in(folder).store.query("SELECT 1 FROM nomination_photos")
    assert CYN in club.show_list()
