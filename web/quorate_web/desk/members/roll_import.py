"""Desk views that import a member list: upload it, choose unclear columns, preview, and start.

The desk keeps each officer's upload until it is imported, so they can go back and choose otherwise.
`import_preview` has the pages of these views, and `import_progress` follows the running import.
"""

import asyncio
from collections.abc import Callable
from dataclasses import dataclass, replace
from functools import partial

from starlette.responses import Response

from quorate_office.i18n.shares_word import tidy_word
from quorate_office.jobs.roll_import import ImportJob
from quorate_office.organisation.settings import change_settings
from quorate_office.roll import importing
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.inspection import exceeds_hosted_limits
from quorate_web.desk.fields import FieldError
from quorate_web.desk.mail.mail_state import sender_of
from quorate_web.desk.members.import_form import UploadedList
from quorate_web.desk.members.import_preview import (
    NO_NAMES,
    ask_for_columns,
    ask_for_file,
    compare_with_roll,
    show_preview,
)
from quorate_web.desk.members.import_state import (
    DeskImport,
    OfficerImport,
    officer_import,
    running_job,
)
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.desk.state import DeskSite
from quorate_web.server.form import Form, FormFields
from quorate_web.server.i18n import lazy
from quorate_web.server.request import redirect

_REMOVAL_FIELDS = {"remove": {"strike": ["yes"]}, "left-out": {"left-out": ["remove"]}}
"""The fields that each answer about absent members adds to the upload's form."""
_TOO_LARGE = lazy(
    "This list is too large for a desk on a server. Copy the rows and columns that you need to a "
    "new file, or ask your operator to import it."
)
_NO_FILE = FieldError("file", lazy("Choose the file with your members first."))
_LOST_FILE = FieldError(
    "file",
    lazy("This desk no longer has your list, and nothing was imported. Choose the file again."),
)
_SMALL_IMPORT_CHANGES = 500
"""The response waits for an import of so many changes, which then needs no progress bar."""
_SMALL_IMPORT_WAIT_S = 10
_LARGE_IMPORT_WAIT_S = 1


@dataclass(frozen=True, kw_only=True)
class StartForm:
    """The form below a preview."""

    key: str
    """The key of the preview."""
    confirms_new_people: bool
    removal_fields: FormFields
    """The removals that the officer has chosen, as fields of the upload's form."""
    keeps_absent: bool
    replaces_missing_codes: bool
    keeps_codes: bool
    shares_word: str

    @property
    def has_answered_removal(self) -> bool:
        """Whether the officer has said what becomes of those who are left out."""
        return self.keeps_absent or bool(self.removal_fields)


def parse_start_form(form: Form) -> StartForm:
    """Read the form that starts an import."""
    return StartForm(
        key=form.value("plan"),
        confirms_new_people=form.is_set("new-people"),
        removal_fields=_REMOVAL_FIELDS.get(form.value("absent"), {}),
        keeps_absent=form.value("absent") == "keep",
        replaces_missing_codes=form.is_set("replace-missing"),
        keeps_codes=form.is_set("keep-codes"),
        shares_word=tidy_word(form.value("shares_word")),
    )


@desk_page
async def upload_form(ctx: DeskContext) -> Response:
    """Ask for a member list."""
    return ask_for_file(ctx)


@desk_page
async def upload(ctx: DeskContext) -> Response:
    """Keep a member list, and go on to what it would change."""
    sent = ctx.files.get("file")
    if sent is None or not sent.name:
        return ask_for_file(ctx, _NO_FILE)
    if await _is_too_large(ctx, sent.content):
        return ask_for_file(ctx, FieldError("file", _TOO_LARGE))
    officer_import(ctx).file = UploadedList(sent.name, sent.content)
    return redirect("/roll/look", uploaded="yes")


async def _is_too_large(ctx: DeskContext, content: bytes) -> bool:
    return bool(ctx.desk.hosted) and await asyncio.to_thread(exceeds_hosted_limits, content)


@desk_page
async def first_look(ctx: DeskContext) -> Response:
    """Show what the list would change, or first its columns if the officer must confirm them."""
    return await _open_upload(ctx, may_skip=True)


@desk_page
async def columns(ctx: DeskContext) -> Response:
    """Show the list's columns."""
    return await _open_upload(ctx, may_skip=False)


async def _open_upload(ctx: DeskContext, *, may_skip: bool) -> Response:
    """Go on with the uploaded list. The query can choose a sheet, encoding or first line."""
    state = officer_import(ctx)
    file = state.file
    if file is None:
        # Only the desk's own links after an upload have a query.
        return ask_for_file(ctx, _LOST_FILE) if ctx.request.url.query else redirect("/roll/import")
    for name in ("encoding", "sheet", "headings"):
        chosen = ctx.query(name)
        if chosen and chosen != file.form.value(name):
            # The columns will differ, so of the earlier choices only these two stay.
            fields = {kept: file.form.values(kept) for kept in ("encoding", "sheet")}
            fields[name] = [chosen]
            file = UploadedList(file.name, file.content, fields)
            state.file = file
    return await ask_for_columns(ctx, file, may_skip=may_skip)


