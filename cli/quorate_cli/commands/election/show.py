"""Viewing elections: `quorate election list`, `mine`, `show`, `watch` and `result`.

The countdown of `watch` follows the cluster's clock, which comes with each update. Between updates
it advances by the local monotonic clock.
"""

import json
import sys
import time
from collections.abc import Generator, Sequence
from contextlib import contextmanager, suppress
from datetime import UTC, timedelta
from enum import StrEnum
from pathlib import Path
from typing import Annotated

import typer
from rich.live import Live
from rich.text import Text

from quorate_cli import streams
from quorate_cli.options.common import (
    NameArgument,
    Settings,
    file_option,
    with_settings,
)
from quorate_cli.options.prompts import CodeFromOption, CodeOption, OptionalAsOption, load_voter
from quorate_cli.output import console, elections
from quorate_cli.output.console import TolerantConsole, command_line, with_names
from quorate_cli.output.elections import (
    ballot_lines,
    format_duration,
    format_turnout,
    state_of,
    turnout_json,
)
from quorate_cli.output.outcomes import Deleted
from quorate_cli.output.results import require_available, result_lines
from quorate_cli.output.times import format_iso, format_time, time_columns
from quorate_client import ElectionState, NotFound
from quorate_client.files.io import write_file
from quorate_counting.display import visible
from quorate_counting.publishing.export import write_csv, write_json, write_page
from quorate_counting.publishing.publication import Publication
from quorate_office.publishing import fetch_publication, write_ballots
from quorate_office.refusal import describe_awaited_paper
from quorate_proto.v1.election_pb2 import MyElection, WatchElectionResponse

_BAR = 40  # columns
_VOTED = {True: "yes", False: "no", None: "deleted"}


