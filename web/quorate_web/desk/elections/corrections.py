"""Desk views that put a running election right, and list its voters.

`quorate_office.elections.corrections` has the rules. These views add the mail that should follow.
"""

import asyncio
from collections.abc import Collection, Sequence
from functools import partial
from typing import NamedTuple

from starlette.responses import Response

from quorate_client import Client, LocalError, NotFound
from quorate_office.elections import corrections
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.directory import Directory
from quorate_office.roll.electorates.announced import Electorate, Replaced
from quorate_office.roll.latecomers import kept_ballots
from quorate_office.roll.members import MemberError, RollRefused
from quorate_office.roll.voter_counts import list_scale
from quorate_proto.signing.electorate import OWN_KEYS
from quorate_proto.v1.roll_pb2 import Voter
from quorate_web.desk.elections.elections import ask_to_confirm, show_error, submit
from quorate_web.desk.elections.status import read_status
from quorate_web.desk.fields import FieldError, FormError, read_number
from quorate_web.desk.mail.mail_state import sender_of
from quorate_web.desk.mail.new_codes import once, send_new_code, send_new_codes, show_unreplaced
from quorate_web.desk.paging import paginate
from quorate_web.desk.refusals import describe_error, roll_error
from quorate_web.desk.request import DeskContext, confirmed, desk_page
from quorate_web.desk.weights import typed_weight
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.request import redirect

_NEW_MEMBER_FIELDS = {
    "name": "display_name",
    "email": "email",
    "group": "group",
    "weight": "weight",
}


class Person(NamedTuple):
    """Somebody who votes in an election, or should.

    Attributes:
        entry: None for a member of its groups who is not in its electorate.
        is_member: whether they are on the member list now.
        has_voted: None if officers do not see that. A mark for paper counts.
    """

    login_id: str
    display_name: str
    email: str
    is_member: bool
    entry: Voter | None = None
    has_voted: bool | None = None
    on_paper: bool = False

    @property
    def has_own_keys(self) -> bool:
        """Whether they vote without a code."""
        return self.entry is not None and self.entry.group == OWN_KEYS

    @property
    def status(self) -> str:
        """The list that they are in: "missing", "voted" or "waiting"; empty if that is hidden."""
        if self.entry is None:
            return "missing"
        return {None: "", True: "voted", False: "waiting"}[self.has_voted]


def _people(electorate: Electorate, text: str = "", *, login: str = "") -> list[Person]:
    """Return the voters and the missing members: all, those who match `text`, or one."""
    directory = Directory(electorate.client, electorate.codes)
    listed = [*filter(None, [directory.get(login)])] if login else directory.search(text).members
    known = {it.login_id: Person(it.login_id, it.display_name, it.email, True) for it in listed}
    for letter in directory.former(text):
        if login in {"", letter.name}:
            known[letter.name] = Person(letter.name, letter.display_name, letter.email, False)
    only = [login] if login else list(known) if text else None
    entries = {each.name: each for each in electorate.entries(only) if each.salt}
    for name in entries.keys() - known.keys():
        known[name] = Person(name, entries[name].display_name or name, "", False)
    groups = electorate.rules.groups
    voted = electorate.voted()
    due = {each.login_id for each in listed if each.group in groups}
    marked = _marked(electorate)
    on_paper = {name for name, entry in entries.items() if entry.number in marked}
    return [
        person._replace(
            entry=entries.get(name),
            has_voted=None if voted is None else name in voted or name in on_paper,
            on_paper=name in on_paper,
        )
        for name, person in known.items()
        if name in entries or name in due
    ]


def _marked(electorate: Electorate) -> set[int]:
    client = electorate.client
    name = electorate.name
    if electorate.is_meeting or not client.get_election(name).HasField("paper"):
        return set()
    return {each.number for each in client.list_paper_marks(name)}


async def _find(ctx: DeskContext, name: str, text: str = "", *, login: str = "") -> list[Person]:
    def find(client: Client) -> list[Person]:
        electorate = corrections.require_electorate(client, ctx.desk.codes(), name)
        return _people(electorate, text, login=login)

    return await ctx.desk.run(find)


@desk_page
async def voters(ctx: DeskContext) -> Response:
    """List an election's voters. With `one`, a search that finds one person shows their page."""
    name = ctx.query("name")
    wanted = ctx.query("q").strip()
    show = ctx.query("show")
    status = await read_status(ctx, name)
    people = await _find(ctx, name, wanted)
    named = [each for each in people if each.display_name.casefold() == wanted.casefold()] or people
    if ctx.query("one") and wanted and len(named) == 1:
        return redirect("/election/member", name=name, member=named[0].login_id)
    if "extend" not in status.allowed:  # who has joined since the end was not forgotten
        people = [each for each in people if each.entry]
    lists = {
        key: [it for it in people if it.status == key] for key in ("voted", "waiting", "missing")
    }
    return ctx.render_desk(
        "elections/voters.html",
        counts={key: len(found) for key, found in lists.items()},
        it=status,
        page=paginate(ctx, lists.get(show, people)),
        sees_voters=any(each.has_voted is not None for each in people),
        total=len(people),
    )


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
    status = await read_status(ctx, name)
    found = login and await _find(ctx, name, login=login)
    if not found:
        raise NotFound(f"{name} has no such voter")
    return ctx.render_desk(
        "elections/member.html",
        422 if errors or problem else 200,
        done=ctx.query("done"),
        errors=errors,
        filled=ctx.filled,
        is_mailed=bool(ctx.query("mailed")),
        it=status,
        kept_outside=await ctx.desk.run(lambda client: kept_ballots(client, login)),
        person=found[0],
        scale=await ctx.desk.members(list_scale) if ctx.query("done") == "admitted" else None,
        problem=problem,
        renewed_in=ctx.query("renewed").splitlines(),
        used_in=ctx.query("used").splitlines(),
    )


