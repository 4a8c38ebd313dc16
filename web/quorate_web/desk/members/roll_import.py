"""Desk views that import a member list: upload it, choose its columns, preview, and apply.

The desk keeps each officer's upload until it is imported, so they can go back and choose otherwise.
The import runs in the background. Codes are saved before anything is sent, so importing the same
list after an interruption continues with the same codes.
"""

import asyncio
import logging
import re
import secrets
from collections.abc import Iterator, Sequence
from contextlib import suppress
from itertools import islice
from pathlib import Path

from starlette.responses import JSONResponse, Response

from quorate_client import Client, LocalError, PutRollBatchOutcome, QuorateError, RollChanged
from quorate_common.messages import Message
from quorate_counting.formats.table import read_tables
from quorate_counting.formats.table_limits import TableLimits
from quorate_counting.formats.text import InputError
from quorate_office import practice
from quorate_office.roll.apply import RollUpdater, open_elections, risks_second_ballot
from quorate_office.roll.columns import HeaderError
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.csv_import import ListOptions, read_member_list
from quorate_office.roll.csv_table import EncodingError, parse_rows
from quorate_office.roll.eligibility import Filter
from quorate_office.roll.findings import Finding, summarize
from quorate_office.roll.inspection import ListOverview, inspect_member_list
from quorate_office.roll.latecomers import find_latecomers
from quorate_office.roll.plan import DEFAULT_GROUP, Plan, compare
from quorate_proto.v1.roll_pb2 import Voter
from quorate_web.desk.fields import FieldError
from quorate_web.desk.members.new_codes import send_new_codes
from quorate_web.desk.members.roll import frozen_until
from quorate_web.desk.paging import PAGE_SIZE, current_elections
from quorate_web.desk.refusals import describe_error, roll_error
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.desk.state import DeskSite, RollImport, UploadedList
from quorate_web.server.forms import FormFields, form_value
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.request import redirect

log = logging.getLogger(__name__)

FIELDS = {
    "name": "column-name",
    "email": "column-email",
    "group": "column-group",
    "weight": "column-weight",
    "member number": "column-number",
}
"""The form field that names the column of each field."""
ENCODINGS = ("cp1252", "cp1250", "mac-roman", "cp1251", "cp1253", "cp1254")
"""What spreadsheets write instead of Unicode, the commonest first."""
MAX_SHOWN = 200
"""The most lines of one kind that are listed. The rest are counted."""
_CHOSEN = frozenset({"csv-unused-columns", "sheet-chosen", "filter-value-unknown", "group-default"})
"""Notes that repeat what the officer has just chosen."""
_ROUTINE = frozenset({"csv-remark", "csv-repeated-header", "filter-leaves-out"})
"""Notes that need no checking."""
_ANSWER = re.compile("line-([0-9]{1,9})")
HOSTED_MAX_BYTES = 8 << 20
HOSTED_LIMITS = TableLimits(
    lines=60_000, cells=600_000, unpacked_bytes=40 << 20, text_bytes=8 << 20
)
"""A hosted desk's container has 512 MiB."""
_TOO_LARGE = lazy(
    "This list is too large for a desk on a server. Copy the rows and columns that you need to a "
    "new file, or ask your operator to import it."
)
_NO_FILE = FieldError("file", lazy("Choose the file with your members first."))


@desk_page
async def upload_form(ctx: DeskContext) -> Response:
    """Ask for a member list."""
    return _ask_for_file(ctx)


def _ask_for_file(ctx: DeskContext, *errors: FieldError) -> Response:
    return ctx.render_desk("members/upload.html", 422 if errors else 200, errors=errors)


@desk_page
async def upload(ctx: DeskContext) -> Response:
    """Keep a member list, and go on to its columns."""
    sent = ctx.files.get("file")
    if sent is None or not sent.name:
        return _ask_for_file(ctx, _NO_FILE)
    if ctx.desk.hosted and await asyncio.to_thread(_exceeds_hosted_limits, sent.content):
        return _ask_for_file(ctx, FieldError("file", _TOO_LARGE))
    ctx.own.uploaded = UploadedList(sent.name, sent.content, {})
    return redirect("/roll/columns")


