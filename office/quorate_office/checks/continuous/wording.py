"""The words for troubles, which the first page and the mail share."""

from collections.abc import Iterator, Mapping, Sequence
from datetime import datetime, tzinfo
from itertools import groupby
from typing import NamedTuple

from babel.numbers import format_decimal

from quorate_office.checks.continuous.commands import NODE, Commands
from quorate_office.checks.continuous.history import Entry, Stage
from quorate_office.checks.continuous.rule import Key, Kind, Trouble
from quorate_office.i18n import format_time, translations
from quorate_office.mail.message import Mail, one_line
from quorate_office.organisation.settings import Organisation
from quorate_office.relay.turn_mail import compose_note


def _(text: str) -> str:
    """Mark a text for translation."""
    return text


class _Words(NamedTuple):
    """The texts of a notice: its title, its title at the end, its meaning, and what to do."""

    title: str
    ended: str
    meaning: str
    cure: str


_TELL = _("Tell the person who runs your server.")
_NO_VOTING = _Words(
    _("Voting has stopped"),
    _("Voting works again"),
    _(
        "Too few of the servers answer this desk. Unless only this desk is cut off, nobody can "
        "vote. Ballots that were accepted are safe."
    ),
    _TELL,
)
_CLOCK_LEAP = _Words(
    _("A server's clock has jumped ahead"),
    _("The servers trust their clocks again"),
    _(
        "The server waits some minutes before it believes the new time. Then it closes every "
        "election that is over by that time. Until then, their voters are asked to try again."
    ),
    _("If the server's date or time is wrong, have it corrected at once. Otherwise just wait."),
)
_CLOCK_AHEAD = _Words(
    _("The election clock is ahead"),
    _("The election clock is right again"),
    _(
        "The servers had a wrong time for a while. Elections may have ended too early, and new "
        "elections and votes may not open."
    ),
    _("Set it back from the first page of the desk."),
)
_SITE_DOWN = _Words(
    _("The voting site does not answer"),
    _("The voting site answers again"),
    _(
        "Unless only this desk is cut off from it, members cannot open their ballots. Ballots that "
        "were accepted are safe."
    ),
    _(
        "Open the site on your phone. If that fails too, check its address in the settings, and "
        "tell the person who runs your server: its web server or proxy may have stopped."
    ),
)
_NODE = _Words(
    _("A server is out of service"),
    _("A server is back in service"),
    _("Members can vote as long as more than half of the servers work."),
    _TELL,
)
_DISK = _Words(
    _("A disk is running out of space"),
    _("A disk has enough space again"),
    _(
        "On a full disk, a server stops taking ballots, and the desk cannot save changes or send "
        "invitations. Nothing that was saved is lost."
    ),
    _("Delete other files from that disk, or have it enlarged. Delete none of Quorate's files."),
)
_MAIL = _Words(
    _("E-mail cannot be sent"),
    _("E-mail works again"),
    _("Members who have their link can vote. Invitations, reminders and alerts do not go out."),
    _("Open “Mail account” in the settings, correct it, and send yourself a test."),
)
_WITHOUT_BACKUP = _(
    "This does not stop voting. But if the server is lost now, so is everything since the last "
    "backup that is kept elsewhere."
)
_BACKUPS = _Words(
    _("Your backups have stopped"),
    _("Backups work again"),
    _WITHOUT_BACKUP,
    _TELL,
)
_BACKUP_DISK = _Words(
    _("The disk for backups is running out of space"),
    _("The disk for backups has enough space again"),
    _("This does not stop voting, but backups stop when that disk is full."),
    _DISK.cure,
)
_NO_BACKUP = _Words(
    _("There is no backup yet"),
    _("The first backup was made"),
    _("If the server is lost now, so are your members and elections."),
    _("If this notice stays, tell the person who runs your server."),
)
_OFF_SITE = _Words(
    _("Backups do not reach the off-site storage"),
    _("Backups reach the off-site storage again"),
    _WITHOUT_BACKUP,
    _(
        "Tell the person who runs your server. The storage may be down or full, or its password "
        "may have changed."
    ),
)
_CERTIFICATE = _Words(
    _("A certificate must be renewed"),
    _("A certificate was renewed"),
    _("Once it has expired, members cannot vote, or this desk cannot reach the servers."),
    _TELL,
)
_SITE_CERTIFICATE = _Words(
    _("The voting site's certificate must be renewed"),
    _("The voting site's certificate was renewed"),
    _("Once it has expired, browsers refuse to open the voting site."),
    _("Tell the person who runs your server. Its automatic renewal may be failing."),
)
_LAST_BACKUP = _("The last backup is from %(when)s.")
_FULL_DISK = _("Server %(name)s does not answer. Its disk was full when it last did.")
_KINDS: Mapping[Kind, tuple[_Words, str]] = {
    Kind.NO_VOTING: (_NO_VOTING, ""),
    Kind.DESK_DISK: (_DISK, _("The desk's computer, %(name)s, has %(free)s MB free.")),
    Kind.NODE_DISK: (_DISK, _("Server %(name)s has %(free)s MB free.")),
    Kind.CLOCK_LEAP: (_CLOCK_LEAP, ""),
    Kind.CLOCK_AHEAD: (_CLOCK_AHEAD, ""),
    Kind.SITE_DOWN: (_SITE_DOWN, ""),
    Kind.NODE_DOWN: (_NODE, _("Server %(name)s does not answer.")),
    Kind.NODE_NOT_READY: (_NODE, _("Server %(name)s runs, but takes no ballots.")),
    Kind.MAIL: (_MAIL, ""),
    Kind.BACKUP_DISK: (_BACKUP_DISK, _("It has %(free)s MB free.")),
    Kind.BACKUPS: (_BACKUPS, _LAST_BACKUP),
    Kind.NO_BACKUP: (_NO_BACKUP, ""),
    Kind.OFF_SITE: (_OFF_SITE, _("The last backup there is from %(when)s.")),
    Kind.CA_CERTIFICATE: (_CERTIFICATE, _("The authority's certificate (CA) ends %(when)s.")),
    Kind.NODE_CERTIFICATE: (_CERTIFICATE, _("The certificate of server %(name)s ends %(when)s.")),
    Kind.DESK_CERTIFICATE: (_CERTIFICATE, _("The desk's certificate ends %(when)s.")),
    Kind.SITE_CERTIFICATE: (_SITE_CERTIFICATE, _("It ends %(when)s.")),
}
"""Each kind's notice, and its own line in that. Kinds that share a notice are neighbours."""
_NAMED = {
    Kind.DESK_DISK,
    Kind.NODE_DISK,
    Kind.NODE_DOWN,
    Kind.NODE_NOT_READY,
    Kind.NODE_CERTIFICATE,
}


