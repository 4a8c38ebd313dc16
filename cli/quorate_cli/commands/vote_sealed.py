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
from quorate_cli.options.ballot import MAX_LISTED_ELECTIONS, BallotSource, shuffle_seed
from quorate_cli.options.ballot_paper import Paper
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
    IF_NOT_YOU,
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
from quorate_client.sealed.files import is_sealed_ballot, read_sealed_ballot
from quorate_client.sealed.verify_election import check_ballot_key
from quorate_client.validation import REQUEST_ID_BYTES
from quorate_proto.signing.encoding import to_json
from quorate_record.formats.definition import parse_fingerprint
from quorate_record.voters.ballot_file import BallotFile

BRIEF_TIMEOUT_S = 3.0
_NEVER_COUNTS = {CastSealedBallotOutcome.ALREADY_CAST, CastSealedBallotOutcome.ON_PAPER}
"""The rejections that no retry can change: the other ballot, or the mark for paper, stays."""
_REJECTION_BY_STAGE = {
    SealedStage.ANNOUNCED: "ELECTION_NOT_OPEN",
    SealedStage.READY: "ELECTION_NOT_OPEN",
    SealedStage.ANNULLED: "ELECTION_ANNULLED",
}


def find_election(settings: Settings, name: str, fingerprint: str | None) -> SealedElection | None:
    """Return the sealed election of that name.

    Without a fingerprint, returns None if there is none. With one, that is an error: the voter
    expects a sealed election, and must not be led into a plain one.
    """
    hash_prefix = b"" if fingerprint is None else parse_fingerprint(fingerprint)
    try:
        with settings.query_client() as client:
            return client.get_sealed_election(name, e=hash_prefix)
    except NotFound as error:
        if fingerprint is None:
            return None
        raise NotFound(f"{name}: there is no sealed election of that name; {HINT}") from error
    except NotDone as error:
        raise NotDone(f"not cast (definite): {error}") from error


def refuse_outsider(settings: Settings, name: str, by: VoterKey, outcome: str) -> None:
    """Raise Rejected with a clearer reason, if the voter is not in the election's electorate.

    An electorate is an election's own list of voters, often with codes for that election alone.
    """
    has_electorate_code = bool(by.electorate)
    if outcome == "ELECTION_NOT_FOUND" and not has_electorate_code:
        return
    entry = None
    with suppress(QuorateError), settings.client() as client:
        entries = client.list_my_elections(by=by, page_size=MAX_LISTED_ELECTIONS)
        entry = next((entry for entry in entries if entry.election.name == name), None)
    needs_other_code = has_electorate_code if entry is None else entry.needs_other_code
    if needs_other_code:
        reason = "this code is not for this election; use the one in its own invitation"
        if not has_electorate_code:
            reason += ' (it would take lasting codes only with codes = "lasting" in its file)'
        raise Rejected(outcome, reason)
    if entry is not None and entry.excluded and entry.election.electorate:
        reason = "you are not on this election's list of voters; ask an officer to add you"
        raise Rejected("GROUP_NOT_ALLOWED", reason)


@dataclass(frozen=True, slots=True)
class Booth:
    """Fills in and casts a sealed ballot. `file` defaults to one named after the election.

    For a part of a set, the voter compares the `set_fingerprint`.
    """

    settings: Settings
    election: SealedElection
    file: Path | None
    set_fingerprint: str = ""

    @property
    def path(self) -> Path:
        """The path of the ballot file."""
        return self.file or file_named_after(self.election.definition.title, ".ballot")

    def vote(self, by: VoterKey, source: BallotSource) -> None:
        """Ask for the vote and cast it, or continue with an existing ballot file."""
        if self.election.is_deleted:
            raise Deleted
        path = self.path
        if is_sealed_ballot(path):
            self._check_pending(path, by, source)
            cast(self.settings, path, repeated=True, is_part=bool(self.set_fingerprint))
            return
        self._require_open()
        self.election.check()
        definition = self.election.definition
        with self.settings.query_client() as client:
            weight = self._weight_of(client, by)
            console.print_note(*heading(self.election, self.set_fingerprint))
            if not self.election.is_identified:
                _confirm_fingerprint()
            console.print_note(*introduction(definition, weight, path))
            paper = self._prepare_paper(client, by)
            vote = source.vote(definition.questions, title=definition.title, paper=paper)
            client.seal_vote(self.election, vote, path, by=by)
        cast(self.settings, path, repeated=False, is_part=bool(self.set_fingerprint))

    def _require_open(self) -> None:
        outcome = _REJECTION_BY_STAGE.get(self.election.stage)
        if outcome is None and self.election.stage > SealedStage.OPEN:
            outcome = "ELECTION_CLOSED"
        if outcome is not None:
            raise rejected(outcome, self.election.response.annulled_because)

    def _prepare_paper(self, client: Client, by: VoterKey) -> Paper:
        """Return the voter's ballot paper, and print any notices on it."""
        definition = self.election.definition
        paper = Paper(
            description=definition.description,
            seed=shuffle_seed(definition.title, by),
            withdrawn=self.election.withdrawn,
            fetch_attachment=client.get_attachment,
            weight_unit=definition.weight_unit,
            has_secret_shares=len(definition.classes) > 1,
        )
        has_electorate = bool(definition.codes)
        if not has_electorate:
            return paper
        reload = partial(client.get_election_details, definition.title)
        details = reload()
        console.print_note(*notice_lines(details))
        return replace(paper, notices_seen=len(details.election.corrections.notices), reload=reload)

    def _weight_of(self, client: Client, by: VoterKey) -> int:
        """Return the weight of the voter's ballot. Raises Rejected if they may not cast one."""
        definition = self.election.definition
        has_electorate = bool(definition.codes)
        entry = client.get_my_entry(by=by, election=definition.title)
        if has_electorate and not entry.number:
            refuse_outsider(self.settings, definition.title, by, "GROUP_NOT_ALLOWED")
            raise rejected("GROUP_NOT_ALLOWED")
        listings = [
            listing
            for listing in client.list_my_elections(by=by, page_size=MAX_LISTED_ELECTIONS)
            if listing.election.sealed == definition.e
        ]
        if any(listing.on_paper for listing in listings):
            raise rejected("ON_PAPER")
        check_ballot_key(entry, by)

        weight = definition.ballot_weight(entry.number, entry.weight)
        if definition.meeting:
            is_entitled = bool(definition.meeting.weight_of(entry.number))
        else:
            is_member = has_electorate or entry.group in definition.groups
            is_entitled = is_member and weight in definition.class_weights
        if not is_entitled:
            raise rejected("GROUP_NOT_ALLOWED")
        if any(listing.excluded for listing in listings):
            reason = "you were added after this election's roll was frozen, and cannot vote"
            raise Rejected("GROUP_NOT_ALLOWED", reason)
        return weight

    def _check_pending(self, path: Path, by: VoterKey, source: BallotSource) -> None:
        """Refuse a ballot file of another election or voter, or one with a different vote."""
        pending = read_sealed_ballot(path)
        definition = self.election.definition
        ballot_key = None if by.ballot_key is None else by.public_pair[1]
        if pending.definition.e != definition.e or pending.key != ballot_key:
            raise LocalError(f"{path}: the file of another ballot; name another with --ballot")
        if source.is_given:
            paper = Paper(
                withdrawn=self.election.withdrawn, has_secret_shares=len(definition.classes) > 1
            )
            unasked = replace(source, review=False)  # the ballot is sealed already
            vote = unasked.vote(definition.questions, title=definition.title, paper=paper)
            if to_json(vote) != to_json(pending.answers):
                raise LocalError(
                    f"{path}: this ballot was sealed with another vote, and may already be cast. "
                    "It cannot be changed; to continue with it, leave the choice out"
                )


