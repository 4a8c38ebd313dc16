"""The refusals that keep codes from wrong mail, and the account's login from wrong servers."""

from contextlib import nullcontext
from dataclasses import replace
from unittest.mock import Mock

import pytest

from quorate_client import ElectionState, LocalError, MeetingState
from quorate_common.messages import message_of
from quorate_office.letters import mailing
from quorate_office.letters.describing import election_from_cluster
from quorate_office.letters.mailing import LetterElection
from quorate_office.mail import Delivery, Kind, Mailer, Request, State, entries, ledger
from quorate_office.mail.account import save_account
from quorate_office.mail.audience import Audience, find_subject
from quorate_office.mail.login import Login
from quorate_office.mail.pacing import Pacer
from quorate_office.mail.planner import Planner
from quorate_office.mail.queue import MailQueue
from quorate_office.mail.signing_in import PendingSignIn
from quorate_office.organisation.mail_account import MailAccount
from quorate_office.organisation.microsoft_account import Cloud
from quorate_office.organisation.settings import Organisation
from quorate_office.votes.vote import Vote, VoteKind
from quorate_proto.v1.election_pb2 import Election
from support.fakes.lookups import hold

ACCOUNT = MailAccount("smtp://mail.example.invalid", "vote")
PRINT_COMMAND = "print-token"
BOARD = LetterElection("board", "Board", groups=(), opens_us=0, ends_us=1, weighted=False)


@pytest.fixture(scope="module")
def queue(tmp_path_factory):
    with MailQueue.open(tmp_path_factory.mktemp("queue")) as queue:
        yield queue


def refusal_code(action, *arguments, **options):
    with pytest.raises(LocalError) as refusal:
        action(*arguments, **options)
    return message_of(refusal.value).code


@pytest.mark.parametrize(
    ("state", "meeting", "kind", "code"),
    [
        (ElectionState.ANNOUNCED, "", Kind.REMINDER, "mail-not-open"),
        (ElectionState.CLOSED, "", Kind.INVITATION, "mail-over"),
        (ElectionState.OPEN, "", Kind.RESTORE, "not-restored"),
        (ElectionState.OPEN, "", Kind.EXTENSION, "mail-not-extended"),
        (ElectionState.CLOSED, "", Kind.RESULTS, "mail-no-result"),
        (ElectionState.OPEN, "assembly", Kind.INVITATION, "mail-meeting"),
    ],
)
def test_mail_that_does_not_fit_the_elections_state_is_refused(state, meeting, kind, code):
    election = Election(name="board", state=state, meeting=meeting)
    client = Mock()
    client.get_election.return_value = election
    client.get_election_details.return_value = Mock(election=election, definition=Mock(ends_us=0))
    assert refusal_code(find_subject, client, "board", kind) == code


def test_election_or_meeting_that_is_over_gets_no_letters():
    client = Mock()
    board = Vote.of_election(Election(name="board", state=ElectionState.CLOSED))
    assert refusal_code(election_from_cluster, client, board) == "election-over"
    assembly = replace(board, kind=VoteKind.MEETING, name="assembly")
    client.get_meeting.return_value.state = MeetingState.ENDED
    assert refusal_code(election_from_cluster, client, assembly) == "meeting-over"


def test_file_of_an_election_with_its_own_codes_gets_no_lasting_codes(monkeypatch, tmp_path):
    monkeypatch.setattr(mailing, "_read_election", lambda _: replace(BOARD, codes="election"))
    with pytest.raises(LocalError, match="has its own codes or links"):
        mailing.election_from_file(tmp_path / "board.toml")


def test_deleted_electorate_is_not_replaced_by_the_roll():
    client = hold(Mock(), Election(name=BOARD.name, electorate=b"e" * 16, delete_time={}))
    with pytest.raises(LocalError, match="its list of voters is deleted"):
        entries.address_book(client, Mock(), replace(BOARD, codes="election"))


def test_resend_to_somebody_outside_the_audience_is_refused(queue):
    audience = Audience(BOARD, "", letters=(), skipped={})
    planner = Planner(queue, Request("board", resend=("eve",)), audience)
    assert refusal_code(planner.compare, audience) == "mail-not-a-recipient"


