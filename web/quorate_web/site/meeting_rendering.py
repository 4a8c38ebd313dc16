"""Renders the parts of a member's meeting page, and the server-sent events that replace them.

A hall has hundreds of phones and few different pages. So each part is rendered once for all members
of the same language and standing, and is cached in the snapshot or scene that it shows.
"""

import json
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime

from quorate_client import Meeting, MeetingState, MeetingVote, VoteState
from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.sections import Section, sections
from quorate_counting.publishing.sentences import Translate
from quorate_office.letters.proxy_form import wording_digest
from quorate_office.meetings import amendments
from quorate_office.meetings.overview import CountedVote, describe_notes
from quorate_office.meetings.subjects import subject_of
from quorate_office.meetings.weighting import describe_weighting
from quorate_office.votes.agenda_numbers import amended_number, vote_numbers
from quorate_proto.signing.encoding import to_base64
from quorate_proto.v1.election_pb2 import Election
from quorate_record.meetings import VoteDraft
from quorate_web.server.ballot_form import BallotQuestion, lay_out
from quorate_web.server.live_meetings import Agenda, Snapshot
from quorate_web.server.page import Page
from quorate_web.server.request import RequestContext
from quorate_web.site.meeting_member import Standing


@dataclass(frozen=True)
class OpenBallot:
    """The ballot of the open vote, as this member gets it."""

    election: Election
    papers: Sequence[BallotQuestion]
    statements: Mapping[str, str]
    is_weighted: bool
    opening: str
    """The hash of the vote's definition, which differs if it is annulled and opened again."""


@dataclass(frozen=True)
class Outcome:
    """The published result of the current vote."""

    results: Sequence[Section]
    irregularities: Sequence[str]
    to_check: Mapping[str, str]
    """The attributes by which `meeting-check.js` finds a secret vote's result."""


@dataclass(frozen=True, kw_only=True)
class NowPanel(Page):
    """The part of the page that shows what happens now: checking in, the vote, or its result."""

    template = "meeting_now.html"

    meeting: Meeting
    standing: Standing
    vote: MeetingVote | None
    election_hash: str
    """The hash of a secret vote, in base64. It is empty for any other vote."""
    counted_by: str
    open_ballot: OpenBallot | None
    """None unless the member has a ballot in an open vote."""
    outcome: Outcome | None
    paper_until: datetime | None
    """The deadline of the paper ballots for which the count waits."""
    amendment_notes: Callable[[MeetingVote], Sequence[tuple[str, str]]]
    """A label and a wording for each line on what a vote amends, or has been amended by."""
    wording_digest: Callable[[VoteDraft], str]
    subject_of: Callable[[VoteDraft], str]


@dataclass(frozen=True, kw_only=True)
class AgendaEntry(Page):
    """One item of the agenda."""

    template = "meeting_item.html"

    vote: MeetingVote
    number: str
    amends: str
    """The number of the motion that it amends, or ""."""
    outcomes: Sequence[Section]
    to_check: Mapping[str, str]


@dataclass(frozen=True, kw_only=True)
class QuorumLine(Page):
    """The attendance and the quorum."""

    template = "meeting_quorum.html"

    meeting: Meeting


def now_panel(ctx: RequestContext, snapshot: Snapshot, standing: Standing) -> NowPanel:
    """Return the panel for the members who have this standing."""
    gettext = _translator(ctx)
    vote = snapshot.vote
    details = snapshot.scene.election
    paper_until = None
    if details and details.election.paper.awaited:
        paper_until = details.election.paper.deadline.ToDatetime(UTC)
    return NowPanel(
        meeting=snapshot.meeting,
        standing=standing,
        vote=vote,
        election_hash=to_base64(vote.sealed) if vote else "",
        counted_by=describe_weighting(snapshot.meeting, vote, gettext) if vote else "",
        open_ballot=_open_ballot(snapshot, standing),
        outcome=_outcome(snapshot, gettext),
        paper_until=paper_until,
        amendment_notes=lambda shown: _amendment_notes(snapshot, shown, gettext),
        wording_digest=wording_digest,
        subject_of=subject_of,
    )


def _amendment_notes(
    snapshot: Snapshot, vote: MeetingVote, gettext: Translate
) -> list[tuple[str, str]]:
    meeting = snapshot.meeting
    lines = list[tuple[str, str]]()
    if number := amended_number(meeting, vote.name):
        lines.append((gettext("Amendment to item {}").format(number), ""))
    outcomes = {
        name: amendments.outcome_of(publication)
        for name, publication in snapshot.scene.outcomes.items()
    }
    for amendment in amendments.amendments_of(meeting, vote, outcomes, notes={}):
        if amendment.outcome == amendments.Outcome.ADOPTED:
            lines.append((amendments.describe_outcome(amendment, gettext), amendment.wording))
    return lines