@desk_page
async def preview_import(ctx: DeskContext) -> Response:
    """Show a list's errors and what it would change, without changing anything.

    The form has the chosen columns, or answers to a question, or a file with typed headings.
    """
    form = ctx.form
    state = officer_import(ctx)
    sent = ctx.files.get("file")
    if sent is not None and sent.content:
        if await _is_too_large(ctx, sent.content):
            return ask_for_file(ctx, FieldError("file", _TOO_LARGE))
        state.file = UploadedList(sent.name, sent.content)
    file = state.file
    if file is None:
        had_file = "chosen" in form or "answers" in form
        return ask_for_file(ctx, _LOST_FILE if had_file else _NO_FILE)

    if "recount" in form:  # The page's script asks, so the officer's choices stay as they are.
        return await ask_for_columns(ctx, replace(file, fields=form.fields))
    file.fields = {**file.fields, **form.fields} if "answers" in form else form.fields
    if file.has_chosen_columns and not file.form.is_set("column-name"):
        return await ask_for_columns(ctx, file, NO_NAMES)
    return await show_preview(ctx, file)


@desk_page
async def start_import(ctx: DeskContext) -> Response:
    """Start the import that was previewed. A second click finds it started."""
    form = parse_start_form(ctx.form)
    state = officer_import(ctx)
    previewed = state.previews.get(form.key)
    if previewed and previewed.risks_second_ballot and not form.confirms_new_people:
        return ctx.show_message(
            lazy("Somebody could get a second ballot"),
            lazy("Nothing was done. Go back, and confirm that the new members are new people."),
            status=422,
        )
    if previewed and previewed.questions.left_out and not form.has_answered_removal:
        return ctx.show_message(
            lazy("Some members are left out"),
            lazy("Nothing was done. Go back, and choose whether to remove them."),
            status=422,
        )
    if previewed and form.shares_word and ctx.may("/settings", "POST"):
        # First, so that a word which is refused leaves the list unimported.
        change = partial(replace, shares_word=form.shares_word)
        await asyncio.to_thread(change_settings, ctx.desk.folder, change)
    other_preview = await _add_removals(ctx, form)
    if other_preview is not None:
        return other_preview

    preview = state.previews.get(form.key)  # `_add_removals` may have replaced it
    if preview and not running_job(ctx):
        if not preview.has_work:
            return redirect("/roll")
        state.job = _start_job(ctx.desk, preview, form)
        state.started_key = form.key
        state.file = None
        # The roll is about to change, which outdates every officer's preview.
        for officer in ctx.desk.state.officers.values():
            officer.of(OfficerImport).previews.clear()
    return await _follow_job(ctx, state, form.key)


async def _add_removals(ctx: DeskContext, form: StartForm) -> Response | None:
    """Add the chosen removals to a preview. If anything else would differ, show the new one."""
    state = officer_import(ctx)
    previewed = state.previews.get(form.key)
    file = state.file
    if not form.removal_fields or previewed is None or file is None:
        return None
    file.fields = {**file.fields, **form.removal_fields}
    preview = await compare_with_roll(ctx.desk, file)
    if form.key not in state.previews:  # An earlier click has started it meanwhile.
        return None
    if preview.refusal or not preview.only_adds_removals(previewed):
        return await show_preview(ctx, file)
    state.previews[form.key] = preview
    return None


def _start_job(desk: DeskSite, preview: importing.Preview, form: StartForm) -> ImportJob:
    plan = preview.plan
    preview = preview.with_choices(
        replace_missing_codes=form.replaces_missing_codes,
        keep_codes=form.keeps_codes,
        new_people=form.confirms_new_people,
    )
    if form.keeps_absent:
        preview = preview.with_choices(remove_left_out=False)
    recoded = preview.recoded
    job = ImportJob(total=preview.count, new=len(plan.new), recoded=len(recoded))

    def run_import(progress: Callable[[int], None]) -> importing.Imported:
        # An update touches few entries, so it need not hold the whole code list in memory.
        is_update = len(plan.new) < len(plan.known)
        codes = CodeList(desk.codes_file, live=is_update, background=True)
        with desk.connect() as client:
            imported = importing.apply_import(client, codes, preview, progress=progress)
        if logins := imported.logins_with_new_code(recoded):
            job.resends = sender_of(desk).send_new_codes(logins, done=imported.renewed)
        return imported

    desk.state.of(DeskImport).job = job
    job.start(desk.state.jobs, run_import)
    return job


async def _follow_job(ctx: DeskContext, state: OfficerImport, key: str) -> Response:
    """Go to the progress of the import with this key, after waiting for a short one to end."""
    if state.job is None and state.file is None:
        # The preview was made at another desk, or before a restart.
        return redirect("/roll/progress", plan=key)
    if state.job is None or key != state.started_key:
        return ctx.show_message(
            lazy("Another list was uploaded in the meantime"),
            lazy("Nothing was done. Choose your file once more."),
            status=409,
        )
    wait_s = (
        _SMALL_IMPORT_WAIT_S if state.job.total <= _SMALL_IMPORT_CHANGES else _LARGE_IMPORT_WAIT_S
    )
    await asyncio.to_thread(state.job.ended.wait, wait_s)
    return redirect("/roll/progress", plan=key)
