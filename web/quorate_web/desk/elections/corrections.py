"""Desk views that correct an election, and list its voters.

An officer can add a forgotten member, replace a code, note a disputed ballot, put a notice on the
ballot, and add a remark to the result. `quorate_office.elections.corrections` has the rules. These
views add the mail that should follow.
"""

import asyncio
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from functools import partial

from starlette.responses import Response

from quorate_client import Client, LocalError, NotFound
from quorate_office.elections import corrections
from quorate_office.elections.set_voters import MemberBallot, member_ballots
from quorate_office.elections.voters import Person, describe_people, search_people
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.electorates.announced import Replaced
from quorate_office.roll.latecomers import kept_ballots, second_ballots
from quorate_office.roll.members import MemberError, RollRefused
from quorate_office.roll.shares.reading import Scale
from quorate_office.roll.voter_counts import list_scale
from quorate_office.votes.lookup import look_up
from quorate_office.votes.vote import Vote
from quorate_web.desk.elections.election_page import show_error
from quorate_web.desk.elections.elections import ask_to_confirm, submit
from quorate_web.desk.elections.status import ElectionStatus, find_status
from quorate_web.desk.fields import FieldError, FormError, read_number
from quorate_web.desk.mail.mail_state import sender_of
from quorate_web.desk.mail.new_codes import once, send_new_code, send_new_codes, show_unreplaced
from quorate_web.desk.paging import TablePage, paginate
from quorate_web.desk.refusals import describe_error, roll_error
from quorate_web.desk.request import DeskContext, confirmed, desk_page
from quorate_web.desk.weights import typed_weight
from quorate_web.server.form import FormFields
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.page import Page
from quorate_web.server.request import redirect

_NEW_MEMBER_FIELDS = {
    "name": "display_name",
    "email": "email",
    "group": "group",
    "weight": "weight",
}
"""The form's field for each field that a `MemberError` can name."""


@dataclass(frozen=True, kw_only=True)
class VotersPage(Page):
    """The list of an election's voters."""

    template = "desk/elections/voters.html"

    election_status: ElectionStatus
    page: TablePage[Person]
    total: int
    counts: Mapping[str, int]
    """The number of people on each tab."""
    sees_voters: bool
    """Whether officers see who has voted."""
    is_abridged: bool
    """Whether it has only the first of very many people, so that the counts say nothing."""


@dataclass(frozen=True, kw_only=True)
class VoterPage(Page):
    """One member in one election, with the corrections that are possible."""

    template = "desk/elections/member.html"

    election_status: ElectionStatus
    person: Person
    kept_outside: Sequence[Vote]
    """The elections in which an earlier ballot of this member still counts."""
    ballots: Sequence[MemberBallot]
    """Their ballots, if the election is a set."""

    done: str
    """The correction to report: "admitted", "resent", "replaced", or "used" (code had voted)."""
    is_mailed: bool
    scale: Scale | None
    renewed_in: Sequence[str]
    """The other elections and meetings for which the code was replaced too."""
    used_in: Sequence[str]
    """Those for which it was not, because it has voted."""

    filled: FormFields
    errors: Sequence[FieldError]
    problem: Text | None


@desk_page
async def voters(ctx: DeskContext) -> Response:
    """List an election's voters. With `one`, a search that finds one person shows their page."""
    name = ctx.query("name")
    search = ctx.query("q").strip()
    status = await find_status(ctx, name)
    asks_for_list = bool(ctx.query("show") or ctx.query("page"))
    matches = await ctx.desk.run(
        lambda client: search_people(
            client, ctx.desk.codes(), status.vote, search, may_abridge=not asks_for_list
        )
    )
    logins = list(matches.has_entry)
    if ctx.query("one") and search and not matches.is_abridged:
        match = _only_match(await _describe(ctx, status.vote, logins), search)
        if match:
            return redirect("/election/member", name=name, member=match.login_id)

    tabs = matches.by_status()
    if "extend" not in status.allowed:  # a member who joined after the end was not forgotten
        logins = [login for login in logins if matches.has_entry[login]]
        tabs["missing"] = []
    shown = paginate(ctx, tabs.get(ctx.query("show"), logins))
    people = await _describe(ctx, status.vote, shown.rows)
    page = VotersPage(
        election_status=status,
        page=TablePage(people, shown.number, shown.last, shown.total),
        total=len(logins),
        counts={tab: len(rows) for tab, rows in tabs.items()},
        sees_voters=bool(logins) and matches.voted is not None,
        is_abridged=matches.is_abridged,
    )
    return ctx.render_page(page)