class Notice(NamedTuple):
    """Related troubles in words. `reasons` are not translated."""

    kind: Kind
    is_urgent: bool
    title: str
    facts: list[str]
    reasons: list[str]
    meaning: str
    cure: str
    commands: list[tuple[str, str]]


def notices(
    troubles: Sequence[Trouble],
    language: str,
    zone: tzinfo | None,
    commands: Commands | None = None,
) -> list[Notice]:
    """Return the notices for some troubles, the most urgent first."""
    gettext = translations(language).gettext
    found = list[Notice]()
    ordered = sorted(troubles, key=lambda each: _order(each.key))
    for words, related in groupby(ordered, lambda each: _KINDS[each.key.kind][0]):
        group = list(related)
        helpful = dict.fromkeys(
            (gettext(purpose), command.replace(NODE, each.key.subject))
            for each in group
            for purpose, command in (commands or {}).get(each.key.kind, ())
        )
        found.append(
            Notice(
                kind=group[0].key.kind,
                is_urgent=any(each.is_urgent for each in group),
                title=gettext(words.title),
                facts=[fact for each in group if (fact := _fact(each, language, zone))],
                reasons=list(dict.fromkeys(each.reason for each in group if each.reason)),
                meaning=gettext(words.meaning),
                cure=gettext(words.cure),
                commands=list(helpful),
            )
        )
    return found


