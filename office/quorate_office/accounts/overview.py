"""The part of a hosted desk's accounts that one officer may see."""

from collections.abc import Collection
from dataclasses import dataclass

from quorate_office.accounts.model import (
    CHANGE_EVENTS,
    LINK_EVENTS,
    Accounts,
    Event,
    EventKind,
    Invitation,
    Officer,
    Role,
)


@dataclass(frozen=True)
class AccountOverview:
    """The officers, the open invitations, and the account log by topic, with the newest first."""

    officers: list[Officer]
    administrators: list[Officer]
    """The administrators who can sign in."""
    invitations: list[Invitation]
    changes: list[Event]
    code_downloads: list[Event]
    key_downloads: list[Event]
    member_links: list[Event]
    """The changes to the accounts with which members sign in."""
    sign_ins: list[Event]


def account_overview(accounts: Accounts, viewer: Officer, host: str) -> AccountOverview:
    """Return the overview for the desk at `host`. The door role sees no colleague and no log."""
    is_door = viewer.rights.role is Role.DOOR
    visible_events = [] if is_door else accounts.events

    def newest_first(kinds: Collection[EventKind]) -> list[Event]:
        return [event for event in reversed(visible_events) if event.kind in kinds]

    return AccountOverview(
        officers=[viewer] if is_door else accounts.officers,
        administrators=accounts.administrators(host),
        invitations=accounts.open_invitations(),
        changes=newest_first(CHANGE_EVENTS),
        code_downloads=newest_first({EventKind.CODES_DOWNLOADED}),
        key_downloads=newest_first({EventKind.KEY_DOWNLOADED}),
        member_links=newest_first(LINK_EVENTS),
        sign_ins=newest_first({EventKind.SIGNED_IN}),
    )
