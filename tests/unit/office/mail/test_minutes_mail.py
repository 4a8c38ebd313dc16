"""A meeting's minutes as a mail's attachment."""

from email import message_from_bytes, policy
from unittest.mock import MagicMock

import pytest
import typer

from quorate_cli.commands.meeting.records import _choose_document
from quorate_office.mail import Kind, audience
from quorate_office.mail.message import BOUNDARY, Mail, Sender, encode, page_part
from quorate_office.votes.vote import Vote
from quorate_proto.v1.election_pb2 import ELECTION_STATE_OPEN, Election
from support.fakes.fake_meeting import refused

TOKEN = "ab" * 16


def test_attached_page_arrives_whole_and_a_bounce_is_still_recognised():
    page = "<p>Zoë</p>\n.\n--=_mixed_".encode()
    mail = Mail("a@x.test", "Minutes", "text", "<p>html</p>", "", page_part(page, "minutes.html"))
    content = encode(mail, Sender("Club", "b@x.test"), TOKEN, "en")

    parsed = message_from_bytes(content, policy=policy.default)
    [attachment] = parsed.iter_attachments()
    assert attachment.get_payload(decode=True) == page
    assert parsed.get_body(("html",)).get_content().strip() == "<p>html</p>"
    assert BOUNDARY.search(content)[1].decode() == TOKEN


def test_election_has_no_minutes_to_send(monkeypatch):
    election = Vote.of_election(Election(name="board", state=ELECTION_STATE_OPEN))
    monkeypatch.setattr(audience, "look_up", MagicMock(return_value=election))
    with refused("mail-no-minutes"):
        audience.find_subject(MagicMock(), "board", Kind.MINUTES)


def test_command_writes_one_document_at_a_time():
    with pytest.raises(typer.BadParameter):
        _choose_document(MagicMock(json=True), for_members=False, for_auditors=True)
