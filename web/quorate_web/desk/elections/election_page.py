"""The page of an announced election: its state, its next step, and what officers can do with it.

A set has the same page, and so has each of its parts. Most forms of the page are handled in other
modules. They all come back here with `show_error`.
"""

import asyncio
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from functools import partial
from pathlib import Path
from urllib.parse import urlencode

from starlette.responses import JSONResponse, Response

from quorate_client import Client, ElectionDetails, GetResultsOutcome, LocalError
from quorate_counting.decision import runoff_candidates, runoff_question
from quorate_counting.publishing.percentages import percentage
from quorate_counting.publishing.report import Report
from quorate_counting.publishing.rule_wording import describe_withdrawal
from quorate_counting.questions import Question
from quorate_counting.result import QuorumCheck
from quorate_office.elections import restores
from quorate_office.elections.closing import (
    closing_warnings,
    doubt_about_closing,
    paper_deadline_after_closing,
)
from quorate_office.elections.decision_rules import standing
from quorate_office.elections.runoff import default_name
from quorate_office.elections.voters import missing_members
from quorate_office.jobs.turnout import history
from quorate_office.letters.wording import Wording
from quorate_office.mail.untold import Untold
from quorate_office.nominations.records import Call, find_call
from quorate_office.relay.officer import Progress
from quorate_office.results.decisions import DecisionLabel
from quorate_office.results.seats import Seat
from quorate_office.roll.directory import Member
from quorate_office.roll.shares.units import weight_unit
from quorate_office.sealed.election_key import ElectionKey
from quorate_office.sealed.key_holder import refusal_to_open, wanted_key
from quorate_office.votes.lookup import look_up
from quorate_office.votes.vote import Vote, VoteKind
from quorate_proto.signing.encoding import to_base64
from quorate_proto.v1.election_pb2 import Election
from quorate_web.desk.elections.code_count import CodeCountCard, code_count_card
from quorate_web.desk.elections.election_form import usual_end
from quorate_web.desk.elections.key_backup import backup_name
from quorate_web.desk.elections.progress import progress_page
from quorate_web.desk.elections.register import label_of
from quorate_web.desk.elections.relay_state import progress_of, relay_of, trustee_page_hash
from quorate_web.desk.elections.results import report_so_far, seats_so_far
from quorate_web.desk.elections.set_page import PartRow, part_rows
from quorate_web.desk.elections.status import ElectionStatus, status_of
from quorate_web.desk.elections.turnout_chart import TurnoutChart, turnout_chart
from quorate_web.desk.fields import FieldError, format_timestamp
from quorate_web.desk.hosting.before_opening import Card, check_before_opening
from quorate_web.desk.mail.mail_state import site_for, untold_annulment, untold_removal
from quorate_web.desk.refusals import describe_error
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.desk.sign_in.offer import PublicLink, Waiting, count_attempts, public_link
from quorate_web.server.annulments import describe_annulled_count
from quorate_web.server.form import FormFields
from quorate_web.server.i18n import Text
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.page import Page
from quorate_web.server.request import redirect


@dataclass(frozen=True)
class KeyState:
    """The state of the key that the officer holds. It decides what the opening form asks for."""

    is_kept: bool
    """Whether the store has its passphrase, so that its backup is a spare."""
    is_missing: bool = False
    is_passphrase_lost: bool = False
    needs_words: bool = False
    needs_statement: bool = False
    """Whether only the officer can know that no other copy has counted other ballots."""


@dataclass(frozen=True)
class RunoffOffer:
    """The suggestions in the form for a run-off."""

    name: str
    title: str
    ends: str
    most_votes_win: bool


@dataclass(frozen=True)
class WithdrawalOffer:
    """The candidates of one question who can still withdraw."""

    question: Question
    candidates: Mapping[str, str]
    """Their names, by their value in the form: the question's index, a dot, the choice's index."""
    effects: Sequence[str]
    """Sentences on what a withdrawal does to the count."""


