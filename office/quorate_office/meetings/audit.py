"""The audit of a meeting's entitled sets: in every vote, a member or their card, never both."""

from collections import Counter
from collections.abc import Iterator, Sequence

from quorate_client import Client
from quorate_client.sealed.definition import added_voters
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
    opened = [vote.name for vote in meeting.votes if vote.presence and not vote.deleted]
    sets = {vote: client.get_entitled(name, vote) for vote in opened}  # before the logs, which grow
    log, electorate = client.read_audit_log(), terms.meeting_id if terms.has_electorate else b""
    roll = added_voters(client.get_roll_log(electorate=electorate))
    findings = [] if log.is_complete else ["the audit log does not have the root that nodes report"]
    rows = [(row.what, row.object) for row in log.actions if row.signed and not row.error]
    for vote, entitled in sets.items():
        problems = [*log_problems(entitled, vote, rows), *card_problems(entitled, roll.get)]
        problems += revoked_proxies(entitled, vote, rows)
        problems += excess_proxies(terms, entitled, vote, rows)
        problems += (
            f"number {number} is present or represented, and is not a person on the roll"
            for number in (*entitled.present, *(each.member for each in entitled.proxies))
            if number not in roll or is_card_group(roll[number][0])
        )
        findings += (f"{vote}: {problem}" for problem in problems)
    return findings


def excess_proxies(
    terms: MeetingTerms, entitled: EntitledSet, vote: str, rows: Sequence[SignedRow]
) -> Iterator[str]:
    """Check the limit on proxies, if the vote opened under these terms. Others are not kept."""
    opening, digest = to_base64(entitled.digest), to_base64(terms.digest)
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
