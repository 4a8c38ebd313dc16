"""What became of the codes that a command was to replace, and the ballots that a member keeps."""

from collections.abc import Iterable

from quorate_cli.output import console
from quorate_cli.output.console import command_line, with_names
from quorate_client import Client
from quorate_counting.display import quoted
from quorate_counting.formats.model import listing
from quorate_office.elections.corrections import NewCode
from quorate_office.roll.electorates.announced import Replaced
from quorate_office.roll.electorates.upkeep import Renewal
from quorate_office.roll.latecomers import kept_ballots


def print_renewals(renewals: Iterable[Renewal]) -> None:
    """Print a note for each code."""
    for each in renewals:
        console.print_note(_note(each))


def print_other_codes(done: NewCode) -> None:
    """Say what became of a voter's codes outside the election or meeting that was named."""
    print_renewals(done.others)
    if done.kept:
        console.print_note(
            f"note: {done.here.login} keeps their code for {listing(done.kept)}; `quorate code "
            "reissue` replaces every code"
        )


def _note(renewal: Renewal) -> str:
    name, login, outcome, problem = renewal
    whose = f"the code of {login} for {quoted(name)}" if name else f"the lasting code of {login}"
    if outcome is None:
        again = command_line("quorate", "election", "replace-code", *with_names([], name, login))
        again = again if name else "quorate code reissue"
        return f"warning: {whose} still works: {problem}. To try again: {again}"
    if outcome == Replaced.HAS_VOTED:
        dispute = command_line("quorate", "election", "dispute", *with_names([], name, login))
        return f"warning: {whose} has voted, and that ballot stays. If they did not: {dispute}"
    invite = command_line("quorate", "mail", "invite", *with_names([], name))
    return f"note: {whose} is replaced" + f"; to send the new one: {invite}" * bool(name)


def warn_of_kept_ballots(client: Client, login: str) -> None:
    """Name the ballots that a member has in elections for other groups than theirs."""
    if kept := [quoted(each.name) for each in kept_ballots(client, login)]:
        console.warn(
            f"{login} keeps their ballot in {', '.join(kept)}, though they are in another group "
            "now; a ballot in that group's election is a second one"
        )
