"""The ballot as voters will see it, for the officer to try out.

These views use the voters' own templates and paths. The ballot can be filled in and reviewed, but
nothing is cast.
"""

import asyncio
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from typing import NamedTuple
from urllib.parse import urlencode

from starlette.responses import Response

from quorate_client import NotFound
from quorate_counting.definition import Definition
from quorate_counting.publishing.secrecy_notices import key_holder_notice, shares_notice
from quorate_counting.publishing.sentences import Translate
from quorate_office.election_sets import find_whole
from quorate_office.election_toml import write_attachments
from quorate_office.elections.drafting import definition_of
from quorate_office.elections.set_drafts import join_definitions, named_parts
from quorate_office.i18n import LANGUAGES
from quorate_office.sealed.election_files import FILE_SUFFIX, load_setup
from quorate_proto.v1.election_pb2 import Election
from quorate_record.anonymity import is_rare_weight
from quorate_web.desk.elections.attachments import long_statements
from quorate_web.desk.elections.drafts import count_holders
from quorate_web.desk.elections.set_summary import (
    SetSummary,
    part_source,
    summarize,
    summarize_draft,
)
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.server.ballot_form import (
    AnswerError,
    AnswerSummary,
    BallotQuestion,
    carried,
    lay_out,
    read_ballot,
    summarize_answer,
)
from quorate_web.server.form import FormFields
from quorate_web.server.i18n import lazy
from quorate_web.server.page import Page


class _Ballot(NamedTuple):
    """What is previewed, and the address of its desk page."""

    definition: Definition
    desk_url: str
    is_sealed: bool
    has_key_holder: bool = False


@dataclass(frozen=True)
class TrialElection:
    """The parts of an election's details that the ballot reads. A draft has no others."""

    definition: Definition
    election: Election


@dataclass(frozen=True, kw_only=True)
class TrialBallotPage(Page):
    """The voters' ballot."""

    template = "ballot.html"

    name: str
    now: TrialElection
    asked: Sequence[BallotQuestion]
    statements: Mapping[str, str]
    filled: FormFields
    errors: Sequence[AnswerError]
    has_rare_weight: bool
    """Whether any member's ballot warns of their weight."""
    is_sealed: bool
    secrecy_notices: Sequence[Callable[[Translate], str]]
    """What the booth says on a secret ballot, for the page to word in the voters' language."""
    preview: str
    """The address of the desk page to go back to. It also marks the ballot as a preview."""
    voted: bool = False
    advice: tuple[()] = ()


@dataclass(frozen=True, kw_only=True)
class TrialReviewPage(Page):
    """The page on which voters check their answers."""

    template = "review.html"

    answers: Sequence[AnswerSummary]
    carried: FormFields
    preview: str


@dataclass(frozen=True, kw_only=True)
class SetBallotsPage(Page):
    """The choice among the ballots of a set."""

    template = "desk/elections/set_ballots.html"

    title: str
    districts: SetSummary
    back_url: str


@desk_page
async def ballot(ctx: DeskContext) -> Response:
    """Show the ballot: empty, or with the answers that come back from the review."""
    name = ctx.form.value("election") or ctx.query("name")
    if choice := await _choice_of_ballots(ctx, name):
        return ctx.render_page(choice)
    return await _show_ballot(ctx, name)


async def _choice_of_ballots(ctx: DeskContext, name: str) -> SetBallotsPage | None:
    """Return the page that lists each group's ballots, if `name` is a set or its file."""
    if name.endswith(FILE_SUFFIX):
        _, written = load_setup(ctx.desk.folder, name)
        if not written.is_set:
            return None
        districts = await summarize_draft(ctx, name, written)
        title = written.definition.title
        return SetBallotsPage(title=title, districts=districts, back_url=_file_url(name))

    election_set = await ctx.desk.run(partial(find_whole, name=name))
    if election_set is None or not election_set.parts:
        return None
    parts = [await ctx.client.get_election_details(part.name) for part in election_set.parts]
    title = election_set.terms.title
    whole = join_definitions(title, [part.definition for part in parts]).definition
    sources = [(part.definition, part.election.name, None) for part in parts]
    districts = await summarize(ctx, whole, sources)
    back_url = f"/election?{urlencode({'name': name})}"
    return SetBallotsPage(title=title, districts=districts, back_url=back_url)


