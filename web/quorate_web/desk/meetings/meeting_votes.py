"""The desk's form for one vote of a meeting. Its questions have the election form's fields."""

import asyncio
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial

from starlette.responses import Response

from quorate_client import (
    ActionOutcome,
    LocalError,
    Meeting,
    MeetingState,
    MeetingVote,
    VoteResult,
)
from quorate_counting.definition import MAX_TITLE_BYTES
from quorate_office.meetings import agenda, roll_calls, weighting
from quorate_office.meetings.advance import require_markable
from quorate_office.meetings.advance_rules import fixed_by_notice
from quorate_office.meetings.members import MeetingMembers
from quorate_office.meetings.refusals import MeetingRefused
from quorate_office.meetings.rewording import (
    Rewording,
    check_meaning,
    count_instructions,
    plan_rewording,
)
from quorate_office.meetings.votes import find_item, is_unopened, open_vote, retitled, title_for
from quorate_office.votes.advance import in_hall
from quorate_office.votes.agenda_numbers import new_vote_name, vote_numbers
from quorate_record.formats.meeting_vote import MIN_BALLOTS
from quorate_record.meetings import VoteDraft
from quorate_web.desk.elections.election_form import (
    METHOD_FIELDS,
    METHOD_NAMES,
    USUAL_METHODS,
    questions_in,
    read_questions,
    read_rare_weights,
    with_questions,
)
from quorate_web.desk.elections.question_form import question_fields
from quorate_web.desk.fields import DeskForm, FieldError, FormError, read_number
from quorate_web.desk.mail.mail_state import meeting_mail
from quorate_web.desk.meetings.amendments import Amendments, read_amendments
from quorate_web.desk.meetings.meeting_request import (
    MeetingFormPage,
    Notice,
    after_saving,
    back_to,
    meeting_action,
    read_meeting,
    read_names,
    refusal_text,
    show_form,
    with_members,
    with_notice,
)
from quorate_web.desk.meetings.meetings import WEIGHTED, check_length, read_weighted
from quorate_web.desk.meetings.opening import open_or_ask
from quorate_web.desk.refusals import describe_error
from quorate_web.desk.request import DeskContext, require_confirmed
from quorate_web.server.form import Form, FormFields
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.i18n.errors import error_text

_CHANGED = lazy(
    "Somebody has changed this vote since you began. If you save again, yours takes its place."
)
_IN_FORM = {"weight-identifies", "secrecy-rare-weights", "secrecy-quorum-reveals"}
"""The nodes' warnings that the form gives while the officer can still choose."""
_SECRET_ROLL_CALL = lazy("A vote cannot be both secret and a roll call. Untick one of them.")
_YES_OR_NO = {True: "yes", False: "no"}
_NOT_OPEN = lazy("The vote is saved, but not open")


@dataclass(frozen=True, kw_only=True)
class VotePage(MeetingFormPage):
    """The form for a motion, an election, or an item without a vote."""

    template = "desk/meetings/vote.html"

    questions: Sequence[Mapping[str, str]]
    """The fields of each question, without their prefix."""
    methods: Mapping[str, Text]
    usual_methods: Sequence[str]
    method_fields: Mapping[str, Iterable[str]]
    """The fields that apply to each counting method."""
    has_weights: bool
    asks_about_rare_weights: bool
    rule: bool | None
    """Whether the meeting counts by weight; None if it has no rule."""
    totals_warning: Text | None
    amendable: Sequence[tuple[str, str]]
    """The name, and the number with the title, of each motion that a new one may amend."""
    amendments: Amendments
    """The amendments to the motion that is edited."""
    instructions: int
    """How many absent members have an instruction for the wording that is edited."""
    min_ballots: int = MIN_BALLOTS


@dataclass(frozen=True)
class VoteForm:
    """A submitted vote, without its questions."""

    vote: str
    """The name of the vote that is edited, or "" for a new one."""
    seen: str
    """The digest of the draft that the officer began with."""
    amends: str
    """The name of the motion that a new vote amends, or ""."""
    is_item: bool
    """Whether it is an item without a vote."""
    title: str
    secret: bool
    in_advance: bool
    roll_call: bool | None
    """None if the officer has left it as the form offered it."""
    excluded: Sequence[str]
    weighted: bool | None
    same_meaning: bool | None
    """Whether a new wording is only a correction. None if the officer has not said."""
    opens: bool
    """Whether the officer has pressed "Save and open the vote now"."""