def _confirm_fingerprint() -> None:
    """Ask the voter to compare the fingerprint. Raises typer.Abort if it differs."""
    if not prompts.in_terminal():
        raise typer.BadParameter(
            "give the election's fingerprint from your letter with --fingerprint FINGERPRINT"
        )
    answer = prompts.ask("is the fingerprint the same on your letter? [yes/no] ")
    if answer.casefold() not in {"y", "yes"}:
        console.print_note(
            "Then do not vote here. Show the letter, and these lines, to the officers."
        )
        raise typer.Abort


def _refuse_deleted(settings: Settings, ballot: BallotFile) -> None:
    """Raise Deleted if the election of a ballot that has a receipt is deleted.

    No node's answer overrides a receipt, so casting would not show that. This asks only briefly,
    because a complete receipt needs no cluster.
    """
    if ballot.receipt is None:
        return
    is_deleted = False
    impatient = replace(settings, timeout=BRIEF_TIMEOUT_S)
    with suppress(QuorateError), impatient.client() as client:
        is_deleted = client.get_sealed_election("", e=ballot.definition.e).is_deleted
    if is_deleted:
        raise Deleted


def cast(settings: Settings, file: Path, *, repeated: bool, is_part: bool = False) -> None:
    """Send the ballot in a file, and print the outcome. `is_part`: it is one of a set."""
    ballot = read_sealed_ballot(file)
    settings.access.read_token = ballot.read_token
    _refuse_deleted(settings, ballot)
    retry_command = command_line("quorate", "vote", *settings.flags(), "--ballot", str(file))
    # A sealed ballot has no request id. The start of its signature stands for one in errors.
    ballot_id = ballot.signature[:REQUEST_ID_BYTES]
    printed_lines: set[str] = set()

    def progress(state: SealedCast) -> None:
        line = signature_status(state)
        if line not in printed_lines:
            printed_lines.add(line)
            console.print_note(line)

    try:
        with settings.client() as client:
            result = client.cast_sealed(file, repeated=repeated, progress=progress)
    except NotDone as error:
        raise NotDone(
            f"not cast (definite): {error}; the ballot is in {file}: {retry_command}"
        ) from error
    except Unknown as error:
        raise RetryableError(
            f"unknown (safe to repeat): {error}", error.request_id, retry_command
        ) from error
    except KeyboardInterrupt:
        message = "interrupted: unknown (safe to repeat); to find out the outcome"
        raise InterruptedBallot(message, ballot_id, retry_command) from None

    if result.outcome in _NEVER_COUNTS and not repeated:
        file.unlink(missing_ok=True)
    if result.outcome == CastSealedBallotOutcome.ALREADY_CAST:
        raise Rejected(
            "ALREADY_CAST",
            "another ballot was already cast with your key, perhaps on another device. "
            f"{IF_NOT_YOU}",
        )
    if result.outcome != CastSealedBallotOutcome.ACCEPTED:
        raise rejected(str(result.outcome), result.annulled_because)
    if not result.is_cast:
        message = f"{signature_status(result)}; to get the others"
        raise RetryableError(message, ballot_id, retry_command)
    number = str(ballot.number) if is_part else "N"  # a set's letters have no number
    about_number = "" if is_part else "; N is the number on your letter"
    verify_command = command_line(
        "quorate", "verify", *settings.flags(), str(file), "--number", number
    )
    console.print_result(
        sealed_ballot_json(ballot.definition, result, file),
        signature_status(result),
        f"Keep the file. After the end, check your ballot{about_number}:",
        verify_command,
        as_json=settings.json,
    )
