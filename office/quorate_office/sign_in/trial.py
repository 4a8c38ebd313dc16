"""An officer's test of the settings: a whole sign-in that pins nothing and gives no code.

Its result says who is on the member list, so it begins only with a ticket from the desk.
"""

import json
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from cryptography.fernet import Fernet, InvalidToken

from quorate_client.errors import local_error
from quorate_common.messages import Message, message_of
from quorate_office.sign_in import errors
from quorate_office.sign_in.flow import START_PATH
from quorate_office.sign_in.identity import Identity
from quorate_office.sign_in.settings import Provider, Settings, read_settings
from quorate_office.store.database import Store
from quorate_office.store.locks import retrying

TICKET_S = 3600
_TICKET = b"test"


class Tested(NamedTuple):
    """A test's result. `problem` is empty if it worked. `login` is the matching member, or ""."""

    at: float
    problem: str
    account: str
    login: str


def test_link(folder: Path, portal: str) -> str:
    """Return the link that begins a test. Raises LocalError."""
    with Store(folder, create=False) as store:
        if (settings := read_settings(store)) is None:
            raise local_error("signing in with an account is not set up", code="sign-in-off")
    ticket = Fernet(settings.key).encrypt(_TICKET).decode().replace("=", "%3D")
    return f"{portal.rstrip('/')}{START_PATH}?test={ticket}"


def is_ticket(settings: Settings, ticket: str) -> bool:
    """Return whether a desk has lately made this ticket."""
    with suppress(InvalidToken, ValueError):
        return Fernet(settings.key).decrypt(ticket, TICKET_S) == _TICKET
    return False


def claim_problem(provider: Provider, identity: Identity) -> str:
    """Return why members could not be matched by what the provider has sent, or ""."""
    claim = provider.account_claim
    has_address = bool(identity.addresses)
    if identity.hides_addresses:
        return message_of(errors.addresses_hidden())
    if identity.accounts or (has_address and identity.is_verified and not provider.claim):
        return ""
    if has_address and not identity.is_verified and provider.claim in {"", "email"}:
        return message_of(errors.unverified())
    return message_of(errors.no_claim(claim=claim, claims=", ".join(identity.claims)))


def save_test(store: Store, tested: Tested) -> None:
    """Keep a result for the desk's page. Raises LocalError."""
    text = tested.problem
    problem = json.dumps([text, getattr(text, "code", ""), getattr(text, "params", {})])
    row = tested._replace(problem=problem)
    retrying(lambda: store.query("REPLACE INTO sign_in_tests VALUES (1, ?, ?, ?, ?)", row))


def last_test(folder: Path) -> Tested | None:
    """Return the last result since the settings were saved. Raises LocalError."""
    with Store(folder, create=False) as store:
        for at, problem, *who in store.query(
            "SELECT at, problem, account, member FROM sign_in_tests"
        ):
            text, code, params = json.loads(problem)
            return Tested(at, text and Message(text, code, **params), *who)
    return None