@desk_page
async def review(ctx: DeskContext) -> Response:
    """Show the answers for review, or the ballot again with its errors."""
    name = ctx.form.value("election")
    definition, desk_url, _, _ = await _find_ballot(ctx, name)
    answers, errors = read_ballot(definition.questions, ctx.filled)
    if errors:
        return await _show_ballot(ctx, name, errors)
    page = TrialReviewPage(
        answers=list(map(summarize_answer, definition.questions, answers)),
        carried=carried(ctx.filled),
        preview=desk_url,
    )
    return _render_as_for_voters(ctx, page)


@desk_page
async def cast(ctx: DeskContext) -> Response:
    """End the trial, at the point where a voter's ballot would be cast."""
    return ctx.show_message(
        lazy("That was a preview: nothing was cast"), lazy("A voter would now see their receipt.")
    )


async def _show_ballot(ctx: DeskContext, name: str, errors: Sequence[AnswerError] = ()) -> Response:
    ballot = await _find_ballot(ctx, name)
    definition = ballot.definition
    holders_by_weight = await count_holders(ctx, definition)
    voters = holders_by_weight.total()
    has_unequal_weights = len(holders_by_weight) > 1
    has_secret_shares = ballot.is_sealed and has_unequal_weights
    election = Election(name=name)
    election.end_time.FromMicroseconds(definition.ends_us)
    page = TrialBallotPage(
        name=name,
        now=TrialElection(definition, election),
        asked=[
            question._replace(has_secret_shares=has_secret_shares)
            for question in lay_out(definition, name)
        ],
        statements=await long_statements(ctx, definition),
        filled=ctx.filled,
        errors=errors,
        has_rare_weight=any(
            is_rare_weight(holders, voters) for holders in holders_by_weight.values()
        ),
        is_sealed=ballot.is_sealed,
        secrecy_notices=_secrecy_notices(ballot, has_unequal_weights=has_unequal_weights),
        preview=ballot.desk_url,
    )
    return _render_as_for_voters(ctx, page, 422 if errors else 200)


def _secrecy_notices(
    ballot: _Ballot, *, has_unequal_weights: bool
) -> list[Callable[[Translate], str]]:
    notices = list[Callable[[Translate], str]]()
    if ballot.has_key_holder:
        notices.append(key_holder_notice)
    if ballot.is_sealed and has_unequal_weights:
        notices.append(partial(shares_notice, counts_by_weight=ballot.definition.counts_by_weight))
    return notices


def _render_as_for_voters(ctx: DeskContext, page: Page, status: int = 200) -> Response:
    """Render a page without the desk's layout, and offer all languages that voters have."""
    ctx.offer_languages(LANGUAGES)
    return ctx.render_without_desk_state(page, status)


async def _find_ballot(ctx: DeskContext, name: str) -> _Ballot:
    """Return the ballot of a file, draft or election. Raises NotFound or LocalError."""
    file = name.partition("/")[0]
    if file.endswith(FILE_SUFFIX):
        return await _ballot_in_file(ctx, file, name)
    query = urlencode({"name": name})
    try:
        draft = await ctx.client.get_draft(name)
    except NotFound:
        details = await ctx.client.get_election_details(name)
        if not details.election.sealed:
            return _Ballot(details.definition, f"/election?{query}", is_sealed=False)
        sealed = await ctx.client.get_sealed_election(name, e=details.election.sealed)
        has_key_holder = bool(sealed.definition.key_holder)
        return _Ballot(
            details.definition, f"/election?{query}", is_sealed=True, has_key_holder=has_key_holder
        )
    return _Ballot(definition_of(draft), f"/draft?{query}", is_sealed=False)


async def _ballot_in_file(ctx: DeskContext, file: str, source: str) -> _Ballot:
    """Return a file's ballot, or that of the part of its set that `source` names."""
    _, written = load_setup(ctx.desk.folder, file)
    # No node has the attachments yet.
    await asyncio.to_thread(write_attachments, ctx.desk.folder, written.attachments)
    is_sealed = written.sealed is not None
    has_key_holder = written.sealed is not None and bool(written.sealed.key_holder)
    if not written.is_set:
        return _Ballot(written.definition, _file_url(file), is_sealed, has_key_holder)
    for number, part in enumerate(named_parts(written, ctx.desk.organisation.language), 1):
        if source == part_source(file, number):
            return _Ballot(part.definition, _file_url(file), is_sealed, has_key_holder)
    raise NotFound(f"{file} has no such ballot")


def _file_url(file: str) -> str:
    return f"/sealed?{urlencode({'file': file})}"