async def _invite(ctx: DeskContext, login: str, done: str) -> Response:
    """Send a member their invitation if that is possible, and show their page."""
    name = ctx.form.value("name")
    is_mailed = await asyncio.to_thread(sender_of(ctx.desk).invite, name, [login])
    return _member_page(name, login, done, is_mailed=is_mailed)


def _member_page(
    name: str, login: str, done: str, *, is_mailed: bool = False, **lists: Collection[str]
) -> Response:
    names = {key: "\n".join(each) for key, each in lists.items()}
    mailed = "yes" if is_mailed else ""
    return redirect("/election/member", name=name, member=login, done=done, mailed=mailed, **names)


@desk_page
async def admit(ctx: DeskContext) -> Response:
    """Add a forgotten member, first to the member list if they are new, and invite them."""
    name = ctx.form.value("name")
    login = ctx.form.value("member")
    is_unwarned = bool(login) and "knows-ballots" not in ctx.filled
    if is_unwarned and await ctx.desk.run(lambda client: bool(kept_ballots(client, login))):
        return _member_page(name, login, "")  # which names them, and asks again
    person, email, group = (ctx.form.text(it) for it in ("display_name", "email", "group"))
    try:
        namesake = ctx.form.is_set("namesake")
        weight = 1 if login else await ctx.desk.run(partial(typed_weight, ctx))
        new = corrections.NewMember(email, group, weight, namesake=namesake)
        work = partial(
            corrections.admit, election=name, name=login or person, new=None if login else new
        )
        admitted = await ctx.desk.run(lambda client: work(client, ctx.desk.codes()))
    except FormError as invalid:
        return await show_error(ctx, invalid.errors[0])
    except RollRefused as refusal:
        return ctx.show_message(*roll_error(refusal.result), status=409)
    except MemberError as error:
        is_namesake = getattr(error.args[0], "code", "").startswith("namesake")
        field = "namesake" if is_namesake else _NEW_MEMBER_FIELDS.get(error.field, "display_name")
        return await show_error(ctx, FieldError(field, describe_error(error)))
    except LocalError as error:
        return await show_error(ctx, describe_error(error))
    if not admitted.is_new:  # a second click sends no second mail
        return _member_page(name, admitted.member.login_id, "")
    return await _invite(ctx, admitted.member.login_id, "admitted")


@desk_page
async def resend(ctx: DeskContext) -> Response:
    """Send a member their link again."""
    return await _invite(ctx, ctx.form.value("member"), "resent")


@desk_page
async def replace(ctx: DeskContext) -> Response:
    """Replace a member's codes and send the new ones, to a corrected address if one is given."""
    name = ctx.form.value("name")
    login = ctx.form.value("member")

    def work(client: Client, codes: CodeList) -> corrections.NewCode:
        return corrections.replace_code(
            client,
            codes,
            name,
            login,
            email=ctx.form.value("email") if "email" in ctx.filled else None,
            replaces=read_number("email", ctx.form.value("replaces") or "0"),
            everywhere=True,
        )

    try:
        here, others, _ = await once(ctx, work)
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
        page = _member_page(
            name, login, "replaced", is_mailed=is_mailed, used=used_in, renewed=renewed
        )
    else:
        done = "used" if here.outcome == Replaced.HAS_VOTED else ""
        page = _member_page(name, login, done, used=used_in)
    if others.logins:
        await send_new_codes(ctx, [login], without=name, done=others)
    return show_unreplaced(ctx, lazy("Not every code could be replaced"), others, here) or page


@desk_page
async def dispute(ctx: DeskContext) -> Response:
    """Record that a member did not cast the ballot under their name."""
    name = ctx.form.value("name")
    login = ctx.form.value("member")
    act = await ctx.desk.run(
        lambda client: corrections.record_dispute(client, ctx.desk.codes(), name, login)
    )
    return ctx.after_action(act, lambda: _member_page(name, login, ""))


@desk_page
async def notice(ctx: DeskContext) -> Response:
    """Put a notice on the ballot."""
    name = ctx.form.value("name")
    text = ctx.form.value("notice")
    work = partial(corrections.post_notice, election=name, text=text, act_id=ctx.action_id)
    try:
        act = await ctx.desk.run(work)
    except LocalError as error:
        return await show_error(ctx, FieldError("notice", describe_error(error)))
    return ctx.after_action(act, lambda: redirect("/election", name=name, done="notice"))


@desk_page
async def disclose(ctx: DeskContext) -> Response:
    """Make the election public."""
    if not confirmed(ctx):
        return await ask_to_confirm(ctx)
    return await submit(ctx, partial(corrections.disclose, act_id=ctx.action_id))