@dataclass(frozen=True, kw_only=True)
class ElectionPage(Page):
    """An announced election. A part that does not apply in its state is None or empty."""

    template = "desk/elections/election.html"

    election_status: ElectionStatus
    title: str
    decision: DecisionLabel | None
    """Its number in the register."""
    call: Call | None
    """Its call for nominations."""
    voting_site: str
    auditors_link: str = field(repr=False)
    public_link: PublicLink | None
    attempts: Waiting
    """The sign-ins that wait for an officer."""
    affected: restores.Affected | None
    """Set if a restore may have lost ballots."""
    reopening_end: str
    """The suggested end, if it is held."""
    code_count: CodeCountCard | None
    districts: Sequence[PartRow]
    """The parts of a set."""
    removed_parts: Sequence[str]
    """The names of those that were annulled before their first ballot."""
    whole_title: str
    """The title of the set that it is a part of."""
    has_untold_change: bool
    """Whether a withdrawal or a notice is still to be mailed."""

    # The form that was just sent
    done: str
    """The change to confirm: "notice", "extended", "told" (extended, with mail), and others."""
    error: Text | None
    errors: Sequence[FieldError]
    filled: FormFields = field(repr=False)
    """It can hold the key's passphrase, or the lines of its sheet."""

    # While voting is open
    share: str
    """The turnout as a percentage."""
    chart: TurnoutChart | None
    quorums: Mapping[QuorumCheck, Sequence[int]]
    unit: str
    """The unit of this election's weights."""
    list_unit: str
    """The unit in which a forgotten member's weight is typed."""
    missing: Sequence[Member]
    withdrawals: Sequence[WithdrawalOffer]
    ends: str
    zone: str
    closing_warnings: Sequence[Text]
    early_deadline: datetime | None
    """The deadline for paper ballots if voting ended now."""
    spare_file: str
    """The name of the spare's file, if this desk has a kept key."""

    # While a secret ballot is opened
    key: KeyState | None
    progress: Progress | None
    """The progress of trustees who have links."""
    setup_file: str
    has_mail_account: bool
    trustee_page_hash: Callable[[], str]
    is_stuck: bool
    too_few_ballots: Text | None
    """Why the key holder opens nothing, so that the election can only be annulled."""

    untold: Sequence[Untold]
    """The invited members who do not know that it is annulled, or one of its parts."""
    annulled_counts: Sequence[tuple[Election, Sequence[str]]]
    """Each part that was annulled after its count, with the sentences on that."""

    # After the count
    report: Report | None
    seats: Sequence[Seat]
    runoff: RunoffOffer | None
    preflight: Card | None
    """The checks before the run-off opens."""


@dataclass(frozen=True, kw_only=True)
class InterruptedSetPage(Page):
    """A set whose opening was interrupted. Officers can finish that, or annul it."""

    template = "desk/elections/set_interrupted.html"

    vote: Vote
    key: KeyState | None
    error: Text | None
    errors: Sequence[FieldError]
    filled: FormFields = field(repr=False)


@desk_page
async def election(ctx: DeskContext) -> Response:
    """Show an election, or the progress of the job that announces or counts it."""
    name = ctx.query("name")
    if not ctx.is_refresh and (job_page := progress_page(ctx, name)):
        return job_page
    return await _show(ctx, name)


@desk_page
async def counted(ctx: DeskContext) -> Response:
    """Report to the "Counting" page whether to reload."""
    results = await ctx.client.get_results(ctx.query("name"))
    is_over = results.outcome != GetResultsOutcome.COUNTING
    return JSONResponse({"over": is_over, "texts": {}, "values": {}})


async def show_error(
    ctx: DeskContext, error: Text | FieldError, *, is_stuck: bool = False
) -> Response:
    """Show the election that a form names, with the form's error.

    `is_stuck` offers to continue the count despite evidence.
    """
    name = ctx.form.value("name") or ctx.query("name")
    return await _show(ctx, name, error, is_stuck=is_stuck)


