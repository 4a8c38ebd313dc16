"""Officers, their passkeys and invitations, and the rules for changing them. No I/O.

Rule 1. An invitation works once, and for INVITATION_LIFETIME. Only its token's hash is kept.
Rule 2. A new invitation replaces the earlier one for the same name. So does one without a name.
Rule 3. A new link for an officer, or their removal, revokes their passkeys at once, and with them
        the invitations that they have made: a thief may have made one.
Rule 4. Officers cannot lock themselves out. The last passkey and the last administrator stay.
Rule 5. Every change is recorded as an event. So are sign-ins and downloads of codes and keys.
Rule 6. A session belongs to its passkey, and goes with it. Only its token's hash is kept.
Rule 7. Only administrators change other accounts. Losing that role ends one's invitations.
Rule 8. A meeting has one projector's link. It ends with its maker's passkeys, as in rule 3.

Changes raise LocalError. `by` is the acting officer, or None for the server's command line.
"""

import secrets
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from enum import StrEnum
from hashlib import sha256
from typing import NamedTuple

from quorate_client.errors import LocalError, local_error
from quorate_office.accounts.names import is_same_name, parse_name

INVITATION_LIFETIME = timedelta(days=3)
MAX_OFFICERS = 50
"""Open invitations count too."""
MAX_PASSKEYS = 10
"""For each officer."""
MAX_EVENTS = 500
"""Changes share this limit. Every other kind has its own, so sign-ins cannot push changes out."""
MAX_PROJECTOR_LINKS = 50
"""A further one ends the oldest."""
_TOKEN_BYTES = 24
_OFFICER_ID_BYTES = 16


def _now() -> datetime:
    return datetime.now(UTC).replace(microsecond=0)


def hash_token(token: str) -> str:
    """Return the hash that is stored in place of a random token."""
    return sha256(token.encode(errors="replace")).hexdigest()


class Role(StrEnum):
    """What an account is for."""

    ADMINISTRATOR = "administrator"
    """Also manages the officers, and the settings that could take the desk over."""
    OFFICER = "officer"
    DOOR = "door"
    """Only checks members in and out, and enters proxies."""


@dataclass(frozen=True, slots=True)
class Rights:
    """A role, and what the door role may do besides. The default is that of earlier releases."""

    role: Role = Role.ADMINISTRATOR
    shows_codes: bool = False
    adds_members: bool = False

    @property
    def is_administrator(self) -> bool:
        """Whether the role is that of an administrator."""
        return self.role is Role.ADMINISTRATOR


ALL_RIGHTS = Rights()


@dataclass(slots=True)
class Session:
    """One browser's sign-in, with the Unix times of its start and of its last saved activity."""

    digest: str
    began_s: float
    active_s: float


class PasskeyUse(NamedTuple):
    """A passkey's verified answer to a challenge, which is open until `expires_s`."""

    passkey_id: str
    sign_count: int
    challenge: str
    expires_s: float
    at_s: float


@dataclass(slots=True)
class Passkey:
    """A WebAuthn credential for the desk at `host`. `id` and `public_key` are base64url."""

    id: str
    public_key: str
    host: str
    sign_count: int = 0
    label: str = ""
    created: datetime = field(default_factory=_now)
    used: datetime = field(default_factory=_now)
    sessions: list[Session] = field(default_factory=list[Session])


@dataclass(slots=True)
class Officer:
    """A person who may use the desk. `id` is WebAuthn's user handle."""

    id: str
    name: str
    passkeys: list[Passkey] = field(default_factory=list[Passkey])
    rights: Rights = ALL_RIGHTS

    def passkeys_at(self, host: str) -> list[Passkey]:
        """Return the passkeys that work at a host. The desk may have had another address."""
        return [passkey for passkey in self.passkeys if passkey.host == host]


class OwnedPasskey(NamedTuple):
    """A passkey, with the officer whom it belongs to."""

    officer: Officer
    passkey: Passkey


class SignedIn(NamedTuple):
    """A session, with its officer and the passkey that began it."""

    officer: Officer
    passkey: Passkey
    session: Session


@dataclass(slots=True)
class Invitation:
    """A one-time link. Without a `name`, its holder enters one. `by` is an officer's id, or ""."""

    digest: str
    officer_id: str
    name: str
    by: str
    expires: datetime
    is_first: bool = False
    """It was made while nobody could sign in, and ends as soon as somebody can."""
    rights: Rights = ALL_RIGHTS


@dataclass(slots=True)
class ProjectorLink:
    """A link that shows the meeting with this id, in hex. `by` is an officer's id."""

    digest: str
    meeting: str
    by: str


