"""Desk views that import a member list: upload it, choose unclear columns, preview, and apply.

The desk keeps each officer's upload until it is imported, so they can go back and choose otherwise.
"""

import asyncio
import re
import secrets
from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from starlette.responses import JSONResponse, Response

from quorate_client import LocalError, PutRollBatchOutcome
from quorate_common.memory import return_freed_memory
from quorate_common.messages import Message
from quorate_office import sharing
from quorate_office.elections import practice
from quorate_office.jobs.roll_import import ImportJob
from quorate_office.roll import importing
from quorate_office.roll.accounts import has_accounts
from quorate_office.roll.columns import HeaderError
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.csv_import import SUMMABLE, ListOptions
from quorate_office.roll.csv_table import EncodingError
from quorate_office.roll.electorates.announced import Replaced
from quorate_office.roll.eligibility import Filter
from quorate_office.roll.findings import summarize
from quorate_office.roll.import_settings import Remembered, is_familiar, recall
from quorate_office.roll.inspection import (
    ListOverview,
    exceeds_hosted_limits,
    inspect_member_list,
    possible_readings,
)
from quorate_office.roll.plan import DEFAULT_GROUP
from quorate_office.roll.shares.reading import UNCLEAR
from quorate_office.sealed.election_files import unannounced_elections
from quorate_web.desk.elections.home import list_elections
from quorate_web.desk.fields import FieldError
from quorate_web.desk.mail.mail_state import sender_of
from quorate_web.desk.mail.new_codes import problem_text
from quorate_web.desk.members.roll import frozen_until
from quorate_web.desk.paging import current_elections
from quorate_web.desk.refusals import describe_error, roll_error
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.desk.state import DeskSite
from quorate_web.server.form import FormFields, form_value
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.request import redirect

FIELDS = {
    "name": "column-name",
    "email": "column-email",
    "group": "column-group",
    "weight": "column-weight",
    "member number": "column-number",
    "account": "column-account",
    "language": "column-language",
}
"""The form field that names the column of each field."""
MAX_SHOWN = 200
"""The most lines of one kind that are listed. The rest are counted."""
_CHOSEN = (
    "column-suggested",
    "csv-unused-columns",
    "sheet-chosen",
    "filter-value-unknown",
    "group-default",
)
"""Notes that repeat what the officer has just chosen."""
_ROUTINE = frozenset({"csv-remark", "csv-repeated-header", "weights-summed"})
"""Notes that need no checking."""
_REMOVALS = {"remove": {"strike": ["yes"]}, "left-out": {"left-out": ["remove"]}}
_ANSWER = re.compile("line-([0-9]{1,9})")
_TOO_LARGE = lazy(
    "This list is too large for a desk on a server. Copy the rows and columns that you need to a "
    "new file, or ask your operator to import it."
)
_NO_FILE = FieldError("file", lazy("Choose the file with your members first."))
_LOST = FieldError(
    "file",
    lazy("This desk no longer has your list, and nothing was imported. Choose the file again."),
)
_MAX_FAILED = 20
_CLUB_SIZE = 500
"""The response waits for so many changes, which then need no progress bar."""
_AGAIN = lazy(
    "Choose the same file again. The import continues where it stopped, with the same codes."
)
_NO_NAMES = FieldError("column-name", lazy("Choose the column with the names."))