def _exceeds_hosted_limits(content: bytes) -> bool:
    if len(content) > HOSTED_MAX_BYTES:
        return True
    try:
        read_tables(content, limits=HOSTED_LIMITS)
    except InputError as error:  # the next page explains any other
        return error.kind in {"size", "cells"}
    return False


@desk_page
async def columns(ctx: DeskContext) -> Response:
    """Show the list's columns. The query can choose another sheet or encoding."""
    file = ctx.own.uploaded
    if file is None:
        return redirect("/roll/import")
    for name in ("encoding", "sheet"):
        if ctx.query(name) not in {"", form_value(file.filled, name)}:
            filled = {"encoding": file.filled.get("encoding", []), name: [ctx.query(name)]}
            file = ctx.own.uploaded = file._replace(filled=filled)
    return await _ask_for_columns(ctx, file)


async def _ask_for_columns(ctx: DeskContext, file: UploadedList, *errors: FieldError) -> Response:
    try:
        overview = await asyncio.to_thread(_inspect, file)
    except EncodingError as error:
        readings = await asyncio.to_thread(_readings, file, error.line)
        if readings:
            return ctx.render_desk("members/encoding.html", 422, file=file.name, readings=readings)
        unknown = lazy("The letters in this file cannot be read. Save it as .xlsx.")
        return _ask_for_file(ctx, FieldError("file", unknown))
    except LocalError as error:
        return _ask_for_file(ctx, FieldError("file", describe_error(error)))
    groups = await ctx.desk.run(_groups)
    filled = {"group": [groups[0] if len(groups) == 1 else "" if groups else DEFAULT_GROUP]}
    filled["column-group"] = [overview.column_with(groups)]
    for field, titles in overview.fields.items():
        if name := FIELDS.get(field):
            filled |= {name: list(titles[:1]), f"{name}-2": list(titles[1:2]) or [""]}
    return ctx.render_desk(
        "members/columns.html",
        422 if errors else 200,
        errors=errors,
        file=file.name,
        filled=filled | {name: values for name, values in file.filled.items() if values},
        groups=groups,
        overview=overview,
    )


def _groups(client: Client) -> list[str]:
    groups = {voter.group for voter in client.list_voters(page_size=PAGE_SIZE)}
    return sorted(groups - {practice.GROUP})


def _path(file: UploadedList) -> Path:
    return Path(Path(file.name).name or "list.csv")


def _inspect(file: UploadedList) -> ListOverview:
    encoding, sheet = form_value(file.filled, "encoding"), form_value(file.filled, "sheet")
    return inspect_member_list(file.content, _path(file), encoding=encoding or None, sheet=sheet)


def _readings(file: UploadedList, line: int) -> dict[str, str]:
    """Return the different readings of the first doubtful cells, each with its encoding."""
    readings = dict[str, str]()
    for encoding in ENCODINGS:
        with suppress(LocalError):
            rows = parse_rows(file.content, _path(file), encoding)
            cells = (c for row in rows if row.line >= line for c in row.cells if not c.isascii())
            if text := ", ".join(cell[:40] for cell in islice(cells, 4)):
                readings.setdefault(text, encoding)
    return readings


