"""Output about a voter's ballot: receipts, follow-up commands and notes on sealed elections.

Rule 1. The first line has the ballot's id, so it is enough on its own.
Rule 2. No choice is ever printed. A pasted command asks for it again if needed.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import UTC
from pathlib import Path
from textwrap import wrap

from quorate_cli.output import console
from quorate_cli.output.console import command_line, with_names
from quorate_cli.output.times import format_time
from quorate_client import ElectionDetails, SealedCast, SealedElection
from quorate_client.files.ballot_file import SavedBallot
from quorate_counting.publishing.secrecy_notices import key_holder_notice, shares_notice
from quorate_counting.shares import WeightUnit
from quorate_proto.v1.ballot_pb2 import Receipt
from quorate_record.anonymity import ballots_needed
from quorate_record.election_sets import Part
from quorate_record.formats.definition import Definition, format_fingerprint, is_weighted

_MAX_STEM_LENGTH = 60  # characters of a title that go into a file's name


@dataclass(frozen=True, slots=True)
class FollowUpCommands:
    """Builds the commands that check or resend a ballot.

    `flags` select the cluster, and `file` is the ballot file.
    """

    flags: Sequence[str]
    file: Path | None = None
    key: Path | None = None
    choice_from: Path | None = None
    answers_from: Path | None = None
    code_from: Path | None = None
    code: bool = False

    def check(self, ballot: SavedBallot) -> str:
        """Return the command that asks whether `ballot` was counted."""
        return self._vote_command(ballot, ["--check"])

    def cast(self, ballot: SavedBallot) -> str:
        """Return the command that resends `ballot` under the same id."""
        options = self._credential_options()
        if self.file is None:  # otherwise the ballot file has the answers
            options += _file_option("--choice-from", self.choice_from)
            options += _file_option("--answers", self.answers_from)
        return self._vote_command(ballot, options)

    def _credential_options(self) -> list[str]:
        if code_option := _file_option("--code-from", self.code_from):
            return code_option
        if self.code:
            return ["--code"]
        if self.key is not None:
            return ["--key", str(self.key)]
        return []

    def _vote_command(self, ballot: SavedBallot, options: Sequence[str]) -> str:
        if self.file is not None:
            words = [*self.flags, *options, "--ballot", str(self.file)]
        else:
            ballot_options = ["--as", ballot.voter, "--request-id", ballot.ballot_id.hex()]
            words = with_names([*self.flags, *options, *ballot_options], ballot.election)
        return command_line("quorate", "vote", *words)


def _file_option(option: str, file: Path | None) -> list[str]:
    """Return an option with its file. Standard input is left out: it cannot be read again."""
    if file is None or str(file) == "-":
        return []
    return [option, str(file)]


def show_receipt(
    ballot: SavedBallot, receipt: Receipt, *more: str, repeated: bool, as_json: bool
) -> None:
    """Print the receipt. The `more` lines are left out of JSON."""
    document = {
        "election": ballot.election,
        "outcome": "COUNTED",
        "request_id": ballot.ballot_id.hex(),
        "repeated": repeated,
        "receipt": {
            "election": receipt.election_name,
            "voter": ballot.voter,
            "ballot_id": receipt.ballot_id.hex(),
            "cluster_time": receipt.cluster_time.ToJsonString(),
        },
    }
    id_line = f"counted: ballot {receipt.ballot_id.hex()}"
    time_line = f"as of {format_time(receipt.cluster_time.ToDatetime(UTC))}, by the cluster's clock"
    console.print_result(document, id_line, time_line, *more, as_json=as_json)


def heading(election: SealedElection, set_fingerprint: str = "") -> Iterator[str]:
    """Yield the election's title, end and fingerprint. A part's letters have that of its set."""
    yield f"{election.definition.title}: sealed ballots, open until {format_time(election.ends)}"
    yield f"  fingerprint  {set_fingerprint or election.fingerprint}"
    yield "     Compare it with your letter, from the first to the last character."


def notice_lines(details: ElectionDetails) -> Iterator[str]:
    """Yield the officers' notices on a ballot, what they see of a vote, and an early close."""
    for notice in details.election.corrections.notices:
        yield f"Notice from the officers: {' '.join(notice.text.split())}"
    if details.definition.roll_call and details.election.meeting:
        yield "This is a roll call: your name and your answer go into the minutes."
    elif details.definition.roll_call:
        yield "This is a roll call: your name stands beside your vote."
    elif details.definition.officers_see_voters:
        yield "The officers can see whether you have voted."
    if details.definition.close_when_all_voted:
        yield "Voting closes sooner if everybody has voted."


