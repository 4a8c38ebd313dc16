"""The audit of a meeting's entitled sets: in every vote, a member or their card, never both.

`audit_offline` checks the shows of hands, the paper ballots and the roll calls.
"""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence

from quorate_client import AuditLogEntry, Client, MeetingVote
from quorate_client.api.audit_log import sealed_names, with_election_names
from quorate_client.sealed.definition import added_voters
from quorate_client.validation import from_microseconds
from quorate_office.meetings.audit_offline import offline_problems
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
    sets = [client.get_entitled(name, vote.name) for vote in opened]  # before the logs, which grow
    log = client.read_audit_log()
    electorate = terms.meeting_id if terms.has_electorate else b""
    roll = added_voters(client.get_roll_log(electorate=electorate))
    findings = [] if log.is_complete else ["the audit log does not have the root that nodes report"]
    if any(vote.draft.secret and vote.takes_paper for vote in opened):
        log = with_election_names(log, sealed_names(client.list_elections()))
    signed = [row for row in log.actions if row.signed and not row.error]
    for shown, entitled in zip(opened, sets, strict=True):
        vote = shown.name
        rows = _rows_for(shown, signed)
        problems = [*log_problems(entitled, vote, rows), *card_problems(entitled, roll.get)]
        problems += revoked_proxies(entitled, vote, rows)
        problems += excess_proxies(terms, entitled, vote, rows)
        problems += person_problems(terms, entitled, roll)
        problems += offline_problems(client, meeting, shown, entitled, signed)
        findings += (f"{vote}: {problem}" for problem in problems)
    return findings


def _rows_for(vote: MeetingVote, signed: Sequence[AuditLogEntry]) -> list[SignedRow]:
    """Return the log as if a show of hands had been opened at the time when it was held."""
    if not vote.hands_us:
        return [(row.what, row.object) for row in signed]
    held = from_microseconds(vote.opened_us)
    return [
        ("meeting-open" if row.what == "meeting-hands" else row.what, row.object)
        for row in signed
        if row.what not in {"meeting", "meeting-revoke"} or row.at <= held
    ]


def person_problems(
    terms: MeetingTerms, entitled: EntitledSet, roll: Mapping[int, tuple[str, int]]
) -> Iterator[str]:
    """Check that members are people on the roll, and that guests are guests and nobody else."""
    guests = {number for number, it in roll.items() if terms.has_electorate and it[0] == GUEST}
    for number in (*entitled.present, *(each.member for each in entitled.proxies)):
        if number not in roll or is_card_group(roll[number][0]):
            yield f"number {number} is present or represented, and is not a person on the roll"
        elif number in guests:
            yield f"number {number} is present or represented as a member, and is a guest"
    for number in sorted(set(entitled.guests) - guests):
        yield f"number {number} holds a proxy as a guest, and is not a guest"


def excess_proxies(
    terms: MeetingTerms, entitled: EntitledSet, vote: str, rows: Sequence[SignedRow]
) -> Iterator[str]:
    """Check the limit on proxies, if the vote opened under these terms. Others are not kept."""
    opening = to_base64(entitled.digest)
    digest = to_base64(terms.digest)
    times = [
        at for at, (what, it) in enumerate(rows) if what == "meeting" and it["terms"] == digest
    ]
    openings = [
        at
        for at, (_, it) in enumerate(rows)
        if (it.get("vote"), it.get("entitled")) == (vote, opening)
    ]
    if times and openings and times[-1] < openings[-1]:
        for holder, held in Counter(each.holder for each in entitled.proxies).items():
            if held > terms.max_proxies:
                yield f"member {holder} holds {held} proxies; the limit is {terms.max_proxies}"
