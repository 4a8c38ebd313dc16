"""Casts the ballots of a bundle, and writes each outcome to the bundle's log.

`files.py` describes both files. A run sends only the ballots that have no outcome in the log, so
repeating it continues where it stopped.
"""

from collections.abc import Callable, Mapping, Sequence
from contextlib import nullcontext
from dataclasses import dataclass
from typing import cast

from quorate_client import (
    Ballot,
    CastBallot,
    CastBallotOutcome,
    CastSealedBallotOutcome,
    CheckBallotOutcome,
    Client,
    Credential,
    Envelope,
    NotFound,
    SealedCast,
    Unknown,
    Vote,
    VoterKey,
    reading_with,
)
from quorate_client.validation import REQUEST_ID_BYTES
from quorate_office.bundles.files import BundleLog, Line, PlainLine, SealedLine
from quorate_proto.signing.confusables import spellings
from quorate_record.formats.definition import Definition

_CAST_OUTCOME_BY_CHECK = {
    CheckBallotOutcome.COUNTED: CastBallotOutcome.COUNTED,
    CheckBallotOutcome.ELECTION_DELETED: CastBallotOutcome.ELECTION_DELETED,
}


def cast_bundle(
    client: Client,
    lines: Sequence[Line],
    keys: Mapping[int, VoterKey],
    log: BundleLog,
    progress: Callable[[int], None],
) -> None:
    """Cast the ballots that have no outcome in `log` yet: first the plain ones, then the sealed.

    `keys` has the loaded key files by line number. `progress` gets the number of ballots that have
    an outcome. Raises NotDone or Unknown if some are left without one.
    """
    plain_ballots = []
    sealed_lines = []
    for line, ballot_id in zip(lines, log.ids, strict=True):
        if line.line in log.answered:
            continue
        if isinstance(line, PlainLine):
            plain_ballots.append(_PlainBallot(line, ballot_id))
        else:
            sealed_lines.append(line)
    run = _Run(client, log, progress)
    _cast_plain(run, plain_ballots, keys)
    _cast_sealed(run, sealed_lines)


@dataclass(frozen=True, slots=True)
class _PlainBallot:
    """A plain line, and the id under which every run casts it."""

    line: PlainLine
    ballot_id: bytes


@dataclass(frozen=True, slots=True)
class _Run:
    """The client, outcome log and progress callback of one run."""

    client: Client
    log: BundleLog
    progress: Callable[[int], None]

    def record(self, line_number: int, outcome: str, details: Mapping[str, object]) -> None:
        """Append a ballot's outcome to the log, and report the progress."""
        self.log.add(line_number, outcome, details)
        self.progress(len(self.log.answered))


def _cast_plain(run: _Run, ballots: Sequence[_PlainBallot], keys: Mapping[int, VoterKey]) -> None:
    repeated = not run.log.is_untouched
    credentials = _credentials(run.client, [ballot.line for ballot in ballots], keys)
    requests = []
    for ballot, credential in zip(ballots, credentials, strict=True):
        line = ballot.line
        vote = cast("Vote | None", line.vote)  # the cluster checks its content
        requests.append(Ballot(line.election, credential, line.choice, vote, ballot.ballot_id))

    doubtful: list[_PlainBallot] = []

    def record_answer(index: int, answer: CastBallot) -> None:
        if repeated and answer.outcome == CastBallotOutcome.INVALID_TOKEN:
            doubtful.append(ballots[index])  # an earlier run may have cast it with a valid token
        else:
            _record_plain(run, ballots[index], answer)

    run.client.cast_ballots(requests, repeated=repeated, on_result=record_answer)
    for ballot in doubtful:
        line = ballot.line
        check = run.client.check_ballot(line.election, voter=line.voter, ballot_id=ballot.ballot_id)
        outcome = _CAST_OUTCOME_BY_CHECK.get(check.outcome, CastBallotOutcome.INVALID_TOKEN)
        _record_plain(run, ballot, CastBallot(outcome, check.receipt))