class ElectionView:
    """The latest update of an election, with a running countdown."""

    def __init__(self, seen: WatchElectionResponse, unit: str = "") -> None:
        self.election = seen.election
        self._unit = unit
        self._cluster_time = seen.cluster_time.ToDatetime(UTC)
        self._seen_at = time.monotonic()

    def as_json(self) -> dict[str, object]:
        """Return the update as JSON data."""
        return {
            "election": self.election.name,
            "state": state_of(self.election),
            "cluster_time": format_iso(self._cluster_time),
            "end_time": format_iso(self.election.end_time.ToDatetime(UTC)),
            "turnout": turnout_json(self.election),
            "annulled_because": self.election.annulled_because,
        }

    def line(self) -> str:
        """Return it in one line, for a log."""
        at = format_iso(self._cluster_time.replace(microsecond=0))
        return ", ".join([f"{at} {state_of(self.election)}", *self._details()])

    def lines(self) -> Sequence[str]:
        """Return it for a terminal."""
        election = self.election
        lines = [f"{election.title or election.name}: {state_of(election)}", *self._details()]
        if election.turnout.eligible:
            full = min(election.turnout.voted * _BAR // election.turnout.eligible, _BAR)
            lines.append("#" * full + "." * (_BAR - full))
        return lines

    def _details(self) -> list[str]:
        election = self.election
        details = list[str]()
        if election.annulled_because:
            return [f"reason: {election.annulled_because}"]
        if election.HasField("turnout"):
            weighted = election.turnout.eligible_weight > 0
            turnout = format_turnout(election.turnout, weighted=weighted, unit=self._unit)
            details.append(f"{turnout} have voted")
        if election.paper.awaited:
            deadline = format_time(election.paper.deadline.ToDatetime(UTC))
            details.append(f"waits for paper ballots until {deadline}")
        if election.state in _NEXT_EVENT:
            word, moment = _NEXT_EVENT[ElectionState(election.state)]
            then = getattr(election, moment).ToDatetime(UTC)
            now = self._cluster_time + timedelta(seconds=time.monotonic() - self._seen_at)
            details.append(
                f"{word} in {format_duration((then - now).total_seconds())}, at {format_time(then)}"
            )
        return details


_NEXT_EVENT = {
    ElectionState.OPEN: ("ends", "end_time"),
    ElectionState.ANNOUNCED: ("opens", "open_time"),
}


class WatchScreen:
    """Shows successive updates; see `watch_screen`."""

    def __init__(self, console: TolerantConsole, *, redrawn: bool) -> None:
        self._console = console
        self._redrawn = redrawn
        self._last: ElectionView | None = None

    def show(self, view: ElectionView) -> None:
        """Show a new update."""
        changed = self._last is None or self._last.election != view.election
        self._last = view
        if changed and not self._redrawn:
            self._console.print_line(view.line())

    def render(self) -> Text:
        """Return what the terminal shows at this moment."""
        lines = () if self._last is None else self._last.lines()
        return Text("\n".join(map(visible, lines)))


@contextmanager
def watch_screen() -> Generator[WatchScreen]:
    """Open a screen: a terminal is redrawn every second, anything else gets lines."""
    console = TolerantConsole(sys.stdout)
    redrawn = console.is_terminal and not console.is_dumb_terminal
    screen = WatchScreen(console, redrawn=redrawn)
    if not redrawn:
        yield screen
        return
    with Live(
        console=console,
        get_renderable=screen.render,
        refresh_per_second=2,
        redirect_stdout=False,
        redirect_stderr=False,
    ):
        yield screen


class Format(StrEnum):
    """How a result is written."""

    TABLE = "table"
    JSON = "json"
    CSV = "csv"
    HTML = "html"
    BLT = "blt"
    ABIF = "abif"


_WRITERS = {Format.JSON: write_json, Format.CSV: write_csv, Format.HTML: write_page}

OfficerOption = Annotated[
    bool,
    typer.Option(
        "--officer",
        help="Use your officer's certificate, to see turnout that is hidden from voters.",
    ),
]


@with_settings
def show(settings: Settings, name: NameArgument, *, officer: OfficerOption = False) -> None:
    """Show an election's questions, voter groups, times and turnout.

    Example: quorate election show lunch
    """
    with settings.client() as client:
        now = client.get_election_details(name, as_officer=officer)
    if settings.json:
        console.print_json(elections.election_json(now))
        return
    rows = list(elections.election_rows(now))
    [first, *more] = now.definition.questions
    if not more and first.text == now.election.name and now.definition.version == 1:
        # The question is just the election's name.
        rows += [("choice", choice) for choice in first.choices]
        console.print_table(("", ""), rows, header=False)
        return
    console.print_table(("", ""), rows, header=False)
    console.print_line(*ballot_lines(now.definition))


@with_settings
def list_(settings: Settings) -> None:
    """List every election.

    Example: quorate election list
    """
    with settings.client() as client:
        listed = client.list_elections()
    if settings.json:
        console.print_json([elections.summary_json(election) for election in listed])
        return
    times = time_columns([elections.end_of(election) for election in listed])
    heading = ["election", "state", "end", *_local_heading(times), "by"]
    rows = [
        [election.name, elections.state_of(election), *ends, election.creator]
        for election, ends in zip(listed, times, strict=True)
    ]
    if any(kept := [elections.ballots_state(election) for election in listed]):
        for row, cell in zip([heading, *rows], ["ballots", *kept], strict=True):
            row.append(cell)
    console.print_table(heading, rows)


def _local_heading(times: Sequence[Sequence[str]]) -> Sequence[str]:
    """Return the heading of the local time column, if the local zone is not UTC."""
    return ("here",) if any(len(ends) > 1 for ends in times) else ()


@with_settings
def mine(
    settings: Settings,
    voter: OptionalAsOption = None,
    key: Annotated[Path | None, file_option("--key", "Your private key file.")] = None,
    code: CodeOption = False,
    code_from: CodeFromOption = None,
) -> None:
    """List the elections you can vote in, and whether you have voted.

    Example: quorate election mine --as alice --key alice.pem
    """
    by, _ = load_voter(settings, voter, key, code_from, use_code=code)
    with settings.client() as client:
        of_group = client.list_my_elections(by=by, include_deleted=True)
    listed = [each for each in of_group if not each.excluded]
    if settings.json:
        console.print_json(
            [
                elections.summary_json(each.election)
                | {"voted": _voted(each)}
                | ({"on_paper": each.on_paper} if each.election.HasField("paper") else {})
                for each in listed
            ]
        )
        return
    times = time_columns([elections.end_of(each.election) for each in listed])
    rows = [
        (
            each.election.name,
            elections.state_of(each.election),
            _voted_in_words(each),
            *ends,
        )
        for each, ends in zip(listed, times, strict=True)
    ]
    console.print_table(("election", "state", "voted", "end", *_local_heading(times)), rows)


def _voted_in_words(mine: MyElection) -> str:
    if mine.needs_other_code:
        return "needs its own code"
    return "on paper" if mine.on_paper else _VOTED[_voted(mine)]


def _voted(mine: MyElection) -> bool | None:
    """Return whether the voter has voted, or None if that was deleted."""
    return None if mine.election.HasField("delete_time") else mine.voted


@with_settings
def watch(settings: Settings, name: NameArgument, *, officer: OfficerOption = False) -> None:
    """Show live turnout and time left until an election closes.

    Continues if a node fails. In a terminal the display updates in place. Otherwise each change
    prints one line, which is JSON with --json.

    Example: quorate election watch lunch
    """
    annulled = False
    unit = None
    with settings.client() as client, watch_screen() as screen:
        for seen in client.watch_election(name, as_officer=officer):
            if unit is None and seen.election.turnout.eligible_weight and not settings.json:
                unit = client.get_election_details(name, as_officer=officer).definition.weight_unit
            view = ElectionView(seen, unit or "")
            if settings.json:
                console.print_text(json.dumps(view.as_json()) + "\n")
            else:
                screen.show(view)
            annulled = bool(seen.election.annulled_because)
            if seen.election.state not in {ElectionState.ANNOUNCED, ElectionState.OPEN}:
                break
            if streams.is_reader_gone(sys.stdout):  # `| head`
                return
    if not (settings.json or annulled):
        words = ["election", "result", *with_names(["--wait", *settings.flags()], name)]
        console.print_note(f"the result: {command_line('quorate', *words)}")


@with_settings
def result(  # noqa: PLR0913 - as many ways to write it
    settings: Settings,
    name: NameArgument,
    *,
    wait: Annotated[
        bool, typer.Option("--wait", help="Wait until the result is available.")
    ] = False,
    form: Annotated[
        Format | None,
        typer.Option(
            "--format",
            metavar="FORMAT",
            help="table (default), json, csv for spreadsheets or html for browsers. blt and abif "
            "give the ballots themselves, if they are published.",
            show_default=False,
        ),
    ] = None,
    question: Annotated[
        str | None,
        typer.Option(
            "--question",
            metavar="ID",
            help="With blt or abif: the question whose ballots you want.",
        ),
    ] = None,
    to: Annotated[Path | None, file_option("--output", "Write the result to this file.")] = None,
) -> None:
    """Show the result of an election: who is elected, and the full count.

    Every node gives everyone exactly the same result.

    Example: quorate election result lunch --wait

    Example: quorate election result board --format html --output board.html
    """
    if settings.json and form not in {None, Format.JSON}:
        raise typer.BadParameter(f"give --json or --format {form}, not both")
    form = form or (Format.JSON if settings.json else Format.TABLE)
    with settings.client() as client:
        if wait:
            with suppress(NotFound):  # the result's outcome reports it
                if (election := client.get_election(name)).paper.awaited:
                    console.print_note(f"note: {describe_awaited_paper(election)}")
        results = client.wait_results(name) if wait else client.get_results(name)
        require_available(results)
        publication = fetch_publication(client, name, results)
        if form is Format.BLT or form is Format.ABIF:
            if client.get_election(name).HasField("delete_time"):
                raise Deleted("For the result itself, leave out --format")
            asked = _question_id(publication, question)
            written = write_ballots(client, publication, asked, in_abif=form is Format.ABIF)
        elif form is Format.TABLE:
            written = "".join(f"{visible(o)}\n" for o in result_lines(publication)).encode()
        else:
            written = _WRITERS[form](publication)
    if to is None:
        console.print_bytes(written)
    else:
        write_file(to, written, mode=None)
        console.print_note(f"written: {to}")


def _question_id(publication: Publication, question_id: str | None) -> str:
    known = [question.id for question in publication.definition.questions]
    if question_id is None and len(known) == 1:
        return known[0]
    if question_id not in known:
        raise typer.BadParameter(f"choose a question: --question {', '.join(known)}")
    return question_id