class EventKind(StrEnum):
    """What happened to an account."""

    INVITED = "invited"
    CANCELLED = "cancelled"
    ENROLLED = "enrolled"
    RESET = "reset"
    REMOVED = "removed"
    PASSKEY_ADDED = "passkey-added"
    PASSKEY_REMOVED = "passkey-removed"
    SIGNED_IN = "signed-in"
    CODES_DOWNLOADED = "codes-downloaded"
    KEY_DOWNLOADED = "key-downloaded"
    HANDOVER_DOWNLOADED = "handover-downloaded"
    ROLE_CHANGED = "role-changed"
    PROVIDER_SAVED = "provider-saved"
    PROVIDER_REMOVED = "provider-removed"
    ACCOUNT_LINKED = "account-linked"
    ACCOUNT_UNLINKED = "account-unlinked"

    @property
    def is_change(self) -> bool:
        """Whether it has changed an account, and not only used one."""
        return self in CHANGE_EVENTS


LINK_EVENTS = frozenset({EventKind.ACCOUNT_LINKED, EventKind.ACCOUNT_UNLINKED})
"""The events about a member's account. Their subject is the member's roll number."""
_USE_EVENTS = frozenset({EventKind.SIGNED_IN, EventKind.CODES_DOWNLOADED, EventKind.KEY_DOWNLOADED})
CHANGE_EVENTS = frozenset(EventKind) - _USE_EVENTS - LINK_EVENTS


@dataclass(slots=True)
class Event:
    """An entry of the account log, with names. `by` is "" for the server's command line."""

    at: datetime
    kind: EventKind
    by: str
    subject: str
    rights: Rights | None = None


