"""`quorate vote` in a sealed election.

Rule 1. Check whether the election is sealed before sending any choice: nodes can read plain
ballots.
Rule 2. The election must match the fingerprint on the voter's letter. Without `--fingerprint`, the
voter is asked to compare it.
Rule 3. Write the ballot file before sending anything. A retry needs only that file.
"""

from contextlib import suppress
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path

import typer

from quorate_cli.options import prompts
from quorate_cli.options.access import HINT
from quorate_cli.options.ballot import BallotSource
from quorate_cli.options.ballot_prompts import Paper
from quorate_cli.options.common import Settings
from quorate_cli.output import console
from quorate_cli.output.ballots import (
    file_named_after,
    heading,
    introduction,
    notice_lines,
    sealed_ballot_json,
    signature_status,
)
from quorate_cli.output.console import command_line
from quorate_cli.output.outcomes import (
    Deleted,
    InterruptedBallot,
    Rejected,
    RetryableError,
    rejected,
)
from quorate_client import (
    CastSealedBallotOutcome,
    Client,
    LocalError,
    NotDone,
    NotFound,
    QuorateError,
    SealedCast,
    SealedElection,
    SealedStage,
    Unknown,
    VoterKey,
)
from quorate_client.files.ballot_file import Answers
from quorate_client.sealed.files import is_sealed_ballot, read_sealed_ballot
from quorate_client.sealed.verify_election import check_ballot_key
from quorate_proto.signing.encoding import to_json
from quorate_record.formats.definition import parse_fingerprint
from quorate_record.voters.ballot_file import BallotFile

BRIEF_TIMEOUT_S = 3.0
_NEVER_COUNTS = {CastSealedBallotOutcome.ALREADY_CAST, CastSealedBallotOutcome.ON_PAPER}
"""The other ballot, or the mark for paper, stays for good."""
_REJECTION_BY_STAGE = {
    SealedStage.ANNOUNCED: "ELECTION_NOT_OPEN",
    SealedStage.READY: "ELECTION_NOT_OPEN",
    SealedStage.ANNULLED: "ELECTION_ANNULLED",
}


def find(settings: Settings, name: str, fingerprint: str | None) -> SealedElection | None:
    """Return a sealed election; None if the one of that name is not sealed."""
    e = b"" if fingerprint is None else parse_fingerprint(fingerprint)
    client = settings.client()  # an error in the settings says nothing about the election
    try:
        with client:
            return client.get_sealed_election(name, e=e)
    except NotFound as error:
        if fingerprint is None:
            return None
        raise NotFound(f"{name}: there is no sealed election of that name; {HINT}") from error
    except NotDone as error:
        raise NotDone(f"not cast (definite): {error}") from error
    except LocalError:
        if fingerprint is None:  # nodes of an earlier version know no sealed elections
            return None
        raise


def refuse_outsider(settings: Settings, name: str, by: VoterKey, outcome: str) -> None:
    """Raise Rejected with the cause, if an election's electorate is why it refuses a voter."""
    if outcome == "ELECTION_NOT_FOUND" and not by.electorate:
        return
    mine = None
    with suppress(QuorateError), settings.client() as client:
        listed = client.list_my_elections(by=by, page_size=1000)
        mine = next((each for each in listed if each.election.name == name), None)
    if mine.needs_other_code if mine else by.electorate:
        reason = "this code is not for this election; use the one in its own invitation"
        raise Rejected(outcome, reason)
    if mine and mine.excluded and mine.election.electorate:
        reason = "you are not on this election's list of voters; ask an officer to add you"
        raise Rejected("GROUP_NOT_ALLOWED", reason)