def parse_vote_form(form: DeskForm) -> VoteForm:
    """Return the fields of a submitted vote."""
    return VoteForm(
        vote=form.value("vote"),
        seen=form.value("replaces"),
        amends=form.value("amends"),
        is_item=form.value("kind") == "item",
        title=" ".join(form.value("title").split()),
        secret=form.is_set("secret"),
        in_advance=form.is_set("in_advance"),
        roll_call=_read_roll_call(form),
        excluded=form.lines("excluded"),
        weighted=read_weighted(form),
        same_meaning={"same": True, "new": False}.get(form.value("meaning")),
        opens=form.value("do") == "open",
    )


def _read_roll_call(form: DeskForm) -> bool | None:
    is_ticked = form.is_set("roll_call")
    is_as_offered = form.value("offered_roll_call") == _YES_OR_NO[is_ticked]
    return None if is_as_offered else is_ticked


def _roll_call_fields(*, roll_call: bool) -> dict[str, list[str]]:
    return {"roll_call": ["yes" if roll_call else ""], "offered_roll_call": [_YES_OR_NO[roll_call]]}


@meeting_action("/meeting")
async def form(ctx: DeskContext) -> Response:
    """Show a vote for rewording, or the form for a new motion, election or other item."""
    meeting = await read_meeting(ctx)
    if ctx.query("kind") == "item":
        return await _show(ctx, meeting, {"kind": ["item"]})
    if not ctx.query("vote"):
        is_election = ctx.query("kind") == "election"
        filled = _new_fields(meeting, is_election=is_election)
        # A motion that is made during a debate usually amends the motion on the screen.
        debated = meeting.shown.name if meeting.shown else ""
        amends = ctx.query("amends") or debated
        is_roll_call = roll_calls.inherited(meeting, meeting.vote(amends), secret=is_election)
        offered = {"amends": [amends], **_roll_call_fields(roll_call=is_roll_call)}
        return await _show(ctx, meeting, {**filled, **offered})
    vote = find_item(meeting, ctx.query("vote"))
    if vote.has_own_election:
        raise fixed_by_notice()
    if not is_unopened(vote):
        raise MeetingRefused(ActionOutcome.VOTE_OPENED)
    names = await read_names(ctx, meeting, vote.draft.excluded)
    asks = weighting.asks_about_rare_weights(meeting, await _data_format(ctx))
    filled = _fields_of(meeting, vote, names.values(), asks_about_rare_weights=asks)
    if ctx.query("by") == "heads":
        filled = {**filled, "weighted": ["no"], "small": [""]}
    return await _show(ctx, meeting, filled)


def _new_fields(meeting: Meeting, *, is_election: bool) -> FormFields:
    """Return an empty form."""
    fields = {
        "position": [str(_default_position(meeting))],
        "secret": ["yes" if is_election else ""],  # people are elected by secret ballot
        "weighted": [WEIGHTED[weighting.rule_of(meeting)]],
    }
    if is_election:
        question = {"text": "", "blank": "yes", "method": "plurality", "seats": "1"}
    else:
        question = {"text": "", "blank": "", "method": "motion"}
    return with_questions(fields, [question])


def _default_position(meeting: Meeting) -> int:
    """Return the place of a new vote: the next one during the meeting, or else 0 for the end."""
    if meeting.state == MeetingState.OPEN:
        for vote in meeting.votes:
            if is_unopened(vote):
                return meeting.agenda.index(vote) + 1
    return 0


