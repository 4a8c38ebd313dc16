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
"""A refresh token lapses after 90 days without use."""

_renewing = Lock()
_unstored = dict[Path, SignIn]()


def sign_in_of(folder: Path, account: MailAccount) -> SignIn | None:
    """Return the sign-in that an account uses, even if it has ended. Raises LocalError."""
    stored = None if account.token_command else load_sign_in(folder)
    return _latest(folder, stored) if stored and stored.serves(account) else None


def login_of(folder: Path, sign_in: SignIn) -> Login:
    """Return a login that gets its tokens from a sign-in, or from the user's next one."""
    account = MailAccount(sign_in.cloud.smtp, sign_in.user)

    def token(refused: str = "") -> str:
        nonlocal sign_in
        with _renewing:
            with suppress(LocalError):  # rule 2
                found = sign_in_of(folder, account)
                is_same = found is not None and found.cloud.imap == sign_in.cloud.imap
                sign_in = found if found and is_same else sign_in.signed_out()
            tokens = sign_in.tokens
            if sign_in.problem or tokens.access == refused or time.time() >= tokens.renew_at:
                sign_in = _renew(folder, sign_in)
            return sign_in.tokens.access

    return Login(sign_in.user, token=token, renew=token)


def keep_alive(folder: Path) -> None:
    """Renew a sign-in that was not used for a day, or was refused. Raises LocalError."""
    with _renewing:
        if (stored := load_sign_in(folder)) is None or not stored.tokens.refresh:
            return
        latest = _latest(folder, stored)
        if latest.refusal or abs(time.time() - latest.tokens.granted_at) >= KEEP_ALIVE_S:
            _renew(folder, latest)
        elif latest != stored:
            _keep(folder, latest)


def _renew(folder: Path, former: SignIn) -> SignIn:
    if not former.tokens.refresh:
        raise LocalError(former.problem)
    try:
        tokens = Entra(former.cloud, former.application).renew(former.tokens)
    except RefusedError as error:
        _keep(folder, lapsed := replace(former, refusal=error.error))
        raise LocalError(lapsed.problem) from None
    renewed = replace(former, tokens=tokens, renewals=former.renewals + 1, refusal="")
    _keep(folder, renewed)
    return renewed


def _latest(folder: Path, stored: SignIn) -> SignIn:
    own = _unstored.get(folder, stored)
    return own if _follows(own, stored) else stored


def _follows(own: SignIn, stored: SignIn) -> bool:
    return own.id == stored.id and own.renewals >= stored.renewals


def _keep(folder: Path, sign_in: SignIn) -> None:
    def write() -> None:
        with Store(folder) as store, store.transaction():
            if (stored := get_sign_in(store)) and stored != sign_in and _follows(sign_in, stored):
                put_sign_in(store, sign_in)

    _unstored[folder] = sign_in
    if sharing.status(folder).state is not sharing.State.UNREACHABLE:
        with suppress(LocalError):
            sharing.retrying(write)
            del _unstored[folder]