def _credentials(
    client: Client, lines: Sequence[PlainLine], keys: Mapping[int, VoterKey]
) -> list[Credential]:
    """Return the credential of each line: its token, its key, or the keys derived from its code.

    Keys are derived locally where possible. The cluster is asked for a line only if the code may
    be one for that election alone, or if the roll may spell the voter's name differently.
    """
    elections_with_codes = {line.election for line in lines if line.code}
    cluster = client.get_roll_head().cluster if elections_with_codes else b""
    with_own_codes = {name for name in elections_with_codes if _may_have_own_codes(client, name)}

    credentials: list[Credential] = []
    for line in lines:
        if not line.code:
            credentials.append(line.token or keys[line.line])
        elif line.election in with_own_codes or len(spellings(line.voter)) > 1:
            credentials.append(client.voter_by_code(line.voter, line.code))
        else:
            credentials.append(VoterKey.from_code(line.voter, line.code, cluster))
    return credentials


def _may_have_own_codes(client: Client, election: str) -> bool:
    try:
        return bool(client.get_election(election).electorate)
    except NotFound:  # it may be for members only
        return True


def _record_plain(run: _Run, ballot: _PlainBallot, answer: CastBallot) -> None:
    line = ballot.line
    details = {"election": line.election, "voter": line.voter}
    reason = answer.annulled_because or answer.error
    if answer.outcome == CastBallotOutcome.COUNTED:
        details["ballot_id"] = ballot.ballot_id.hex()
        details["cluster_time"] = answer.receipt.cluster_time.ToJsonString()
    elif reason:
        details["reason"] = reason
    run.record(line.line, str(answer.outcome), details)


def _cast_sealed(run: _Run, lines: Sequence[SealedLine]) -> None:
    """Cast sealed ballots. Raises Unknown if a majority of the nodes has not signed for each."""
    envelope_by_line = _envelopes(run, lines)
    line_numbers = list(envelope_by_line)
    envelopes = list(envelope_by_line.values())
    unsigned: list[Envelope] = []

    def record_answer(index: int, answer: SealedCast) -> None:
        if answer.outcome == CastSealedBallotOutcome.ACCEPTED and not answer.is_cast:
            # It stays out of the log, so that the next run collects the missing signatures.
            unsigned.append(envelopes[index])
            return
        details: dict[str, object] = {"signed": answer.signed, "nodes": answer.nodes}
        if answer.receipt is not None:
            details["receipt"] = answer.receipt.as_json()
        if answer.annulled_because:
            details["reason"] = answer.annulled_because
        run.record(line_numbers[index], str(answer.outcome), details)

    repeated = not run.log.is_untouched
    run.client.cast_sealed_ballots(envelopes, repeated=repeated, on_result=record_answer)
    if unsigned:
        message = f"{len(unsigned)} ballots lack the signatures of a majority of the nodes"
        raise Unknown(message, unsigned[0].signature[:REQUEST_ID_BYTES])


def _envelopes(run: _Run, lines: Sequence[SealedLine]) -> dict[int, Envelope]:
    """Return the envelopes by line number. Lines of an unknown election get their outcome here."""
    lines_by_election: dict[bytes, list[SealedLine]] = {}
    for line in lines:
        lines_by_election.setdefault(line.e, []).append(line)

    envelopes = {}
    for election_lines in lines_by_election.values():
        definition = _find_definition(run.client, election_lines[0])
        for line in election_lines:
            if definition is None:
                run.record(line.line, CastBallotOutcome.ELECTION_NOT_FOUND.name, {})
            else:
                envelopes[line.line] = Envelope(
                    definition, line.number, line.key, line.ballot, line.signature
                )
    return envelopes


def _find_definition(client: Client, line: SealedLine) -> Definition | None:
    """Fetch the definition of a ballot's election, with the line's read token if it has one."""
    access = reading_with(line.read_token) if line.read_token else nullcontext()
    try:
        with access:
            return client.get_sealed_election("", e=line.e).definition
    except NotFound:
        return None