def _fields_of(
    meeting: Meeting, vote: MeetingVote, excluded: Iterable[str], *, asks_about_rare_weights: bool
) -> FormFields:
    """Return the form as a stored vote fills it in. `excluded` has the members' names."""
    draft = vote.draft
    usual_title = title_for(draft.questions[0].text) if draft.questions else ""
    fields = {
        "excluded": "\n".join(sorted(excluded)),
        "in_advance": "yes" if draft.in_advance else "",
        "kind": "" if draft.questions else "item",
        "replaces": draft.digest.hex(),
        "secret": "yes" if draft.secret else "",
        "title": "" if draft.title == usual_title else draft.title,
        "vote": vote.name,
        "weighted": WEIGHTED[weighting.weighting_of(draft)],
    }
    is_chosen = draft.withhold_rare_weights or asks_about_rare_weights
    if is_chosen and weighting.sorts_by_weight(meeting, draft):
        fields["small"] = "accept" if draft.count_every_ballot else "withhold"
    questions = [question_fields(question, {}) for question in draft.questions]
    filled = {name: [value] for name, value in fields.items()}
    return with_questions(filled | _roll_call_fields(roll_call=draft.roll_call), questions)


async def _show(
    ctx: DeskContext,
    meeting: Meeting,
    filled: FormFields,
    errors: Sequence[FieldError] = (),
) -> Response:
    edited = Form(filled).value("vote")
    warning = await ctx.desk.members(
        lambda directory: weighting.totals_warning(directory, meeting, edited)
    )
    instructions = 0
    if vote := meeting.vote(edited):
        instructions = await asyncio.to_thread(count_instructions, ctx.desk.folder, meeting, vote)
    page = VotePage(
        meeting=meeting,
        filled=filled,
        errors=errors,
        questions=questions_in(filled),
        methods=METHOD_NAMES,
        usual_methods=USUAL_METHODS,
        method_fields=METHOD_FIELDS,
        has_weights=weighting.has_weights(meeting),
        asks_about_rare_weights=weighting.asks_about_rare_weights(meeting, await _data_format(ctx)),
        rule=weighting.rule_of(meeting),
        totals_warning=error_text(warning) if warning else None,
        amendable=await _amendable(ctx, meeting),
        amendments=await read_amendments(ctx, meeting, vote) if vote else (),
        instructions=instructions,
    )
    return show_form(ctx, page)


async def _amendable(ctx: DeskContext, meeting: Meeting) -> list[tuple[str, str]]:
    if not await _is_agenda_known(ctx, meeting):  # until then, the motion itself is reworded
        return []
    numbers = vote_numbers(meeting)
    return [
        (vote.name, f"{numbers[vote.name]}. {vote.draft.title}")
        for vote in agenda.amendable(meeting)
    ]


@meeting_action("/meeting")
async def save(ctx: DeskContext) -> Response:
    """Save a vote, and open it if the officer asks. A refused form keeps what was typed."""
    meeting = await read_meeting(ctx)
    if ctx.query("options"):  # the switch "Show all options" posts the form, to keep its values
        return await _show(ctx, meeting, ctx.filled)
    submitted = parse_vote_form(ctx.form)
    old = meeting.item(submitted.vote)
    try:
        if submitted.is_item:
            draft = _item_draft(submitted, old)
        else:
            draft = await _vote_draft(ctx, meeting, submitted, old)
            draft = _with_weighting(meeting, draft, weighted=submitted.weighted)
            draft = _with_rare_weights(ctx.form, meeting, draft, await _data_format(ctx))
        effects = await _check_meaning(ctx, meeting, draft, old, submitted)
        result = await _store(ctx, meeting, draft, old, submitted)
    except FormError as invalid:
        return await _show(ctx, meeting, ctx.filled, invalid.errors)
    except (MeetingRefused, LocalError) as error:
        if old and getattr(error, "outcome", None) is ActionOutcome.DRAFT_CHANGED:
            # With the current digest, saving again overwrites the other officer's change.
            filled = {**ctx.filled, "replaces": [old.draft.digest.hex()]}
            return await _show(ctx, meeting, filled, [FieldError("save", _CHANGED)])
        return await _show(ctx, meeting, ctx.filled, [FieldError("save", refusal_text(error))])
    return await _after_saving(ctx, result, effects, opens=submitted.opens)


