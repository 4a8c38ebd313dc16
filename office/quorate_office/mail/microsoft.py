"""The login of an account that is signed in to Microsoft 365, and the renewal of its tokens.

Rule 1. Desks and commands share the stored tokens. The first to find them due renews them, about
        once an hour. Two may do so at once, since Microsoft keeps replaced tokens valid.
Rule 2. Tokens that cannot be stored are kept in memory. So mail about a full disk still goes out.
Rule 3. A renewal never replaces a later one, another sign-in, or a sign-out.
"""

import time
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from threading import Lock

from quorate_client.errors import LocalError
from quorate_office import sharing
from quorate_office.mail.entra import Entra, RefusedError
from quorate_office.mail.login import Login
from quorate_office.organisation.mail_account import MailAccount
from quorate_office.organisation.microsoft_account import (
    SignIn,
    get_sign_in,
    load_sign_in,
    put_sign_in,
)
from quorate_office.store.database import Store

KEEP_ALIVE_S = 86_400
"""An unused sign-in is renewed this often, since a refresh token lapses after 90 days."""

_renewal_lock = Lock()
_unstored: dict[Path, SignIn] = {}
"""The sign-ins of rule 2, by folder."""


def sign_in_of(folder: Path, account: MailAccount) -> SignIn | None:
    """Return the sign-in that an account uses, even if it has ended. Raises LocalError."""
    if account.token_command:
        return None
    stored = load_sign_in(folder)
    if stored is None or not stored.serves(account):
        return None
    return _latest(folder, stored)


def login_of(folder: Path, sign_in: SignIn) -> Login:
    """Return a login that gets its tokens from a sign-in, or from the user's next one."""
    account = MailAccount(sign_in.cloud.smtp, sign_in.user)

    def token(refused: str = "") -> str:
        """Return a valid access token, other than the one that a server has `refused`."""
        nonlocal sign_in
        with _renewal_lock:
            with suppress(LocalError):  # rule 2
                current = sign_in_of(folder, account)
                if current is not None and current.cloud.imap == sign_in.cloud.imap:
                    sign_in = current
                else:  # a token for other servers must not go to those of this login
                    sign_in = sign_in.signed_out()
            tokens = sign_in.tokens
            if sign_in.problem or tokens.access == refused or time.time() >= tokens.renew_at:
                sign_in = _renew(folder, sign_in)
            return sign_in.tokens.access

    return Login(sign_in.user, token=token, renew=token)


def keep_alive(folder: Path) -> None:
    """Renew a sign-in that was not used for a day, or was refused. Raises LocalError."""
    with _renewal_lock:
        stored = load_sign_in(folder)
        if stored is None or not stored.tokens.refresh:
            return
        latest = _latest(folder, stored)
        if latest.refusal or abs(time.time() - latest.tokens.granted_at) >= KEEP_ALIVE_S:
            _renew(folder, latest)
        elif latest != stored:
            _save(folder, latest)


def _renew(folder: Path, former: SignIn) -> SignIn:
    if not former.tokens.refresh:
        raise LocalError(former.problem)
    try:
        tokens = Entra(former.cloud, former.application).renew(former.tokens)
    except RefusedError as error:
        lapsed = replace(former, refusal=error.error)
        _save(folder, lapsed)
        raise LocalError(lapsed.problem) from None
    renewed = replace(former, tokens=tokens, renewals=former.renewals + 1, refusal="")
    _save(folder, renewed)
    return renewed


def _latest(folder: Path, stored: SignIn) -> SignIn:
    """Return the stored sign-in, or its renewal that is only in memory."""
    in_memory = _unstored.get(folder, stored)
    return in_memory if _may_replace(in_memory, stored) else stored


def _may_replace(renewed: SignIn, stored: SignIn) -> bool:
    """Apply rule 3."""
    return renewed.id == stored.id and renewed.renewals >= stored.renewals


def _save(folder: Path, sign_in: SignIn) -> None:
    """Store a sign-in, or else keep it in memory (rule 2)."""

    def write() -> None:
        with Store(folder) as store, store.transaction():
            stored = get_sign_in(store)
            if stored and stored != sign_in and _may_replace(sign_in, stored):
                put_sign_in(store, sign_in)

    _unstored[folder] = sign_in
    if sharing.status(folder).state is not sharing.State.UNREACHABLE:
        with suppress(LocalError):
            sharing.retrying(write)
            del _unstored[folder]
