"""An officer's test of the settings: a whole sign-in that pins nothing and gives no code.

Its result says who is on the member list, so it begins only with a ticket from the desk.
"""

import json
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import NamedTuple

from cryptography.fernet import Fernet, InvalidToken

from quorate_client.errors import local_error
from quorate_common.messages import Message, message_of
from quorate_office.sign_in import errors
from quorate_office.sign_in.flow import START_PATH, redirect_address
from quorate_office.sign_in.identity import Identity
from quorate_office.sign_in.settings import Provider, Settings, load_provider, read_settings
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
        settings = read_settings(store)
    if settings is None:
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
    if identity.hides_addresses:
        return message_of(errors.addresses_hidden())
    has_address = bool(identity.addresses)
    matches_by_address = has_address and identity.is_verified and not provider.claim
    if identity.accounts or matches_by_address:
        return ""
    if has_address and not identity.is_verified and provider.claim in {"", "email"}:
        return message_of(errors.unverified())
    offered = ", ".join(identity.claims)
    return message_of(errors.no_claim(claim=provider.account_claim, claims=offered))


def save_test(store: Store, tested: Tested) -> None:
    """Keep a result for the desk's page. Raises LocalError."""
    text = tested.problem  # stored with its code and parameters, for the officer's language
    problem = json.dumps([text, getattr(text, "code", ""), getattr(text, "params", {})])
    row = tested._replace(problem=problem)
    retrying(lambda: store.query("REPLACE INTO sign_in_tests VALUES (1, ?, ?, ?, ?)", row))


def last_test(folder: Path) -> Tested | None:
    """Return the last result since the settings were saved. Raises LocalError."""
    with Store(folder, create=False) as store:
        rows = store.query("SELECT at, problem, account, member FROM sign_in_tests")
    if not rows:
        return None
    tested_at, stored_problem, account, login = rows[0]
    text, code, params = json.loads(stored_problem)
    problem = Message(text, code, **params) if text else ""
    return Tested(tested_at, problem, account, login)


@dataclass(frozen=True, slots=True)
class SetupStatus:
    """How far sign-in is set up. Each text is empty until it applies.

    Attributes:
        provider_name: the saved provider's name.
        redirect_address: the address to register with the provider. It needs a portal.
        test_link: the link that begins a test. It needs a provider and a portal.
        last_test: the result of the last test.
    """

    provider_name: str
    redirect_address: str
    test_link: str
    last_test: Tested | None


def setup_status(folder: Path, portal: str) -> SetupStatus:
    """Return the state of a folder's sign-in. `portal` is empty if there is none."""
    provider = load_provider(folder)
    is_on = provider is not None and bool(portal)
    return SetupStatus(
        provider_name=provider.name if provider else "",
        redirect_address=redirect_address(portal) if portal else "",
        test_link=test_link(folder, portal) if is_on else "",
        last_test=last_test(folder) if is_on else None,
    )
