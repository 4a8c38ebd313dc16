"""How people write lists, shares and paper sheets.

Each thing has a plain form, which the product must take. It may refuse the others, and must not
misread them.
"""

import csv
import io
import re
from typing import NamedTuple

from lifecycle.model import MOTION
from support.samples.workbooks import Percent, xlsx

STYLES = ("whole", "percent", "tenths", "thousandths")
"""What the weight 7 is in a club's list: 7, a workbook's 7%, 0.7, or 7/1000."""
UNITS = {"percent": "0.01", "tenths": "0.1", "thousandths": "1/1000"}
"""The share that the weight 1 stands for, as `roll import --weight-unit` takes it."""
_HEADINGS = (
    ("name", "email", "member number", "group", "weight"),
    ("Full name", "E-mail address", "Membership No.", "Group", "Voting weight"),
    ("Name", "E-Mail", "Mitgliedsnummer", "Gruppe", "Stimmgewicht"),
)
_SHARES = {
    "whole": ("{n}", "{n}.0", " {n} "),
    "percent": ("{hundredths}", "{n}%", "{n} %", "{n},0 %", "{n}.00%"),
    "tenths": ("{tenths}", "{tenths}0", "{comma}", "{comma}0"),
    "thousandths": ("{n}/1000", "{n} / 1000", "{tenths}%", "{comma} %"),
}
"""The ways to write a share, by style. In each table of forms, the first is the plain one."""
_LANGUAGES = {
    "": ("",),
    "de": ("de", "German", "de_CH"),
    "fr": ("fr", "Français", "FR-ca"),
    "pl": ("pl", "polski", "POL"),
}
_SHOWN = {
    "percent": r"\b(\d+)\.(\d\d)\b(?!%)",
    "tenths": r"\b(\d+)\.(\d)\b(?!%)",
    "thousandths": r"\b(\d+)()/1000\b",
}
"""How the product shows a share, by style. The digits of both groups together are the weight."""
_FILE_FORMATS = ((",", "utf-8"), (";", "utf-8-sig"), ("\t", "utf-16"), None)
"""The delimiter and the encoding of a CSV file, or None for a workbook."""


def as_weights(text, style):
    """Return a text of the product, with whole weights in place of the shares that it shows."""
    if style not in _SHOWN:
        return text
    return re.sub(_SHOWN[style], lambda match: str(int(match[1] + match[2])), text)


class Notation(NamedTuple):
    """A club's `style` of shares. Without `choose`, everything has its plain form."""

    style: str = "whole"
    choose: object = None

    def _pick_form(self, label, forms):
        if not self.choose:
            return forms[0]
        return forms[self.choose.pick(label, range(len(forms)))]

    def share(self, weight, *, is_share=True):
        """Write a weight, or a total. In a vote by heads, it is no share."""
        style = self.style if is_share else "whole"
        tenths = f"{weight / 10:.1f}"
        return self._pick_form("share", _SHARES[style]).format(
            n=weight,
            hundredths=f"{weight / 100:.2f}",
            tenths=tenths,
            comma=tenths.replace(".", ","),
        )

    def member_list(self, people, *, is_first):
        """Return a file's ending and content. The first list sets the scale of shares."""
        in_workbook = self.style == "percent" and (is_first or not self.choose)
        share_notation = Notation(self.style) if is_first else self
        heading = self._pick_form("headings", _HEADINGS)
        if self.style != "whole" and heading != _HEADINGS[0]:
            heading = (*heading[:-1], "Share")
        rows = [heading]
        for person in people:
            if in_workbook:
                share = Percent(person.weight / 100)
            else:
                share = share_notation.share(person.weight)
            rows.append((person.name, person.email, person.number, person.group, share))

        columns = range(len(heading))
        if self.choose:
            columns = self.choose.shuffled("columns", columns)
        table = [_reordered(row, columns) for row in rows]
        if any(person.language for person in people):
            table[0].append("Language")
            for row, person in zip(table[1:], people, strict=True):
                row.append(self._pick_form("language", _LANGUAGES[person.language]))
        return self._save(table, in_workbook=in_workbook)

    def paper_sheet(self, election, question, papers, login_of):
        """Return the ending and the content of a file with a row for each paper."""
        layout = self._pick_form("layout", ("name", "name", "initial", "ticks"))
        if election.rule and not election.rule.takes_totals:
            layout = "name"
        number_heading = self._pick_form("numbers", ("", "No", "Ballot no."))
        voter_heading = "member" if election.is_roll_call else "weight"
        answer_headings = election.choices if layout == "ticks" else [question]
        if election.rule and election.rule.has_write_ins:
            answer_headings = [question, "Write-in 1", "Write-in 2"]
        rows = [[number_heading, voter_heading, *answer_headings]]
        for number, paper in enumerate(papers, 1):
            if election.is_roll_call:
                voter = login_of(paper.member)
            else:
                voter = self.share(paper.weight, is_share=election.weighted)
            if election.rule:
                answer = _rule_cells(layout, election, paper.choice)
            else:
                answer = self._answer_cells(layout, election.choices, paper.choice)
            rows.append([str(number), voter, *answer])

        width = max(len(row) for row in rows)
        for row in rows:
            row.extend([""] * (width - len(row)))
        if not number_heading:
            rows = [row[1:] for row in rows]
        return self._save(rows)

    def _answer_cells(self, layout, choices, choice):
        """Write one paper's answer. A spoilt paper may be written as its two crosses."""
        if choice:
            crossed = [choice]
        elif self._pick_form("spoilt", (False, True)):
            crossed = choices[:2]
        else:
            return ["spoilt"]
        if layout == "ticks":
            mark = self._pick_form("mark", ("x", "1", "Y", "X"))
            return [mark if option in crossed else "" for option in choices]
        if layout == "initial" and choices == MOTION and choice:
            answers = self._pick_form("answers", ("YNA", "YNA", ("Pour", "Contre", "Abstention")))
            return [answers[MOTION.index(choice)]]
        return crossed

    def _save(self, rows, *, in_workbook=False):
        file_format = self._pick_form("saved", _FILE_FORMATS)
        if in_workbook or file_format is None:
            return ".xlsx", xlsx({"Sheet1": [_workbook_cells(row) for row in rows]})
        delimiter, encoding = file_format
        text = io.StringIO()
        csv.writer(text, delimiter=delimiter).writerows(rows)
        return ".csv", text.getvalue().encode(encoding)


def _rule_cells(layout, election, answer):
    """Write one paper's answer under a rule: in one cell, or in a column for each candidate."""
    rule = election.rule
    if not answer:
        return ["spoilt"]
    if rule.has_write_ins:
        chosen, spellings = rule.split(answer)
        return ["; ".join(chosen) or "-", *spellings]
    if layout == "ticks":
        return [str(votes or "") for votes in answer]
    return [rule.typed(election.choices, answer)]


def _reordered(row, columns):
    return [row[column] for column in columns]


def _workbook_cells(row):
    """A workbook has no cell where a CSV file has an empty one."""
    return [cell or None for cell in row]