async def _describe(ctx: DeskContext, vote: Vote, logins: Sequence[str]) -> list[Person]:
    return await ctx.desk.run(
        lambda client: describe_people(client, ctx.desk.codes(), vote, logins)
    )


def _only_match(people: Sequence[Person], search: str) -> Person | None:
    """Return the only person who has exactly this name, or else the only one who was found."""
    exact = [person for person in people if person.display_name.casefold() == search.casefold()]
    matches = exact or people
    return matches[0] if len(matches) == 1 else None


@desk_page
async def member(ctx: DeskContext) -> Response:
    """Show what can be done for one member in an election, and what has just been done."""
    return await _show_member(ctx, ctx.query("name"), ctx.query("member"))


async def _show_member(
    ctx: DeskContext,
    name: str,
    login: str,
    errors: Sequence[FieldError] = (),
    problem: Text | None = None,
) -> Response:
    status = await find_status(ctx, name)
    people = await _describe(ctx, status.vote, [login]) if login else []
    if not people:
        raise NotFound(f"{name} has no such voter")
    [person] = people
    ballots = list[MemberBallot]()
    if status.vote.is_set:
        ballots = await ctx.desk.run(
            lambda client: member_ballots(client, ctx.desk.codes(), status.vote, login)
        )
    kept = await ctx.desk.run(lambda client: kept_ballots(client, login))
    done = ctx.query("done")
    page = VoterPage(
        election_status=status,
        person=person,
        kept_outside=[election for election in kept if election.whole != name],
        ballots=ballots,
        done=done,
        is_mailed=bool(ctx.query("mailed")),
        scale=await ctx.desk.members(list_scale) if done == "admitted" else None,
        renewed_in=ctx.query("renewed").splitlines(),
        used_in=ctx.query("used").splitlines(),
        filled=ctx.filled,
        errors=errors,
        problem=problem,
    )
    return ctx.render_page(page, 422 if errors or problem else 200)


async def _named_vote(ctx: DeskContext) -> Vote:
    return await ctx.desk.run(partial(look_up, name=ctx.form.value("name"), meetings=True))


async def _invite(ctx: DeskContext, login: str, done: str) -> Response:
    """Send a member their invitation if that is possible, and show their page."""
    name = ctx.form.value("name")
    is_mailed = await asyncio.to_thread(sender_of(ctx.desk).invite, name, [login])
    return _to_member(name, login, done, is_mailed=is_mailed)


def _to_member(
    name: str, login: str, done: str = "", *, is_mailed: bool = False, **lists: Collection[str]
) -> Response:
    """Redirect to a member's page. Each of `lists` becomes a parameter with a name on each line."""
    query = {parameter: "\n".join(names) for parameter, names in lists.items()}
    mailed = "yes" if is_mailed else ""
    return redirect("/election/member", name=name, member=login, done=done, mailed=mailed, **query)


@desk_page
async def admit(ctx: DeskContext) -> Response:
    """Add a forgotten member, first to the member list if they are new, and invite them."""
    name = ctx.form.value("name")
    login = ctx.form.value("member")
    vote = await _named_vote(ctx)
    if login and "knows-ballots" not in ctx.form:
        earlier_ballots = await ctx.desk.run(lambda client: second_ballots(client, vote, login))
        if earlier_ballots:
            return _to_member(name, login)  # that page names those ballots, and asks again

    def admit_member(client: Client) -> corrections.Admitted:
        if login:
            return corrections.admit(client, ctx.desk.codes(), vote, login)
        new = corrections.NewMember(
            email=ctx.form.text("email"),
            group=ctx.form.text("group"),
            weight=typed_weight(ctx, client),
            namesake=ctx.form.is_set("namesake"),
        )
        display_name = ctx.form.text("display_name")
        return corrections.admit(client, ctx.desk.codes(), vote, display_name, new=new)

    try:
        admitted = await ctx.desk.run(admit_member)
    except FormError as invalid:
        return await show_error(ctx, invalid.errors[0])
    except RollRefused as refusal:
        return ctx.show_message(*roll_error(refusal.result), status=409)
    except MemberError as error:
        return await show_error(ctx, FieldError(_field_of(error), describe_error(error)))
    except LocalError as error:
        return await show_error(ctx, describe_error(error))
    if not admitted.is_new:  # a second click sends no second mail
        return _to_member(name, admitted.member.login_id)
    return await _invite(ctx, admitted.member.login_id, "admitted")


