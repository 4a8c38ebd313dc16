"""`quorate vote`: cast a ballot, or check whether it was counted."""

import os
from collections.abc import Generator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.commands import verify, vote_sealed
from quorate_cli.options import prompts
from quorate_cli.options.ballot import BallotSource, choice_by_number
from quorate_cli.options.common import (
    FingerprintOption,
    RequestIdOption,
    Settings,
    check_name,
    file_option,
    name_argument,
    name_option,
    request_id,
    with_settings,
)
from quorate_cli.options.failover import showing_failover
from quorate_cli.options.prompts import CodeFromOption, CodeOption, load_voter
from quorate_cli.output.ballots import FollowUpCommands, show_receipt
from quorate_cli.output.outcomes import (
    MESSAGES,
    CommandInterrupted,
    Deleted,
    InterruptedBallot,
    NotCounted,
    Rejected,
    RetryableError,
    outcome_message,
    require_outcome,
)
from quorate_client import (
    CastBallot,
    CastBallotOutcome,
    CheckBallotOutcome,
    CheckedBallot,
    Client,
    LocalError,
    NotDone,
    NotFound,
    QuorateError,
    Unknown,
    VoterKey,
    new_request_id,
)
from quorate_client.files.ballot_file import LockedBallot, SavedBallot, lock_ballot, read_ballot
from quorate_client.sealed.files import is_sealed_ballot
from quorate_common.sample_members import is_practice
from quorate_counting.naming import find_choice
from quorate_proto.signing.encoding import from_base64, to_base64

_OF_OUTSIDERS = {CastBallotOutcome.GROUP_NOT_ALLOWED, CastBallotOutcome.ELECTION_NOT_FOUND}
_CODES = "letters.csv"  # as `credentials.CODES_FILE`, which is slow to load


def is_settled(settings: Settings, ballot: SavedBallot) -> bool:
    """Return whether the ballot's outcome is final, so filling it in again is pointless."""
    if ballot.filled:
        return False
    return _ask_about(settings, ballot).outcome != CheckBallotOutcome.NOT_COUNTED_YET


def _ask_about(settings: Settings, ballot: SavedBallot) -> CheckedBallot:
    with settings.client() as client:
        if ballot.read_token:
            client.use_read_token(from_base64(ballot.read_token))
        return client.check_ballot(ballot.election, voter=ballot.voter, ballot_id=ballot.ballot_id)


def _read_token(settings: Settings, election: str, by: VoterKey) -> str | None:
    """Return the token that a ballot file needs. Casting reports what goes wrong here."""
    with suppress(QuorateError), settings.client() as client:
        if client.get_election(election).members_only:
            return to_base64(client.get_read_token(election, by=by))
    return None


@dataclass(frozen=True, slots=True)
class _Casting:
    """Casts a voter's plain ballot, and prints the outcome."""

    settings: Settings
    by: VoterKey
    follow_up: FollowUpCommands

    def cast(self, ballot: SavedBallot, *, repeated: bool) -> None:
        """Cast a ballot, through its ballot file if it has one."""
        if self.follow_up.file is None:
            self._show(ballot, self._send(ballot, repeated=repeated), repeated=repeated)
            return
        with lock_ballot(self.follow_up.file, ballot) as held:
            if held.saved.counted:
                check_ballot(self.settings, held.saved, self.follow_up)
            else:
                self._cast_from_file(held)

    def _cast_from_file(self, held: LockedBallot) -> None:
        """Cast the ballot in the file, and save the outcome before printing anything."""
        try:
            answer = self._send(held.saved, repeated=not held.new)
        except Unknown:
            raise
        except QuorateError as error:
            if held.new or (isinstance(error, Rejected) and not isinstance(error, Deleted)):
                held.discard()
            raise
        try:
            held.save_receipt(answer.receipt.cluster_time.ToJsonString())
        except LocalError as error:  # the file is as it was: it still finds the ballot
            words = f"the ballot is counted, but its receipt was not kept ({error})"
            raise LocalError(f"{words}; repeat the command to get it") from error
        self._show(held.saved, answer, repeated=not held.new)

    def _show(self, ballot: SavedBallot, answer: CastBallot, *, repeated: bool) -> None:
        more = f"ask any time: {self.follow_up.check(ballot)}"
        if repeated:  # whatever this request names
            more = "the choice that counts is that of the first request with this id"
        show_receipt(ballot, answer.receipt, more, repeated=repeated, as_json=self.settings.json)

    def _send(self, ballot: SavedBallot, *, repeated: bool) -> CastBallot:
        """Cast the ballot and return the answer that it is counted. Prints nothing."""
        try:
            with self.settings.client() as client:
                if ballot.vote is None:
                    answer = _cast_choice(client, self.by, ballot, repeated=repeated)
                else:
                    answer = client.cast_vote(
                        ballot.election,
                        ballot.vote,
                        by=self.by,
                        request_id=ballot.ballot_id,
                        repeated=repeated,
                    )
        except NotDone as error:
            raise NotDone(f"not cast (definite): {error}") from error
        except Unknown as error:
            words = f"unknown (safe to repeat): {error}"
            raise RetryableError(words, error.request_id, self.follow_up.cast(ballot)) from error
        except KeyboardInterrupt:
            words = "interrupted: unknown (safe to repeat); to find out the outcome"
            raise InterruptedBallot(words, ballot.ballot_id, self.follow_up.cast(ballot)) from None
        if answer.outcome in _OF_OUTSIDERS:
            vote_sealed.refuse_outsider(
                self.settings, ballot.election, self.by, answer.outcome.name
            )
        require_outcome(
            answer.outcome,
            CastBallotOutcome.COUNTED,
            reason=answer.annulled_because or answer.error,
        )
        return answer