@dataclass(slots=True)
class _Upload:
    """A member list, with the officer's latest choices for it."""

    name: str
    content: bytes
    filled: FormFields = field(default_factory=dict[str, list[str]])
    _seen: tuple[ListOverview, Remembered] | None = None

    def inspect(self, desk: DeskSite) -> tuple[ListOverview, Remembered]:
        """Return its columns, and what the last import did with them. Forms refer to both."""
        if self._seen is None:
            return_freed_memory()
            encoding, sheet = (form_value(self.filled, name) for name in ("encoding", "sheet"))
            overview = inspect_member_list(
                self.content, self.path, encoding=encoding or None, sheet=sheet
            )
            self._seen = overview, recall(desk.codes(), overview)
        return self._seen

    def proposal(self, desk: DeskSite, groups: Sequence[str]) -> dict[str, list[str]]:
        """Return its form as the desk fills it in: as last time, and without former members."""
        overview, last = self.inspect(desk)
        filled = {"group": [groups[0] if len(groups) == 1 else "" if groups else DEFAULT_GROUP]}
        filled["column-group"] = [overview.column_with(groups)]
        # A list that was imported before is read as it was then.
        suggested = {} if is_familiar(desk.codes(), overview) else overview.suggested
        for key, titles in {**overview.fields, **suggested, **last.columns(overview)}.items():
            if name := FIELDS.get(key):
                filled |= {name: list(titles[:1]), f"{name}-2": list(titles[1:2]) or [""]}
        left_out = overview.left_out([*last.filters, *overview.without_former()])
        keep = _values_except(overview, set(left_out.values()))
        keep += (f"last.{at}" for at, each in enumerate(last.filters) if each not in left_out)
        return filled | {"chosen": ["yes"], "keep": keep, "sheet": [overview.sheet]}

    def read(self, desk: DeskSite) -> importing.MemberList:
        """Return it with the options of its form. `keep` has "column.value" by position."""
        filled = self.filled
        named = _named(self.filled)
        suggested = list[str]()
        filters = [Filter.parse(t) for t in form_value(filled, "where").split(";") if t.strip()]
        if "chosen" in filled:
            (overview, last), kept = self.inspect(desk), filled.get("keep", ())
            suggested += (key for key, at in overview.fields.items() if [named.get(key)] == at)
            filters += (each for at, each in enumerate(last.filters) if f"last.{at}" in kept)
            for at, column in enumerate(overview.columns):
                values = enumerate(column.values)
                filters += column.without(v for n, v in values if f"{at}.{n}" not in kept)
        options = ListOptions(
            encoding=form_value(filled, "encoding") or None,
            sheet=form_value(filled, "sheet").strip(),
            named=named,
            suggested=suggested,
            filters=filters,
            number_namesakes=bool(form_value(filled, "namesakes")),
            reads_key_files=not desk.hosted,
            picks_unit=True,
            decimal_mark={"point": ".", "comma": ","}.get(form_value(filled, "mark"), ""),
            share_meaning={"first": 0, "second": 1}.get(form_value(filled, "meaning")),
            sums_weights={"yes": True, "no": False}.get(form_value(filled, "sum")),
        )
        return importing.MemberList(self.content, self.path, options)

    @property
    def path(self) -> Path:
        return Path(Path(self.name).name or "list.csv")


def _values_except(overview: ListOverview, unticked: Collection[tuple[int, int]]) -> list[str]:
    places = ((at, n) for at, it in enumerate(overview.columns) for n in range(len(it.values)))
    return [f"{at}.{n}" for at, n in places if (at, n) not in unticked]


@dataclass(slots=True)
class _Importing:
    """One officer's import. `previews` has at most one, by its form's key; `started` is a key."""

    file: _Upload | None = None
    previews: dict[str, importing.Preview] = field(default_factory=dict[str, importing.Preview])
    started: str = ""
    job: ImportJob | None = None


@dataclass(slots=True)
class _Running:
    job: ImportJob | None = None


@desk_page
async def upload_form(ctx: DeskContext) -> Response:
    """Ask for a member list."""
    return _ask_for_file(ctx)


def _ask_for_file(ctx: DeskContext, *errors: FieldError) -> Response:
    return ctx.render_desk("members/upload.html", 422 if errors else 200, errors=errors)


@desk_page
async def upload(ctx: DeskContext) -> Response:
    """Keep a member list, and go on to what it would change."""
    sent = ctx.files.get("file")
    if sent is None or not sent.name:
        return _ask_for_file(ctx, _NO_FILE)
    if ctx.desk.hosted and await asyncio.to_thread(exceeds_hosted_limits, sent.content):
        return _ask_for_file(ctx, FieldError("file", _TOO_LARGE))
    ctx.own.of(_Importing).file = _Upload(sent.name, sent.content)
    return redirect("/roll/look", uploaded="yes")


@desk_page
async def first_look(ctx: DeskContext) -> Response:
    """Show what the list would change, or first its columns if they need the officer's word."""
    return await _open(ctx, may_skip=True)


@desk_page
async def columns(ctx: DeskContext) -> Response:
    """Show the list's columns."""
    return await _open(ctx, may_skip=False)


async def _open(ctx: DeskContext, *, may_skip: bool) -> Response:
    """Go on with the uploaded list. The query can choose another sheet or encoding."""
    file = ctx.own.of(_Importing).file
    if file is None:
        return _ask_for_file(ctx, _LOST) if ctx.request.url.query else redirect("/roll/import")
    for name in ("encoding", "sheet"):
        if ctx.query(name) not in {"", form_value(file.filled, name)}:
            filled = {"encoding": file.filled.get("encoding", []), name: [ctx.query(name)]}
            file = ctx.own.of(_Importing).file = _Upload(file.name, file.content, filled)
    return await _ask_for_columns(ctx, file, may_skip=may_skip)


