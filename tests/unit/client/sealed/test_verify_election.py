"""The checks before a ballot is sealed: of the election, the read token and the voter's key."""

from dataclasses import replace

import pytest

from quorate_client import LocalError, SealedElection, Untrusted
from quorate_client.sealed.verify_election import check_ballot_key, check_read_token, parse_election
from quorate_proto.signing.electorate import hash_read_token
from quorate_proto.v1.record_pb2 import GetSealedElectionResponse
from quorate_record.formats.setup import Announcement
from support import trust
from support.fakes import fake_sealed

DEFINITION = fake_sealed.definition()
ANNOUNCEMENT = Announcement.read(trust.member("announcement.json"))
ADA = fake_sealed.voter("ada")


def election_with(definition=DEFINITION, **fields):
    files = {name: trust.member(f"{name}.json") for name in ("announcement", "certificates")}
    return SealedElection(definition, True, GetSealedElectionResponse(**(files | fields)))


def test_unreadable_definition_is_untrusted(registrar_profile):
    with pytest.raises(Untrusted, match="no readable definition"):
        parse_election(GetSealedElectionResponse(definition=b"{}"), b"", registrar_profile)


@pytest.mark.parametrize("field", ["announcement", "certificates"])
def test_unreadable_announcement_is_untrusted(field):
    with pytest.raises(Untrusted, match="its announcement can't be read"):
        election_with(**{field: b"{}"}).check()


def test_officers_of_another_ca_than_the_definitions_are_untrusted():
    with pytest.raises(Untrusted, match="certificates are from a different CA"):
        election_with(replace(DEFINITION, ca=bytes(32))).check()


@pytest.mark.parametrize(
    ("changes", "problem"),
    [
        ({"what": "annul"}, "it was not announced"),
        ({"payload": {"election": "another"}}, "it was not announced"),
        ({"signature": b"forged"}, "no officer has signed its announcement"),
    ],
)
def test_announcement_must_be_an_officers_action_on_this_election(monkeypatch, changes, problem):
    announcement = replace(ANNOUNCEMENT, act=ANNOUNCEMENT.act._replace(**changes))
    monkeypatch.setattr(Announcement, "read", lambda _: announcement)
    with pytest.raises(Untrusted, match=problem):
        election_with().check()


def test_read_token_must_be_the_one_that_the_definition_commits_to():
    members_only = replace(DEFINITION, audience=hash_read_token(b"everybody's"))
    check_read_token(members_only, b"everybody's")
    check_read_token(members_only, b"")
    check_read_token(DEFINITION, b"another election's")
    with pytest.raises(Untrusted, match="another read token than the election's"):
        check_read_token(members_only, b"only ada's")


def test_voter_with_only_a_login_key_cannot_seal():
    with pytest.raises(LocalError, match="a sealed election needs two keys"):
        check_ballot_key(fake_sealed.entry("ada"), replace(ADA, ballot_key=None))


@pytest.mark.parametrize(("field", "value"), [("number", 0), ("ballot_key", bytes(32))])
def test_voter_whose_ballot_key_is_not_on_the_signed_roll_cannot_seal(field, value):
    entry = fake_sealed.entry("ada")
    check_ballot_key(entry, ADA)
    setattr(entry, field, value)
    with pytest.raises(Untrusted, match="your ballot key is not on the roll"):
        check_ballot_key(entry, ADA)