def _too_few_ballots(status: ElectionStatus) -> Text | None:
    sealed = status.sealed
    if sealed is None or status.own is None or not sealed.response.waits_for:
        return None
    refusal = refusal_to_open(sealed.definition, sealed.response.voted)
    return None if refusal is None else describe_error(refusal)


async def _show(
    ctx: DeskContext, name: str, error: Text | FieldError | None = None, *, is_stuck: bool = False
) -> Response:
    vote = await ctx.desk.run(partial(look_up, name=name, as_officer=True))
    whole = vote.with_siblings
    if whole.unannounced:
        return await _show_interrupted(ctx, whole, error)
    status = await status_of(ctx, vote)
    key = await _key_state(ctx, status)
    spare_file = backup_name(name) if key and key.is_kept and not key.is_missing else ""
    is_just_announced = ctx.query("then") == "invite"
    if is_just_announced and status.next_step == "invite" and not ctx.desk.sign_in_with:
        return redirect("/mail", election=name, opened=status.state, spare=spare_file)

    own = status.own
    details = status.slowest.details
    turnout = details.election.turnout
    relay = relay_of(ctx.desk, status.sealed) if status.next_step == "trustees" else None
    site = site_for(ctx.desk, ctx.desk.organisation, vote.groups).rstrip("/")
    has_public_link = "extend" in status.offered and not vote.meeting
    affected = await _affected_by_restore(ctx, status)
    page = ElectionPage(
        election_status=status,
        title=await _title(ctx, vote),
        decision=await label_of(ctx, name) if vote.kind == VoteKind.DECISION else None,
        call=await asyncio.to_thread(find_call, ctx.desk.folder, vote.whole),
        voting_site=site,
        auditors_link=await _auditors_link(ctx, status, site),
        public_link=public_link(ctx.desk, name, vote.groups) if has_public_link else None,
        attempts=await count_attempts(ctx),
        affected=affected,
        reopening_end=await _reopening_end(ctx, affected),
        code_count=await _code_count(ctx, details) if own else None,
        districts=[] if own else part_rows(ctx, status.parts),
        removed_parts=vote.removed_parts,
        has_untold_change=_has_untold_change(status),
        whole_title=whole.title,
        done=ctx.query("done"),
        error=None if isinstance(error, FieldError) else error,
        errors=[error] if isinstance(error, FieldError) else [],
        filled=ctx.filled,
        share=percentage(turnout.voted, turnout.eligible, gettext=ctx.gettext),
        chart=await _chart(ctx, status),
        quorums=_quorums(details) if own else {},
        unit=status.definition.weight_unit,
        list_unit=await _list_unit(ctx, status),
        missing=await _missing_members(ctx, status),
        withdrawals=_withdrawal_offers(ctx, details) if own else [],
        ends=format_timestamp(vote.ends, ctx.zone),
        zone=ctx.form.value("zone") or ctx.zone,
        closing_warnings=await _closing_warnings(ctx, status),
        early_deadline=paper_deadline_after_closing(details),
        key=key,
        spare_file=spare_file,
        progress=await progress_of(ctx.desk, relay),
        setup_file=relay.setup.file.name if relay else "",
        has_mail_account=ctx.desk.organisation.mail.is_set_up,
        trustee_page_hash=trustee_page_hash,
        is_stuck=is_stuck,
        too_few_ballots=_too_few_ballots(status),
        untold=await _untold_annulments(ctx, vote),
        annulled_counts=await _annulled_counts(ctx, vote),
        report=await report_so_far(ctx, status),
        seats=await seats_so_far(ctx, status),
        runoff=await _runoff_offer(ctx, status),
        preflight=await _runoff_preflight(ctx, status, name),
    )
    return ctx.render_page(page, 200 if error is None else 422)


