"""`quorate vote` in a set of elections: the voter's ballots, one after the other.

Rule 1. The fingerprint on the letter covers the hashes of all parts. A ballot is encrypted only for
        an election with one of those hashes.
Rule 2. Prepared answers are checked for all ballots before the first is sent.
Rule 3. A ballot that is cast is passed over, so repeating the command finishes the rest.
"""

from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from pathlib import Path
from typing import NoReturn, Self, cast

import typer

from quorate_cli.commands import vote_sealed
from quorate_cli.options.ballot import (
    MAX_LISTED_ELECTIONS,
    BallotSource,
    read_answers,
    read_prepared_vote,
    require_open,
)
from quorate_cli.options.ballot_paper import Paper
from quorate_cli.options.common import Settings
from quorate_cli.output import console
from quorate_cli.output.ballots import ballot_file_of
from quorate_cli.output.console import command_line, with_names
from quorate_cli.output.outcomes import IF_NOT_YOU, Rejected, rejected
from quorate_client import (
    Client,
    ElectionDetails,
    ElectionSet,
    ElectionState,
    LocalError,
    NotDone,
    QuorateError,
    SetBallots,
    Untrusted,
    VoterKey,
)
from quorate_proto.v1.election_pb2 import MyElection
from quorate_record.election_sets import Part, SetTerms
from quorate_record.formats.definition import format_fingerprint, parse_fingerprint

CastPlain = Callable[[str, BallotSource, Path | None], None]
"""Casts the plain ballot of an election with this name, through this file if there is one."""
_REPLACED = "your code was replaced; go on with the one in your newest e-mail or letter"
_NOT_YOURS = "this ballot is not one of yours"