@desk_page
async def preview_import(ctx: DeskContext) -> Response:
    """Show a list's errors and what it would change, without changing anything.

    The form comes from the page of columns or of doubts, or brings a file and typed headings.
    """
    sent, filled, desk = ctx.files.get("file"), ctx.filled, ctx.desk
    if sent is not None and sent.content:
        ctx.own.uploaded = UploadedList(sent.name, sent.content, filled)
    if ctx.own.uploaded is None:
        return _ask_for_file(ctx, _NO_FILE)
    if "answers" in filled:
        filled = {**ctx.own.uploaded.filled, **filled}
    file = ctx.own.uploaded = ctx.own.uploaded._replace(filled=filled)
    is_chosen, remove = "chosen" in filled, bool(form_value(filled, "strike"))
    if is_chosen and not form_value(filled, "column-name"):
        missing = FieldError("column-name", lazy("Choose the column with the names."))
        return await _ask_for_columns(ctx, file, missing)
    try:
        plan, concerned, without_code = await desk.run(lambda client: _compare(client, file, desk))
    except LocalError as failure:
        return await _ask_for_columns(ctx, file, _field_error(failure))
    doubtful = {each.entry.line for each in plan.doubts}
    if doubtful and all(each.line in doubtful for each in plan.wrong):
        answers = _answers(filled)
        return ctx.render_desk(
            "members/doubts.html",
            doubts=plan.doubts[:MAX_SHOWN],
            is_conflict=any(each.entry.line in answers for each in plan.doubts),
        )
    work, count = None, plan.count(remove=remove)
    if (count or without_code) and not plan.wrong and not _running_import(desk):
        work = ctx.own.roll = RollImport(secrets.token_hex(16), plan, remove, count)
        work.without_code = without_code
        work.risks_second_ballot = await desk.run(lambda client: risks_second_ballot(client, plan))
    asked_later = {each.finding for each in plan.doubts}
    findings = summarize(
        f for f in plan.findings if f not in asked_later and not (is_chosen and _code(f) in _CHOSEN)
    )
    return ctx.render_desk(
        "members/plan.html",
        422 if plan.wrong else 200,
        concerned=concerned,
        count=count,
        file=file.name,
        findings=[
            (each, error_text(each.text)) for each in findings if _code(each) not in _ROUTINE
        ],
        remarks=[error_text(each.text) for each in findings if _code(each) in _ROUTINE],
        frozen_until=await frozen_until(ctx),
        most=MAX_SHOWN,
        plan=plan,
        strike=remove,
        work=work,
    )


def _code(finding: Finding) -> str:
    return finding.text.code if isinstance(finding.text, Message) else ""


def _field_error(error: LocalError) -> FieldError:
    """Return why a list cannot be read, at the field that can fix it."""
    if isinstance(error, HeaderError):
        return FieldError("column-name", lazy("Choose the column with the names."))
    code = getattr(error.args[0], "code", "")
    field = {"removes-most-voters": "most", "filter-leaves-nobody": "filters"}.get(code)
    return FieldError(field or "column-name", describe_error(error))


def _compare(
    client: Client, file: UploadedList, desk: DeskSite
) -> tuple[Plan, Sequence[str], Sequence[Voter]]:
    """Return the plan, the open elections that it affects, and the voters without a code."""
    filled = file.filled
    letters, remove = CodeList(desk.letters), bool(form_value(filled, "strike"))
    conditions = [Filter.parse(t) for t in form_value(filled, "where").split(";") if t.strip()]
    options = ListOptions(
        encoding=form_value(filled, "encoding") or None,
        sheet=form_value(filled, "sheet").strip(),
        named=_named(filled),
        filters=[*conditions, *_chosen_filters(file)],
        number_namesakes=bool(form_value(filled, "namesakes")),
        reads_key_files=not desk.hosted,
    )
    entries = read_member_list(file.content, _path(file), options)
    roll = [v for v in client.list_voters(page_size=PAGE_SIZE) if v.group != practice.GROUP]
    group = form_value(filled, "group").strip()
    plan = compare(entries, roll, letters=letters, group=group, answers=_answers(filled))
    if remove and not plan.doubts and not form_value(filled, "most"):
        plan.check_removals(roll)
    without_code = RollUpdater(client, letters).without_code(plan, roll, remove=remove)
    return plan, list(open_elections(client, plan.moved)), without_code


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
    for field, name in FIELDS.items():
        parts = dict.fromkeys(form_value(filled, each).strip() for each in (name, f"{name}-2"))
        if (title := "+".join(filter(None, parts))) or "chosen" in filled:
            named[field] = title
    return named


def _chosen_filters(file: UploadedList) -> Iterator[Filter]:
    """Yield filters for the values that are not ticked. `keep` has "column.value" by position."""
    if "chosen" not in file.filled:
        return
    kept = set(file.filled.get("keep", ()))
    for at, column in enumerate(_inspect(file).columns):
        yield from column.without(v for n, v in enumerate(column.values) if f"{at}.{n}" not in kept)