@dataclass(slots=True)
class Accounts:
    """All accounts of one desk, and its own and the voting site's address at its last start.

    `answered` has the challenges that passkeys have answered, with the Unix time of their expiry.
    """

    public_url: str = ""
    officers: list[Officer] = field(default_factory=list[Officer])
    invitations: list[Invitation] = field(default_factory=list[Invitation])
    events: list[Event] = field(default_factory=list[Event])
    site_url: str = ""
    answered: dict[str, float] = field(default_factory=dict[str, float])
    projector_links: list[ProjectorLink] = field(default_factory=list[ProjectorLink])
    portal_url: str = ""
    further_site_urls: list[str] = field(default_factory=list[str])

    def named(self, name: str) -> Officer | None:
        """Return the officer of this name."""
        for officer in self.officers:
            if is_same_name(name, officer.name):
                return officer
        return None

    def officer(self, officer_id: str) -> Officer:
        """Return the officer with this id. Raises LocalError."""
        for officer in self.officers:
            if officer.id == officer_id:
                return officer
        raise local_error("this officer has been removed", code="officer-unknown")

    def owner_of(self, passkey_id: str) -> OwnedPasskey | None:
        """Return the passkey with this id, and its officer."""
        for officer in self.officers:
            for passkey in officer.passkeys:
                if passkey.id == passkey_id:
                    return OwnedPasskey(officer, passkey)
        return None

    def session(self, digest: str) -> SignedIn | None:
        """Return the session whose token has this hash, even if it has timed out."""
        for officer in self.officers:
            for passkey in officer.passkeys:
                for session in passkey.sessions:
                    if session.digest == digest:
                        return SignedIn(officer, passkey, session)
        return None

    def officers_with_passkey(self, host: str) -> list[Officer]:
        """Return the officers who can sign in at this host."""
        return [officer for officer in self.officers if officer.passkeys_at(host)]

    def administrators(self, host: str) -> list[Officer]:
        """Return the administrators who can sign in at this host."""
        officers = self.officers_with_passkey(host)
        return [officer for officer in officers if officer.rights.is_administrator]

    def open_invitations(self) -> list[Invitation]:
        """Return the invitations that have not expired."""
        return [invitation for invitation in self.invitations if invitation.expires > _now()]

    def invitation(self, token: str) -> Invitation | None:
        """Return the open invitation that has this token."""
        digest = hash_token(token)
        for invitation in self.open_invitations():
            if invitation.digest == digest:
                return invitation
        return None

    def invite(
        self, name: str | None, by: Officer | None, rights: Rights = ALL_RIGHTS
    ) -> tuple[Invitation, str]:
        """Invite a new officer. Return the invitation and its token."""
        _require_administrator(by)
        others = [  # rule 2
            invitation
            for invitation in self.open_invitations()
            if not is_same_name(name or "", invitation.name)
        ]
        taken = self._taken_names(others)
        name = "" if name is None else parse_name(name, taken)
        if len(taken) >= MAX_OFFICERS:
            raise local_error(
                f"a desk has at most {MAX_OFFICERS} officers and invitations; remove one first",
                code="officers-full",
                most=MAX_OFFICERS,
            )
        self.invitations = others
        self._record(EventKind.INVITED, by, name, rights)
        return self._issue(secrets.token_hex(_OFFICER_ID_BYTES), name, by, rights)

    def reset(self, officer: Officer, by: Officer | None) -> tuple[Invitation, str]:
        """Revoke an officer's passkeys. Return an invitation to make a new one, and its token."""
        _require_administrator(by)
        if officer is by:
            raise _locks_out()
        self._revoke(officer)
        self._record(EventKind.RESET, by, officer.name)
        return self._issue(officer.id, officer.name, by, officer.rights)

    def set_rights(self, officer: Officer, rights: Rights, by: Officer | None, host: str) -> None:
        """Change an officer's role, unless no other administrator could sign in at `host`."""
        _require_administrator(by)
        if rights == officer.rights:
            return
        if not rights.is_administrator:
            self._require_other_administrator(officer, host)
            self.invitations = [
                invitation for invitation in self.invitations if invitation.by != officer.id
            ]
        if rights.role is Role.DOOR:
            self._end_projector_links(officer)
        officer.rights = rights
        for invitation in self.invitations:
            if invitation.officer_id == officer.id:
                invitation.rights = rights
        self._record(EventKind.ROLE_CHANGED, by, officer.name, rights)

    def cancel(self, digest: str, by: Officer) -> None:
        """End an invitation, unless it has ended."""
        _require_administrator(by)
        for invitation in self.open_invitations():
            if invitation.digest == digest:
                self.invitations.remove(invitation)
                self._record(EventKind.CANCELLED, by, invitation.name)

    def invitee(self, invitation: Invitation, typed_name: str) -> Officer:
        """Return the officer whom an invitation would enrol: a known one, or a new one.

        Nothing is changed. `typed_name` counts only if the invitation has no name.
        """
        known = self.named(invitation.name or typed_name)
        if known is not None and (known.id == invitation.officer_id or invitation.is_first):
            return known
        others = [other for other in self.open_invitations() if other is not invitation]
        name = parse_name(invitation.name or typed_name, self._taken_names(others))
        return Officer(invitation.officer_id, name, rights=invitation.rights)

    def enrol(self, invitation: Invitation, officer: Officer, passkey: Passkey) -> None:
        """Use an invitation up, and give its `invitee` their only passkey."""
        self._check_unknown(passkey)
        officer.passkeys = [passkey]
        if officer not in self.officers:
            self.officers.append(officer)
        self.invitations = [
            other
            for other in self.open_invitations()
            if other is not invitation and not other.is_first and other.officer_id != officer.id
        ]
        self._record(EventKind.ENROLLED, officer, officer.name)

    def remove(self, officer: Officer, by: Officer, host: str) -> None:
        """Remove an officer, unless no other administrator could sign in at `host`."""
        _require_administrator(by)
        self._require_other_administrator(officer, host)
        self._revoke(officer)
        self.officers.remove(officer)
        self._record(EventKind.REMOVED, by, officer.name)

    def add_passkey(self, officer: Officer, passkey: Passkey) -> None:
        """Give an officer a further passkey, and drop those for the desk's former addresses."""
        self._check_unknown(passkey)
        usable = officer.passkeys_at(passkey.host)
        if len(usable) >= MAX_PASSKEYS:
            text = f"you can have at most {MAX_PASSKEYS} passkeys; remove one first"
            raise local_error(text, code="passkeys-full", most=MAX_PASSKEYS)
        officer.passkeys = [*usable, passkey]
        self._record(EventKind.PASSKEY_ADDED, officer, officer.name)

    def remove_passkey(self, officer: Officer, passkey_id: str, host: str) -> None:
        """Remove one of an officer's own passkeys, unless it is gone or their last at `host`."""
        remaining = [passkey for passkey in officer.passkeys if passkey.id != passkey_id]
        if not any(passkey.host == host for passkey in remaining):
            raise _locks_out()
        if remaining != officer.passkeys:
            officer.passkeys = remaining
            self._record(EventKind.PASSKEY_REMOVED, officer, officer.name)

    def record_use(self, use: PasskeyUse) -> None:
        """Close a challenge, and advance the passkey's counter. It is safe to repeat."""
        # An expired challenge is refused in any case, so it need not be kept.
        self.answered = {
            challenge: expires_s
            for challenge, expires_s in self.answered.items()
            if expires_s > use.at_s
        }
        self.answered[use.challenge] = use.expires_s
        if owned := self.owner_of(use.passkey_id):
            owned.passkey.sign_count = max(owned.passkey.sign_count, use.sign_count)
            owned.passkey.used = datetime.fromtimestamp(int(use.at_s), UTC)

    def record_sign_in(self, officer: Officer) -> None:
        """Record that an officer has signed in."""
        self._record(EventKind.SIGNED_IN, officer, officer.name)

    def record(self, kind: EventKind, by: str, subject: str) -> None:
        """Record an event. `by` is the name of the officer who has caused it."""
        self._append(Event(_now(), kind, by, subject))

    def record_key_download(self, officer: Officer, title: str) -> None:
        """Record that an officer has downloaded the key of this election or meeting."""
        self._record(EventKind.KEY_DOWNLOADED, officer, title)

    def record_handover(self, officer: Officer) -> None:
        """Record that an officer has downloaded the file with the office key."""
        self._record(EventKind.HANDOVER_DOWNLOADED, officer, officer.name)

    def link_projector(self, meeting_id: bytes, by: Officer) -> str:
        """Make a meeting's link for the projector, in place of any other. Return its token."""
        self.unlink_projector(meeting_id)
        token = secrets.token_hex(_TOKEN_BYTES)
        link = ProjectorLink(hash_token(token), meeting_id.hex(), by.id)
        self.projector_links = [*self.projector_links, link][-MAX_PROJECTOR_LINKS:]
        return token

    def unlink_projector(self, meeting_id: bytes) -> None:
        """End a meeting's link for the projector, if it has one."""
        meeting = meeting_id.hex()
        self.projector_links = [link for link in self.projector_links if link.meeting != meeting]

    def projected_meeting(self, token: str) -> str:
        """Return the id of the meeting whose link has this token, in hex, or ""."""
        digest = hash_token(token)
        for link in self.projector_links:
            if link.digest == digest:
                return link.meeting
        return ""

    def _end_projector_links(self, officer: Officer) -> None:
        self.projector_links = [link for link in self.projector_links if link.by != officer.id]

    def _require_other_administrator(self, officer: Officer, host: str) -> None:
        others = [other for other in self.administrators(host) if other is not officer]
        if officer.rights.is_administrator and not others:
            raise local_error(
                "that would lock you out; make another officer an administrator first",
                code="officer-last-administrator",
            )

    def _taken_names(self, invitations: list[Invitation]) -> set[str]:
        names = {officer.name for officer in self.officers}
        return names | {invitation.name for invitation in invitations if invitation.name}

    def _issue(
        self, officer_id: str, name: str, by: Officer | None, rights: Rights
    ) -> tuple[Invitation, str]:
        token = secrets.token_hex(_TOKEN_BYTES)
        invitation = Invitation(
            digest=hash_token(token),
            officer_id=officer_id,
            name=name,
            by=by.id if by else "",
            expires=_now() + INVITATION_LIFETIME,
            rights=rights,
        )
        self.invitations.append(invitation)
        return invitation, token

    def _revoke(self, officer: Officer) -> None:
        """End an officer's passkeys, their links, and the invitations for or by them (rule 3)."""
        officer.passkeys = []
        self._end_projector_links(officer)
        self.invitations = [
            invitation
            for invitation in self.open_invitations()
            if officer.id not in (invitation.officer_id, invitation.by)
        ]

    def _check_unknown(self, passkey: Passkey) -> None:
        if self.owner_of(passkey.id) is not None:
            raise local_error("this passkey is registered already", code="passkey-known")

    def _record(
        self, kind: EventKind, by: Officer | None, subject: str, rights: Rights | None = None
    ) -> None:
        self._append(Event(_now(), kind, by.name if by else "", subject, rights))

    def _append(self, event: Event) -> None:
        """Add an event, and drop the oldest of its group beyond MAX_EVENTS."""
        self.events.append(event)
        kinds = CHANGE_EVENTS if event.kind.is_change else {event.kind}
        group = [logged for logged in self.events if logged.kind in kinds]
        if len(group) > MAX_EVENTS:
            self.events.remove(group[0])


def _require_administrator(by: Officer | None) -> None:
    if by is not None and not by.rights.is_administrator:
        raise local_error("only an administrator can do that", code="officer-no-administrator")


def _locks_out() -> LocalError:
    return local_error(
        "that would lock you out; add another passkey or another officer first",
        code="officer-locked-out",
    )