def compose_alert(
    organisation: Organisation,
    begun: Sequence[Trouble],
    ended: Mapping[Key, Entry],
    others: Sequence[Key],
    commands: Commands | None = None,
) -> Mail:
    """Return the mail about troubles that are new, repeated or over. `others` go on."""
    organisation = organisation.for_officers
    gettext = translations(organisation.language).gettext
    sections = [
        *(
            [it.title, *it.facts, *_reasons(organisation, it.reasons), it.meaning, it.cure]
            + [" ".join(each) for each in it.commands]
            for it in notices(begun, organisation.language, organisation.zone, commands)
        ),
        *_endings(organisation, ended),
    ]
    titles = [title for title, *_lines in sections]
    paragraphs = ["\n".join(map(one_line, lines)) for lines in sections]
    if unsolved := dict.fromkeys(gettext(_KINDS[key.kind][0].title) for key in others):
        paragraphs.append("\n".join([gettext(_("Not solved yet:")), *unsolved]))
    title = gettext(_("Something needs your attention") if begun else _("A problem is over"))
    return _mail(organisation, "; ".join(titles), title, paragraphs)


def compose_test(organisation: Organisation) -> Mail:
    """Return the mail that shows who gets alerts."""
    organisation = organisation.for_officers
    gettext = translations(organisation.language).gettext
    title = gettext(_("Test of the alerts"))
    text = _(
        "This is only a test. You get an e-mail when a problem begins, weekly, and at its end."
    )
    return _mail(organisation, title, title, [gettext(text)])


def _endings(organisation: Organisation, ended: Mapping[Key, Entry]) -> Iterator[list[str]]:
    gettext = translations(organisation.language).gettext
    for words, related in groupby(sorted(ended, key=_order), lambda key: _KINDS[key.kind][0]):
        group = {key: ended[key] for key in related}
        since = min(each.since for each in group.values())
        when = _time(since, organisation.language, organisation.zone)
        lines = [gettext(words.ended), gettext(_("The problem began %(when)s.")) % {"when": when}]
        if names := dict.fromkeys(key.subject for key in group if key.kind in _NAMED):
            lines.append(gettext(_("It concerned: %(names)s")) % {"names": ", ".join(names)})
        if any(each.stage == Stage.BEGUN for each in group.values()):
            missed = _("No e-mail could be sent to tell you at the time: “%(title)s”.")
            lines.append(gettext(missed) % {"title": gettext(words.title)})
            lines += _reasons(organisation, [it.reason for it in group.values() if not it.mailed])
        if words is _MAIL:
            lines.append(gettext(_("Open “Mail” at the desk to see whether any e-mails are left.")))
        yield lines


def _mail(organisation: Organisation, subject: str, title: str, paragraphs: list[str]) -> Mail:
    origin = _(
        "This e-mail comes from the election desk of %(name)s. Its first page shows the present "
        "state. Under “Settings”, “Alerts” you choose who gets these e-mails."
    )
    name = organisation.name or "Quorate"
    place = f"{name} ({organisation.site})" if organisation.site else name
    footer = translations(organisation.language).gettext(origin) % {"name": one_line(place)}
    return compose_note(organisation, f"{name}: {subject}", title, [*paragraphs, footer])


def _fact(trouble: Trouble, language: str, zone: tzinfo | None) -> str:
    text = _FULL_DISK if trouble.has_full_disk else _KINDS[trouble.key.kind][1]
    if not text or (trouble.time is None and "%(when)s" in text):
        return ""
    return translations(language).gettext(text) % {
        "name": trouble.key.subject,
        "free": format_decimal(trouble.free_bytes // 1_000_000, locale=language),
        "when": trouble.time and _time(trouble.time, language, zone),
    }


def _reasons(organisation: Organisation, reasons: Sequence[str]) -> list[str]:
    text = translations(organisation.language).gettext(_("Reason: %(reason)s"))
    return [text % {"reason": reason} for reason in dict.fromkeys(reasons) if reason]


def _time(at: datetime, language: str, zone: tzinfo | None) -> str:
    return format_time(at.astimezone(zone), language)


def _order(key: Key) -> tuple[int, str]:
    return list(Kind).index(key.kind), key.subject