def _field_of(error: MemberError) -> str:
    """Return the field of the form for a new member that an error belongs to."""
    code = getattr(error.args[0], "code", "")
    if code.startswith("namesake"):
        return "namesake"
    return _NEW_MEMBER_FIELDS.get(error.field, "display_name")


@desk_page
async def resend(ctx: DeskContext) -> Response:
    """Send a member their link again."""
    return await _invite(ctx, ctx.form.value("member"), "resent")


@desk_page
async def replace(ctx: DeskContext) -> Response:
    """Replace a member's codes and send the new ones, to a corrected address if one is given."""
    name = ctx.form.value("name")
    login = ctx.form.value("member")

    def replace_everywhere(client: Client, codes: CodeList) -> corrections.NewCode:
        return corrections.replace_code(
            client,
            codes,
            look_up(client, name, meetings=True),
            login,
            email=ctx.form.value("email") if "email" in ctx.form else None,
            replaces=read_number("email", ctx.form.value("replaces") or "0"),
            everywhere=True,
        )

    try:
        here, others, _ = await once(ctx, replace_everywhere)
    except FormError as invalid:
        return await _show_member(ctx, name, login, invalid.errors)
    except MemberError as error:
        return await _show_member(ctx, name, login, [FieldError("email", describe_error(error))])
    except LocalError as error:
        return await _show_member(ctx, name, login, problem=describe_error(error))
    used_in = others.names(Replaced.HAS_VOTED)
    if here.outcome == Replaced.REPLACED:
        is_mailed = await send_new_code(ctx, name, login)
        renewed = others.names(Replaced.REPLACED)
        response = _to_member(
            name, login, "replaced", is_mailed=is_mailed, used=used_in, renewed=renewed
        )
    else:
        done = "used" if here.outcome == Replaced.HAS_VOTED else ""
        response = _to_member(name, login, done, used=used_in)
    if others.logins:
        await send_new_codes(ctx, [login], without=name, done=others)
    failure_page = show_unreplaced(ctx, lazy("Not every code could be replaced"), others, here)
    return failure_page or response


@desk_page
async def dispute(ctx: DeskContext) -> Response:
    """Record that a member did not cast the ballot under their name."""
    name = ctx.form.value("name")
    login = ctx.form.value("member")
    vote = await _named_vote(ctx)
    result = await ctx.desk.run(
        lambda client: corrections.record_dispute(client, ctx.desk.codes(), vote, login)
    )
    return ctx.after_action(result, lambda: _to_member(name, login))


@desk_page
async def notice(ctx: DeskContext) -> Response:
    """Put a notice on the ballot."""
    name = ctx.form.value("name")
    text = ctx.form.value("notice")
    vote = await _named_vote(ctx)
    try:
        result = await ctx.desk.run(
            lambda client: corrections.post_notice(client, vote, text, action_id=ctx.action_id)
        )
    except LocalError as error:
        return await show_error(ctx, FieldError("notice", describe_error(error)))
    return ctx.after_action(result, lambda: redirect("/election", name=name, done="notice"))


@desk_page
async def remark(ctx: DeskContext) -> Response:
    """Add a remark to the result."""
    name = ctx.form.value("name")
    text = ctx.form.value("remark")
    vote = await _named_vote(ctx)
    try:
        result = await ctx.desk.run(
            lambda client: corrections.add_remark(client, vote, text, action_id=ctx.action_id)
        )
    except LocalError as error:
        return await show_error(ctx, FieldError("remark", describe_error(error)))
    return ctx.after_action(result, lambda: redirect("/election", name=name, done="remark"))


@desk_page
async def disclose(ctx: DeskContext) -> Response:
    """Make the election public."""
    if not confirmed(ctx):
        return await ask_to_confirm(ctx)
    return await submit(ctx, partial(corrections.disclose, action_id=ctx.action_id))
