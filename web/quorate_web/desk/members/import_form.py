"""The uploaded member list, and the form on which an officer says how to read it.

The form grows over several pages: first the columns, then the answers to the preview's questions.
The desk keeps all its fields with the upload, so the officer can go back and choose otherwise.

A ticked box `keep` imports the rows that have one value in a column. The box's own value is a
position, since a cell may hold any text:

- "2.0" is the first value of the third column.
- "last.0" is the first filter of the last import. Ticking this box applies the filter again.

`import_dates` has the fields that leave members out by a date.
"""

import re
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import date, datetime
from pathlib import Path
from typing import NamedTuple
from zoneinfo import ZoneInfo

from quorate_common.memory import return_freed_memory
from quorate_office.roll.csv_import import ListOptions
from quorate_office.roll.filters import Filter
from quorate_office.roll.first_line import FirstLine
from quorate_office.roll.import_choices import ImportChoices
from quorate_office.roll.import_settings import Remembered, is_familiar, recall
from quorate_office.roll.importing import MemberList
from quorate_office.roll.inspection import Column, ListOverview, inspect_member_list
from quorate_office.roll.plan import DEFAULT_GROUP
from quorate_web.desk.members.import_dates import DateOffer, date_offers
from quorate_web.desk.state import DeskSite
from quorate_web.server.form import Form, FormFields

_COLUMN_FIELDS = {
    "name": "column-name",
    "email": "column-email",
    "group": "column-group",
    "weight": "column-weight",
    "member number": "column-number",
    "account": "column-account",
    "language": "column-language",
}
"""The form field that names the column of each field of a member. "-2" names a second column."""
_ANSWER_FIELD = re.compile("line-([0-9]{1,9})")
_DECIMAL_MARKS = {"point": ".", "comma": ","}
_SHARE_MEANINGS = {"first": 0, "second": 1}
_YES_OR_NO = {"yes": True, "no": False}


class Inspection(NamedTuple):
    """A file's columns, and what the last import of such a file did with them."""

    overview: ListOverview
    last_import: Remembered
    dates: Sequence[DateOffer]

    def unseen_columns(self, form: Form) -> list[Column]:
        """Return the columns with values that are new to the officer, and that no field reads."""
        read = set[str]()
        for name in _COLUMN_FIELDS.values():
            read.update((form.value(name), form.value(f"{name}-2")))
        return [
            column
            for column in self.overview.columns
            if column.title not in read and self.last_import.unseen(column)
        ]


@dataclass(slots=True)
class UploadedList:
    """A member list, with the officer's latest choices for it."""

    name: str
    content: bytes
    fields: FormFields = field(default_factory=dict[str, list[str]])
    _inspection: Inspection | None = None

    @property
    def form(self) -> Form:
        """The officer's choices so far."""
        return Form(self.fields)

    @property
    def has_chosen_columns(self) -> bool:
        """Whether the columns come from the desk's form, and were not typed as headings."""
        return "chosen" in self.fields

    @property
    def path(self) -> Path:
        """The file's name without any folder, for error messages."""
        return Path(Path(self.name).name or "list.csv")

    def inspect(self, desk: DeskSite) -> Inspection:
        """Inspect the file, once only: the positions in `keep` refer to the result."""
        if self._inspection is None:
            return_freed_memory()
            today = _today(desk)
            has_headings = _YES_OR_NO.get(self.form.value("headings"))
            overview = self._overview(today, has_headings=has_headings)
            if has_headings is None and overview.first_line is FirstLine.MAYBE_MEMBER:
                with_headings = self._overview(today, has_headings=True)
                if is_familiar(desk.codes(), with_headings):
                    overview = with_headings
            last_import = recall(desk.codes(), overview)
            offers = date_offers(overview, last_import.filters, today)
            self._inspection = Inspection(overview, last_import, offers)
        return self._inspection

    def _overview(self, today: date, *, has_headings: bool | None) -> ListOverview:
        return inspect_member_list(
            self.content,
            self.path,
            encoding=self.form.value("encoding") or None,
            sheet=self.form.value("sheet"),
            has_headings=has_headings,
            today=today,
        )

    def proposed_fields(self, desk: DeskSite, groups: Sequence[str]) -> dict[str, list[str]]:
        """Return the form to show: the officer's choices, and the desk's proposal for the rest."""
        inspection = self.inspect(desk)
        fields = {
            "chosen": ["yes"],
            "sheet": [inspection.overview.sheet],
            "group": [_proposed_group(groups)],
            "column-group": [""],
            # A browser sends no unticked boxes, so a submitted form may lack this field.
            "keep": [] if self.has_chosen_columns else _proposed_boxes(inspection),
        }
        fields |= _proposed_columns(desk, inspection, groups)
        if not self.has_chosen_columns:
            for offer in inspection.dates:
                fields |= offer.proposed_fields(inspection.last_import.filters)
        fields |= {name: list(values) for name, values in self.fields.items() if values}
        return fields

    def as_member_list(self, desk: DeskSite) -> MemberList:
        """Return the file with the options of its form."""
        form = self.form
        headings = _parse_headings(form)
        filters = [Filter.parse(text) for text in form.value("where").split(";") if text.strip()]
        suggested = list[str]()
        has_headings = None
        if self.has_chosen_columns:
            inspection = self.inspect(desk)
            has_headings = inspection.overview.has_headings
            filters += box_filters(form, inspection)
            for offer in inspection.dates:
                filters += offer.filters(form)
            for member_field, titles in inspection.overview.fields.items():
                if titles == [headings.get(member_field)]:
                    suggested.append(member_field)
        options = ListOptions(
            encoding=form.value("encoding") or None,
            sheet=form.text("sheet"),
            named=headings,
            suggested=suggested,
            filters=filters,
            number_namesakes=form.is_set("namesakes"),
            reads_key_files=not desk.hosted,
            picks_unit=True,
            decimal_mark=_DECIMAL_MARKS.get(form.value("mark"), ""),
            share_meaning=_SHARE_MEANINGS.get(form.value("meaning")),
            sums_weights=_YES_OR_NO.get(form.value("sum")),
            has_headings=has_headings,
            today=_today(desk),
        )
        return MemberList(self.content, self.path, options)