async def _ask_for_columns(
    ctx: DeskContext, file: _Upload, *errors: FieldError, may_skip: bool = False
) -> Response:
    try:
        overview, last = await asyncio.to_thread(file.inspect, ctx.desk)
    except EncodingError as error:
        if readings := await asyncio.to_thread(possible_readings, file.content, error.line):
            return ctx.render_desk("members/encoding.html", 422, file=file.name, readings=readings)
        unknown = lazy("The letters in this file cannot be read. Save it as .xlsx.")
        return _ask_for_file(ctx, FieldError("file", unknown))
    except LocalError as error:
        return _ask_for_file(ctx, FieldError("file", describe_error(error)))
    counts = await ctx.desk.members(lambda members: members.counts())
    groups = [group for group in counts.by_group if group != practice.GROUP]
    filled = file.proposal(ctx.desk, groups)
    if "chosen" in file.filled:
        filled["keep"].clear()  # a form lacks its unticked boxes
    filled |= {name: list(values) for name, values in file.filled.items() if values}
    has_group = form_value(filled, "group") or form_value(filled, "column-group")
    if may_skip and has_group and form_value(filled, "column-name") and not last.missing:
        is_known = await asyncio.to_thread(lambda: is_familiar(ctx.desk.codes(), overview))
        if overview.is_plain or (is_known and not overview.sheets[1:]):
            file.filled = filled
            return await _preview(ctx, file)
    left_out = overview.left_out(last.filters)
    return ctx.render_desk(
        "members/columns.html",
        422 if errors else 200,
        conditions=[each for each in enumerate(last.filters) if each[1] not in left_out],
        errors=errors,
        file=file.name,
        filled=filled,
        groups=groups,
        has_accounts=await asyncio.to_thread(lambda: has_accounts(ctx.desk.codes())),
        has_weights=counts.is_weighted or overview.may_have_weights,
        has_unticked=not set(filled["keep"]).issuperset(_values_except(overview, ())),
        last=last,
        overview=overview,
    )


@desk_page
async def preview_import(ctx: DeskContext) -> Response:
    """Show a list's errors and what it would change, without changing anything.

    The form has the columns or answers to a question, or brings a file and typed headings.
    """
    sent = ctx.files.get("file")
    own = ctx.own.of(_Importing)
    if sent is not None and sent.content:
        own.file = _Upload(sent.name, sent.content)
    if (file := own.file) is None:
        return _ask_for_file(ctx, _LOST if ctx.filled.keys() & {"chosen", "answers"} else _NO_FILE)
    filled = file.filled = {**file.filled, **ctx.filled} if "answers" in ctx.filled else ctx.filled
    if "chosen" in filled and not form_value(filled, "column-name"):
        return await _ask_for_columns(ctx, file, _NO_NAMES)
    return await _preview(ctx, file)


async def _compare(desk: DeskSite, file: _Upload) -> importing.Preview:
    filled = file.filled
    choices = importing.ImportChoices(
        group=form_value(filled, "group").strip(),
        answers=_answers(filled),
        remove_absent=bool(form_value(filled, "strike")),
        remove_left_out=form_value(filled, "left-out") == "remove",
        allow_mass_removal=bool(form_value(filled, "most")),
        undo_corrections=bool(form_value(filled, "undo")),
    )
    return_freed_memory()
    return await desk.run(
        lambda client: importing.preview_import(client, desk.codes(), file.read(desk), choices)
    )


async def _preview(ctx: DeskContext, file: _Upload) -> Response:
    ctx.own.of(_Importing).previews.clear()
    try:
        preview = await _compare(ctx.desk, file)
    except LocalError as failure:
        return await _ask_for_columns(ctx, file, _field_error(failure))
    plan = preview.plan
    doubtful = {each.entry.line for each in preview.plan.doubts}
    if doubtful and all(each.line in doubtful for each in plan.wrong):
        is_conflict = not doubtful.isdisjoint(preview.choices.answers)
        doubts = plan.doubts[:MAX_SHOWN]
        return ctx.render_desk("members/doubts.html", doubts=doubts, is_conflict=is_conflict)
    if preview.refusal and not plan.wrong:
        return await _ask_for_columns(ctx, file, _field_error(preview.refusal))
    return await _show_plan(ctx, file, preview)