@dataclass(frozen=True, slots=True)
class Booth:
    """Fills in and casts a sealed ballot. `file` defaults to one named after the election."""

    settings: Settings
    election: SealedElection
    file: Path | None

    @property
    def path(self) -> Path:
        """Where the ballot is kept."""
        return self.file or file_named_after(self.election.definition, ".ballot")

    def vote(self, by: VoterKey, source: BallotSource) -> None:
        """Ask for the vote and cast it, or continue with an existing ballot file."""
        if self.election.is_deleted:
            raise Deleted
        path = self.path
        if is_sealed_ballot(path):
            self._check_pending(path, by, source)
            cast(self.settings, path, repeated=True)
            return
        refusal = _REJECTION_BY_STAGE.get(self.election.stage)
        if refusal is None and self.election.stage > SealedStage.OPEN:
            refusal = "ELECTION_CLOSED"
        if refusal is not None:
            raise rejected(refusal, self.election.response.annulled_because)
        self.election.check()
        definition = self.election.definition
        with self.settings.client() as client:
            weight = self._weight_of(client, by)
            console.print_note(*heading(self.election))
            if not self.election.is_identified:
                _confirm_fingerprint()
            console.print_note(*introduction(definition, weight, path))
            notices = 0
            look = None
            if definition.codes:
                look = partial(client.get_election_details, definition.title)
                details = look()
                console.print_note(*notice_lines(details))
                notices = len(details.election.corrections.notices)
            seed = f"{definition.title}\0{by.name}"
            withdrawn = self.election.withdrawn
            paper = Paper(
                definition.description,
                seed,
                withdrawn,
                client.get_attachment,
                definition.weight_unit,
                notices,
                look,
            )
            vote = source.vote(definition.questions, title=definition.title, paper=paper)
            client.seal_vote(self.election, vote, path, by=by)
        cast(self.settings, path, repeated=False)

    def _weight_of(self, client: Client, by: VoterKey) -> int:
        """Return the weight of the voter's ballot. Raises Rejected if they have none."""
        definition = self.election.definition
        entry = client.get_my_entry(by=by, election=definition.title)
        if definition.codes and not entry.number:
            refuse_outsider(self.settings, definition.title, by, "GROUP_NOT_ALLOWED")
            raise rejected("GROUP_NOT_ALLOWED")
        mine = [
            each
            for each in client.list_my_elections(by=by, page_size=1000)
            if each.election.sealed == definition.e
        ]
        if any(each.on_paper for each in mine):
            raise rejected("ON_PAPER")
        check_ballot_key(entry, by)
        weights = {of.weight for of in definition.classes}
        weight = definition.ballot_weight(entry.number, entry.weight)
        is_member = bool(definition.codes) or entry.group in definition.groups
        is_entitled = is_member and weight in weights
        if definition.meeting:
            is_entitled = bool(definition.meeting.weight_of(entry.number))
        if not is_entitled:
            raise rejected("GROUP_NOT_ALLOWED")
        if any(each.excluded for each in mine):
            reason = "you were added after this election's roll was frozen, and cannot vote"
            raise Rejected("GROUP_NOT_ALLOWED", reason)
        return weight

    def _check_pending(self, path: Path, by: VoterKey, source: BallotSource) -> None:
        """Refuse a ballot file of another voter, or one with a different vote."""
        pending = read_sealed_ballot(path)
        definition = self.election.definition
        key = None if by.ballot_key is None else by.public_pair[1]
        if (pending.definition.e, pending.key) != (definition.e, key):
            raise LocalError(f"{path}: the file of another ballot; name another with --ballot")
        if source.is_given:
            paper = Paper(withdrawn=self.election.withdrawn)
            vote: Answers = source.vote(definition.questions, title=definition.title, paper=paper)
            if to_json(vote) != to_json(pending.answers):
                raise LocalError(
                    f"{path}: this ballot was sealed with another vote, and may already be cast. "
                    "It cannot be changed; to continue with it, leave the choice out"
                )


def _confirm_fingerprint() -> None:
    """Ask the voter to compare the fingerprint. Raises typer.Abort if it differs."""
    if not prompts.in_terminal():
        raise typer.BadParameter(
            "give the election's fingerprint from your letter with --fingerprint FINGERPRINT",
            param_hint=None,
        )
    if prompts.ask("is the fingerprint the same on your letter? [yes/no] ").casefold() not in {
        "y",
        "yes",
    }:
        console.print_note(
            "Then do not vote here. Show the letter, and these lines, to the officers."
        )
        raise typer.Abort


def _refuse_deleted(settings: Settings, ballot: BallotFile) -> None:
    """Raise Deleted if the election of a ballot that has a receipt is deleted.

    No node's answer overrides a receipt, so casting would not show that. This asks only briefly,
    because a complete receipt needs no cluster.
    """
    is_deleted = False
    if ballot.receipt is not None:
        with suppress(QuorateError), replace(settings, timeout=BRIEF_TIMEOUT_S).client() as client:
            is_deleted = client.get_sealed_election("", e=ballot.definition.e).is_deleted
    if is_deleted:
        raise Deleted


def cast(settings: Settings, file: Path, *, repeated: bool) -> None:
    """Send the ballot in a file, and print the outcome."""
    ballot = read_sealed_ballot(file)
    settings.access.read_token = ballot.read_token
    _refuse_deleted(settings, ballot)
    again = command_line("quorate", "vote", *settings.flags(), "--ballot", str(file))
    printed_lines = list[str]()

    def progress(now: SealedCast) -> None:
        if signature_status(now) not in printed_lines:
            printed_lines.append(signature_status(now))
            console.print_note(printed_lines[-1])

    try:
        with settings.client() as client:
            result = client.cast_sealed(file, repeated=repeated, progress=progress)
    except NotDone as error:
        raise NotDone(f"not cast (definite): {error}; the ballot is in {file}: {again}") from error
    except Unknown as error:
        raise RetryableError(
            f"unknown (safe to repeat): {error}", error.request_id, again
        ) from error
    except KeyboardInterrupt:
        words = "interrupted: unknown (safe to repeat); to find out the outcome"
        raise InterruptedBallot(words, ballot.signature[:16], again) from None
    if result.outcome in _NEVER_COUNTS and not repeated:
        file.unlink(missing_ok=True)
    if result.outcome == CastSealedBallotOutcome.ALREADY_CAST:
        raise Rejected(
            "ALREADY_CAST",
            "another ballot was already cast with your key. If you did not cast it on another "
            "device, somebody has your code or key: tell the registrar",
        )
    if result.outcome != CastSealedBallotOutcome.ACCEPTED:
        name = str(result.outcome)
        raise rejected(name, result.annulled_because)
    if not result.is_cast:
        words = f"{signature_status(result)}; to get the others"
        raise RetryableError(words, ballot.signature[:16], again)
    verify = command_line("quorate", "verify", *settings.flags(), str(file), "--number", "N")
    console.print_result(
        sealed_ballot_json(ballot.definition, result, file),
        signature_status(result),
        "Keep the file. After the end, check your ballot; N is the number on your letter:",
        verify,
        as_json=settings.json,
    )