def _cast_choice(
    client: Client, by: VoterKey, ballot: SavedBallot, *, repeated: bool
) -> CastBallot:
    """Cast a choice as typed; if that is unknown, as the ballot spells it.

    A rejection changes nothing, so the second request has the same id.
    """
    typed_choice = ballot.choice or ""
    send = partial(
        client.cast_ballot, ballot.election, by=by, request_id=ballot.ballot_id, repeated=repeated
    )
    answer = send(typed_choice)
    if answer.outcome != CastBallotOutcome.CHOICE_NOT_FOUND:
        return answer
    try:
        written = _as_on_the_ballot(client, ballot.election, typed_choice)
    except NotDone as error:
        if repeated:  # the command before may have got further
            raise Unknown(str(error), ballot.ballot_id) from error
        raise
    return answer if written == typed_choice else send(written)


def _as_on_the_ballot(client: Client, election: str, typed_choice: str) -> str:
    """Return the ballot's spelling of a typed choice, or the text itself if none matches.

    Raises Rejected if the ballot needs more than one choice.
    """
    details = client.get_election_details(election)
    question, *more = details.definition.questions
    if more or question.kind != "choosing" or question.min > 1:
        words = (
            "this ballot asks for more than one choice: leave out the choice to be asked, or use "
            "--answers"
        )
        raise Rejected("CHOICE_NOT_FOUND", words)
    number = find_choice(question, typed_choice)
    if number is not None:
        return question.choices[number]
    return choice_by_number(question, typed_choice, details.withdrawn.get(question.id, ()))


def check_ballot(settings: Settings, ballot: SavedBallot, follow_up: FollowUpCommands) -> None:
    """Ask whether the ballot was counted, and print the answer.

    Raises NotCounted if it never will be, and Unknown if a request may still be in flight.
    """
    answer = _ask_about(settings, ballot)
    outcome = answer.outcome.name
    match answer.outcome:
        case CheckBallotOutcome.COUNTED:
            show_receipt(ballot, answer.receipt, repeated=True, as_json=settings.json)
        case CheckBallotOutcome.NOT_COUNTED_YET:
            words = f"unknown: {MESSAGES[outcome]}; to cast it under this id, which counts it once"
            raise RetryableError(words, ballot.ballot_id, follow_up.cast(ballot))
        case CheckBallotOutcome.ELECTION_DELETED:
            raise Deleted
        case _:
            raise NotCounted(outcome, outcome_message(outcome, answer.annulled_because))