async def _show_plan(ctx: DeskContext, file: _Upload, preview: importing.Preview) -> Response:
    plan = preview.plan
    key = ""
    frozen = await frozen_until(ctx)
    asks_removal = plan.absent and not (preview.removed or preview.refusal or frozen)
    if (preview.has_work or asks_removal) and not _running(ctx):
        ctx.own.of(_Importing).previews[key := secrets.token_hex(16)] = preview
    hidden = ("filter-leaves-out", *(_CHOSEN if "chosen" in file.filled else ()))
    asked_later = {each.finding for each in plan.doubts}
    found = summarize(f for f in plan.findings if f not in asked_later and f.code not in hidden)
    codes = {each.code: each.text for each in reversed(found)}
    unclear = codes.get("share-ambiguous")
    twofold = codes.get(UNCLEAR)
    return ctx.render_desk(
        "members/plan.html",
        422 if plan.wrong else 200,
        can_sum="weight" in plan.columns and not preview.shares.sums and codes.keys() & SUMMABLE,
        has_summed="weights-summed" in codes,
        unclear=str(unclear.params["share"]).strip("'") if isinstance(unclear, Message) else "",
        twofold=twofold.params if isinstance(twofold, Message) else None,
        file=file.name,
        findings=[(each, error_text(each.text)) for each in found if each.code not in _ROUTINE],
        remarks=[error_text(each.text) for each in found if each.code in _ROUTINE],
        asks_removal=asks_removal,
        frozen_until=frozen,
        columns=file.inspect(ctx.desk)[0].columns if "chosen" in file.filled else (),
        key=key,
        most=MAX_SHOWN,
        preview=preview,
    )


def _field_error(error: LocalError) -> FieldError:
    """Return why a list cannot be read, at the field that can fix it."""
    code = getattr(error.args[0], "code", "")
    name = {"removes-most-voters": "most", "filter-leaves-nobody": "filters"}.get(code)
    name = "column-weight" if code.startswith("weight-unit-") else name
    unread = FieldError(name or "column-name", describe_error(error))
    return _NO_NAMES if isinstance(error, HeaderError) else unread


def _answers(filled: FormFields) -> dict[int, str]:
    """Return the answers to doubts. The field `line-7` has "new", or "is:" and a login id."""
    return {
        int(found[1]): answer.partition(":")[2]
        for name in filled
        if (found := _ANSWER.fullmatch(name)) and (answer := form_value(filled, name))
    }


def _named(filled: FormFields) -> dict[str, str]:
    """Return the headings by field. An empty field is no column if chosen, and guessed if typed."""
    named = dict[str, str]()
    for key, name in FIELDS.items():
        parts = dict.fromkeys(form_value(filled, each).strip() for each in (name, f"{name}-2"))
        if (title := "+".join(filter(None, parts))) or "chosen" in filled:
            named[key] = title
    return named


@desk_page
async def start_import(ctx: DeskContext) -> Response:
    """Start the import that was previewed. A second click finds it started."""
    own = ctx.own.of(_Importing)
    key = ctx.form.value("plan")
    seen = own.previews.get(key)
    if seen and seen.risks_second_ballot and not ctx.form.value("new-people"):
        return ctx.show_message(
            lazy("Somebody could get a second ballot"),
            lazy("Nothing was done. Go back, and confirm that the new members are new people."),
            status=422,
        )
    if (changed := await _add_removals(ctx, key)) is not None:
        return changed
    if (preview := own.previews.get(key)) and not _running(ctx):
        if not preview.has_work:
            return redirect("/roll")
        own.file, own.started, own.job = None, key, _start(ctx.desk, preview, ctx.filled)
        for other in ctx.desk.state.officers.values():  # they no longer show the changes
            other.of(_Importing).previews.clear()
    if own.job is None and own.file is None:  # the preview was another desk's, or before a restart
        return redirect("/roll/progress", plan=key)
    if own.job is None or key != own.started:
        return ctx.show_message(
            lazy("Another list was uploaded in the meantime"),
            lazy("Nothing was done. Choose your file once more."),
            status=409,
        )
    await asyncio.to_thread(own.job.ended.wait, 10 if own.job.total <= _CLUB_SIZE else 1)
    return redirect("/roll/progress", plan=key)


async def _add_removals(ctx: DeskContext, key: str) -> Response | None:
    """Add the chosen removals to a preview. If anything else would differ, show the new one."""
    own = ctx.own.of(_Importing)
    answer = _REMOVALS.get(ctx.form.value("absent"))
    if not (answer and (seen := own.previews.get(key)) and (file := own.file)):
        return None
    file.filled = {**file.filled, **answer}
    preview = await _compare(ctx.desk, file)
    if key in own.previews:  # or an earlier click has started it meanwhile
        if preview.refusal or not preview.only_adds_removals(seen):
            return await _preview(ctx, file)
        own.previews[key] = preview
    return None