async def _check_meaning(
    ctx: DeskContext,
    meeting: Meeting,
    draft: VoteDraft,
    old: MeetingVote | None,
    submitted: VoteForm,
) -> list[Text]:
    """Return what saving does to instructions. Raises FormError if the officer has yet to say."""
    if old is None:
        return []
    folder = ctx.desk.folder
    rewording = await ctx.desk.run(
        lambda client: plan_rewording(client, folder, meeting, old, draft)
    )
    try:
        check_meaning(folder, rewording, is_correction=submitted.same_meaning)
    except LocalError as error:
        raise FormError(FieldError("meaning", describe_error(error))) from None
    return _describe_effects(meeting, rewording, is_correction=bool(submitted.same_meaning))


def _describe_effects(meeting: Meeting, rewording: Rewording, *, is_correction: bool) -> list[Text]:
    count = rewording.instructions
    if rewording.deletes_instructions:
        return [
            lazy("A secret vote takes no instruction."),
            lazy("Instructions deleted: %(count)s.", count=count),
        ]
    if not rewording.needs_answer:
        return []
    if is_correction:
        effects = [lazy("Instructions that stay: %(count)s.", count=count)]
        for old, new in rewording.respelled:
            effects.append(lazy("Those for %(old)s now count for %(new)s.", old=old, new=new))
        return effects
    effects = [lazy("Instructions that no longer count: %(count)s.", count=count)]
    if meeting.state == MeetingState.PLANNED:
        effects.append(lazy("Tell the members about the change. That asks them again."))
    return effects


async def _after_saving(
    ctx: DeskContext, result: VoteResult, effects: Sequence[Text], *, opens: bool
) -> Response:
    """Open the saved vote if asked to, unless the nodes warn about its secrecy."""
    risk = weighting.secrecy_risk(result.warnings)
    is_accepted = opens and risk in _IN_FORM  # "Count every ballot" has said so
    if risk and not is_accepted:
        title = _NOT_OPEN if opens else lazy("Please check")
        texts = [title, *map(error_text, result.warnings), *effects]
        by_heads = "" if weighting.is_about_quorum(risk) else result.name
        return with_notice(ctx, "/meeting", Notice("warn", texts, by_heads=by_heads))

    if opens:
        try:
            if question := await open_or_ask(ctx, open_vote, result.name):
                return question
        except (MeetingRefused, LocalError) as error:
            return back_to(ctx, "/meeting", "bad", [_NOT_OPEN, refusal_text(error)])
    unseen = [text for text in result.warnings if getattr(text, "code", "") not in _IN_FORM]
    if effects:
        texts = [lazy("The vote is saved"), *effects, *map(error_text, unseen)]
        return back_to(ctx, "/meeting", "warn" if unseen else "info", texts)
    return after_saving(ctx, unseen)


async def _store(
    ctx: DeskContext,
    meeting: Meeting,
    draft: VoteDraft,
    old: MeetingVote | None,
    submitted: VoteForm,
) -> VoteResult:
    """Store the vote. A form that is sent twice makes one vote."""
    position = read_number("position", ctx.form.value("position") or "0")
    if old is not None:
        reword = partial(
            agenda.reword_vote,
            position=position,
            seen=submitted.seen,
            is_correction=submitted.same_meaning,
        )
        folder = ctx.desk.folder
        return await ctx.desk.run(lambda client: reword(client, folder, meeting, old, draft))
    if submitted.amends:
        amend = partial(agenda.add_amendment, motion=submitted.amends, action_id=ctx.action_id)
        return await ctx.desk.run(lambda client: amend(client, meeting, draft))
    # Once members know the agenda, an inserted vote gets a letter, so no other number changes.
    keeps_numbers = await _is_agenda_known(ctx, meeting)
    name = new_vote_name(meeting, ctx.action_id, position if keeps_numbers else 0)
    add = partial(agenda.add_vote, name=name, position=position, action_id=ctx.action_id)
    return await ctx.desk.run(lambda client: add(client, meeting, draft))


async def _is_agenda_known(ctx: DeskContext, meeting: Meeting) -> bool:
    if meeting.began_us:
        return True
    mail = await meeting_mail(ctx, meeting.name)
    return bool(mail.invited or mail.letters_printed)


