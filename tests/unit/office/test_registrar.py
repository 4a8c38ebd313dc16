"""Saving a member checks everything first, and leaves nothing half done."""

import pytest

from quorate_client import NotFound
from quorate_office.registrar.changes import MemberInput, create_member, update_member
from quorate_office.roll.accounts import account_of
from quorate_office.roll.credentials import open_codes
from quorate_office.roll.languages import language_of
from quorate_office.roll.members import MemberError
from support.fakes.fake_admin_cluster import OfficeStandIn


@pytest.fixture
def cluster():
    return OfficeStandIn()


@pytest.fixture
def client(cluster, tmp_path):
    with cluster.office(tmp_path).connect() as client:
        yield client


@pytest.fixture
def codes(tmp_path):
    return open_codes(tmp_path / "letters.csv")


def test_edit_with_one_wrong_value_saves_none_of_the_others(client, codes):
    create_member(client, codes, MemberInput(name="Ann Lee", account="ann"))
    create_member(client, codes, MemberInput(name="Bo Diddley"))
    for email, account, problem in [
        ("bo@example.org", "ann", "has this account already"),
        ("bo@example.org", "b\no", "enter a user name"),
        ("no address", "bo", "is not an e-mail address"),
    ]:
        typed = MemberInput(email=email, account=account, language="fr")
        with pytest.raises(MemberError, match=problem):
            update_member(client, codes, "Bo Diddley", typed)
    assert codes["Bo Diddley"].email == ""
    assert account_of(codes, "Bo Diddley") == ""
    assert language_of(codes, "Bo Diddley") == ""


def test_member_is_not_added_for_a_sign_in_that_is_already_dealt_with(cluster, client, codes):
    with pytest.raises(NotFound, match="already dealt with"):
        create_member(client, codes, MemberInput(name="Ann Lee"), attempt_id="gone")
    assert cluster.voters == {}
