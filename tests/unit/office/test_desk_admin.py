"""Changes to a hosted desk's accounts from its own machine."""

from quorate_office.desk_admin import invite_officer


def test_issued_invitation_keeps_its_token_out_of_its_repr(tmp_path):
    issued = invite_officer(tmp_path, "https://desk.example.org", "Ada", None, only_first=False)

    assert issued is not None
    assert issued.token not in repr(issued)
