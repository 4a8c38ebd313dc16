"""Suggestions for a mistyped name of an election or a meeting.

They come from the lists that the cluster gives this caller, so they reveal nothing that is hidden.
"""

import re
from collections.abc import Callable, Generator, Mapping
from contextlib import contextmanager, suppress
from difflib import get_close_matches

from quorate_cli.options.access import Access
from quorate_cli.output.outcomes import Rejected
from quorate_client import Client, NotFound, Profile, QuorateError, VoterKey

_ONLY_MISSING = re.compile("there is no (such )?(election|meeting)")
_TIMEOUT_S = 3.0
_PAGE_SIZE = 1000
_HIDDEN = "If it is for members only, add --read-with FILE, with your code in that file"


@contextmanager
def suggesting(typed: object, profile: Callable[[], Profile], access: Access) -> Generator[None]:
    """If the election or meeting `typed` is not found, name similar ones in the error."""
    try:
        yield
    except (NotFound, Rejected) as error:
        if isinstance(typed, str) and (kind := _missing_kind(error)):
            with suppress(QuorateError):  # the first error stands
                _reword(error, kind, typed, _visible_names(profile(), access, kind))
        raise


def _missing_kind(error: NotFound | Rejected) -> str | None:
    if isinstance(error, Rejected):
        kinds = {"ELECTION_NOT_FOUND": "election", "MEETING_NOT_FOUND": "meeting"}
        return kinds.get(error.outcome)
    return next(
        (kind for kind in ("election", "meeting") if f" {kind} of that" in str(error)), None
    )


def _visible_names(profile: Profile, access: Access, kind: str) -> Mapping[str, str]:
    """Return the names that the caller may see, each by its name and title in lower case."""
    voters = [each for each in access.readers if isinstance(each, VoterKey)]
    with Client(profile, timeout_s=_TIMEOUT_S) as client:
        if kind == "meeting":
            lists = (client.list_meetings(page_size=_PAGE_SIZE, by=by) for by in (None, *voters))
            return {each.name.casefold(): each.name for listed in lists for each in listed}
        elections = client.list_elections(page_size=_PAGE_SIZE)
        for by in voters:
            mine = client.list_my_elections(by=by, page_size=_PAGE_SIZE)
            elections += [each.election for each in mine]
    titles = {each.title.casefold(): each.name for each in elections}
    return titles | {each.name.casefold(): each.name for each in elections}


def _reword(error: QuorateError, kind: str, typed: str, names: Mapping[str, str]) -> None:
    if typed in names.values():
        return  # something else is missing
    close = dict.fromkeys(names[each] for each in get_close_matches(typed.casefold(), names))
    perhaps = f"perhaps {' or '.join(map(repr, close))}"
    if not _ONLY_MISSING.search(str(error)):  # it says more, such as that a code is for another
        error.args = (f"{error}; {perhaps}" if close else str(error),)
        return
    advice = perhaps if close else f"see `quorate {kind} list`"
    message = f"there is no {kind} {typed!r}; {advice}. {_HIDDEN}"
    error.args = (f"rejected ({message})" if isinstance(error, Rejected) else message,)
