"""Queries of the register of decisions. `quorate_replication.state.register` has its index."""

import re
from collections.abc import Container, Sequence
from datetime import UTC, datetime, timedelta
from functools import partial

from quorate_node.errors import invalid_field
from quorate_proto.signing.encoding import to_base64
from quorate_proto.v1 import election_pb2 as pb
from quorate_record.formats import audit_log
from quorate_replication import Elections
from quorate_replication.state.ballot_box.contest import ContestBox
from quorate_replication.state.commands.decisions import has_open_tie
from quorate_replication.state.election import holds
from quorate_replication.state.register import Decision, search_form

MAX_PAGE_SIZE = 200
"""So many of the longest names fit into a page of 64 KiB."""
MAX_OFFSET_S = 24 * 3600
MAX_VOTERS = 5
_NUMBER = re.compile(r"([0-9]{4})[/-]([0-9]{1,5})")


def past_decisions(state: Elections) -> Container[str]:
    """Return the names of the decisions that wait for nothing: neither a vote nor an officer."""
    return state.register.past(partial(_is_past, state))


def _is_past(state: Elections, name: str) -> bool:
    election = state.elections[name]
    if election.restore is not None:  # the page on a restore lists what it has affected
        return False
    if election.annulled_because:
        return True
    if not holds(election, ContestBox) or not election.box.published:
        return False
    return election.deletion is not None or not has_open_tie(state, election)


def check_request(request: pb.ListDecisionsRequest) -> None:
    """Raise Refusal unless the request is within its limits."""
    if not 0 <= request.page_size <= MAX_PAGE_SIZE:
        raise invalid_field("page_size", f"must be 0 to {MAX_PAGE_SIZE}")
    if abs(request.utc_offset_s) > MAX_OFFSET_S:
        raise invalid_field("utc_offset_s", "must be at most a day")
    if len(request.voters) > MAX_VOTERS:
        raise invalid_field("voters", f"must be at most {MAX_VOTERS}")


def list_decisions(state: Elections, request: pb.ListDecisionsRequest) -> pb.ListDecisionsResponse:
    """Return a page of the decisions that match, the latest first."""
    decisions = state.register.numbered(request.utc_offset_s, _year_of)
    if name := request.name:
        decisions = [decision for decision in decisions if decision.name == name]
    if year := request.year:
        decisions = [decision for decision in decisions if decision.year == year]
    if request.deleted:
        decisions = [decision for decision in decisions if state.elections[decision.name].deletion]
    if request.search.strip():
        decisions = _search(state, decisions, request.search, list(request.voters))

    end = max(len(decisions) - request.skip, 0)
    start = max(end - (request.page_size or MAX_PAGE_SIZE), 0)
    page = [
        pb.Decision(
            name=decision.name,
            year=decision.year,
            number=decision.number,
            electorate=state.elections[decision.name].electorate_id,
            committee=_committee_of(state, decision.name),
        )
        for decision in reversed(decisions[start:end])
    ]
    return pb.ListDecisionsResponse(
        decisions=page, count=len(decisions), years=state.register.years
    )


def _committee_of(state: Elections, name: str) -> str:
    """Return the name that a decision's committee had at the announcement, or ""."""
    entry = state.audit_log.last_about("committee-decides", name)
    if entry is None:
        return ""
    fields = audit_log.read(entry.row).payload
    # The row may be from an attempt that failed, and that had other voters.
    is_own = fields["electorate"] == to_base64(state.elections[name].electorate_id)
    return str(fields["committee"]) if is_own else ""


def _year_of(time_us: int) -> int:
    return (datetime.fromtimestamp(0, UTC) + timedelta(microseconds=time_us)).year


def _search(
    state: Elections, decisions: Sequence[Decision], search: str, voters: Sequence[str]
) -> Sequence[Decision]:
    """Return the decision with this number, or those with all words or one of the voters."""
    matches = decisions
    for word in search_form(search).split():
        matches = [decision for decision in matches if word in decision.text]

    # A wording may cite another decision, or a financial year such as "2027/28".
    names = {decision.name for decision in matches}
    if written_number := _NUMBER.fullmatch(search.strip()):
        year, number = map(int, written_number.groups())
        for decision in decisions:
            if decision.number == number and decision.year == year:
                names.add(decision.name)
    for voter in voters:
        names.update(electorate.name for electorate, _ in state.electorates.entries_of(voter))
    return [decision for decision in decisions if decision.name in names]
