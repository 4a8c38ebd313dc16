"""A board's decision by e-mail: one motion for a named set of members, opened and mailed at once.

It is an ordinary election with named voters and a roll call, which closes when all have voted.

Rule 1. `plan_decision` makes every check, and changes nothing.
Rule 2. The election's name follows from what the officer has entered. So a form that is sent again
        finds the election that it has opened, and opens no other.
Rule 3. The mail is stored before the election is announced; see `mail.automatic`.
"""

from collections.abc import Collection, Iterator, Mapping
from dataclasses import replace
from datetime import UTC, datetime, timedelta, tzinfo
from hashlib import sha256
from itertools import count
from typing import NamedTuple

from quorate_client import ActionOutcome, ActionResult, ElectionState, LocalError, WrittenElection
from quorate_common.messages import Message, message_of
from quorate_office.committees.membership import Committees
from quorate_office.committees.recusals import Seats, divide, with_recusal
from quorate_office.election_toml import ElectionFileError, Table, parse_draft_table
from quorate_office.elections import drafting
from quorate_office.i18n import translations
from quorate_office.letters.recusals import with_recusal_note
from quorate_office.mail.automatic import Period, schedule_mail
from quorate_office.mail.mailer import Mailer
from quorate_office.organisation.mail_account import SettingError, checking, parse_email
from quorate_office.roll.directory import Directory
from quorate_office.roll.member_sets import MemberSet, MemberSets
from quorate_office.store.locks import retrying
from quorate_office.terms import with_usual_access
from quorate_office.votes.lookup import election_or_empty

RULES: Mapping[str, Table | None] = {
    "voting": None,
    "all": {"more_than": "1/2", "of": "entitled"},
    "consent": {"at_least": "1/1", "of": "entitled"},
}
"""The motion's `majority` under each rule. None is the usual one: more yes than no votes."""
_USUAL_PERIOD = timedelta(days=7)
_USUAL_HOUR = 20
_MIN_SUGGESTED_PERIOD = timedelta(hours=1)
_MAX_TITLE_CHARS = 80
_NAME_DIGITS = 10
_MAX_NAMES_SHOWN = 10
_FIELD_AT = {"description": "description", "ends": "ends", "voters": "set"}
"""The field of a `Proposal` for a key of the election's table. Any other comes from the wording."""


class Choices(NamedTuple):
    """Who decides, by which of the `RULES`, and until when."""

    set_id: str
    rule: str
    ends: datetime


class Proposal(NamedTuple):
    """All that the officer enters. `left_out` has login ids, and `reason` says why."""

    wording: str
    description: str
    choices: Choices
    left_out: Collection[str] = ()
    reason: str = ""


class DecisionPlan(NamedTuple):
    """A decision that can be opened.

    Attributes:
        period: from now until the deadline.
        is_opened: this very decision has been opened before.
    """

    written: WrittenElection
    member_set: MemberSet
    seats: Seats
    choices: Choices
    period: Period
    is_opened: bool

    @property
    def reminder(self) -> datetime:
        """When those who have not voted are reminded."""
        return datetime.fromtimestamp(self.period.reminder, UTC)

    @property
    def voters_digest(self) -> str:
        """A value that changes with the set's members and their addresses."""
        voters = sorted((member.number, member.email) for member in self.member_set.members)
        return sha256(repr(voters).encode()).hexdigest()


def suggested_choices(directory: Directory, now: datetime, zone: tzinfo) -> Choices:
    """Return the last decision's choices. The deadline is as many days away, at the same hour.

    The first decision has no rule, since only the bylaws can say which one applies.
    """
    today = now.astimezone(zone)
    rows = directory.store.query("SELECT member_set, rule, opened, ends FROM last_decision")
    if not rows:
        evening = today.replace(hour=_USUAL_HOUR, minute=0, second=0, microsecond=0)
        return Choices("", "", evening + _USUAL_PERIOD)
    [(set_id, rule, opened_at, ended_at)] = rows
    last_opened = datetime.fromtimestamp(opened_at, zone)
    last_ends = datetime.fromtimestamp(ended_at, zone)
    ends = last_ends + (today.date() - last_opened.date())
    while ends < now + _MIN_SUGGESTED_PERIOD:
        ends += timedelta(days=1)
    return Choices(set_id, rule, ends)


def require_mail(mailer: Mailer) -> None:
    """Raise SettingError, for "mail" or "site", unless this desk can mail links to members."""
    if not mailer.has_account(()):
        problem = "a decision is sent by e-mail; set up the mail account first"
        raise SettingError("mail", Message(problem, code="decision-no-mail"))
    if mailer.lacks_login() or mailer.sign_in_problem():
        problem = "this desk cannot sign in to the mail account; check the mail settings first"
        raise SettingError("mail", Message(problem, code="decision-no-mail-login"))
    with checking("site"):
        mailer.organisation.mailing(None)


