"""The audit of who was entitled in each vote of a meeting.

A vote's entitled set lists the members who were present and the proxies that counted. The audit
compares it with the roll and with the actions that officers have signed. Above all, either a member
may vote or the voting card of their proxy, never both.

`audit_offline` checks the shows of hands, the paper ballots and the roll calls.
"""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence

from quorate_client import AuditLogEntry, Client, MeetingVote
from quorate_client.api.audit_log import sealed_names, with_election_names
from quorate_client.sealed.definition import added_voters
from quorate_client.validation import from_microseconds
from quorate_office.meetings.audit_offline import offline_problems
from quorate_office.meetings.members import electorate_id
from quorate_proto.signing.electorate import GUEST
from quorate_proto.signing.encoding import to_base64
from quorate_record.audit.meeting import SignedRow, card_problems, log_problems, revoked_proxies
from quorate_record.meetings import EntitledSet, MeetingTerms, is_card_group


def audit_meeting(client: Client, name: str) -> list[str]:
    """Return what is wrong with the opened votes of a meeting (any officer). Raises NotFound.

    Officers' signatures are verified on this machine. For a plain vote, weights and totals rest on
    the nodes' word, like its ballots. `quorate audit` checks those of a secret vote.
    Deleted votes have nothing left to check.
    """
    meeting = client.get_meeting(name)
    terms = meeting.terms
    opened = [vote for vote in meeting.votes if vote.presence and not vote.deleted]
    # The logs only grow. Reading them last makes sure that they cover these sets.
    entitled_sets = [client.get_entitled(name, vote.name) for vote in opened]
    log = client.read_audit_log()
    roll = added_voters(client.get_roll_log(electorate=electorate_id(terms)))

    findings = list[str]()
    if not log.is_complete:
        findings.append("the audit log does not have the root that nodes report")
    if any(vote.draft.secret and vote.takes_paper for vote in opened):
        log = with_election_names(log, sealed_names(client.list_elections(past_decisions=False)))
    signed = [row for row in log.actions if row.signed and not row.error]
    for vote, entitled in zip(opened, entitled_sets, strict=True):
        rows = _rows_for(vote, signed)
        problems = [
            *log_problems(entitled, vote.name, rows),
            *card_problems(entitled, roll.get),
            *revoked_proxies(entitled, vote.name, rows),
            *excess_proxies(terms, entitled, vote.name, rows),
            *person_problems(terms, entitled, roll),
            *offline_problems(client, meeting, vote, entitled, signed),
        ]
        findings += [f"{vote.name}: {problem}" for problem in problems]
    return findings


def _rows_for(vote: MeetingVote, signed: Sequence[AuditLogEntry]) -> list[SignedRow]:
    """Return the log as if a show of hands had been opened at the time when it was held."""
    if not vote.hands_us:
        return [(row.what, row.object) for row in signed]
    held_at = from_microseconds(vote.opened_us)
    rows = list[SignedRow]()
    for row in signed:
        if row.what in {"meeting", "meeting-revoke"} and row.at > held_at:
            continue  # a later change of the terms, or a later revocation, did not apply yet
        action = "meeting-open" if row.what == "meeting-hands" else row.what
        rows.append((action, row.object))
    return rows


def person_problems(
    terms: MeetingTerms, entitled: EntitledSet, roll: Mapping[int, tuple[str, int]]
) -> Iterator[str]:
    """Yield a problem for each member who is no person on the roll, and each false guest."""
    groups = {number: group for number, (group, _) in roll.items()}
    guests = set[int]()
    if terms.has_electorate:
        guests = {number for number, group in groups.items() if group == GUEST}
    represented = [proxy.member for proxy in entitled.proxies]
    for number in (*entitled.present, *represented):
        if number not in groups or is_card_group(groups[number]):
            yield f"number {number} is present or represented, and is not a person on the roll"
        elif number in guests:
            yield f"number {number} is present or represented as a member, and is a guest"
    for number in sorted(set(entitled.guests) - guests):
        yield f"number {number} holds a proxy as a guest, and is not a guest"


def excess_proxies(
    terms: MeetingTerms, entitled: EntitledSet, vote: str, rows: Sequence[SignedRow]
) -> Iterator[str]:
    """Yield a problem for each holder who has more proxies than the terms allow."""
    if not _opened_under(terms, entitled, vote, rows):
        return  # the log has only the digest of earlier terms, so their limit is unknown
    proxies_held = Counter(proxy.holder for proxy in entitled.proxies)
    for holder, count in proxies_held.items():
        if count > terms.max_proxies:
            yield f"member {holder} holds {count} proxies; the limit is {terms.max_proxies}"


def _opened_under(
    terms: MeetingTerms, entitled: EntitledSet, vote: str, rows: Sequence[SignedRow]
) -> bool:
    """Return whether the vote's last opening is later in the log than these terms."""
    terms_digest = to_base64(terms.digest)
    entitled_digest = to_base64(entitled.digest)
    terms_index = None
    opening_index = None
    for index, (action, fields) in enumerate(rows):
        if action == "meeting" and fields["terms"] == terms_digest:
            terms_index = index
        if fields.get("vote") == vote and fields.get("entitled") == entitled_digest:
            opening_index = index
    if terms_index is None or opening_index is None:
        return False
    return terms_index < opening_index