async def _show_interrupted(
    ctx: DeskContext, vote: Vote, error: Text | FieldError | None
) -> Response:
    read_key = partial(_read_key_state, folder=ctx.desk.folder, vote=vote)
    page = InterruptedSetPage(
        vote=vote,
        key=await ctx.desk.run(read_key) if vote.is_sealed else None,
        error=None if isinstance(error, FieldError) else error,
        errors=[error] if isinstance(error, FieldError) else [],
        filled=ctx.filled,
    )
    return ctx.render_page(page, 200 if error is None else 422)


async def _untold_annulments(ctx: DeskContext, vote: Vote) -> list[Untold]:
    untold = [await untold_annulment(ctx, vote)]
    if vote.is_set and not ctx.is_refresh:
        untold += [await untold_annulment(ctx, Vote.of_election(part)) for part in vote.parts]
        untold += [await untold_removal(ctx, name) for name in vote.removed_parts]
    return [members for members in untold if members is not None]


async def _annulled_counts(ctx: DeskContext, vote: Vote) -> list[tuple[Election, list[str]]]:
    counts = list[tuple[Election, list[str]]]()
    for part in vote.parts:
        if not part.annulled_because:
            continue
        if sentences := describe_annulled_count(ctx, await ctx.client.get_results(part.name)):
            counts.append((part, sentences))
    return counts


def _has_untold_change(status: ElectionStatus) -> bool:
    vote = status.vote
    if not vote.is_running or not status.mail.lacks_correction(vote):
        return False
    # A notice on all ballots is mailed once, from the page of the whole set.
    return not vote.is_part or vote.ballot_changes > vote.with_siblings.ballot_changes


async def _closing_warnings(ctx: DeskContext, status: ElectionStatus) -> list[Text]:
    vote = status.vote
    warnings: Sequence[str] = closing_warnings(status.own.election) if status.own else []
    if (vote.is_set or vote.meeting) and "close" in status.allowed:
        doubt = await ctx.desk.run(partial(doubt_about_closing, vote=vote))
        warnings = doubt.messages if doubt else []
    return [error_text(warning) for warning in warnings]


async def _title(ctx: DeskContext, vote: Vote) -> str:
    """Return the title that members see. A meeting's secret vote has it only in the meeting."""
    if vote.meeting and vote.is_sealed:
        meeting = await ctx.client.get_meeting(vote.meeting)
        if item := meeting.vote(vote.name):
            return item.draft.title
    return vote.title


async def _auditors_link(ctx: DeskContext, status: ElectionStatus, site: str) -> str:
    """Return the link with which outsiders can read an election for members only, or ""."""
    election = status.vote
    if not election.members_only or not site or election.meeting or ctx.is_refresh:
        return ""
    token = to_base64(await ctx.client.get_read_token(election.name))
    return f"{site}/result?{urlencode({'name': election.name})}#t={token}"


async def _affected_by_restore(
    ctx: DeskContext, status: ElectionStatus
) -> restores.Affected | None:
    """Return what a restore means for the election, if it may have lost ballots."""
    election = status.vote
    is_left_to_meeting = bool(election.meeting) and not election.held
    if election.restore is None or is_left_to_meeting or election.is_part:
        return None
    return await ctx.desk.run(lambda client: restores.describe(client, ctx.desk.folder, election))


async def _reopening_end(ctx: DeskContext, affected: restores.Affected | None) -> str:
    if affected is None or not affected.election.held:
        return ""
    return format_timestamp(affected.suggest_end(await ctx.client.cluster_clock()), ctx.zone)


async def _code_count(ctx: DeskContext, details: ElectionDetails) -> CodeCountCard | None:
    # A desk on an officer's own computer has no count, as the small print of its results says.
    if not ctx.desk.hosted or details.definition.by_hands or ctx.is_refresh:
        return None
    try:
        return await code_count_card(ctx, details.election.name)
    except LocalError:  # other pages report a damaged store, and the certificate is refused
        return None


async def _chart(ctx: DeskContext, status: ElectionStatus) -> TurnoutChart | None:
    if status.state != "OPEN" or status.own is None:
        return None
    samples = await asyncio.to_thread(history, ctx.desk.folder, status.own.details)
    return turnout_chart(samples, status.own.details) if samples else None


