"""Viewing elections: `quorate election list`, `mine` and `show`."""

from collections.abc import Sequence
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.options.common import (
    NameArgument,
    Settings,
    file_option,
    with_settings,
)
from quorate_cli.options.prompts import (
    CodeFromOption,
    CodeOption,
    OptionalAsOption,
    ReaderOption,
    VoterKeyOption,
    load_voter,
    read_as_voter,
)
from quorate_cli.output import console, election_sets, elections
from quorate_cli.output.elections import (
    ballot_lines,
)
from quorate_cli.output.outcomes import annulled_count_lines
from quorate_cli.output.times import time_columns
from quorate_client import Client, ElectionDetails
from quorate_office.votes.lookup import interrupted_sets, look_up, read_details
from quorate_office.votes.steps import describe_interrupted
from quorate_office.votes.vote import Vote
from quorate_proto.v1.election_pb2 import Election, MyElection
from quorate_proto.v1.roll_pb2 import Voter

_VOTED = {True: "yes", False: "no", None: "deleted"}

OfficerOption = Annotated[
    bool,
    typer.Option(
        "--officer",
        help="Use your officer's certificate, to see turnout that is hidden from voters.",
    ),
]


@with_settings
def show(
    settings: Settings,
    name: NameArgument,
    *,
    officer: OfficerOption = False,
    voter: ReaderOption = None,
    key: VoterKeyOption = None,
) -> None:
    """Show an election's questions, voter groups, times and turnout.

    An officer also sees its named voters.

    Example: quorate election show lunch
    """
    read_as_voter(settings, voter, key)
    with settings.client() as client:
        vote = look_up(client, name, as_officer=officer)
        parts = [read_details(client, vote, part) for part in vote.parts]
        if vote.is_set:
            _show_set(settings, vote, parts)
            return
        [details] = parts
        voters = _named_voters(settings, client, details.election)
        counts = annulled_count_lines(client.get_results(name)) if vote.is_annulled else []
    if settings.json:
        document = elections.election_json(details)
        if voters:
            document["voters"] = [voter.name for voter in voters]
        console.print_json(document)
        return
    names = [elections.describe_named_voter(voter.display_name, voter.name) for voter in voters]
    rows = list(elections.election_rows(details, names))
    rows += [("annulled", line) for line in counts]
    [first, *other_questions] = details.definition.questions
    if (
        not other_questions
        and first.text == details.election.name
        and details.definition.version == 1
    ):
        # The one question is only the election's name, as `election create` makes it.
        rows += [("choice", choice) for choice in first.choices]
        console.print_table(("", ""), rows, header=False)
        return
    console.print_table(("", ""), rows, header=False)
    console.print_line(*ballot_lines(details.definition))


def _show_set(settings: Settings, vote: Vote, parts: Sequence[ElectionDetails]) -> None:
    if settings.json:
        of_parts = [elections.election_json(part) for part in parts]
        console.print_json(election_sets.set_json(vote) | {"parts": of_parts})
        return
    console.print_table(("", ""), list(election_sets.set_rows(vote)), header=False)
    election_sets.print_parts(vote)
    for part in parts:
        groups = ", ".join(part.election.groups)
        console.print_line(
            "", f"{part.election.name}, for {groups}", *ballot_lines(part.definition)
        )


def _named_voters(settings: Settings, client: Client, election: Election) -> list[Voter]:
    """Return an election's named voters, if an officer asks and they are not deleted."""
    if not election.named_voters or election.HasField("delete_time"):
        return []
    if not settings.profile().has_officer_key():
        return []
    return list(client.list_entries(election.electorate))


@with_settings
def list_(settings: Settings) -> None:
    """List every election.

    Example: quorate election list
    """
    with settings.client() as client:
        listed = client.list_elections()
        console.warn(*map(describe_interrupted, interrupted_sets(client, listed, drafts=())))
    if settings.json:
        console.print_json([elections.summary_json(election) for election in listed])
        return
    times = time_columns([elections.end_of(election) for election in listed])
    heading = ["election", "state", "end", *_local_heading(times), "by"]
    rows = [
        [election.name, elections.state_of(election), *ends, election.creator]
        for election, ends in zip(listed, times, strict=True)
    ]
    ballot_states = [elections.ballots_state(election) for election in listed]
    if any(ballot_states):
        heading.append("ballots")
        for row, ballot_state in zip(rows, ballot_states, strict=True):
            row.append(ballot_state)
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
    voter_key, _ = load_voter(settings, voter, key, code_from, use_code=code)
    with settings.client() as client:
        entries = client.list_my_elections(by=voter_key, include_deleted=True)
    listed = [entry for entry in entries if not entry.excluded]
    if settings.json:
        console.print_json([_my_election_json(entry) for entry in listed])
        return
    times = time_columns([elections.end_of(entry.election) for entry in listed])
    rows = [
        (entry.election.name, elections.state_of(entry.election), _voted_in_words(entry), *ends)
        for entry, ends in zip(listed, times, strict=True)
    ]
    console.print_table(("election", "state", "voted", "end", *_local_heading(times)), rows)
    if any(entry.voted or entry.on_paper for entry in listed):
        console.print_note(
            "note: if this shows a ballot that you did not cast, or paper that you did not ask "
            "for, tell the election officers at once"
        )


def _my_election_json(entry: MyElection) -> dict[str, object]:
    document = elections.summary_json(entry.election)
    document["voted"] = _voted(entry)
    if entry.election.HasField("paper"):
        document["on_paper"] = entry.on_paper
    return document


def _voted_in_words(entry: MyElection) -> str:
    if entry.needs_other_code:
        return "needs its own code"
    return "on paper" if entry.on_paper else _VOTED[_voted(entry)]


def _voted(entry: MyElection) -> bool | None:
    """Return whether the voter has voted, or None if that was deleted."""
    return None if entry.election.HasField("delete_time") else entry.voted
