"""The ballot as voters will see it, for the officer to try out.

These views use the voters' own templates and paths. The ballot can be filled in and reviewed, but
nothing is cast.
"""

import asyncio
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import NamedTuple
from urllib.parse import urlencode

from starlette.responses import Response

from quorate_client import ElectionDetails, NotFound, SealedTerms, SetBallots
from quorate_client.sealed.definition import settle_rare_weights, state_weighting
from quorate_counting.definition import Definition
from quorate_office.election_toml import write_attachments
from quorate_office.elections.drafting import definition_of
from quorate_office.elections.runoff import sealed_terms
from quorate_office.elections.set_drafts import join_definitions, parts_to_announce
from quorate_office.i18n import LANGUAGES
from quorate_office.sealed.election_files import load_setup
from quorate_office.votes.draft_files import FILE_SUFFIX
from quorate_office.votes.lookup import look_up_or_none
from quorate_proto.v1.election_pb2 import AnnulledBallot, Election, MyElection
from quorate_record.anonymity import is_rare_weight
from quorate_record.formats.meeting_vote import MIN_BALLOTS
from quorate_web.desk.elections.attachments import long_statements
from quorate_web.desk.elections.drafts import count_holders, read_settled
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


class Secrecy(NamedTuple):
    """The settled terms of a secret ballot, of which the booth's notices speak."""

    terms: SealedTerms
    has_unequal_weights: bool

    @property
    def fewest_counted(self) -> int:
        """The number of ballots below which they stay locked, or 0."""
        if self.terms.small == "withhold":
            return self.terms.min_cast
        # A key holder who counts every ballot still opens none of a very few.
        return min(self.terms.min_cast, MIN_BALLOTS) if self.terms.key_holder else 0


class _Ballot(NamedTuple):
    """What is previewed, and the address of its desk page. `parts` are those of its set."""

    definition: Definition
    desk_url: str
    secrecy: Secrecy | None = None
    announced: ElectionDetails | None = None
    parts: Sequence[Election] = ()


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
    weight: int
    """The most common one, as an example."""
    has_rare_weight: bool
    """Whether any member's ballot warns of their weight."""
    my_ballots: SetBallots | None
    preview: str
    """The address of the desk page to go back to. It also marks the ballot as a preview."""
    voted: bool = False
    advice: tuple[()] = ()


@dataclass(frozen=True, kw_only=True)
class TrialSecretBallotPage(TrialBallotPage):
    """The voters' ballot, with the booth's notices."""

    template = "desk/elections/trial_secret_ballot.html"

    secrecy: Secrecy


@dataclass(frozen=True, kw_only=True)
class TrialReviewPage(Page):
    """The page on which voters check their answers."""

    template = "review.html"

    answers: Sequence[AnswerSummary]
    carried: FormFields
    previews_booth: bool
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

    vote = await ctx.desk.run(partial(look_up_or_none, name=name))
    if vote is None or not (vote.is_set and vote.parts):
        return None
    parts = [await ctx.client.get_election_details(part.name) for part in vote.parts]
    title = vote.title
    whole = join_definitions(title, [part.definition for part in parts]).definition
    sources = [(part.definition, part.election.name, None) for part in parts]
    districts = await summarize(ctx, whole, sources)
    back_url = f"/election?{urlencode({'name': name})}"
    return SetBallotsPage(title=title, districts=districts, back_url=back_url)


