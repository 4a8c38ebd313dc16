"""Changes to a hosted desk's accounts that are made on its own machine, by `quorate desk`.

No officer is signed in here: access to the desk's folder is the authority. That is how the first
administrator is invited, and how an officer who has lost their passkey gets back in.
"""

from dataclasses import dataclass, field
from pathlib import Path

from quorate_client import LocalError
from quorate_office import sharing
from quorate_office.accounts.address import host_of
from quorate_office.accounts.model import ALL_RIGHTS, Invitation, Rights
from quorate_office.accounts.store import AccountStore


@dataclass(frozen=True, slots=True)
class IssuedInvitation:
    """An invitation to make a passkey, and the token for its link."""

    invitation: Invitation
    token: str = field(repr=False)
    reset_officer: str | None
    """The name of the existing officer whose passkeys were revoked. None for a new officer."""
    administrators: tuple[str, ...]
    """The names of the administrators who could sign in before."""


def public_url_of(folder: Path) -> str:
    """Return the address at which the folder's hosted desk has run. Raises LocalError."""
    url = AccountStore(folder).current().public_url
    if not url:
        raise LocalError(
            f"{folder}: no hosted desk has run in this folder; give its folder with --folder,"
            " or its address with --public-url"
        )
    return url


def invite_officer(
    folder: Path, url: str, name: str | None, rights: Rights | None, *, only_first: bool
) -> IssuedInvitation | None:
    """Invite an officer to the desk at `url`. If they have an account, revoke their passkeys.

    Without `rights`, an existing officer keeps theirs, and a new one is an administrator. With
    `only_first`, returns None and invites nobody if an administrator can already sign in.
    """
    store = AccountStore(folder)
    host = host_of(url)

    def invite() -> IssuedInvitation | None:
        with store.changing() as accounts:
            administrators = tuple(officer.name for officer in accounts.administrators(host))
            if only_first and administrators:
                return None
            officer = None if name is None else accounts.named(name)
            if officer is None:
                invitation, token = accounts.invite(name, None, rights or ALL_RIGHTS)
            else:
                if rights is not None:
                    accounts.set_rights(officer, rights, None, host)
                invitation, token = accounts.reset(officer, None)
            invitation.is_first = (
                name is None and not administrators and invitation.rights.is_administrator
            )
            reset_officer = None if officer is None else officer.name
            return IssuedInvitation(invitation, token, reset_officer, administrators)

    if folder.is_dir():
        sharing.mark_if_new(folder)
    return sharing.retrying(invite)


def set_officer_rights(folder: Path, name: str, rights: Rights) -> str:
    """Change an officer's rights, and return their name as the desk has it. Raises LocalError."""
    store = AccountStore(folder)
    if not store.current().officers:
        raise LocalError(f"{folder}: has no officers; give a hosted desk's folder with --folder")

    def change() -> str:
        with store.changing() as accounts:
            officer = accounts.named(name)
            if officer is None:
                names = ", ".join(officer.name for officer in accounts.officers)
                raise LocalError(f"no officer is named {name!r}; give one of: {names}")
            accounts.set_rights(officer, rights, None, host_of(accounts.public_url))
            return officer.name

    return sharing.retrying(change)