@dataclass(frozen=True, slots=True)
class SetVoter:
    """A voter in a set. `listed` has the parts that their keys open, also annulled ones."""

    settings: Settings
    by: VoterKey
    name: str
    terms: SetTerms
    listed: Sequence[MyElection]

    @classmethod
    def find(cls, settings: Settings, by: VoterKey, name: str | None) -> Self | None:
        """Return the voter in the set of this name or part, or else in that of their code."""
        with settings.query_client() as client:
            found = by.election_set or _find_quietly(client, name or "")
            if found is None:
                return None
            if name not in {None, found.name, *(part.name for part in found.terms.parts)}:
                return None
            try:
                mine = list(client.list_my_elections(by=by, page_size=MAX_LISTED_ELECTIONS))
            except NotDone as error:
                raise NotDone(f"not cast (definite): {error}") from error
        listed = [entry for entry in mine if entry.election.part_of == found.name]
        return cls(settings, by, found.name, found.terms, listed)

    @property
    def my_ballots(self) -> SetBallots:
        """The voter's ballots. Raises Rejected if they have none."""
        for entry in self.listed:
            if my_ballots := SetBallots.of(entry):
                return my_ballots
        for entry in self.listed:
            if entry.number:  # then all of their ballots are annulled
                require_open(entry.election)
            vote_sealed.refuse_outsider(
                self.settings, entry.election.name, self.by, "GROUP_NOT_ALLOWED"
            )
        raise rejected("GROUP_NOT_ALLOWED")

    def show_ballots(self) -> None:
        """Print what the nodes say about each of the voter's ballots."""
        numbers = {entry.election.name: entry.number for entry in self.listed}
        documents = list[dict[str, object]]()
        lines = list[str]()
        for ballot in self.my_ballots.ballots:
            name = ballot.election.name
            documents.append({"election": name, "voted": ballot.voted, "on_paper": ballot.on_paper})
            state = "cast" if ballot.voted else "on paper" if ballot.on_paper else "not cast"
            lines.append(f"{self._label(ballot)}: {state}")
            if ballot.election.sealed and not ballot.voted and numbers.get(name):
                check = self._command(name, "--check", "--number", str(numbers[name]))
                lines.append(f"  after the end, the record proves that: {check}")
        document = {"election": self.name, "ballots": documents}
        console.print_result(document, *lines, *self._annulled_lines(), as_json=self.settings.json)

    def _annulled_lines(self) -> list[str]:
        return [f"{ballot.title}: annulled: {ballot.reason}" for ballot in self.my_ballots.annulled]

    def _label(self, ballot: MyElection) -> str:
        position = self.my_ballots.position(ballot.election.name)
        return f"Ballot {position} of {len(self.my_ballots.ballots)}, {ballot.election.title}"

    def _command(self, name: str, *options: str) -> str:
        words = with_names([*self.settings.flags(), *options], name)
        return command_line("quorate", "vote", *words)

    def vote(
        self,
        name: str | None,
        source: BallotSource,
        file: Path | None,
        fingerprint: str | None,
        cast_plain: CastPlain,
    ) -> None:
        """Cast the ballot that `name` means, or all that are due if it means the set."""
        self._check_fingerprint(name, fingerprint)
        console.print_note(*self._annulled_lines())
        is_whole = name in {None, self.name}
        sources = self._choose(source) if is_whole else {self._own(name or ""): source}
        done = {ballot.election.name for ballot in self.my_ballots.ballots if ballot.voted}

        def cast_all() -> None:
            for index, (part, own_source) in enumerate(sources.items()):
                self._announce(part)
                own_file = _numbered(file, self.terms, part) if file and is_whole else file
                if self.terms.is_sealed or fingerprint is not None:
                    is_compared = index > 0 or fingerprint is not None
                    self._cast_sealed(part, own_source, own_file, is_compared=is_compared)
                else:
                    cast_plain(part.name, own_source, own_file)
                done.add(part.name)

        if not is_whole:
            cast_all()
            console.print_note(*self._what_is_left(done))
            return
        try:
            with console.gathering_results() as documents:
                cast_all()
        except (QuorateError, typer.Abort):
            if len(sources) > 1:
                console.print_note(*self._what_is_left(done))
            raise
        left = [ballot.election.name for ballot in self._left(done)]
        document = {"election": self.name, "ballots": documents, "left": left}
        console.print_result(document, *self._what_is_left(done), as_json=self.settings.json)

    def _check_fingerprint(self, name: str | None, fingerprint: str | None) -> None:
        """Apply rule 1. A part that is named may also come with its own fingerprint."""
        if fingerprint is None:
            return
        hashes = [part.definition_hash for part in self.terms.parts if part.name == name]
        start = parse_fingerprint(fingerprint)
        if not any(known.startswith(start) for known in (self.terms.hash, *hashes)):
            raise Untrusted(
                f"{self.name} has another fingerprint than your letter: do not vote here. If you "
                "typed it correctly, show your letter to the election officers"
            )

    def _part(self, name: str) -> Part:
        for part in self.terms.parts:
            if part.name == name:
                return part
        raise Untrusted(f"{name}: the fingerprint of {self.name} does not cover this ballot")

    def _own(self, name: str) -> Part:
        """Return a part that the voter has named. Raises Rejected unless their keys open it."""
        if any(entry.election.name == name and entry.number for entry in self.listed):
            return self._part(name)
        for ballot in self.my_ballots.ballots:
            if ballot.election.name == name:
                raise _why_not(ballot)
        names = ", ".join(repr(ballot.election.name) for ballot in self.my_ballots.ballots)
        raise Rejected("GROUP_NOT_ALLOWED", f"{_NOT_YOURS}, which are: {names}")

    def _choose(self, source: BallotSource) -> dict[Part, BallotSource]:
        """Return the ballots to cast now, each with its answers. Raises Rejected for none."""
        my_ballots = self.my_ballots
        own = [ballot for ballot in my_ballots.ballots if not ballot.needs_other_code]
        details = self._read_details(my_ballots.ballots)
        shares = _split_answers(source.answers_from, details) if source.answers_from else {}
        chosen = list[str]()
        for ballot in own:
            name = ballot.election.name
            is_open = ballot.election.state == ElectionState.OPEN
            is_wanted_again = bool(shares[name]) if shares else not my_ballots.due
            is_changed = ballot.voted and details[name].definition.revote and is_wanted_again
            if ballot in my_ballots.due or (is_open and is_changed):
                chosen.append(name)
        if not chosen:
            self._refuse_all()
        if source.is_given and not shares and len(chosen) > 1:
            raise typer.BadParameter(
                f"you have {len(chosen)} ballots to cast; give all answers with --answers FILE, "
                f"or name one ballot: {', '.join(map(repr, chosen))}"
            )

        if shares:
            for name in chosen:  # rule 2
                _check_share(source, details[name], shares[name])
        for ballot in my_ballots.ballots:
            if ballot.voted and ballot.election.name not in chosen:
                console.print_note(f"{self._label(ballot)}: cast earlier, and left as it is")
        return {self._part(name): replace(source, answers=shares.get(name)) for name in chosen}

    def _read_details(self, ballots: Sequence[MyElection]) -> dict[str, ElectionDetails]:
        """Return these ballots by name, and the annulled ones: a file may answer those too."""
        details = dict[str, ElectionDetails]()
        for ballot in (*ballots, *self.listed):
            name = ballot.election.name
            if name in details or not (ballot.number or ballot in ballots):
                continue
            with self.settings.query_client() as client:
                client.use_read_token(ballot.read_token)  # it may be under another code
                details[name] = client.get_election_details(name)
        return details

    def _refuse_all(self) -> NoReturn:
        my_ballots = self.my_ballots
        if my_ballots.are_all_cast:
            raise Rejected("ALREADY_CAST", f"all your ballots are cast already. {IF_NOT_YOU}")
        uncast = [ballot for ballot in my_ballots.ballots if not ballot.voted]
        raise _why_not((my_ballots.left or uncast)[0])

    def _announce(self, part: Part) -> None:
        ballots = self.my_ballots.ballots
        position = self.my_ballots.position(part.name)
        if position and len(ballots) > 1:
            console.print_note("", f"Ballot {position} of {len(ballots)}")

    def _cast_sealed(
        self, part: Part, source: BallotSource, file: Path | None, *, is_compared: bool
    ) -> None:
        # The hash is passed only once it is vouched for: it spares the voter the comparison.
        fingerprint = format_fingerprint(part.definition_hash) if is_compared else None
        sealed = vote_sealed.find_election(self.settings, part.name, fingerprint)
        if sealed is None or sealed.definition.e != part.definition_hash:
            raise Untrusted(f"{part.name}: the fingerprint of {self.name} is for another ballot")
        set_fingerprint = format_fingerprint(self.terms.hash)
        booth = vote_sealed.Booth(
            self.settings, sealed, file or ballot_file_of(part), set_fingerprint
        )
        booth.vote(self.by.for_election(part.name), source)

    def _left(self, done: set[str]) -> list[MyElection]:
        return [ballot for ballot in self.my_ballots.left if ballot.election.name not in done]

    def _what_is_left(self, done: set[str]) -> list[str]:
        """Return the last lines: that all ballots are cast, or how to go on."""
        ballots = self.my_ballots.ballots
        if all(ballot.election.name in done for ballot in ballots):
            return ["All your ballots are cast."]
        lines = [f"Ballots cast: {len(done)} of {len(ballots)}."]
        left = self._left(done)
        if any(not ballot.needs_other_code for ballot in left):
            credential = ["--code"] if self.by.electorate else []
            lines.append(f"To go on: {self._command(self.name, *credential)}")
        elif left:
            lines.append(f"For the rest, {_REPLACED}.")
        return lines


