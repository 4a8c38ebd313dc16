"""The accounts refuse changes that would lock officers out, or give them rights they lack."""

from copy import deepcopy

import pytest

from quorate_client import LocalError
from quorate_common.messages import message_of
from quorate_office.accounts.model import Accounts, Officer, Passkey, Rights, Role

HOST = "desk.example.org"
REFUSED_CHANGES = {
    "officer-unknown": lambda accounts, _ada, _ben: accounts.officer("removed"),
    "officer-locked-out by a reset": lambda accounts, ada, _ben: accounts.reset(ada, by=ada),
    "officer-locked-out without a passkey": lambda accounts, ada, _ben: accounts.remove_passkey(
        ada, "key of Ada", HOST
    ),
    "passkey-known": lambda accounts, _ada, ben: accounts.add_passkey(
        ben, Passkey("key of Ada", "", HOST)
    ),
    "officer-no-administrator invites": lambda accounts, _ada, ben: accounts.invite("Eve", by=ben),
    "officer-no-administrator resets": lambda accounts, ada, ben: accounts.reset(ada, by=ben),
    "officer-no-administrator promotes": lambda accounts, _ada, ben: accounts.set_rights(
        ben, Rights(Role.ADMINISTRATOR), ben, HOST
    ),
}
"""Each key begins with the code of the refusal."""


def officer(name: str, role: Role) -> Officer:
    return Officer(name.lower(), name, [Passkey(f"key of {name}", "", HOST)], Rights(role))


@pytest.mark.parametrize("case", REFUSED_CHANGES)
def test_forbidden_change_is_refused_and_changes_nothing(case):
    ada = officer("Ada", Role.ADMINISTRATOR)
    ben = officer("Ben", Role.OFFICER)
    accounts = Accounts(officers=[ada, ben])
    before = deepcopy(accounts)
    with pytest.raises(LocalError) as refusal:
        REFUSED_CHANGES[case](accounts, ada, ben)
    assert message_of(refusal.value).code == case.split()[0]
    assert accounts == before