def _open_ballot(snapshot: Snapshot, standing: Standing) -> OpenBallot | None:
    details = snapshot.scene.election
    if details is None or not standing.ballots:
        return None
    definition = details.definition
    return OpenBallot(
        election=details.election,
        papers=lay_out(definition, standing.seed, details.withdrawn),
        statements=snapshot.scene.statements,
        is_weighted=any(definition.is_weighted(question) for question in definition.questions),
        opening=details.election.definition_hash.hex(),
    )


def _outcome(snapshot: Snapshot, gettext: Translate) -> Outcome | None:
    publication = snapshot.scene.publication
    sealed = snapshot.scene.sealed
    if publication is None:
        return None
    is_deleted = sealed is not None and sealed.is_deleted
    return Outcome(
        results=sections(publication, gettext),
        irregularities=describe_notes(CountedVote(publication, sealed), gettext),
        to_check={} if is_deleted else _check_attributes(snapshot.vote, publication),
    )


def _check_attributes(vote: MeetingVote | None, result: Publication | None) -> dict[str, str]:
    """Return the attributes by which `meeting-check.js` finds a secret vote's result."""
    if vote is None or result is None or not vote.sealed or vote.deleted:
        return {}
    return {
        "data-e": to_base64(vote.sealed),
        "data-result": result.content_with_recounts,
        "data-title": vote.draft.title,
    }


def rendered_agenda(ctx: RequestContext, snapshot: Snapshot) -> Agenda:
    """Return the agenda in the request's language."""
    cache = snapshot.scene.agenda
    if ctx.language in cache:
        return cache[ctx.language]
    numbers = vote_numbers(snapshot.meeting)
    items = list[str]()
    for vote in snapshot.meeting.agenda:
        publication = snapshot.scene.outcomes.get(vote.name)
        entry = AgendaEntry(
            vote=vote,
            number=numbers[vote.name],
            amends=amended_number(snapshot.meeting, vote.name),
            outcomes=sections(publication, _translator(ctx)) if publication else (),
            to_check=_check_attributes(vote, publication),
        )
        items.append(_render(ctx, entry))
    events = [encode_event("item", at=index, html=html) for index, html in enumerate(items)]
    events.append(encode_event("agenda", items=len(items)))
    cache[ctx.language] = Agenda(items, events)
    return cache[ctx.language]


def view_event(ctx: RequestContext, snapshot: Snapshot, standing: Standing) -> bytes:
    """Return the event with the `NowPanel`, and with the facts that the page's script needs."""
    cache = snapshot.scene.rendered
    key = (ctx.language, standing)
    if key not in cache:
        panel = now_panel(ctx, snapshot, standing)
        vote = snapshot.vote
        in_debate = snapshot.meeting.shown
        cache[key] = encode_event(
            "view",
            ballots=[{"card": ballot.card, "voted": ballot.voted} for ballot in standing.ballots],
            debated=in_debate.name if in_debate else "",
            e=panel.election_hash,
            html=_render(ctx, panel),
            holds=len(standing.holds),
            present=standing.present,
            secret=vote is not None and vote.draft.secret,
            state=_state(snapshot),
            vote=vote.name if vote else "",
        )
    return cache[key]


def _state(snapshot: Snapshot) -> str:
    if snapshot.meeting.state == MeetingState.ENDED:
        return "ended"
    if snapshot.scene.publication is not None:
        return "result"
    if snapshot.vote is None or snapshot.vote.state == VoteState.ANNULLED:
        return "waiting"
    return "open" if snapshot.vote.state == VoteState.OPEN else "counting"


def status_event(ctx: RequestContext, snapshot: Snapshot) -> bytes:
    """Return the event with the attendance and the quorum."""
    if ctx.language not in snapshot.rendered:
        html = _render(ctx, QuorumLine(meeting=snapshot.meeting))
        snapshot.rendered[ctx.language] = encode_event("status", html=html)
    return snapshot.rendered[ctx.language]


def encode_event(name: str, **data: object) -> bytes:
    """Return a server-sent event whose data is a JSON object."""
    return f"event: {name}\ndata: {json.dumps(data, separators=(',', ':'))}\n\n".encode()


def _render(ctx: RequestContext, part: Page) -> str:
    return ctx.site.renderer.render(part.template, ctx.language, part.variables())


def _translator(ctx: RequestContext) -> Translate:
    return ctx.site.renderer.localizers[ctx.language].catalogue.gettext