def _find_quietly(client: Client, name: str) -> ElectionSet | None:
    """Look for a set after another error, which a failure of this must not hide."""
    with suppress(QuorateError):
        return client.find_set(name)
    return None


def _why_not(ballot: MyElection) -> Rejected:
    """Return why the voter cannot cast a ballot of theirs with this code."""
    require_open(ballot.election)
    if ballot.voted:
        return rejected("ALREADY_CAST")
    return rejected("ON_PAPER") if ballot.on_paper else Rejected("KEY_REPLACED", _REPLACED)


def _numbered(file: Path, terms: SetTerms, part: Part) -> Path:
    """Return one ballot's file, for the --ballot of a whole set."""
    return file.with_stem(f"{file.stem}-{terms.parts.index(part) + 1}")


def _split_answers(
    file: Path, details: Mapping[str, ElectionDetails]
) -> dict[str, dict[str, object]]:
    """Return the file's answers by ballot. The questions' ids are unique in a set."""
    content = read_answers(file)
    if not isinstance(content, dict):
        raise LocalError(f'{file}: must be an object: {{"chair": "Ann"}}')
    ballot_by_id = {
        question.id: name
        for name, ballot in details.items()
        for question in ballot.definition.questions
    }
    shares = {name: dict[str, object]() for name in details}
    for question_id, answer in cast("dict[str, object]", content).items():
        if question_id not in ballot_by_id:
            raise LocalError(
                f"{file}: {question_id!a:.70} is not a question on your ballots; their ids are "
                f"{', '.join(ballot_by_id)}; nothing was sent"
            )
        shares[ballot_by_id[question_id]][question_id] = answer
    return shares


def _check_share(
    source: BallotSource, details: ElectionDetails, share: Mapping[str, object]
) -> None:
    paper = Paper(withdrawn=details.withdrawn)
    try:
        read_prepared_vote(details.definition.questions, share, paper)
    except ValueError as error:
        raise LocalError(f"{source.answers_from}: {error}; nothing was sent") from error