def _start(desk: DeskSite, preview: importing.Preview, filled: FormFields) -> ImportJob:
    new_people = bool(form_value(filled, "new-people"))
    recoded = preview.recoded(
        replace_missing=bool(form_value(filled, "replace-missing")),
        replace_exposed=bool(form_value(filled, "replace-code")),
    )

    def work(progress: Callable[[int], None]) -> importing.Imported:
        is_update = len(preview.plan.new) < len(preview.plan.known)  # need not hold every entry
        letters = CodeList(desk.codes_file, live=is_update, background=True)
        with desk.connect() as client:
            done = importing.apply_import(
                client, letters, preview, recoded, new_people=new_people, progress=progress
            )
        logins = {each.login for each in done.renewed if each.outcome == Replaced.REPLACED}
        logins |= {voter.name for voter in recoded if done.new_codes.done}
        if logins:
            job.resends = sender_of(desk).send_new_codes(logins, done=done.renewed)
        return done

    job = ImportJob(preview.count, len(preview.plan.new), len(recoded))
    desk.state.of(_Running).job = job
    job.start(desk.state.jobs, work)
    return job


@desk_page
async def progress(ctx: DeskContext) -> Response:
    """Show the import's progress, or its outcome. `plan` is the key of the one that was started."""
    if ctx.query("plan") not in {"", ctx.own.of(_Importing).started} and not _running(ctx):
        is_elsewhere = sharing.is_leased_elsewhere(ctx.desk.folder, "codes")
        return ctx.render_desk("members/lost_import.html", is_elsewhere=is_elsewhere)
    if (job := _watched(ctx)) is None:
        return redirect("/roll")
    messages = _messages(job) if job.ended.is_set() else ()
    late = job.outcome.latecomers if job.outcome else ()
    missed = {each.election.name for each in late if len(each.logins) == job.new}
    listed = await list_elections(ctx) if messages else []
    earlier = [each for each in listed if not practice.is_practice(each.groups)]
    elections = await current_elections(ctx) if messages else []
    elections = [each for each in elections if not practice.is_practice(each.groups)]
    drafts = [each async for each in ctx.client.list_drafts()] if messages else []
    return ctx.render_desk(
        "members/progress.html",
        drafts=drafts,
        earlier=earlier,
        is_under_way=bool(elections),
        is_voting=job.new and any(each.name not in missed for each in elections),
        latecomers=late,
        messages=messages,
        most=MAX_SHOWN,
        setups=unannounced_elections(ctx.desk.folder, {each.name for each in listed}),
        renewed=job.outcome.renewed if job.outcome else (),
        work=job,
    )


@desk_page
async def progress_now(ctx: DeskContext) -> Response:
    """Return the import's progress as JSON."""
    if (job := _watched(ctx)) is None:
        return JSONResponse({"over": True})
    over = job.ended.is_set()
    return JSONResponse({"over": over, "texts": {"done": job.done}, "values": {"bar": job.done}})


def _running(ctx: DeskContext) -> ImportJob | None:
    job = ctx.desk.state.of(_Running).job
    return None if job is None or job.ended.is_set() else job


def _watched(ctx: DeskContext) -> ImportJob | None:
    """Return the import that any officer is running, or else the last that this one has seen."""
    own = ctx.own.of(_Importing)
    own.job = _running(ctx) or own.job
    return own.job


def _messages(job: ImportJob) -> tuple[Text, ...]:
    """Return how an import has ended: a title, and what went wrong."""
    if job.outcome is None:
        reason = [describe_error(job.error)] if job.error else []
        return lazy("The import was interrupted and may be incomplete"), *reason, _AGAIN
    changes = job.outcome.changes
    new_codes = job.outcome.new_codes
    problems = list[Text]()
    kept = lazy("Not all codes were replaced, so old links still work. Try each member's page.")
    if new_codes.outcome != PutRollBatchOutcome.DONE:
        problems = [kept, *roll_error(new_codes)[1:]]
    elif failed := [each for each in job.outcome.renewed if each.outcome is None]:
        problems = [kept, *(problem_text(each, each.login) for each in failed[:_MAX_FAILED])]
    if changes.outcome != PutRollBatchOutcome.DONE:
        return *roll_error(changes), *problems, _AGAIN
    return lazy("Your members are imported"), *problems
