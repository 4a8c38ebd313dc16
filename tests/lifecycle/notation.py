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


def as_weights(text, style):
    """Return a text of the product, with whole weights in place of the shares that it shows."""
    return re.sub(_SHOWN.get(style, "(?!)"), lambda it: str(int(it[1] + it[2])), text)


class Notation(NamedTuple):
    """A club's `style` of shares. Without `choose`, everything has its plain form."""

    style: str = "whole"
    choose: object = None

    def _one(self, label, forms):
        return forms[self.choose.one(label, range(len(forms))) if self.choose else 0]

    def share(self, weight, *, is_share=True):
        """Return a weight, or a total. In a vote by heads, it is no share."""
        tenths = f"{weight / 10:.1f}"
        return self._one("share", _SHARES[self.style if is_share else "whole"]).format(
            n=weight,
            hundredths=f"{weight / 100:.2f}",
            tenths=tenths,
            comma=tenths.replace(".", ","),
        )

    def member_list(self, people, *, is_first):
        """Return a file's ending and content. The first list sets the scale of shares."""
        in_workbook = self.style == "percent" and (is_first or not self.choose)
        share = Notation(self.style).share if is_first else self.share
        rows = [
            (*each.line[:4], Percent(each.weight / 100) if in_workbook else share(each.weight))
            for each in people
        ]
        heading = self._one("headings", _HEADINGS)
        if self.style != "whole" and heading != _HEADINGS[0]:
            heading = (*heading[:4], "Share")
        order = self.choose.shuffled("columns", range(5)) if self.choose else range(5)
        table = [[row[at] for at in order] for row in (heading, *rows)]
        if any(each.language for each in people):
            cells = (self._one("language", _LANGUAGES[each.language]) for each in people)
            table = [[*row, it] for row, it in zip(table, ("Language", *cells), strict=True)]
        return self._saved(table, in_workbook=in_workbook)

    def paper_sheet(self, election, question, papers, login):
        """Return a file's ending and content. A spoilt paper may be written as its two crosses."""
        choices = election.choices
        layout = self._one("layout", ("name", "name", "initial", "ticks"))
        mark = self._one("mark", ("x", "1", "Y", "X"))
        short = self._one("answers", ("YNA", "YNA", ("Pour", "Contre", "Abstention")))
        has_crosses = self._one("spoilt", (False, True))

        def answer(choice):
            chosen = [choice] if choice else choices[:2] if has_crosses else ["spoilt"]
            if layout == "ticks" and chosen != ["spoilt"]:
                return [mark * (each in chosen) for each in choices]
            if layout == "initial" and choices == MOTION and choice:
                return [short[MOTION.index(choice)]]
            return chosen

        def whose(paper):
            if election.is_roll_call:
                return login(paper.member)
            return self.share(paper.weight, is_share=election.weighted)

        number = self._one("numbers", ("", "No", "Ballot no."))
        asked = choices if layout == "ticks" else [question]
        rows = [[number, "member" if election.is_roll_call else "weight", *asked]]
        rows += ([str(at), whose(it), *answer(it.choice)] for at, it in enumerate(papers, 1))
        width = max(map(len, rows))
        return self._saved([[*row, *[""] * (width - len(row))][not number :] for row in rows])

    def _saved(self, rows, *, in_workbook=False):
        form = self._one("saved", ((",", "utf-8"), (";", "utf-8-sig"), ("\t", "utf-16"), None))
        if in_workbook or form is None:
            return ".xlsx", xlsx({"Sheet1": [[cell or None for cell in row] for row in rows]})
        text = io.StringIO()
        csv.writer(text, delimiter=form[0]).writerows(rows)
        return ".csv", text.getvalue().encode(form[1])
