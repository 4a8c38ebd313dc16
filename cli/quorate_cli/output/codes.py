"""Prints the outcome of replacing a member's codes, and the ballots that a member keeps."""

from collections.abc import Iterable

from quorate_cli.output import console
from quorate_cli.output.console import command_line, with_names
from quorate_counting.display import quoted
from quorate_counting.formats.model import listing
from quorate_office.elections.corrections import NewCode
from quorate_office.roll.electorates.announced import OtherBallots, Replaced
from quorate_office.roll.electorates.upkeep import Renewal
from quorate_office.votes.vote import Vote


def print_renewals(renewals: Iterable[Renewal]) -> None:
    """Print a note for each code."""
    for renewal in renewals:
        console.print_note(_describe(renewal))


def print_other_codes(new_code: NewCode) -> None:
    """Print the outcome for a voter's codes outside the election or meeting that was named."""
    print_renewals(new_code.others)
    if new_code.kept:
        console.print_note(
            f"note: {new_code.here.login} keeps their code for {listing(new_code.kept)}; "
            "`quorate code reissue` replaces every code"
        )


def _describe(renewal: Renewal) -> str:
    """Return the outcome for one code, with the command for the next step."""
    election, login, outcome, problem = renewal
    if election:
        code = f"the code of {login} for {quoted(election)}"
    else:
        code = f"the lasting code of {login}"

    if outcome is None:
        retry = "quorate code reissue"
        if election:
            retry = _command("election", "replace-code", names=[election, login])
        return f"warning: {code} still works: {problem}. To try again: {retry}"
    if outcome == Replaced.HAS_VOTED:
        dispute = _command("election", "dispute", names=[election, login])
        return f"warning: {code} has voted, and that ballot stays. If they did not: {dispute}"
    if not election:
        return f"note: {code} is replaced; letters and links that have the former one stop working"
    invite = _command("mail", "invite", names=[election])
    return f"note: {code} is replaced; to send the new one: {invite}"


def _command(*words: str, names: list[str]) -> str:
    return command_line("quorate", *words, *with_names([], *names))


def warn_of_kept_ballots(login: str, kept: Iterable[Vote]) -> None:
    """Name the ballots that a member has in elections for other groups than theirs."""
    _warn_of_kept(login, [vote.name for vote in kept])


def print_other_ballots(login: str, others: OtherBallots) -> None:
    """Say what has become of a member's ballots in the other groups' parts of a set."""
    for name in others.blocked:
        console.print_note(f"note: {login} can no longer vote in {quoted(name)}")
    _warn_of_kept(login, others.kept)


def _warn_of_kept(login: str, elections: Iterable[str]) -> None:
    names = [quoted(election) for election in elections]
    if names:
        console.warn(
            f"{login} keeps their ballot in {', '.join(names)}, though they are in another group "
            "now; a ballot in that group's election is a second one"
        )
