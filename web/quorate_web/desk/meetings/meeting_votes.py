"""The desk's form for one vote of a meeting. Its questions have the election form's fields."""

from collections.abc import Iterable, Sequence
from dataclasses import replace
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
from quorate_office.agenda_numbers import new_vote_name
from quorate_office.meetings import agenda, weighting
from quorate_office.meetings.refusals import MeetingRefused
from quorate_office.meetings.votes import find_item, is_unopened, open_vote, title_for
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
from quorate_web.desk.fields import FieldError, FormError, read_lines, read_number
from quorate_web.desk.mail.mail_state import meeting_mail
from quorate_web.desk.meetings.meeting_request import (
    Notice,
    after_saving,
    back_to,
    letters_of,
    meeting_action,
    read_meeting,
    read_names,
    refusal_text,
    refusal_texts,
    require_confirmed,
    review_of,
    show,
    with_members,
    with_notice,
)
from quorate_web.desk.meetings.meetings import WEIGHTED, check_length, read_weighted
from quorate_web.desk.refusals import describe_error
from quorate_web.desk.request import DeskContext
from quorate_web.server.form import FormFields, form_value
from quorate_web.server.i18n import lazy
from quorate_web.server.i18n.errors import error_text

_CHANGED = lazy(
    "Somebody has changed this vote since you began. If you save again, yours takes its place."
)
_IN_FORM = {"weight-identifies", "secrecy-rare-weights"}
"""The nodes' warnings that the form gives while the officer can still choose."""
_SECRET_ROLL_CALL = lazy("A vote cannot be both secret and a roll call. Untick one of them.")


@meeting_action("/meeting")
async def form(ctx: DeskContext) -> Response:
    """Show a vote for rewording, or the form for a new motion, election or other item."""
    meeting = await read_meeting(ctx)
    if ctx.query("kind") == "item":
        return await _show(ctx, meeting, {"kind": ["item"]})
    if not ctx.query("vote"):
        is_election = ctx.query("kind") == "election"
        return await _show(ctx, meeting, _new_fields(meeting, is_election=is_election))
    vote = find_item(meeting, ctx.query("vote"))
    if not is_unopened(vote):
        raise MeetingRefused(ActionOutcome.VOTE_OPENED)
    names = await read_names(ctx, meeting, vote.draft.excluded)
    by_heads = {"weighted": ["no"], "small": [""]} if ctx.query("by") == "heads" else {}
    return await _show(ctx, meeting, {**_fields_of(meeting, vote, names.values()), **by_heads})


def _new_fields(meeting: Meeting, *, is_election: bool) -> FormFields:
    """Return an empty form. During the meeting, a new vote is the next one."""
    waiting = (meeting.agenda.index(vote) + 1 for vote in meeting.votes if is_unopened(vote))
    place = next(waiting, 0) if meeting.state == MeetingState.OPEN else 0
    question = {"method": "plurality", "seats": "1"} if is_election else {"method": "motion"}
    fields = {
        "position": [str(place)],
        "secret": ["yes" if is_election else ""],  # people are elected by secret ballot
        "weighted": [WEIGHTED[weighting.rule_of(meeting)]],
    }
    return with_questions(fields, [{"text": "", "blank": "yes" if is_election else "", **question}])


def _fields_of(meeting: Meeting, vote: MeetingVote, excluded: Iterable[str]) -> FormFields:
    draft = vote.draft
    usual_title = title_for(draft.questions[0].text) if draft.questions else ""
    fields = {
        "excluded": "\n".join(sorted(excluded)),
        "kind": "" if draft.questions else "item",
        "replaces": draft.digest.hex(),
        "roll_call": "yes" if draft.roll_call else "",
        "secret": "yes" if draft.secret else "",
        "title": "" if draft.title == usual_title else draft.title,
        "vote": vote.name,
        "weighted": WEIGHTED[weighting.weighting_of(draft)],
    }
    if weighting.sorts_by_weight(meeting, draft):
        fields["small"] = "accept" if draft.count_every_ballot else "withhold"
    questions = [question_fields(each, {}) for each in draft.questions]
    return with_questions({name: [value] for name, value in fields.items()}, questions)


async def _show(
    ctx: DeskContext,
    meeting: Meeting,
    filled: FormFields,
    errors: Sequence[FieldError] = (),
) -> Response:
    vote = form_value(filled, "vote")
    warning = await ctx.desk.members(lambda it: weighting.totals_warning(it, meeting, vote))
    return show(
        ctx,
        "vote.html",
        meeting,
        422 if errors else 200,
        errors=errors,
        filled=filled,
        has_weights=weighting.has_weights(meeting),
        least=MIN_BALLOTS,
        method_fields=METHOD_FIELDS,
        methods=METHOD_NAMES,
        questions=questions_in(filled),
        rule=weighting.rule_of(meeting),
        totals_warning=warning and error_text(warning),
        usual_methods=USUAL_METHODS,
    )


