"""The commands about who votes in an election, and who may read it.

They are `voters`, `codes`, `electorate`, `link` and `disclose`. An election's electorate is its own
list of voters, which is fixed when it is announced.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Annotated

from quorate_cli.commands.election.corrections import ElectionArgument
from quorate_cli.options.actions import action_id, interrupt_hint, require_done, require_vote
from quorate_cli.options.codes import CodesOption, load_codes
from quorate_cli.options.common import RequestIdOption, Settings, file_option, with_settings
from quorate_cli.options.mail_account import UrlOption, as_option_error
from quorate_cli.options.prompts import YesOption, confirm
from quorate_cli.output import console
from quorate_client import Client, LocalError
from quorate_client.files.output import write_output
from quorate_counting.shares import WeightUnit
from quorate_office.elections import corrections
from quorate_office.letters.mailing import parse_root_url
from quorate_office.organisation.operator_site import refuse_other_site
from quorate_office.organisation.settings import Organisation
from quorate_office.roll.electorates import export
from quorate_office.roll.electorates.announced import Electorate
from quorate_office.roll.shares.units import weight_unit
from quorate_office.votes.lookup import look_up
from quorate_proto.v1.roll_pb2 import Voter

OutputOption = Annotated[Path, file_option("--output", "The file to write.", "FILE.csv")]


@dataclass(frozen=True)
class _Participation:
    """The ways in which the voters of one election have taken part."""

    voted: frozenset[str] | None
    """The login ids of those who have voted. None if officers may not see that."""
    marked: set[str] | None
    """Those who are marked for paper. None if the election takes no paper."""
    disputed: set[str]
    left: Mapping[str, Sequence[str]] | None
    """In a set, the parts that each member has left, if they have cast any ballot."""

    def has_voted(self, entry: Voter) -> bool | None:
        return None if self.voted is None else entry.name in self.voted

    def is_marked(self, entry: Voter) -> bool:
        return self.marked is not None and entry.name in self.marked

    def is_disputed(self, entry: Voter) -> bool:
        return entry.name in self.disputed


def _marked(client: Client, electorate: Electorate) -> set[str] | None:
    """Return the login ids of those who are marked for paper, if the election takes any."""
    marked = set[str]()
    for part in electorate.parts:
        if not client.get_election(part.name).HasField("paper"):
            return None
        if numbers := {mark.member for mark in client.list_paper_marks(part.name)}:
            marked |= {entry.name for entry in part.entries() if entry.number in numbers}
    return marked


@with_settings
def voters(settings: Settings, election: ElectionArgument, codes: CodesOption = None) -> None:
    """List an election's voters, who of them has voted, and the members who are not among them.

    For the registrar, in an election that has `codes` or `latecomers`. A secret ballot shows who
    has voted only with `officers_see_voters = true`.

    Example: quorate election voters board
    """
    with settings.client() as client:
        vote = look_up(client, election, meetings=True)
        electorate = corrections.require_electorate(client, load_codes(codes), vote)
        is_meeting = electorate.is_meeting and electorate.name == election
        voted = None if is_meeting else electorate.voted(election)
        entries = list(electorate.entries())
        missing = electorate.missing()
        participation = _Participation(
            voted,
            marked=None if electorate.is_meeting else _marked(client, electorate),
            disputed=electorate.disputed(election, entries),
            left=electorate.ballots_left(),
        )
    is_weighted = any(entry.weight > 1 for entry in entries)
    unit = weight_unit(electorate.codes) if is_weighted else WeightUnit()
    if settings.json:
        document = {
            "voters": [_voter_json(entry, participation, unit) for entry in entries],
            "missing": [member.login_id for member in missing],
        }
        console.print_json(document)
        return

    rows = [_voter_row(entry, participation, unit) for entry in entries]
    rows += [(member.display_name, member.login_id, "", "not admitted") for member in missing]
    console.print_table(("name", "login id", "share" if unit else "weight", "voted"), rows)
    if voted is not None:
        on_paper = ", or are marked for paper" if participation.marked else ""
        console.print_line(f"{len(voted):,} of {len(entries):,} have voted{on_paper}")
    elif not is_meeting:
        console.print_note("note: in this secret ballot, officers do not see who has voted")


def _voter_json(entry: Voter, participation: _Participation, unit: WeightUnit) -> dict[str, object]:
    weight = entry.weight or 1
    document: dict[str, object] = {
        "login_id": entry.name,
        "display_name": entry.display_name or entry.name,
        "weight": weight,
        "voted": participation.has_voted(entry),
        "disputed": participation.is_disputed(entry),
    }
    if participation.marked is not None:
        document["on_paper"] = participation.is_marked(entry)
    if participation.left and (left := participation.left.get(entry.name)):
        document["left"] = left
    if unit:
        document["share"] = unit.format(weight)
    return document


def _voter_row(entry: Voter, participation: _Participation, unit: WeightUnit) -> tuple[str, ...]:
    if participation.is_disputed(entry):
        voted = "disputed"
    elif participation.is_marked(entry):
        voted = "on paper"
    elif participation.left and participation.left.get(entry.name):
        voted = "in part"
    else:
        voted = {True: "yes", False: "no", None: ""}[participation.has_voted(entry)]
    return entry.display_name or entry.name, entry.name, unit.format(entry.weight or 1), voted


@with_settings
def codes_(
    settings: Settings, election: ElectionArgument, output: OutputOption, codes: CodesOption = None
) -> None:
    """Write the members' codes for one election or meeting, for a mail merge or a script.

    For the registrar. Anyone with the file can vote for everybody, so delete it after use.
    `quorate mail` and `quorate letters` do not need it.

    Example: quorate election codes board --output board-codes.csv
    """
    with settings.client() as client:
        vote = look_up(client, election, meetings=True)
        electorate = corrections.require_electorate(client, load_codes(codes), vote)
        letters = electorate.letters()
    write_output(output, export.format_codes(letters, weight_unit(electorate.codes)))
    export.log_export(electorate.codes, vote, letters)
    _print_written(settings, election, output, len(letters))


@with_settings
def electorate_(settings: Settings, election: ElectionArgument, output: OutputOption) -> None:
    """Write the list of an election's voters for an auditor: `quorate audit --roll` takes it.

    For any officer. It has names, and no codes. With the record it shows who has voted.

    Example: quorate election electorate board --output board-voters.csv
    """
    with settings.client() as client:
        vote = look_up(client, election, meetings=True)
        electorate = corrections.require_electorate(client, load_codes(None), vote)
        entries = electorate.entries_with_erased()
    unit = weight_unit(electorate.codes)
    write_output(output, export.format_for_auditors(entries, unit))
    _print_written(settings, election, output, len(entries))


def _print_written(settings: Settings, election: str, output: Path, count: int) -> None:
    document = {"election": election, "file": str(output), "voters": count}
    console.print_result(document, f"written: {output}, voters: {count:,}", as_json=settings.json)


@with_settings
def link(settings: Settings, election: ElectionArgument, url: UrlOption = None) -> None:
    """Print the link with which an auditor reads an election that is for members only.

    For any officer. It leads to the result, the certificate and the record, and casts no vote.
    Everybody gets the same link, and it cannot be revoked. Commands take it with --read-with.

    Example: quorate election link board > auditor-link.txt
    """
    with as_option_error():
        refuse_other_site(Path(), url)
        site = url or Organisation.load(Path()).with_hosted_site(Path()).site
    if not site:
        raise LocalError("the address of the voting site is not set; give it with --url")
    with settings.client() as client:
        root = parse_root_url(site, allow_lan=True)
        auditors_link = export.read_link(root, election, client.get_read_token(election))
    if settings.json:
        console.print_json({"election": election, "link": auditors_link})
    else:
        console.print_text(f"{auditors_link}\n")


@with_settings
def disclose(
    settings: Settings,
    election: ElectionArgument,
    yes: YesOption = False,
    request_id_hex: RequestIdOption = None,
) -> None:
    """Make an election, or a meeting with all its votes, public for good.

    For the registrar. Anybody can then read its questions, its result and its record.

    Example: quorate election disclose board --yes
    """
    repeated_id = action_id(request_id_hex)
    with settings.client() as client:
        vote = require_vote(client, election, meetings=True)
        confirm(f"Let anybody read {election}? This cannot be undone.", yes=yes)
        with interrupt_hint(["log", *settings.flags()]):
            outcome = require_done(corrections.disclose(client, vote, action_id=repeated_id))
    document = {"election": election, "outcome": outcome}
    console.print_result(document, f"public: {election}", as_json=settings.json)
