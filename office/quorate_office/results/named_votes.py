"""A roll call in words: for the desk, an officer's certificate, the result mail and the register.

No page that members or the public can open shows these names.
"""

from collections.abc import Iterator

from quorate_client import Client
from quorate_counting.display import isolated
from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.report import NamedVotes
from quorate_counting.publishing.sentences import Translate, format_weight
from quorate_office.results.login_ids import LoginIdFinder, describe_login_id
from quorate_office.results.roll_call import Entry, RollCall, read_roll_call

MAX_LISTED = 1000
"""The most names in a mail or on a desk page, in all questions together. Printouts have all."""


def find_roll_call(
    client: Client, publication: Publication, *, whole: bool, finder: LoginIdFinder | None = None
) -> RollCall | None:
    """Return a result's roll call, if it has one. Unless `whole`, a long one has no entries."""
    if not publication.definition.roll_call or publication.heading:  # that of a meeting's vote
        return None
    voters = publication.electorate.voters if publication.electorate else 0
    if not whole and voters * len(publication.results) > MAX_LISTED:
        is_deleted = client.get_election(publication.name).HasField("delete_time")
        return RollCall(is_deleted=is_deleted)
    return read_roll_call(client, publication.name, finder)


def describe_roll_call(
    roll_call: RollCall | None,
    publication: Publication,
    gettext: Translate,
    quote: Translate = isolated,
) -> list[NamedVotes]:
    """Return who voted how in each question, or nothing without a roll call.

    `quote` formats a name for use in a sentence.
    """
    if roll_call is None:
        return []
    heading = gettext("Who voted how")
    note = _describe_missing_names(roll_call, gettext)
    return [
        NamedVotes(heading, list(_lines(roll_call, publication, index, gettext, quote)), note)
        for index in range(len(publication.results))
    ]


def _describe_missing_names(roll_call: RollCall, gettext: Translate) -> str:
    if roll_call.is_deleted:
        return gettext("The names were deleted with the ballots.")
    if not roll_call.entries:
        return gettext("There are too many names to list here. The officers' certificate has them.")
    return ""


def _lines(
    roll_call: RollCall, publication: Publication, index: int, gettext: Translate, quote: Translate
) -> Iterator[tuple[str, str]]:
    """Yield each answer to a question, with the number and the names of those who gave it."""
    definition = publication.definition
    is_weighted = definition.is_weighted(definition.questions[index])
    unit = definition.weight_unit if is_weighted else None
    for answer, entries in roll_call.by_answer(publication, index, gettext, quote):
        voters = [_describe_voter(entry, unit, gettext, quote) for entry in entries]
        separator = "; " if any("," in voter for voter in voters) else ", "
        yield f"{answer} ({len(voters)})", separator.join(voters)


def _describe_voter(
    entry: Entry, weight_unit: str | None, gettext: Translate, quote: Translate
) -> str:
    """Return a name with its remarks. `weight_unit` is None if weights do not count."""
    name = gettext("name erased") if entry.is_erased else quote(entry.display_name)
    remarks = list[str]()
    if entry.shown_login_id:
        remarks.append(describe_login_id(entry.shown_login_id, gettext, quote))
    if weight_unit is not None and not entry.is_erased:  # an erasure drops the weight
        remarks.append(format_weight(entry.weight, weight_unit, gettext))
    if entry.on_paper:
        remarks.append(gettext("on paper"))
    return f"{name} ({', '.join(remarks)})" if remarks else name
