"""`quorate vote`: cast a ballot, or check whether it was counted.

This module finds out who votes, in which election and how, and asks for anything missing.
`vote_plain.py` and `vote_sealed.py` cast the ballot, and `vote_set.py` leads through several.
"""

import os
from collections.abc import Generator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass, replace
from pathlib import Path
from typing import TYPE_CHECKING, Annotated

import typer

from quorate_cli.commands import vote_plain, vote_sealed
from quorate_cli.options import prompts
from quorate_cli.options.ballot import BallotSource
from quorate_cli.options.common import (
    FingerprintOption,
    RequestIdOption,
    Settings,
    check_name,
    file_option,
    name_argument,
    name_option,
    request_id,
    voter_number,
    with_settings,
)
from quorate_cli.options.failover import showing_failover
from quorate_cli.options.prompts import CodeFromOption, CodeOption, load_voter
from quorate_cli.output.ballots import FollowUpCommands
from quorate_cli.output.outcomes import CommandInterrupted, Rejected
from quorate_client import NotFound, Untrusted, VoterKey, new_request_id
from quorate_client.files.ballot_file import SavedBallot, read_ballot
from quorate_client.sealed.files import is_sealed_ballot
from quorate_common.sample_members import is_practice
from quorate_counting.written_names import tidy_name

if TYPE_CHECKING:
    from quorate_cli.commands.vote_set import SetVoter

_HOW_TO_CHECK = "to check: --ballot FILE, or ELECTION --as VOTER --request-id HEX (see the receipt)"
_CODES_FILE = "letters.csv"  # the office's constant is slow to import