def plan_decision(
    directory: Directory, mailer: Mailer, proposal: Proposal, name: str = ""
) -> DecisionPlan:
    """Check a proposal. Raises SettingError, which names the field or the setting at fault.

    `name` is that of an earlier plan, which the officer has confirmed.
    """
    client = directory.client
    choices = proposal.choices
    require_mail(mailer)
    with checking("set"):
        member_set = MemberSets(directory).get(choices.set_id)
    _require_reachable(member_set)
    proposal = proposal._replace(reason=" ".join(proposal.reason.split()))
    seats = divide(member_set, proposal.left_out, proposal.reason)
    name = name or _free_name(directory, proposal)
    written = _write_election(name, proposal, seats, mailer.organisation.language)
    with checking("ends"):
        drafting.require_future_end(client, written.definition)
    with checking("wording"):
        is_opened = drafting.progress(client, written).is_announced
    period = Period(client.cluster_clock().timestamp(), choices.ends.timestamp())
    return DecisionPlan(written, member_set, seats, choices, period, is_opened)


def open_decision(directory: Directory, plan: DecisionPlan) -> ActionResult:
    """Announce a planned decision, unless that is done. A desk's sender then finds its mail."""
    if plan.is_opened:
        return ActionResult(ActionOutcome.DONE)
    Committees(directory).follow_member_list()
    client = directory.client
    store = directory.store
    written = plan.written
    choices = plan.choices
    definition_hash = drafting.hash_of(written.definition)
    opened_at = client.cluster_clock().timestamp()

    def store_mail_and_choices() -> None:
        with store.transaction() as database:
            schedule_mail(store, written.name, definition_hash, plan.period)
            row = (choices.set_id, choices.rule, opened_at, choices.ends.timestamp())
            database.execute("REPLACE INTO last_decision VALUES (1, ?, ?, ?, ?)", row)

    retrying(store_mail_and_choices)  # rule 3
    return drafting.create(client, written, codes=directory.codes, committee=plan.member_set.name)


def _require_reachable(member_set: MemberSet) -> None:
    """Raise SettingError unless a set has members, and each has an address."""
    if not member_set.members:
        problem = f"{member_set.name} has no members; add some first"
        message = Message(problem, code="decision-empty-set", name=member_set.name)
        raise SettingError("set", message)
    lacking = [
        member.display_name for member in member_set.members if not _is_address(member.email)
    ]
    if lacking:
        names = ", ".join(lacking[:_MAX_NAMES_SHOWN])
        problem = (
            f"there is no usable e-mail address for {names}; enter it in the member list first"
        )
        raise SettingError("set", Message(problem, code="decision-no-address", names=names))


def _is_address(text: str) -> bool:
    try:
        parse_email(text)
    except LocalError:
        return False
    return True


def _free_name(directory: Directory, proposal: Proposal) -> str:
    """Return the first name that is unused, or whose election is still open (rule 2)."""

    def is_usable(name: str) -> bool:
        election = election_or_empty(directory.client, name)
        return not election.name or election.state == ElectionState.OPEN

    return next(name for name in _names_for(proposal) if is_usable(name))


def _names_for(proposal: Proposal) -> Iterator[str]:
    # Anybody may learn a name. The set's random id keeps them from testing guesses of the wording.
    set_id, rule, ends = proposal.choices
    entered = (proposal.wording, proposal.description, set_id, rule, ends.timestamp())
    conflict = (sorted(proposal.left_out), proposal.reason)
    for attempt in count():
        digest = sha256(repr((entered, conflict, attempt)).encode()).hexdigest()
        yield f"decision-{digest[:_NAME_DIGITS]}"


def _write_election(name: str, proposal: Proposal, seats: Seats, language: str) -> WrittenElection:
    """Return the election that a file with the three settings would give."""
    choices = proposal.choices
    if not proposal.wording.strip():
        problem = "enter the wording that is to be decided"
        raise SettingError("wording", Message(problem, code="decision-no-wording"))
    if choices.rule not in RULES:
        raise SettingError("rule", Message("choose the rule", code="decision-no-rule"))
    motion: Table = {"id": "q1", "text": proposal.wording, "method": "motion"}
    if majority := RULES[choices.rule]:
        motion["majority"] = majority
    table: Table = {
        "name": name,
        "title": _title_of(proposal.wording),
        "voters": [{"login": member.login_id} for member in seats.voters],
        "ends": choices.ends.isoformat(),
        "sealed": False,
        "roll_call": True,
        "close_when_all_voted": True,
        "close_by_hand": True,
        "officers_see_voters": True,
        "questions": [motion],
    }
    description = proposal.description
    recusal = seats.recusal
    if recusal:
        gettext = translations(language).gettext
        description = with_recusal_note(description, recusal, proposal.reason, gettext)
    if description:
        table["description"] = description
    try:
        written = with_usual_access(parse_draft_table(table))
    except ElectionFileError as error:
        field = _FIELD_AT.get(str(error.place[0]), "wording") if error.place else "wording"
        raise SettingError(field, message_of(error)) from None
    if recusal is None:
        return written
    return replace(written, definition=with_recusal(written.definition, recusal))


def _title_of(wording: str) -> str:
    """Return the beginning of a wording, on one line."""
    line = " ".join(wording.split())
    if len(line) <= _MAX_TITLE_CHARS:
        return line
    beginning = line[:_MAX_TITLE_CHARS]
    whole_words, _, _ = beginning.rpartition(" ")
    return f"{whole_words or beginning}…"