def _today(desk: DeskSite) -> date:
    return datetime.now(ZoneInfo(desk.settings.time_zone)).date()


def parse_choices(form: Form) -> ImportChoices:
    """Read what the import is to do with the list."""
    # The page of the columns has proposed the last import's choices, and asked who may vote.
    has_chosen_columns = "chosen" in form
    return ImportChoices(
        group=form.text("group"),
        reuse=not has_chosen_columns,
        keep_former=has_chosen_columns,
        answers=_parse_answers(form),
        remove_absent=form.is_set("strike"),
        remove_left_out=True if form.value("left-out") == "remove" else None,
        allow_mass_removal=form.is_set("most"),
        undo_corrections=form.is_set("undo"),
    )


def value_boxes(overview: ListOverview, without: Collection[tuple[int, int]] = ()) -> list[str]:
    """Return the `keep` boxes of all columns' values, except those at the positions `without`."""
    boxes = list[str]()
    for column_index, column in enumerate(overview.columns):
        for value_index in range(len(column.values)):
            if (column_index, value_index) not in without:
                boxes.append(f"{column_index}.{value_index}")
    return boxes


def further_filters(inspection: Inspection) -> Mapping[str, Filter]:
    """Return the last import's filters that no value or date stands for, by their own box."""
    overview, last_import, _ = inspection
    offered = overview.left_out(last_import.filters)
    dated = {condition.column for condition in last_import.filters if condition.comparison}
    return {
        f"last.{index}": condition
        for index, condition in enumerate(last_import.filters)
        if condition not in offered and condition.column not in dated
    }


def _proposed_group(groups: Sequence[str]) -> str:
    """Return the group for members without one. Among several, the officer must choose."""
    if not groups:
        return DEFAULT_GROUP
    return groups[0] if len(groups) == 1 else ""


def _proposed_columns(
    desk: DeskSite, inspection: Inspection, groups: Sequence[str]
) -> dict[str, list[str]]:
    """Return the form's fields for columns. The last import's choice goes before any guess."""
    overview, last_import, _ = inspection
    titles_by_field = dict(overview.fields)
    # A list that was imported before is read as it was then.
    if not is_familiar(desk.codes(), overview):
        titles_by_field.update(overview.suggested)
    # The members' present groups say more than a heading such as "District".
    if "group" not in overview.fields and (title := overview.column_with(groups)):
        titles_by_field["group"] = [title]
    titles_by_field.update(last_import.columns(overview))

    fields = dict[str, list[str]]()
    for member_field, titles in titles_by_field.items():
        if name := _COLUMN_FIELDS.get(member_field):
            fields[name] = list(titles[:1])
            fields[f"{name}-2"] = list(titles[1:2]) or [""]
    return fields


def _proposed_boxes(inspection: Inspection) -> list[str]:
    """Return the boxes to tick: as in the last import, and without new kinds of former members."""
    overview, last_import, _ = inspection
    former = overview.without_former(last_import.unseen)
    unticked = overview.left_out([*last_import.filters, *former])
    return [*value_boxes(overview, without=set(unticked.values())), *further_filters(inspection)]


def box_filters(form: Form, inspection: Inspection) -> list[Filter]:
    """Return the filters that the boxes `keep` stand for."""
    ticked = form.values("keep")
    filters = [
        condition
        for index, condition in enumerate(inspection.last_import.filters)
        if f"last.{index}" in ticked
    ]
    for column_index, column in enumerate(inspection.overview.columns):
        unticked = [
            value
            for value_index, value in enumerate(column.values)
            if f"{column_index}.{value_index}" not in ticked
        ]
        filters += column.without(unticked)
    return filters


def _parse_headings(form: Form) -> dict[str, str]:
    """Return the headings by field, as in `ListOptions.named`.

    Where the columns were chosen from a menu, an empty field means "no column". Where they were
    typed, it leaves the column to be guessed.
    """
    headings = dict[str, str]()
    for member_field, name in _COLUMN_FIELDS.items():
        titles = dict.fromkeys([form.text(name), form.text(f"{name}-2")])
        heading = "+".join(title for title in titles if title)
        if heading or "chosen" in form:
            headings[member_field] = heading
    return headings


def _parse_answers(form: Form) -> dict[int, str]:
    """Return the answers to doubts by line. The field `line-7` has "new", or "is:" and a login."""
    answers = dict[int, str]()
    for name in form.fields:
        match = _ANSWER_FIELD.fullmatch(name)
        if match and form.is_set(name):
            _, _, login = form.value(name).partition(":")
            answers[int(match[1])] = login
    return answers