@desk_page
async def start_import(ctx: DeskContext) -> Response:
    """Start the import that was previewed."""
    desk, work = ctx.desk, ctx.own.roll
    if work is None or form_value(ctx.filled, "plan") != work.id:
        return ctx.show_message(
            lazy("Another list was uploaded in the meantime"),
            lazy("Nothing was done. Choose your file once more."),
            status=409,
        )
    if work.risks_second_ballot and not form_value(ctx.filled, "new-people"):
        return ctx.show_message(
            lazy("Somebody could get a second ballot"),
            lazy("Nothing was done. Go back, and confirm that the new members are new people."),
            status=422,
        )
    if work.task is None:
        offers = {"replace-missing": work.without_code, "replace-code": work.plan.exposed}
        work.recoded = [v for name in offers if form_value(ctx.filled, name) for v in offers[name]]
        work.task = asyncio.create_task(_run_import(desk, work))
        ctx.own.uploaded = None
        for other in desk.state.officers.values():  # their previews no longer show the changes
            if other.roll is not None and other.roll.task is None:
                other.roll = None
    await asyncio.wait([work.task], timeout=1)  # a club's list needs no progress bar
    return redirect("/roll/progress")


@desk_page
async def progress(ctx: DeskContext) -> Response:
    """Show the import's progress, or its outcome."""
    work = _running_import(ctx.desk) or ctx.own.roll
    if work is None or work.task is None:
        return redirect("/roll")
    elections = await current_elections(ctx) if work.messages and work.plan.new else []
    new = [entry.name for entry in work.plan.new] if elections else []
    late = await ctx.desk.run(lambda client: find_latecomers(client, new)) if new else []
    missed = {each.election.name for each in late if len(each.logins) == len(new)}
    elections = [each for each in elections if each.name not in missed]
    return ctx.render_desk(
        "members/progress.html",
        is_voting=any(not practice.is_practice(each.groups) for each in elections),
        latecomers=late,
        letters=ctx.desk.letters,
        work=work,
    )


@desk_page
async def progress_now(ctx: DeskContext) -> Response:
    """Return the import's progress as JSON."""
    work = _running_import(ctx.desk) or ctx.own.roll
    if work is None:
        return JSONResponse({"over": True})
    return JSONResponse(
        {"over": bool(work.messages), "texts": {"done": work.done}, "values": {"bar": work.done}}
    )


def _running_import(desk: DeskSite) -> RollImport | None:
    """Return the import that any officer is running. There is at most one."""
    imports = (each.roll for each in desk.state.officers.values())
    return next((work for work in imports if work and work.task and not work.messages), None)


async def _run_import(desk: DeskSite, work: RollImport) -> None:
    """Run the import, and record its outcome whatever happens."""

    def count(done: int) -> None:
        work.done = done

    def apply(client: Client) -> RollChanged:
        updater = RollUpdater(client, CodeList(desk.letters), count)
        return updater.apply(work.plan, remove=work.strike)

    interrupted = lazy("The import was interrupted and may be incomplete")
    again = lazy(
        "Choose the same file again. The import continues where it stopped, with the same codes."
    )
    try:
        result = await desk.run_with_codes(apply)
        is_done = result.outcome == PutRollBatchOutcome.DONE
        problems = await _replace_codes(desk, work) if work.recoded else ()
    except QuorateError as error:
        log.warning("the import failed: %s", error)
        work.messages = (interrupted, describe_error(error), again)
    except BaseException:
        work.messages = (interrupted, again)
        raise
    else:
        if is_done:
            work.done = work.total
            work.messages = (lazy("Your members are imported"), *problems)
        else:
            work.messages = (*roll_error(result), *problems, again)


async def _replace_codes(desk: DeskSite, work: RollImport) -> tuple[Text, ...]:
    """Replace and send the chosen codes. Returns why that was refused, if it was."""

    def replace(client: Client) -> RollChanged:
        return RollUpdater(client, CodeList(desk.letters)).replace_after(work.plan, work.recoded)

    result = await desk.run_with_codes(replace)
    if result.outcome != PutRollBatchOutcome.DONE:
        kept = lazy("Not all codes were replaced, so old links still work. Try each member's page.")
        return kept, *roll_error(result)[1:]
    work.resends = await send_new_codes(desk, {voter.name for voter in work.recoded})
    return ()
