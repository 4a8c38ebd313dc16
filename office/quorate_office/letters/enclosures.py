"""A reader's links and codes for the elections that open with a meeting's notice."""

from typing import NamedTuple

from quorate_office.letters.agenda import AgendaItem
from quorate_office.letters.mailing import Mailing
from quorate_office.letters.wording import Wording
from quorate_office.printing.qr_code import qr_svg
from quorate_office.roll.codes_file import Letter
from quorate_proto.signing.codes import format_code


class Enclosure(NamedTuple):
    """One election in one reader's mail or letter. Its texts have no markup.

    Attributes:
        link: empty for a reader who is not among its voters. `text` then says so.
        code: formatted for typing. Also empty for a reader with keys of their own.
        page: where to type the code.
        reference: the lines for voters who check, such as the election's fingerprint.
    """

    item: AgendaItem
    heading: str
    text: str
    link: str = ""
    link_label: str = ""
    code: str = ""
    code_label: str = ""
    page: str = ""
    small_print: str = ""
    reference: tuple[str, ...] = ()

    @property
    def picture(self) -> str:
        """The link as a QR code in SVG, or "" without a code."""
        return qr_svg(self.link) if self.code else ""

    def __repr__(self) -> str:
        return f"Enclosure({self.heading!r})"  # without the code


def enclosures_for(
    mailing: Mailing, wording: Wording, reader: Letter, *, is_sample: bool = False
) -> list[Enclosure]:
    """Return what goes out with a reader's notice. A sample reader has their one code in all."""
    enclosures = list[Enclosure]()
    for ballot in mailing.ballot.advance if mailing.ballot else ():
        if not (ballot.is_open or is_sample):
            continue
        number = ballot.item.number
        title = ballot.item.wording(is_whole=False)
        heading = wording.plain("advance.heading", number=number, title=title)
        letter = reader if is_sample else ballot.letters.get(reader.name)
        if letter is None:
            enclosures.append(Enclosure(ballot.item, heading, wording.plain("advance.no_entry")))
            continue
        own_mailing = mailing.about(ballot.election)
        enclosure = Enclosure(
            item=ballot.item,
            heading=heading,
            text=wording.plain("advance.text"),
            link=own_mailing.link(letter),
            link_label=wording.plain("advance.vote", number=number),
            code=format_code(letter.code) if letter.code else "",
            code_label=wording.plain("advance.code", number=number),
            page=own_mailing.pages[0],
            small_print=own_mailing.small_print_url,
            reference=tuple(wording.reference(ballot.election, letter)),
        )
        enclosures.append(enclosure)
    return enclosures
