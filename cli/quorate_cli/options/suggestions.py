"""Explains why an election or a meeting is not found: it was removed, or its name is mistyped.

Both come from what the cluster shows this caller, so they reveal nothing that is hidden.
"""

import re
from collections.abc import Callable, Generator, Mapping
from contextlib import contextmanager, suppress
from difflib import get_close_matches

from quorate_cli.options.access import Access
from quorate_cli.output.outcomes import Rejected
from quorate_client import (
    Client,
    NotFound,
    Profile,
    QuorateError,
    Unauthenticated,
    VoterKey,
)
from quorate_office.votes.lookup import announced_names, look_up_or_none
from quorate_proto.v1.election_pb2 import Removal

_KIND_BY_OUTCOME = {"ELECTION_NOT_FOUND": "election", "MEETING_NOT_FOUND": "meeting"}
_PLAIN_NOT_FOUND = re.compile("there is no (such )?(election|meeting)")
_TIMEOUT_S = 3.0
_PAGE_SIZE = 1000
_MEMBERS_ONLY_HINT = "If it is for members only, add --read-with FILE, with your code in that file"


@contextmanager
def suggesting(typed: object, profile: Callable[[], Profile], access: Access) -> Generator[None]:
    """If the election or meeting `typed` is not found, say why or name similar ones."""
    try:
        yield
    except Unauthenticated as error:
        if access.code_lookup:  # the code may be that of something removed
            with suppress(QuorateError):
                _explain_removal(error, "", profile(), access)
        raise
    except (NotFound, Rejected) as error:
        kind = _missing_kind(error)
        if kind is not None and isinstance(typed, str):
            with suppress(QuorateError):  # the first error is then raised unchanged
                is_removed = _explain_removal(error, typed, profile(), access)
                if not is_removed and not _explain_set(error, typed, profile(), access):
                    names = _visible_names(profile(), access, kind)
                    _add_suggestions(error, kind, typed, names)
        raise


def _explain_removal(error: QuorateError, name: str, profile: Profile, access: Access) -> bool:
    """If officers have removed it, put that into the error's message, and return true."""
    removal = _find_removal(name, profile, access)
    if removal is None:
        return False
    if removal.is_meeting:
        message = f"there is no meeting {removal.name!r} any more: it is cancelled"
    else:
        message = (
            f"there is no election {removal.name!r} any more: it was annulled before anybody "
            f"voted: {removal.annulled_because}"
        )
    error.args = (f"rejected ({message})" if isinstance(error, Rejected) else message,)
    return True


def _explain_set(error: QuorateError, name: str, profile: Profile, access: Access) -> bool:
    """If it is a set, which this command does not take, name its parts, and return true."""
    with Client(profile, timeout_s=_TIMEOUT_S) as client:
        client.use_read_token(access.read_token)
        vote = look_up_or_none(client, name)
    parts = ", ".join(repr(part.name) for part in vote.parts if part.name != name) if vote else ""
    if not parts:
        return False
    message = f"{name!r} has several ballots, and this is done for one of them: {parts}"
    error.args = (f"rejected ({message})" if isinstance(error, Rejected) else message,)
    return True


def _find_removal(name: str, profile: Profile, access: Access) -> Removal | None:
    with Client(profile, timeout_s=_TIMEOUT_S) as client:
        client.use_read_token(access.read_token)
        removal = client.get_removal(name, code_lookup=access.code_lookup)
        voter = next((reader for reader in access.readers if isinstance(reader, VoterKey)), None)
        if removal is None and name and voter is not None:
            with suppress(Unauthenticated):
                return client.get_removal(name, by=voter)
    return removal


def _missing_kind(error: NotFound | Rejected) -> str | None:
    """Return "election" or "meeting" if the error says that one was not found."""
    if isinstance(error, Rejected):
        return _KIND_BY_OUTCOME.get(error.outcome)
    for kind in ("election", "meeting"):
        if f" {kind} of that" in str(error):  # as in "there is no election of that name"
            return kind
    return None


def _visible_names(profile: Profile, access: Access, kind: str) -> Mapping[str, str]:
    """Return the names that the caller may see, each by its name and title in lower case."""
    voters = [reader for reader in access.readers if isinstance(reader, VoterKey)]
    with Client(profile, timeout_s=_TIMEOUT_S) as client:
        if kind == "meeting":
            return _meeting_names(client, voters)
        return _election_names(client, voters)


def _meeting_names(client: Client, voters: list[VoterKey]) -> dict[str, str]:
    names = {}
    for voter in (None, *voters):
        for meeting in client.list_meetings(page_size=_PAGE_SIZE, by=voter):
            names[meeting.name.casefold()] = meeting.name
    return names


def _election_names(client: Client, voters: list[VoterKey]) -> dict[str, str]:
    elections = client.list_elections(page_size=_PAGE_SIZE)
    for voter in voters:
        entries = client.list_my_elections(by=voter, page_size=_PAGE_SIZE)
        elections += [entry.election for entry in entries]
    by_title = {election.title.casefold(): election.name for election in elections}
    return by_title | {name.casefold(): name for name in announced_names(elections)}


def _add_suggestions(error: QuorateError, kind: str, typed: str, names: Mapping[str, str]) -> None:
    """Rewrite the error's message in place, so that its type and exit status stay."""
    if typed in names.values():
        return  # something else is missing
    matches = get_close_matches(typed.casefold(), names)
    similar_names = dict.fromkeys(names[match] for match in matches)
    suggestion = f"perhaps {' or '.join(map(repr, similar_names))}"
    if not _PLAIN_NOT_FOUND.search(str(error)):
        # Keep a message that says more, such as that the code is for another election.
        error.args = (f"{error}; {suggestion}" if similar_names else str(error),)
        return
    advice = suggestion if similar_names else f"see `quorate {kind} list`"
    message = f"there is no {kind} {typed!r}; {advice}. {_MEMBERS_ONLY_HINT}"
    error.args = (f"rejected ({message})" if isinstance(error, Rejected) else message,)
