"""Ordinary member lists, each with the list that its officer imports next."""

import csv
import io
import random
from typing import NamedTuple

FIRST = ("Åse", "Omar", "Greta", "Jürgen", "Priya", "Tomasz", "Chloé", "Kwame", "Yuki", "Bernard")
LAST = ("Vikander", "Said", "Holt", "Müller", "Nair", "O'Neil", "Dubois", "Mensah", "Ito", "Quist")
MEMBERS = 5


class Member(NamedTuple):
    first: str
    last: str
    number: int
    email: str
    account: str
    votes: int
    boss: str

    @property
    def name(self):
        return f"{self.first} {self.last}"

    @property
    def percent(self):
        """Those of the first list add up to 100."""
        return 20 + 2.5 * (self.number - 104)


class Layout(NamedTuple):
    """Each heading with the format of its cells, and the flags that the list needs.

    `answers` are the further flags that it needs today.
    """

    columns: dict[str, str]
    flags: tuple[str, ...] = ()
    answers: tuple[str, ...] = ()

    def has(self, field):
        return any(f".{field}" in cell for cell in self.columns.values())


_NAME, _NUMBER, _EMAIL, _VOTES = "{0.name}", "{0.number}", "{0.email}", "{0.votes}"
_BY_HEADS = ("--map=weight=",)
LAYOUTS = {
    "names": Layout({"name": _NAME}),
    "numbers": Layout({"Member number": _NUMBER, "Name": _NAME}),
    "addresses": Layout({"First name": "{0.first}", "Surname": "{0.last}", "Email": _EMAIL}),
    "everything": Layout(
        {
            "Member ID": "{0.number:05}",
            "Name": _NAME,
            "Email": _EMAIL,
            "Votes": _VOTES,
            "Paid": "yes",
        }
    ),
    "German": Layout(
        {"Mitgliedsnummer": _NUMBER, "Vorname": "{0.first}", "Nachname": "{0.last}"}
        | {"E-Mail": _EMAIL, "Anteile": _VOTES}
    ),
    "French": Layout(
        {"N° adhérent": _NUMBER, "Name": _NAME, "E-mail": _EMAIL}
        | {"Statut": "Démissionnaire", "Quote-part": _VOTES},
        answers=(*_BY_HEADS, "--keep-former"),
    ),
    "Dutch": Layout(
        {"Lidnummer": _NUMBER, "Naam": _NAME, "Aantal stemmen": _VOTES, "Groep": "senioren"},
        ("--map=name=Naam",),
        _BY_HEADS,
    ),
    "owners": Layout(
        {"Unit": _NUMBER, "Name": _NAME, "Share (per 1000)": "{0.votes}0"}, answers=_BY_HEADS
    ),
    "whole shares": Layout({"Name": _NAME, "Shares": "{0.votes}00"}),
    "mapped": Layout({"Who": _NAME, "Units": _VOTES}, ("--map=name=Who", "--map=weight=Units")),
    "work addresses": Layout({"Name": _NAME, "Work email": _EMAIL}),
    "supervisors": Layout({"Name": _NAME, "Supervisor email": "{0.boss}"}),
    "both addresses": Layout({"Name": _NAME, "Supervisor email": "{0.boss}", "Email": _EMAIL}),
    "parts": Layout({"Name": _NAME, "Parts": _VOTES}),
    "user names": Layout({"Name": _NAME, "Username": "{0.account}"}),
    "unread shares": Layout({"Name": _NAME, "MEA": "{0.votes}2,125"}, answers=_BY_HEADS),
    "decimal points": Layout({"Name": _NAME, "Shares": "{0.votes}2.5"}, ("--weight-unit=0.1",)),
    "decimal commas": Layout({"Name": _NAME, "MEA": "{0.votes}2,25"}, ("--weight-unit=0.01",)),
    "percentages": Layout({"Name": _NAME, "Shares": "{0.percent}%"}, ("--weight-unit=0.1",)),
    "some percentages": Layout({"Name": _NAME, "Shares": "{0.votes}.5%"}, ("--weight-unit=0.1",)),
    "fractions": Layout({"Name": _NAME, "Shares": "{0.votes}7/1000"}, ("--weight-unit=1/1000",)),
    "thousandths": Layout({"Name": _NAME, "Shares": "{0.votes}7"}, ("--weight-unit=1/1000",)),
}

# What becomes of the list, given its first member, the others, and somebody new.
CHANGES = {
    "nothing": lambda one, rest, _: [one, *rest],
    "a newcomer": lambda one, rest, new: [one, *rest, new],
    "a latecomer alone": lambda _, __, new: [new],
    "a leaver": lambda _, rest, __: rest,
    "a leaver and a newcomer": lambda _, rest, new: [*rest, new],
    "other votes": lambda one, rest, _: [one._replace(votes=one.votes + 1), *rest],
    "another address": lambda one, rest, _: [one._replace(email="moved@example.net"), *rest],
    "another number": lambda one, rest, new: [one._replace(number=new.number), *rest],
    "a spelling": lambda one, rest, _: [one._replace(last=one.last + one.last[-1]), *rest],
    "a surname": lambda one, rest, new: [one._replace(last=new.last), *rest],
    "a first name": lambda one, rest, new: [one._replace(first=new.first), *rest],
    "a surname and address": lambda one, rest, new: [
        one._replace(last=new.last, email=new.email),
        *rest,
    ],
    "a reused number": lambda one, rest, new: [new._replace(number=one.number), *rest],
    "a spouse": lambda one, rest, new: [one, *rest, new._replace(last=one.last, email=one.email)],
}


class Case(NamedTuple):
    """Two imports. `is_voting` says whether an election is open for the members."""

    layout: str
    change: str
    is_voting: bool

    def __str__(self):
        return f"{self.layout}, {self.change}{', during an election' * self.is_voting}"

    def imports(self):
        """Return each file with its flags. Names, order and the file's dialect are drawn."""
        rng, layout = random.Random(str(self)), LAYOUTS[self.layout]  # noqa: S311
        names = zip(rng.sample(FIRST, MEMBERS + 1), rng.sample(LAST, MEMBERS + 1), strict=True)
        new, one, *rest = (
            Member(
                *name, at, f"m{at}@example.org", f"u{at}", rng.randint(1, 8), f"b{at}@example.com"
            )
            for at, name in enumerate(names, 101)
        )
        removes = self.change != "a latecomer alone" and rng.random() < 1 / 2
        return [
            (_file(layout, [one, *rest], rng), layout.flags),
            (
                _file(layout, CHANGES[self.change](one, rest, new), rng),
                (*layout.flags, *["--strike-absent"] * removes),
            ),
        ]


def _file(layout, members, rng):
    text = io.StringIO()
    ends = rng.choice(("\n", "\r\n"))
    writer = csv.writer(text, delimiter=rng.choice(",;\t"), lineterminator=ends)
    writer.writerow(layout.columns)
    for member in rng.sample(members, len(members)):
        writer.writerow(cell.format(member) for cell in layout.columns.values())
    return text.getvalue().encode(rng.choice(("utf-8", "utf-8-sig")))