@meeting_action("/meeting")
async def save(ctx: DeskContext) -> Response:
    """Save a vote, and open it if the officer asks. A refused form keeps what was typed."""
    meeting = await read_meeting(ctx)
    filled = ctx.filled
    if ctx.query("options"):
        return await _show(ctx, meeting, filled)
    old = meeting.item(form_value(filled, "vote"))
    try:
        if form_value(filled, "kind") == "item":
            draft = _read_item(filled, old)
        else:
            draft = _read_weighting(filled, meeting, await _read_draft(ctx, meeting, old))
        put = await _put(ctx, meeting, draft, old)
    except FormError as invalid:
        return await _show(ctx, meeting, filled, invalid.errors)
    except (MeetingRefused, LocalError) as error:
        text = refusal_text(error)
        if old and getattr(error, "outcome", None) is ActionOutcome.DRAFT_CHANGED:
            filled = {**filled, "replaces": [old.draft.digest.hex()]}
            text = _CHANGED
        return await _show(ctx, meeting, filled, [FieldError("save", text)])
    opens = form_value(filled, "do") == "open"
    risk = weighting.secrecy_risk(put.warnings)
    is_chosen = opens and risk == "secrecy-rare-weights"  # "Count every ballot" has said so
    if risk and not is_chosen:
        title = lazy("The vote is saved, but not open") if opens else lazy("Please check")
        texts = [title, *map(error_text, put.warnings)]
        return with_notice(ctx, "/meeting", Notice("warn", texts, by_heads=put.name))
    if opens:
        try:
            await ctx.desk.run(
                lambda it: open_vote(
                    it,
                    ctx.desk.folder,
                    meeting.name,
                    put.name,
                    codes=letters_of(ctx),
                    review=review_of(ctx),
                )
            )
        except (MeetingRefused, LocalError) as error:
            texts = [lazy("The vote is saved, but not open"), *refusal_texts(error)]
            return back_to(ctx, "/meeting", "bad", texts)
    return after_saving(ctx, [it for it in put.warnings if getattr(it, "code", "") not in _IN_FORM])


async def _put(
    ctx: DeskContext, meeting: Meeting, draft: VoteDraft, old: MeetingVote | None
) -> VoteResult:
    """Store the vote. A form that is sent twice makes one vote."""
    position = read_number("position", ctx.form.value("position") or "0")
    if old is None:
        mail = None if meeting.began_us else await meeting_mail(ctx, meeting.name)
        is_announced = mail is None or mail.invited or mail.letters_printed
        name = new_vote_name(meeting, act := ctx.action_id, position if is_announced else 0)
        add = partial(agenda.add_vote, name=name, position=position, action_id=act)
        return await ctx.desk.run(lambda client: add(client, meeting, draft))
    reword = partial(agenda.reword_vote, position=position, seen=ctx.form.value("replaces"))
    return await ctx.desk.run(lambda client: reword(client, ctx.desk.folder, meeting, old, draft))


def _read_item(filled: FormFields, old: MeetingVote | None) -> VoteDraft:
    """Return the form's item without a vote. Raises FormError."""
    if not (title := " ".join(form_value(filled, "title").split())):
        raise FormError(FieldError("title", lazy("Enter a title.")))
    check_length("title", title, MAX_TITLE_BYTES)
    return VoteDraft(title, (), description=old.draft.description if old else "")


async def _read_draft(ctx: DeskContext, meeting: Meeting, old: MeetingVote | None) -> VoteDraft:
    """Return the form's vote, with those of its settings that the form lacks. Raises FormError."""
    filled = ctx.filled
    questions = read_questions(questions_in(filled))
    title = " ".join(form_value(filled, "title").split()) or title_for(questions[0].text)
    check_length("title", title, MAX_TITLE_BYTES)
    if form_value(filled, "secret") and form_value(filled, "roll_call"):
        raise FormError(FieldError("roll_call", _SECRET_ROLL_CALL))
    try:
        lines = read_lines(form_value(filled, "excluded"))
        excluded = await with_members(ctx, meeting, lambda it: {it.find(x).number for x in lines})
    except LocalError as error:
        raise FormError(FieldError("excluded", describe_error(error))) from None
    return replace(
        old.draft if old else VoteDraft(title, questions),
        title=title,
        questions=questions,
        secret=bool(form_value(filled, "secret")),
        roll_call=bool(form_value(filled, "roll_call")),
        excluded=tuple(sorted(excluded)),
    )


def _read_weighting(filled: FormFields, meeting: Meeting, draft: VoteDraft) -> VoteDraft:
    """Return the draft with the officer's choices about weights. Raises FormError."""
    weighted = read_weighted(filled)
    is_stated = draft.weighted or any(each.weighted is not None for each in draft.questions)
    if weighted is not None or not is_stated:
        if weighting.has_weights(meeting) and weighted is weighting.rule_of(meeting) is None:
            raise FormError(FieldError("weighted", lazy("Choose how the ballots count.")))
        draft = weighting.weigh(meeting, draft, weighted=weighted)
    if not weighting.sorts_by_weight(meeting, draft):
        return draft
    return replace(draft, count_every_ballot=read_rare_weights(filled) == "accept")


@meeting_action("/meeting")
async def delete(ctx: DeskContext) -> None:
    """Delete a vote that has not been opened."""
    require_confirmed(ctx)
    meeting = await read_meeting(ctx)
    vote = ctx.form.value("vote")
    await ctx.desk.run(lambda client: agenda.remove_vote(client, meeting, vote, ctx.desk.folder))