@desk_page
async def review(ctx: DeskContext) -> Response:
    """Show the answers for review, or the ballot again with its errors."""
    name = ctx.form.value("election")
    ballot = await _find_ballot(ctx, name)
    questions = ballot.definition.questions
    withdrawn = ballot.announced.withdrawn if ballot.announced else {}
    answers, errors = read_ballot(questions, ctx.filled, withdrawn)
    if errors:
        return await _show_ballot(ctx, name, errors)
    page = TrialReviewPage(
        answers=list(map(summarize_answer, questions, answers)),
        carried=carried(ctx.filled),
        previews_booth=ballot.secrecy is not None,
        preview=ballot.desk_url,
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
    secrecy = ballot.secrecy
    election = Election(name=name)
    election.end_time.FromMicroseconds(definition.ends_us)
    withdrawn = None
    if ballot.announced:
        election = ballot.announced.election
        withdrawn = ballot.announced.withdrawn
    asked = lay_out(definition, name, withdrawn)
    if secrecy:
        asked = [
            question._replace(
                has_buttons=False,
                previews_booth=True,
                has_secret_shares=secrecy.has_unequal_weights,
            )
            for question in asked
        ]
    make_page = partial(TrialSecretBallotPage, secrecy=secrecy) if secrecy else TrialBallotPage
    page = make_page(
        name=name,
        now=TrialElection(definition, election),
        asked=asked,
        statements=await long_statements(ctx, definition),
        filled=ctx.filled,
        errors=errors,
        weight=max(holders_by_weight, key=holders_by_weight.__getitem__, default=1),
        has_rare_weight=any(
            is_rare_weight(holders, voters) for holders in holders_by_weight.values()
        ),
        my_ballots=_ballots_of_group(ballot, ctx.query("group")),
        preview=ballot.desk_url,
    )
    return _render_as_for_voters(ctx, page, 422 if errors else 200)


def _ballots_of_group(ballot: _Ballot, group: str) -> SetBallots | None:
    """Return the ballots of a member of one of a part's groups: `group`, or else the first."""
    if not ballot.parts:
        return None
    if group not in ballot.definition.groups:
        group = ballot.definition.groups[0]
    own_parts = [part for part in ballot.parts if group in part.groups]
    standing = [MyElection(election=part) for part in own_parts if not part.annulled_because]
    annulled = [
        AnnulledBallot(title=part.title, reason=part.annulled_because)
        for part in own_parts
        if part.annulled_because
    ]
    return SetBallots("", "", standing, annulled)


def _render_as_for_voters(ctx: DeskContext, page: Page, status: int = 200) -> Response:
    """Render a page without the desk's layout, and offer all languages that voters have."""
    ctx.offer_languages(LANGUAGES)
    return ctx.render_without_desk_state(page, status)


async def _find_ballot(ctx: DeskContext, name: str) -> _Ballot:
    """Return the ballot of a file, draft or election. Raises NotFound or LocalError."""
    file = name.partition("/")[0]
    if file.endswith(FILE_SUFFIX):
        return await _ballot_in_file(ctx, file, name)
    try:
        draft = await ctx.client.get_draft(name)
    except NotFound:
        return await _announced_ballot(ctx, name)
    definition = definition_of(await read_settled(ctx, draft))
    return _Ballot(definition, f"/draft?{urlencode({'name': name})}")


async def _announced_ballot(ctx: DeskContext, name: str) -> _Ballot:
    details = await ctx.client.get_election_details(name)
    secrecy = None
    if details.election.sealed:
        sealed = await ctx.client.get_sealed_election(name, e=details.election.sealed)
        secrecy = Secrecy(sealed_terms(sealed.definition), len(sealed.definition.classes) > 1)
    whole = await ctx.client.find_set(name)
    desk_url = f"/election?{urlencode({'name': name})}"
    return _Ballot(details.definition, desk_url, secrecy, details, whole.parts if whole else ())


async def _ballot_in_file(ctx: DeskContext, file: str, source: str) -> _Ballot:
    """Return a file's ballot, or that of the part of its set that `source` names."""
    setup, written = load_setup(ctx.desk.folder, file)
    # No node has the attachments yet.
    await asyncio.to_thread(write_attachments, ctx.desk.folder, written.attachments)
    drafts = await asyncio.to_thread(parts_to_announce, setup, written)
    by_source = {part_source(file, number): draft for number, draft in enumerate(drafts, 1)}
    if by_source and source not in by_source:
        raise NotFound(f"{file} has no such ballot")
    definition = by_source.get(source, written).definition
    secrecy = None
    if written.sealed is not None:
        weights = await count_holders(ctx, definition)
        roll_head = await ctx.client.get_roll_head()
        terms = settle_rare_weights(written.sealed, weights, roll_head.data_format)
        secrecy = Secrecy(terms, has_unequal_weights=len(weights) > 1)
        if not definition.weighted:
            questions = state_weighting(definition.questions, definition)
            definition = replace(definition, questions=questions)
    parts = [Election(name=key, groups=draft.definition.groups) for key, draft in by_source.items()]
    return _Ballot(definition, _file_url(file), secrecy, parts=parts)


def _file_url(file: str) -> str:
    return f"/sealed?{urlencode({'file': file})}"
