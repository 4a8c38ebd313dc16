"""The voting site that the operator has given a hosted desk, with `quorate desk --site`.

A link carries a member's code to its site, whose page then sees the vote. So if the operator has
set a site, officers cannot choose another.

Rule 1. If the operator has set a site, every link leads there, whatever else is stored or given.
Rule 2. A hosted desk takes the site from its own command line, since the store can be restored or
        replaced. At each start it notes the site in the `AccountStore`, where commands and other
        desks read it.
Rule 3. A desk that `quorate start` runs has a voting site of its own, so it deletes that note.
"""

from collections.abc import Generator, Sequence
from contextlib import contextmanager
from pathlib import Path

from quorate_office.accounts.store import AccountStore, AccountsUnavailableError
from quorate_office.letters.mailing import parse_root_url
from quorate_office.organisation.mail_account import SettingError, checking

_served: dict[Path, tuple[str, ...]] = {}
"""The addresses that this process was started with, by its desk's folder."""


@contextmanager
def serving(folder: Path, sites: Sequence[str]) -> Generator[None]:
    """Take `sites` as the operator's addresses for a folder, while the context lasts (rule 2)."""
    key = folder.resolve()
    _served[key] = tuple(sites)
    try:
        yield
    finally:
        del _served[key]


def operator_sites(folder: Path) -> tuple[str, ...]:
    """Return the site's addresses, the main one first. Empty if the operator has set none."""
    if served := _served.get(folder.resolve()):
        return served
    try:
        accounts = AccountStore(folder).current()
    except AccountsUnavailableError:  # alerts about a damaged store must still be sent
        return ()
    return (accounts.site_url, *accounts.further_site_urls) if accounts.site_url else ()


def operator_site(folder: Path) -> str:
    """Return the site's main address, or "" if the operator has set none."""
    sites = operator_sites(folder)
    return sites[0] if sites else ""


def refuse_other_site(folder: Path, given: str | None) -> None:
    """Raise SettingError if `given` is an address that the operator's site does not have."""
    if not given:
        return
    sites = operator_sites(folder)
    if not sites:
        return
    with checking("site"):
        address = parse_root_url(given, allow_lan=True)
    if address.rstrip("/").lower() not in sites:
        raise SettingError(
            "site",
            f"links lead only to {sites[0]}, which the hosted desk was started with; leave this "
            "option out, or start that desk with another --site",
        )


def forget_operator_site(folder: Path) -> None:
    """Forget the site of a hosted desk that had this office before (rule 3). Raises LocalError."""
    if operator_sites(folder):
        with AccountStore(folder).changing() as accounts:
            accounts.site_url = ""
            accounts.further_site_urls = []
