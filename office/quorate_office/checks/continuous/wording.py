"""Puts troubles into words, for the desk's first page and for alert mails.

Related troubles, such as two full disks, share one *notice*. It has a title, a line for each
trouble, what that means for voting, and what to do.
"""

from collections.abc import Iterator, Mapping, Sequence
from datetime import tzinfo
from itertools import groupby
from typing import NamedTuple

from quorate_counting.publishing.sentences import decimal
from quorate_office.checks.continuous.commands import NODE, Commands
from quorate_office.checks.continuous.history import Entry, Stage
from quorate_office.checks.continuous.troubles import Key, Kind, Trouble
from quorate_office.checks.dns_records import Record
from quorate_office.i18n import Conventions, format_time, translations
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
_CUT_OFF = _Words(
    _("This desk is cut off from the servers"),
    _("The desk was cut off for a while"),
    _("The voting site still takes ballots. Officers cannot work at this desk."),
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
_ROOM_AGAIN = _("The servers have enough room again")
_USED = _("In use: %(percent)s.")
_STORE_LIMIT = _Words(
    _("The room for the desk's data is running out"),
    _ROOM_AGAIN,
    _("Once it is full, the desk cannot add members or save changes. Voting goes on."),
    _(
        "Open a finished election, and choose “Pack the e-mail records”. The desk does that by "
        "itself 30 days after the end, or when new e-mails need the room."
    ),
)
_ELECTORATES_LIMIT = _Words(
    _("The room for lists of voters is running out"),
    _ROOM_AGAIN,
    _("Each election keeps its list of voters. Without room for one, no election can open."),
    _("Open a finished election, and choose “Delete the ballots”. Its result stays."),
)
_LASTING_LIMIT = _Words(
    _("This installation is nearly full"),
    _ROOM_AGAIN,
    _("Nothing frees this room. Once it is full, you cannot hold further elections here."),
    _(
        "Ask the person who runs your server for a new installation, and import your members "
        "there. Keep this one for its results."
    ),
)
_LAST_BACKUP = _("The last backup is from %(when)s.")
_FULL_DISK = _("Server %(name)s does not answer. Its disk was full when it last did.")
_PLANNED = _("Server %(name)s does not answer. It is being set up or restarted.")
_DELETE_RECORD = _(
    "Browsers may wait for that server for minutes. Ask whoever manages your domain to delete "
    "this DNS record now, and to put it back when the server works again:"
)
_ADD_RECORD = _("Ask whoever manages your domain to put this DNS record back now:")
_ONLY_CUT_OFF = _("The desk could not reach the servers, but they worked. Voting did not stop.")
_KINDS: Mapping[Kind, tuple[_Words, str]] = {
    Kind.NO_VOTING: (_NO_VOTING, ""),
    Kind.CUT_OFF: (_CUT_OFF, ""),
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
    Kind.STORE_LIMIT: (_STORE_LIMIT, _USED),
    Kind.ELECTORATES_LIMIT: (_ELECTORATES_LIMIT, _USED),
    Kind.AUDIT_LOG_LIMIT: (_LASTING_LIMIT, _("The audit log uses %(percent)s of its room.")),
    Kind.ELECTIONS_LIMIT: (
        _LASTING_LIMIT,
        _("Elections and meetings use %(percent)s of their room."),
    ),
    Kind.ROLL_LIMIT: (_LASTING_LIMIT, _("The member list's history uses %(percent)s of its room.")),
}
"""Each kind's notice, and its own line in it. Kinds of one notice are neighbours in `Kind`."""
_NAMED = {
    Kind.DESK_DISK,
    Kind.NODE_DISK,
    Kind.NODE_DOWN,
    Kind.NODE_NOT_READY,
    Kind.NODE_CERTIFICATE,
}
"""The kinds whose subject is the name of a machine."""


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
    region: str = "",
) -> list[Notice]:
    """Return the notices for some troubles, the most urgent first."""
    all_notices: list[Notice] = []
    by_urgency = sorted(troubles, key=lambda trouble: trouble.key.rank())
    for _words, related in groupby(by_urgency, lambda trouble: _words_for(trouble.key)):
        all_notices.append(_notice(list(related), language, zone, commands or {}, region))
    return all_notices


def _notice(
    related: Sequence[Trouble], language: str, zone: tzinfo | None, commands: Commands, region: str
) -> Notice:
    gettext = translations(language).gettext
    words = _words_for(related[0].key)
    facts = [_describe(trouble, language, zone, region) for trouble in related]
    reasons = [trouble.reason for trouble in related if trouble.reason]
    advice: list[tuple[str, str]] = []
    for trouble in related:
        if trouble.dead_records:
            advice.append((gettext(_DELETE_RECORD), ", ".join(map(str, trouble.dead_records))))
        for purpose, command in commands.get(trouble.key.kind, ()):
            advice.append((gettext(purpose), command.replace(NODE, trouble.key.subject)))
    return Notice(
        kind=related[0].key.kind,
        is_urgent=any(trouble.is_urgent for trouble in related),
        title=gettext(words.title),
        facts=[fact for fact in facts if fact],
        reasons=list(dict.fromkeys(reasons)),
        meaning=gettext(words.meaning),
        cure=gettext(words.cure),
        commands=list(dict.fromkeys(advice)),
    )