@with_settings
def vote(  # noqa: PLR0913 - one argument per option
    settings: Settings,
    *,
    election: Annotated[
        str | None,
        name_argument(
            "ELECTION", "The election's name. Not needed if you continue with a --ballot file."
        ),
    ] = None,
    choice: Annotated[
        str | None,
        name_argument(
            "CHOICE",
            "Your choice, by its name or its number on the ballot. It is safer to leave it out "
            "and be asked: other users of this machine and your shell's history can see arguments.",
        ),
    ] = None,
    voter: prompts.OptionalAsOption = None,
    key: Annotated[
        Path | None, file_option("--key", "Your private key file, from `quorate key new`.")
    ] = None,
    code: CodeOption = False,
    code_from: CodeFromOption = None,
    choice_from: Annotated[
        Path | None,
        file_option(
            "--choice-from", "Read your choice from this file, or from standard input with -."
        ),
    ] = None,
    answers_from: Annotated[
        Path | None,
        file_option(
            "--answers",
            "Read all answers from this file, by question id "
            "(see `quorate election show --json`): "
            '{"chair": "Ann", "board": ["Ben", "Cyn"], "colour": null}; - for standard input.',
            "FILE.json",
        ),
    ] = None,
    ballot: Annotated[
        Path | None,
        file_option(
            "--ballot",
            "Save the ballot, and later its receipt, in this file. After an interruption, "
            "repeat the command with the same file to get the original answer.",
        ),
    ] = None,
    yes: Annotated[
        bool, typer.Option("--yes", help="Cast your answers without asking you to confirm.")
    ] = False,
    check: Annotated[
        bool,
        typer.Option(
            "--check", help="Check whether a ballot was counted, instead of voting. Needs no key."
        ),
    ] = False,
    number: Annotated[
        int | None,
        typer.Option(
            "--number",
            metavar="N",
            parser=verify.voter_number,
            help="With --check, if you did not vote in a sealed election: check that nobody "
            "voted under your voter number. No node learns the number.",
        ),
    ] = None,
    node: Annotated[
        str | None,
        name_option(
            "--node", "NODE", "Ask this node first, such as n2. If it fails, the others are asked."
        ),
    ] = None,
    fingerprint: FingerprintOption = None,
    request_id_hex: RequestIdOption = None,
) -> None:
    """Cast a ballot, or check one with --check.

    In a terminal, you are asked for anything you leave out, and are told which node answered. After
    `quorate practice begin`, a sample member needs no code: `quorate vote practice --as alex`.

    The exit status is 0 if the ballot is counted, 3 if it is rejected, and 4 if it was definitely
    not cast. It is 5 if the outcome is unknown: you can then safely run the command that is
    printed. It is 8 if the election's ballots were deleted after it ended.

    To check a ballot, use `quorate vote --check --ballot lunch.ballot`, or the id on your receipt:
    `quorate vote lunch --check --as alice --request-id HEX`. In a sealed election, your ballot is
    encrypted; check it with `quorate verify`.

    Example: quorate vote lunch --as alice --key alice.pem --ballot lunch.ballot
    """
    if ballot is not None and request_id_hex is not None:
        raise typer.BadParameter("give --ballot or --request-id, not both: the file has the id")
    if len({choice, choice_from, answers_from} - {None}) > 1:
        raise typer.BadParameter("give the choice, --choice-from or --answers: one of them")
    source = BallotSource(choice, choice_from, answers_from, review=not yes)
    given_id = request_id(request_id_hex)
    follow_up = FollowUpCommands(
        settings.flags(), ballot, key, choice_from, answers_from, code_from, code=code
    )
    if check and number is not None:
        verify.check_number(settings, election, fingerprint, number)
        return
    with showing_failover(settings, node):
        sample = None if key or code or code_from else _sample_member(settings, election, voter)
        voter = sample.name if sample else voter
        if ballot is not None and not source.is_given and is_sealed_ballot(ballot):
            if check:
                raise typer.BadParameter(f"{ballot} is sealed; see `quorate verify`")
            vote_sealed.cast(settings, ballot, repeated=True)
        elif check:
            check_ballot(settings, _to_check(ballot, election, voter, given_id), follow_up)
        else:
            typed = _VoteArguments(election, voter, fingerprint, given_id, sample)
            _vote(settings, typed, source, follow_up)


@dataclass(frozen=True, slots=True)
class _VoteArguments:
    """The election, voter and ids given on the command line."""

    election: str | None
    voter: str | None
    fingerprint: str | None
    ballot_id: bytes | None
    sample: VoterKey | None
    """The voter's keys, if they are a sample member."""