def _quorums(details: ElectionDetails) -> dict[QuorumCheck, list[int]]:
    """Return the turnout against each quorum, with the numbers of the questions that have it."""
    checks = details.quorums
    question_numbers = dict[QuorumCheck, list[int]]()
    for number, question in enumerate(details.definition.questions, 1):
        if question.id in checks:
            question_numbers.setdefault(checks[question.id], []).append(number)
    return question_numbers


async def _list_unit(ctx: DeskContext, status: ElectionStatus) -> str:
    if not status.takes_corrections or ctx.is_refresh:
        return ""
    try:
        unit = await asyncio.to_thread(lambda: weight_unit(ctx.desk.codes()))
    except LocalError:  # the members' pages report a damaged code list
        return ""
    return unit.text


async def _missing_members(ctx: DeskContext, status: ElectionStatus) -> list[Member]:
    if not status.takes_corrections or status.vote.is_part or ctx.is_refresh:
        return []
    vote = status.vote
    try:
        return await ctx.desk.run(lambda client: missing_members(client, ctx.desk.codes(), vote))
    except LocalError:  # the members' pages report a damaged code list
        return []


def _withdrawal_offers(ctx: DeskContext, details: ElectionDetails) -> list[WithdrawalOffer]:
    offers = list[WithdrawalOffer]()
    for index, question in enumerate(details.definition.questions):
        choices = standing(details, question)
        if not choices:
            continue
        candidates = {f"{index}.{choice}": question.choices[choice] for choice in choices}
        effects = describe_withdrawal(question, ctx.gettext)
        offers.append(WithdrawalOffer(question, candidates, effects))
    return offers


async def _key_state(ctx: DeskContext, status: ElectionStatus) -> KeyState | None:
    """Return the state of the officer's key, while the election needs it."""
    if not status.slowest.has_key_holder or status.vote.is_part:
        return None
    if not status.needs_key and "extend" not in status.allowed:
        return None
    folder = ctx.desk.folder
    return await ctx.desk.run(partial(_read_key_state, folder=folder, vote=status.vote))


def _read_key_state(client: Client, folder: Path, vote: Vote) -> KeyState:
    wanted = wanted_key(client, vote)
    key = ElectionKey.find(folder, wanted.election_id)
    is_kept = key.has_passphrase_for(wanted.signing_key)
    try:
        key.read()
    except LocalError:
        return KeyState(is_kept, is_missing=True)
    if key.is_passphrase_lost:
        return KeyState(is_kept, is_passphrase_lost=True)
    needs_statement = key.is_copy and not key.is_tracked
    return KeyState(is_kept, needs_words=key.needs_words(), needs_statement=needs_statement)


async def _runoff_offer(ctx: DeskContext, status: ElectionStatus) -> RunoffOffer | None:
    first_round = status.publication
    if first_round is None or not status.slowest.needs_runoff:
        return None
    questions = [
        runoff_question(question, result)
        for question, result in first_round.counted
        if runoff_candidates(question, result)
    ]
    language = ctx.desk.organisation.document_language()
    first_title = status.definition.title
    return RunoffOffer(
        name=default_name(first_round.name, language, is_sealed=bool(status.sealed)),
        title=Wording(ctx.title_language).plain("runoff.title", title=first_title),
        ends=usual_end(await ctx.client.cluster_clock(), ctx.zone),
        most_votes_win=all(question.counting_method.most_votes_win for question in questions),
    )


async def _runoff_preflight(ctx: DeskContext, status: ElectionStatus, name: str) -> Card | None:
    """Return the checks for a run-off that opens from this page. A sealed one has a setup page."""
    if status.own is None or "runoff" not in status.steps or status.sealed:
        return None
    page_url = f"/election?{urlencode({'name': name})}"
    return await check_before_opening(ctx, status.vote.groups, page_url)