@pytest.mark.parametrize(
    ("is_begun", "advice"), [(False, "send this mail without fresh codes"), (True, "add --again")]
)
def test_fresh_codes_are_refused_if_none_would_be_made(monkeypatch, queue, is_begun, advice):
    mailer = Mailer(queue.store.folder, Organisation())
    plan = Mock(renews_codes=not is_begun, audience=Mock(election=replace(BOARD, codes="election")))
    monkeypatch.setattr(mailer, "_find_voters", Mock())
    monkeypatch.setattr(mailer, "_plan", lambda *_: plan)
    with pytest.raises(LocalError, match=advice):
        mailer.plan(Mock(), Request("board", fresh_codes=True))


def test_name_of_two_voters_selects_neither(monkeypatch, queue):
    namesakes = [Mock(login_id=login, display_name="Ann", email="") for login in ("ann", "ann-2")]
    directory = Mock(search=lambda _: Mock(members=namesakes))
    mailer = Mailer(queue.store.folder, Organisation())
    monkeypatch.setattr(mailer, "_code_list", dict)
    monkeypatch.setattr("quorate_office.mail.mailer.Directory", lambda *_: directory)
    with pytest.raises(LocalError, match="fits several voters; name one of: ann, ann-2"):
        mailer.find_voter(Mock(), "Ann")


def test_second_sender_of_a_folder_is_refused(monkeypatch, tmp_path):
    monkeypatch.setattr(ledger, "sender_lock", lambda _: nullcontext(enter_result=False))
    assert refusal_code(ledger.only_sender(tmp_path).__enter__) == "mail-busy"


def test_sender_is_refused_while_another_desk_has_the_lease(monkeypatch, tmp_path):
    monkeypatch.setattr(ledger.sharing, "lease", lambda *_: nullcontext())
    assert refusal_code(ledger.only_sender(tmp_path).__enter__) == "mail-busy"


def test_run_whose_note_is_gone_claims_no_mail(queue):
    claiming = ledger.ClaimingLedger(queue, "paused-run", wait=lambda _: True)
    delivery = Delivery("ann", "Ann", "ann@example.invalid", "", "token", State.WAITING)
    with pytest.raises(ledger.PausedError):
        claiming.prepare([delivery], Pacer(ACCOUNT, ()))


def test_login_without_a_password_is_not_tried():
    assert refusal_code(Login("vote").sasl, ["PLAIN"]) == "mail-no-password"


@pytest.mark.parametrize(
    ("token_command", "change", "code"),
    [
        ("", {"server": "smtp://other.example.invalid"}, "mail-password-missing"),
        ("", {"bounces": "/var/mail/vote"}, "mail-not-imap"),
        (PRINT_COMMAND, {"server": "smtp://other.example.invalid"}, "mail-operator-account"),
    ],
)
def test_hosted_officer_cannot_redirect_the_stored_login(
    monkeypatch, tmp_path, token_command, change, code
):
    stored = Organisation(mail=replace(ACCOUNT, token_command=token_command))
    monkeypatch.setattr(Organisation, "load", lambda _: stored)
    monkeypatch.setattr("quorate_office.mail.account.load_password", lambda _: "stored")
    monkeypatch.setattr("quorate_office.mail.account.sign_in_of", lambda *_: None)
    changed = replace(stored, mail=replace(stored.mail, **change))
    assert refusal_code(save_account, tmp_path, lambda _: changed, is_hosted=True) == code


def test_hosted_officer_cannot_replace_the_operators_account_by_a_sign_in(monkeypatch, tmp_path):
    stored = Organisation(mail=replace(ACCOUNT, token_command=PRINT_COMMAND))
    monkeypatch.setattr(Organisation, "load", lambda _: stored)
    monkeypatch.setattr("quorate_office.mail.signing_in.Entra", Mock())
    assert refusal_code(PendingSignIn, tmp_path, Mock(), is_hosted=True) == "mail-operator-account"


def test_microsoft_token_does_not_go_to_another_mailbox(monkeypatch, queue):
    account = replace(ACCOUNT, bounces="imaps://other.example.invalid")
    mailer = Mailer(queue.store.folder, Organisation(mail=account))
    monkeypatch.setattr(mailer, "sign_in", lambda: Mock(cloud=Cloud()))
    monkeypatch.setattr("quorate_office.mail.carrier.check_imap", Mock())
    with pytest.raises(LocalError, match="is not for this server"):
        mailer.check_mailbox()