@with_settings
def vote(  # noqa: PLR0913 - one argument per option
    settings: Settings,
    *,
    election: Annotated[
        str | None,
        name_argument(
            "ELECTION",
            "The election's name. Not needed if you continue with a --ballot file, "
            "or if your code opens several ballots.",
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
    write_ins: Annotated[
        list[str] | None,
        typer.Option(
            "--write-in",
            metavar="NAME",
            help="A name that is not on the ballot, if it allows write-ins. Repeatable; with "
            "cumulative votes, each time gives one vote. Others can see it as they can CHOICE. "
            'With --answers, write {"write_in": "Zoe"} there instead, or for two cumulative votes '
            '{"write_in": {"Zoe": 2}}.',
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
            parser=voter_number,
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

    If an election has several ballots for you, they follow one another, and those that are cast
    are passed over. --answers then has the answers to all, and --ballot FILE names numbered files.
    `quorate vote ELECTION --check --code` says which are cast.

    Example: quorate vote lunch --as alice --key alice.pem --ballot lunch.ballot
    """
    if ballot is not None and request_id_hex is not None:
        raise typer.BadParameter("give --ballot or --request-id, not both: the file has the id")
    answer_sources = [
        source for source in (choice, choice_from, answers_from) if source is not None
    ]
    if len(set(answer_sources)) > 1:
        raise typer.BadParameter("give the choice, --choice-from or --answers: one of them")
    names = _check_write_ins(write_ins or (), answers_from or choice_from)
    source = BallotSource(choice, choice_from, answers_from, review=not yes, write_ins=names)
    ballot_id = request_id(request_id_hex)
    follow_up = FollowUpCommands(
        flags=settings.flags(),
        file=ballot,
        key=key,
        choice_from=choice_from,
        answers_from=answers_from,
        code_from=code_from,
        code=code,
    )
    if check and number is not None:
        from quorate_cli.commands import verify  # noqa: PLC0415 - it loads the whole audit

        verify.check_number(settings, election, fingerprint, number)
        return
    with showing_failover(settings, node):
        sample = None
        if not (key or code or code_from):
            sample = _sample_member(settings, election, voter)
        if sample is not None:
            voter = sample.name
        if ballot is not None and not source.is_given and is_sealed_ballot(ballot):
            if check:
                raise typer.BadParameter(f"{ballot} is sealed; see `quorate verify`")
            vote_sealed.cast(settings, ballot, repeated=True)
        elif check and (code or code_from) and ballot is None and ballot_id is None:
            _check_with_code(settings, election, voter, follow_up)
        elif check:
            saved = _identify_ballot(ballot, election, voter, ballot_id)
            vote_plain.check_ballot(settings, saved, follow_up)
        else:
            arguments = _VoteArguments(election, voter, fingerprint, ballot_id, sample)
            _vote(settings, arguments, source, follow_up)


def _check_with_code(
    settings: Settings, election: str | None, voter: str | None, follow_up: FollowUpCommands
) -> None:
    """Say which ballots of a set are cast. Any other election needs a receipt."""
    by, _ = load_voter(settings, voter, None, follow_up.code_from, use_code=True)
    set_voter = _find_set_voter(settings, by, election) if by.election_set else None
    if set_voter is None:
        raise typer.BadParameter(_HOW_TO_CHECK)
    set_voter.show_ballots()


def _find_set_voter(settings: Settings, by: VoterKey, election: str | None) -> "SetVoter | None":
    from quorate_cli.commands.vote_set import SetVoter  # noqa: PLC0415 - few elections need it

    return SetVoter.find(settings, by, election)


def _check_write_ins(names: Sequence[str], file: Path | None) -> Sequence[str]:
    """Return the names of --write-in. An empty one would silently drop out of the ballot."""
    if names and file is not None:  # the command for a retry names the file, but no answer
        raise typer.BadParameter("--write-in cannot join a file; put all names into --answers")
    if not all(map(tidy_name, names)):
        raise typer.BadParameter("must not be empty", param_hint="--write-in")
    return names


@dataclass(frozen=True, slots=True)
class _VoteArguments:
    """The election, voter and ids given on the command line."""

    election: str | None
    voter: str | None
    fingerprint: str | None
    ballot_id: bytes | None
    sample: VoterKey | None
    """The voter's keys, if they are a sample member of a practice election."""


def _vote(
    settings: Settings, arguments: _VoteArguments, source: BallotSource, follow_up: FollowUpCommands
) -> None:
    """Prompt for anything missing, and cast the ballot.

    `follow_up` also has the options for the ballot file and the voter's key or code.
    """
    with _before_sending():
        # Without answers in the arguments, this may continue the ballot of an earlier command.
        pending = None if source.is_given else _pending_ballot(follow_up.file, arguments)
        if pending is not None:
            if pending.counted or vote_plain.is_settled(settings, pending):
                vote_plain.check_ballot(settings, pending, follow_up)
                return
            arguments = _completed_from(pending, settings, arguments, follow_up)

        has_answers = source.is_given or (pending is not None and pending.filled)
        _require_arguments(arguments, follow_up, has_answers=has_answers)
        election = arguments.election
        if not _uses_code(follow_up):  # a code may name its election
            election = election or _ask_election()
        by, key_file = _identify_voter(settings, arguments, follow_up)
        if by.election_set is None:
            election = election or _ask_election()
        settings.profile()  # an error in the settings must come before a ballot file is made

    has_used_code = key_file is None and arguments.sample is None
    follow_up = replace(follow_up, key=key_file, code=has_used_code)
    caster = _Caster(settings, by, follow_up, arguments)
    is_new = pending is None and arguments.ballot_id is None
    if is_new and by.election_set and caster.cast_in_set(election, source):
        return
    try:
        caster.cast(election or _ask_election(), source, pending)
    except (NotFound, Rejected, Untrusted) as error:
        # A key file does not tell of a set. Its name is no election's, nor is its fingerprint.
        is_unknown = not isinstance(error, Rejected) or error.outcome == "ELECTION_NOT_FOUND"
        may_be_set = is_new and is_unknown and not by.electorate
        if not (may_be_set and caster.cast_in_set(election, source)):
            raise


@dataclass(frozen=True, slots=True)
class _Caster:
    """Fills in and casts the ballots of a voter who is identified."""

    settings: Settings
    by: VoterKey
    follow_up: FollowUpCommands
    arguments: _VoteArguments

    def cast(self, election: str, source: BallotSource, pending: SavedBallot | None) -> None:
        """Cast one ballot. `pending` is that of an earlier command."""
        settings = self.settings
        by = self.by
        file = self.follow_up.file
        ballot_id = self.arguments.ballot_id
        repeated = ballot_id is not None
        saved = pending if pending is not None and pending.filled else None
        with _before_sending():
            if pending is None and not repeated:  # rule 1 of vote_sealed
                sealed = vote_sealed.find_election(settings, election, self.arguments.fingerprint)
                if sealed is not None:
                    vote_sealed.Booth(settings, sealed, file).vote(by, source)
                    return

            if saved is None:
                was_saved = source.is_given and file is not None and file.exists()
                choice, vote = source.fill_in(
                    settings, election, by, repeated=repeated or was_saved
                )
                token = (
                    None if file is None else vote_plain.fetch_read_token(settings, election, by)
                )
                ballot_id = ballot_id or new_request_id()
                saved = SavedBallot(
                    election, by.name, ballot_id, choice=choice, vote=vote, read_token=token
                )
        vote_plain.Caster(settings, by, self.follow_up).cast(saved, repeated=repeated)

    def cast_in_set(self, name: str | None, source: BallotSource) -> bool:
        """Cast the ballots of a set, or one of them. Returns False if `name` means neither."""
        with _before_sending():
            set_voter = _find_set_voter(self.settings, self.by, name)
            if set_voter is None:
                return False
            file = self.follow_up.file
            set_voter.vote(name, source, file, self.arguments.fingerprint, self._cast_plain_part)
        return True

    def _cast_plain_part(self, name: str, source: BallotSource, file: Path | None) -> None:
        follow_up = replace(self.follow_up, file=file)
        if source.answers is not None:  # a retry of this ballot alone could not read that file
            follow_up = replace(follow_up, answers_from=None)
        arguments = replace(self.arguments, election=name)
        pending = None if source.is_given else _pending_ballot(file, arguments)
        _Caster(self.settings, self.by.for_election(name), follow_up, arguments).cast(
            name, source, pending
        )


def _ask_election() -> str:
    if not prompts.in_terminal():
        raise typer.BadParameter("to vote, you must also give ELECTION")
    return check_name(prompts.ask("election: "))


def _uses_code(follow_up: FollowUpCommands) -> bool:
    return follow_up.code or follow_up.code_from is not None


def _completed_from(
    pending: SavedBallot, settings: Settings, arguments: _VoteArguments, follow_up: FollowUpCommands
) -> _VoteArguments:
    """Return the arguments with the election and voter of the ballot that is continued."""
    sample = arguments.sample
    if sample is None and not _has_credential(follow_up):
        sample = _sample_member(settings, pending.election, pending.voter)
    return replace(arguments, election=pending.election, voter=pending.voter, sample=sample)


def _has_credential(follow_up: FollowUpCommands) -> bool:
    return bool(follow_up.key or follow_up.code_from or follow_up.code)


def _require_arguments(
    arguments: _VoteArguments, follow_up: FollowUpCommands, *, has_answers: bool
) -> None:
    """Without a terminal to ask on, raise a usage error that lists every missing argument."""
    uses_code = _uses_code(follow_up)
    missing = []
    if arguments.election is None and not uses_code:
        missing.append("ELECTION")
    if not has_answers:
        missing.append("CHOICE (or --answers FILE)")
    if arguments.voter is None and not uses_code:
        missing.append("--as VOTER")
    if arguments.sample is None and not _has_credential(follow_up):
        missing.append("--key FILE (or --code-from FILE)")
    if missing and not prompts.in_terminal():
        raise typer.BadParameter(f"to vote, you must also give {', '.join(missing)}")


def _identify_voter(
    settings: Settings, arguments: _VoteArguments, follow_up: FollowUpCommands
) -> tuple[VoterKey, Path | None]:
    """Return the voter's keys, and the file that they are from, if any."""
    if arguments.sample is not None:
        return arguments.sample, None
    name = arguments.voter
    if follow_up.key is not None and not name:
        name = check_name(prompts.ask("your name on the roll: "))
    return load_voter(settings, name, follow_up.key, follow_up.code_from, use_code=follow_up.code)


def _sample_member(settings: Settings, election: str | None, voter: str | None) -> VoterKey | None:
    """Return the keys of a sample member of this folder's practice, unless the election is real.

    `voter` is the member's short name or their name on the roll.
    """
    if election is None or voter is None:
        return None
    if not os.path.exists(_CODES_FILE):  # noqa: PTH110 - unlike Path.exists, it never raises
        return None
    from quorate_office.elections import sample_members  # noqa: PLC0415 - it is slow to load

    by_short_name = sample_members.sample_letters(Path())
    if not by_short_name:
        return None
    by_roll_name = {letter.name.casefold(): letter for letter in by_short_name.values()}
    letter = (by_short_name | by_roll_name).get(voter.casefold())
    with settings.query_client() as client:
        with suppress(NotFound):  # casting reports that
            details = client.get_election(election)
            # A sealed election has its own codes.
            if details.sealed or not is_practice(details.groups):
                return None
            if letter is None:
                names = ", ".join(by_short_name)
                raise typer.BadParameter(f"choose one of {names}", param_hint="--as")
        if letter is None:
            return None
        voter_key = client.voter_by_code(letter.name, letter.code)
    settings.readers.append(voter_key)
    return voter_key


def _pending_ballot(file: Path | None, arguments: _VoteArguments) -> SavedBallot | None:
    """Return the ballot of an earlier command that this one continues, if any."""
    election = arguments.election
    voter = arguments.voter
    if file is not None:
        # A crash before the first try leaves an empty file.
        has_ballot = file.exists() and file.stat().st_size > 0
        return _read_ballot_of(file, election, voter) if has_ballot else None
    if election is None or voter is None or arguments.ballot_id is None:
        return None
    return SavedBallot(election, voter, arguments.ballot_id)


@contextmanager
def _before_sending() -> Generator[None]:
    """Report Ctrl-C as harmless, for the steps in which nothing has been sent."""
    try:
        yield
    except KeyboardInterrupt:
        raise CommandInterrupted("interrupted; no ballot was sent") from None


def _identify_ballot(
    file: Path | None, election: str | None, voter: str | None, ballot_id: bytes | None
) -> SavedBallot:
    """Return the ballot that `--check` asks about."""
    if file is not None:
        return _read_ballot_of(file, election, voter)
    if election is None or voter is None or ballot_id is None:
        raise typer.BadParameter(_HOW_TO_CHECK)
    return SavedBallot(election, voter, ballot_id)


def _read_ballot_of(file: Path, election: str | None, voter: str | None) -> SavedBallot:
    """Read a ballot file. Refuse it if the arguments name another election or voter."""
    saved = read_ballot(file)
    is_other_election = election is not None and election != saved.election
    is_other_voter = voter is not None and voter != saved.voter
    if is_other_election or is_other_voter:
        raise typer.BadParameter(f"{file} is the file of another election or voter")
    return saved
