"""Who gets which questions of a set's draft, for the officer's last check and the preview."""

import asyncio
from collections.abc import Sequence
from typing import NamedTuple

from quorate_client import LocalError, WrittenElection
from quorate_counting.definition import Definition
from quorate_office.elections import set_drafts
from quorate_office.elections.set_drafts import SetReview
from quorate_office.sealed.setup_folder import SetupFolder
from quorate_web.desk.elections import progress
from quorate_web.desk.elections.drafts import count_groups
from quorate_web.desk.elections.stated_rules import StatedRules, stated_rules
from quorate_web.desk.refusals import describe_error
from quorate_web.desk.request import DeskContext
from quorate_web.server.i18n import Text


class BallotSummary(NamedTuple):
    """One part. `source` names it for the trial ballot. `voters` is None if that is unknown."""

    definition: Definition
    source: str
    voters: int | None
    rules: StatedRules


class GroupSummary(NamedTuple):
    """A group, and the ballots of each of its members."""

    name: str
    size: int
    ballots: Sequence[BallotSummary]


class SetSummary(NamedTuple):
    """A set's ballots, and who gets them."""

    ballots: Sequence[BallotSummary]
    groups: Sequence[GroupSummary]


def part_source(file: str, number: int) -> str:
    """Return the name under which the trial ballot finds a part of a draft. No file has a slash."""
    return f"{file}/{number}"


async def summarize(
    ctx: DeskContext, definition: Definition, parts: Sequence[tuple[Definition, str, int | None]]
) -> SetSummary:
    """Return the summary of a set, from each part's definition, source and number of voters."""
    ballots = [
        BallotSummary(part, source, voters, stated_rules(ctx, part, voters))
        for part, source, voters in parts
    ]
    sizes = await count_groups(ctx)
    groups = list[GroupSummary]()
    for group in definition.groups:
        own_ballots = [ballot for ballot in ballots if group in ballot.definition.groups]
        groups.append(GroupSummary(group, sizes.get(group, 0), own_ballots))
    return SetSummary(ballots, groups)


async def summarize_draft(
    ctx: DeskContext, file: str, written: WrittenElection, review: SetReview | None = None
) -> SetSummary:
    """Return the summary of a set's file. Only a `review` knows the number of voters."""
    parts = list[tuple[Definition, str, int | None]]()
    for index, part in enumerate(written.parts):
        voters = None if review is None else review.parts[index].voters
        parts.append((part.definition, part_source(file, index + 1), voters))
    return await summarize(ctx, written.definition, parts)


async def review_set(ctx: DeskContext, setup: SetupFolder) -> tuple[SetReview | None, Text | None]:
    """Return what announcing would do, and the error that stops it."""
    review = None
    try:
        review = await ctx.desk.run(lambda client: set_drafts.review(client, setup))
        review.require_no_problem()
    except LocalError as error:
        return review, describe_error(error)
    return review, None


async def was_interrupted(ctx: DeskContext, written: WrittenElection) -> bool:
    """Return whether an attempt to open a set has stopped before the cluster got any ballot."""
    if progress.is_running(ctx, written.name):
        return False
    try:
        return await asyncio.to_thread(
            lambda: set_drafts.was_interrupted(ctx.desk.codes(), written)
        )
    except LocalError:  # the members' pages report a damaged code list
        return False