def _item_draft(submitted: VoteForm, old: MeetingVote | None) -> VoteDraft:
    """Return the draft of an item without a vote. Raises FormError."""
    if not submitted.title:
        raise FormError(FieldError("title", lazy("Enter a title.")))
    check_length("title", submitted.title, MAX_TITLE_BYTES)
    return VoteDraft(submitted.title, (), description=old.draft.description if old else "")


async def _vote_draft(
    ctx: DeskContext, meeting: Meeting, submitted: VoteForm, old: MeetingVote | None
) -> VoteDraft:
    """Return the draft of a vote. Settings that the form lacks stay. Raises FormError."""
    questions = read_questions(questions_in(ctx.form.fields))
    title = submitted.title or title_for(questions[0].text)
    if old and old.draft.questions and title == old.draft.title:
        title = retitled(old.draft, questions[0].text)
    check_length("title", title, MAX_TITLE_BYTES)
    roll_call = submitted.roll_call
    if roll_call is None and submitted.in_advance:
        roll_call = False
    elif roll_call is None and old:
        roll_call = roll_calls.after_change(meeting, old.draft, secret=submitted.secret)
    elif roll_call is None:
        motion = meeting.vote(submitted.amends)
        roll_call = roll_calls.inherited(meeting, motion, secret=submitted.secret)
    if submitted.secret and roll_call:
        raise FormError(FieldError("roll_call", _SECRET_ROLL_CALL))

    def find_excluded(members: MeetingMembers) -> set[int]:
        return {members.find(name).number for name in submitted.excluded}

    try:
        excluded = await with_members(ctx, meeting, find_excluded)
    except LocalError as error:
        raise FormError(FieldError("excluded", describe_error(error))) from None
    draft = replace(
        in_hall(old.draft) if old else VoteDraft(title, questions),
        title=title,
        questions=questions,
        secret=submitted.secret,
        in_advance=submitted.in_advance,
        roll_call=roll_call,
        excluded=tuple(sorted(excluded)),
    )
    if draft.in_advance:
        await _check_advance(ctx, meeting, draft)
    return draft


async def _check_advance(ctx: DeskContext, meeting: Meeting, draft: VoteDraft) -> None:
    """Raise FormError if a vote cannot open with the notice."""
    try:
        await ctx.desk.run(lambda client: require_markable(client, ctx.desk.folder, meeting, draft))
    except LocalError as error:
        raise FormError(FieldError("in_advance", describe_error(error))) from None


def _with_weighting(meeting: Meeting, draft: VoteDraft, *, weighted: bool | None) -> VoteDraft:
    """Return the draft with the officer's choice of weighting. Raises FormError."""
    is_stated = draft.weighted or any(question.weighted is not None for question in draft.questions)
    if weighted is not None or not is_stated:
        is_undecided = weighted is None and weighting.rule_of(meeting) is None
        if is_undecided and weighting.has_weights(meeting):
            raise FormError(FieldError("weighted", lazy("Choose how the ballots count.")))
        draft = weighting.weigh(meeting, draft, weighted=weighted)
    return draft


def _with_rare_weights(
    form: Form, meeting: Meeting, draft: VoteDraft, data_format: int
) -> VoteDraft:
    """Return the draft with the choice about rare weights, if it has one. Raises FormError."""
    if not weighting.sorts_by_weight(meeting, draft):
        return draft
    if not form.is_set("small") and not weighting.asks_about_rare_weights(meeting, data_format):
        return draft
    counts_all = read_rare_weights(form.fields) == "accept"
    return weighting.with_rare_weights(draft, data_format, count_every_ballot=counts_all)


async def _data_format(ctx: DeskContext) -> int:
    roll_head = await ctx.client.get_roll_head()
    return roll_head.data_format


@meeting_action("/meeting")
async def delete(ctx: DeskContext) -> None:
    """Delete a vote that has not been opened."""
    require_confirmed(ctx)
    meeting = await read_meeting(ctx)
    vote = ctx.form.value("vote")
    remove = partial(agenda.remove_vote, accepts=lambda _: True)  # the box is ticked
    await ctx.desk.run(lambda client: remove(client, meeting, vote, ctx.desk.folder))