def compose_alert(  # noqa: PLR0913 - all that an alert is made of
    organisation: Organisation,
    begun: Sequence[Trouble],
    ended: Mapping[Key, Entry],
    others: Sequence[Key],
    commands: Commands | None = None,
    *,
    lacking_records: Sequence[Record] = (),
) -> Mail:
    """Return the mail about troubles that are new, repeated or over.

    `others` are unsolved. `lacking_records` are the DNS records of servers that are back.
    """
    organisation = organisation.for_officers
    gettext = translations(organisation.language).gettext
    # A section is a list of lines, of which the first is its title.
    begun_notices = notices(
        begun, organisation.language, organisation.zone, commands, organisation.region
    )
    sections = [_notice_section(organisation, notice) for notice in begun_notices]
    sections += _ending_sections(organisation, ended, lacking_records)

    subject = "; ".join(lines[0] for lines in sections)
    paragraphs = ["\n".join(map(one_line, lines)) for lines in sections]
    unsolved = dict.fromkeys(gettext(_words_for(key).title) for key in others)
    if unsolved:
        paragraphs.append("\n".join([gettext(_("Not solved yet:")), *unsolved]))
    title = gettext(_("Something needs your attention") if begun else _("A problem is over"))
    return _compose_mail(organisation, subject, title, paragraphs)


def compose_test(organisation: Organisation) -> Mail:
    """Return the mail with which an officer tests who gets alerts."""
    organisation = organisation.for_officers
    gettext = translations(organisation.language).gettext
    title = gettext(_("Test of the alerts"))
    text = _(
        "This is only a test. You get an e-mail when a problem begins, weekly, and at its end."
    )
    return _compose_mail(organisation, title, title, [gettext(text)])


def _notice_section(organisation: Organisation, notice: Notice) -> list[str]:
    reasons = _reason_lines(organisation, notice.reasons)
    commands = [f"{purpose} {command}" for purpose, command in notice.commands]
    return [notice.title, *notice.facts, *reasons, notice.meaning, notice.cure, *commands]


def _ending_sections(
    organisation: Organisation, ended: Mapping[Key, Entry], lacking_records: Sequence[Record]
) -> Iterator[list[str]]:
    """Yield a section for each group of related troubles that are over."""
    gettext = translations(organisation.language).gettext
    for words, related in groupby(sorted(ended, key=Key.rank), _words_for):
        keys = list(related)
        entries = [ended[key] for key in keys]
        since = min(entry.since for entry in entries)
        when = organisation.format_time(since)
        lines = [gettext(words.ended), gettext(_("The problem began %(when)s.")) % {"when": when}]
        names = dict.fromkeys(key.subject for key in keys if key.kind in _NAMED)
        if names:
            lines.append(gettext(_("It concerned: %(names)s")) % {"names": ", ".join(names)})
        if words is _NODE:
            lines += [f"{gettext(_ADD_RECORD)} {record}" for record in lacking_records]
        if words is _CUT_OFF:
            lines.append(gettext(_ONLY_CUT_OFF))
        elif any(entry.stage == Stage.BEGUN for entry in entries):
            missed = _("No e-mail could be sent to tell you at the time: “%(title)s”.")
            lines.append(gettext(missed) % {"title": gettext(words.title)})
            unmailed_reasons = [entry.reason for entry in entries if not entry.mailed]
            lines += _reason_lines(organisation, unmailed_reasons)
        if words is _MAIL:
            lines.append(gettext(_("Open “Mail” at the desk to see whether any e-mails are left.")))
        yield lines


def _compose_mail(
    organisation: Organisation, subject: str, title: str, paragraphs: list[str]
) -> Mail:
    origin = _(
        "This e-mail comes from the election desk of %(name)s. Its first page shows the present "
        "state. Under “Settings”, “Alerts” you choose who gets these e-mails."
    )
    name = organisation.name or "Quorate"
    place = f"{name} ({organisation.site})" if organisation.site else name
    footer = translations(organisation.language).gettext(origin) % {"name": one_line(place)}
    return compose_note(organisation, f"{name}: {subject}", title, [*paragraphs, footer])


def _describe(trouble: Trouble, language: str, zone: tzinfo | None, region: str) -> str:
    """Return a trouble's own line in its notice, or "" if the title says everything."""
    _words, text = _KINDS[trouble.key.kind]
    if trouble.has_full_disk:
        text = _FULL_DISK
    elif trouble.is_planned and trouble.key.kind is Kind.NODE_DOWN:
        text = _PLANNED
    if not text or (trouble.time is None and "%(when)s" in text):
        return ""
    when = ""
    if trouble.time:
        when = format_time(trouble.time.astimezone(zone), language, region=region)
    gettext = translations(language, Conventions(region)).gettext
    return gettext(text) % {
        "name": trouble.key.subject,
        "free": decimal(trouble.free_bytes // 1_000_000, 0, gettext),
        "percent": gettext("{}%").format(round(trouble.used_percent)),
        "when": when,
    }


def _reason_lines(organisation: Organisation, reasons: Sequence[str]) -> list[str]:
    text = translations(organisation.language).gettext(_("Reason: %(reason)s"))
    return [text % {"reason": reason} for reason in dict.fromkeys(reasons) if reason]


def _words_for(key: Key) -> _Words:
    words, _line = _KINDS[key.kind]
    return words