def introduction(definition: Definition, weight: int, file: Path) -> Iterator[str]:
    """Yield what a voter with this weight should know before sealing a ballot."""
    yield from _weight_lines(definition, weight)
    yield from _trustee_lines(definition)
    if definition.paper_s:
        yield "  Some may vote on paper. The tellers know those papers, so only the other online"
        yield "  ballots hide yours from them."
    if definition.close_by_hand:
        yield "  The officers may end voting early."
    if definition.small == "withhold" and definition.min_cast > 1:
        condition = "have the same weight" if len(definition.classes) > 1 else "are cast"
        yield f"  Where fewer than {definition.min_cast} ballots {condition}, they stay sealed."
        yield "  Those ballots are not counted."
    elif least := ballots_needed(definition, 1):
        yield f"  If fewer than {least} ballots are cast, none is opened or counted."
    yield "  Keep your ballot file private. With the published record it shows how you"
    yield f"  voted: {file}"


def signature_status(cast: SealedCast) -> str:
    """Return a line with the number of nodes that have signed the receipt."""
    if cast.is_cast:
        return f"cast: {cast.signed} of {cast.nodes} nodes have signed for your ballot"
    needed = cast.nodes // 2 + 1
    return f"accepted, receipt unfinished: {cast.signed} of {needed} signatures"


def file_named_after(title: str, suffix: str) -> Path:
    """Return a path in the current folder, made from the safe characters of an election's title."""
    stem = _safe_stem(title)[:_MAX_STEM_LENGTH] or "sealed"
    return Path(f"{stem}{suffix}")


def ballot_file_of(part: Part) -> Path:
    """Return the default file of a set's ballot. Parts' names differ only at their ends."""
    stem = _safe_stem(part.name)
    if len(stem) > _MAX_STEM_LENGTH:
        stem = f"{stem[:_MAX_STEM_LENGTH]}-{part.electorate_id[:4].hex()}"
    return Path(f"{stem}.ballot")


def _safe_stem(title: str) -> str:
    return re.sub(r"[^\w.-]+", "-", title).strip("-.")


def sealed_ballot_json(definition: Definition, cast: SealedCast, file: Path) -> dict[str, object]:
    """Return a sealed ballot's outcome as JSON data."""
    return {
        "election": definition.title,
        "e": format_fingerprint(definition.e),
        "outcome": "CAST" if cast.is_cast else str(cast.outcome),
        "signed": cast.signed,
        "nodes": cast.nodes,
        "ballot": str(file),
    }


def _weight_lines(definition: Definition, weight: int) -> Iterator[str]:
    """Yield how much a ballot counts, and whether its weight can reveal the vote."""
    unit = WeightUnit(definition.weight_unit)
    if unit:
        how_much = f"with a share of {unit.format(weight)}"
    else:
        how_much = "once" if weight == 1 else f"{weight:,} times"
    holders = _format_holders(definition, weight)
    weighted = [is_weighted(question) for question in definition.questions]
    if all(weighted):
        yield f"  Your ballot counts {how_much}{holders}."
    elif any(weighted):
        yield f"  On weighted questions your ballot counts {how_much}{holders}."
    else:
        yield "  Every ballot counts once."
    if len(definition.classes) > 1:
        yield from _indented(shares_notice(counts_by_weight=definition.counts_by_weight))


def _indented(notice: str) -> list[str]:
    """Return a notice in the lines of the introduction, which fit a terminal of 80 columns."""
    return wrap(notice, 80, initial_indent="  ", subsequent_indent="  ")


def _format_holders(definition: Definition, weight: int) -> str:
    """Return the end of a sentence that says how many voters have this weight."""
    holders_by_weight = {
        weight_class.weight: weight_class.holders for weight_class in definition.classes
    }
    holders = holders_by_weight.get(weight, 1)
    if holders == 1:
        return ", and nobody else's does"
    return f", as do those of {holders:,} voters in all"


def _trustee_lines(definition: Definition) -> Iterator[str]:
    """Yield who opens the ballots, and how many of them together could break secrecy."""
    names = [trustee.name for trustee in definition.trustees]
    if definition.key_holder:
        yield from _indented(key_holder_notice())
        return
    if len(names) == 1:
        yield f"  {names[0]} alone opens the ballots, and could see who voted what."
        return
    yield f"  After the end they are opened by {', '.join(names[:-1])} and {names[-1]}, in turn;"
    yield f"  {definition.helpers or len(names)} of these together could see who voted what."