def _vote(
    settings: Settings, typed: _VoteArguments, source: BallotSource, follow_up: FollowUpCommands
) -> None:
    """Prompt for anything missing, and cast the ballot."""
    election = typed.election
    voter = typed.voter
    repeated = typed.ballot_id is not None
    with _nothing_sent():
        pending = None
        if not source.is_given:  # it may be known already
            pending = _pending_ballot(follow_up.file, election, voter, typed.ballot_id)
            if pending is not None and (pending.counted or is_settled(settings, pending)):
                check_ballot(settings, pending, follow_up)
                return
        if pending is not None:
            election = pending.election
            voter = pending.voter
        filled = source.is_given or (pending is not None and pending.filled) or None
        proof = follow_up.key or follow_up.code_from or (True if follow_up.code else None)
        sample = typed.sample
        if pending is not None and not (proof or sample):
            sample = _sample_member(settings, election, voter)
        needed = {"ELECTION": election, "CHOICE (or --answers FILE)": filled}
        if follow_up.code_from is None and not follow_up.code:
            needed["--as VOTER"] = voter
        prompts.require_or_terminal(needed | {"--key FILE (or --code-from FILE)": proof or sample})
        election = election or check_name(prompts.ask("election: "))
        if follow_up.key is not None:
            voter = voter or check_name(prompts.ask("your name on the roll: "))
        by, key = (
            (sample, None)
            if sample
            else load_voter(
                settings, voter, follow_up.key, follow_up.code_from, use_code=follow_up.code
            )
        )
        settings.profile()  # a mistake there must come before there is a file
        if pending is None and not repeated:  # rule 1 of vote_sealed
            sealed = vote_sealed.find(settings, election, typed.fingerprint)
            if sealed is not None:
                vote_sealed.Booth(settings, sealed, follow_up.file).vote(by, source)
                return
        wanted = SavedBallot(election, by.name, typed.ballot_id or new_request_id())
        if pending is not None and pending.filled:
            wanted = pending
        else:
            was_saved = source.is_given and follow_up.file is not None and follow_up.file.exists()
            choice, vote = source.fill_in(settings, election, by, repeated=repeated or was_saved)
            token = None if follow_up.file is None else _read_token(settings, election, by)
            wanted = replace(wanted, choice=choice, vote=vote, read_token=token)
    follow_up = replace(follow_up, key=key, code=key is None and sample is None)
    _Casting(settings, by, follow_up).cast(wanted, repeated=repeated)


def _sample_member(settings: Settings, election: str | None, voter: str | None) -> VoterKey | None:
    """Return the keys of a sample member of this folder's practice, unless the election is real."""
    if election is None or voter is None or not os.path.exists(_CODES):  # noqa: PTH110 - no errors
        return None
    from quorate_office.elections import practice  # noqa: PLC0415 - it is slow to load

    letters = practice.sample_letters(Path())
    if not letters:
        return None
    letter = (letters | {each.name.casefold(): each for each in letters.values()}).get(
        voter.casefold()
    )
    with settings.client() as client:
        with suppress(NotFound):  # casting reports that
            found = client.get_election(election)
            if found.sealed or not is_practice(found.groups):  # the first has its own codes
                return None
            if letter is None:
                raise typer.BadParameter(f"choose one of {', '.join(letters)}", param_hint="--as")
        if letter is None:
            return None
        settings.readers.append(by := client.voter_by_code(letter.name, letter.code))
    return by


def _pending_ballot(
    ballot: Path | None, election: str | None, voter: str | None, ballot_id: bytes | None
) -> SavedBallot | None:
    """Return the ballot of an earlier command that this one continues, if any."""
    if ballot is not None:
        # A crash before the first try leaves an empty file.
        known = ballot.exists() and ballot.stat().st_size > 0
        return _to_check(ballot, election, voter, None) if known else None
    if election is None or voter is None or ballot_id is None:
        return None
    return SavedBallot(election, voter, ballot_id)


@contextmanager
def _nothing_sent() -> Generator[None]:
    try:
        yield
    except KeyboardInterrupt:
        raise CommandInterrupted("interrupted; no ballot was sent") from None


def _to_check(
    ballot: Path | None, election: str | None, voter: str | None, ballot_id: bytes | None
) -> SavedBallot:
    """Return the ballot that the options identify."""
    if ballot is not None:
        kept = read_ballot(ballot)
        if (election or kept.election, voter or kept.voter) != (kept.election, kept.voter):
            raise typer.BadParameter(f"{ballot} is the file of another election or voter")
        return kept
    if election is None or voter is None or ballot_id is None:
        raise typer.BadParameter(
            "to check: --ballot FILE, or ELECTION --as VOTER --request-id HEX (see the receipt)"
        )
    return SavedBallot(election, voter, ballot_id)
