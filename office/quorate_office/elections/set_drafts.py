"""The draft of a set: naming its parts, reviewing it, and making one from an announced set.

It is a file in the officer's folder, whether or not its ballots are sealed. Everything here raises
LocalError, and what the client raises.
"""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import NamedTuple

from quorate_client import Client, ElectionSet, LocalError, WrittenElection
from quorate_client.errors import local_error
from quorate_client.sealed.definition import ClusterFacts, VoterCounts, build_definition, weights_in
from quorate_common.messages import Message, message_of
from quorate_counting.definition import MAX_TITLE_BYTES, Definition
from quorate_counting.display import quoted
from quorate_office.elections.capacity import capacity_warnings
from quorate_office.elections.drafting import draft_or_empty, progress
from quorate_office.elections.runoff import sealed_terms
from quorate_office.letters.wording import Wording
from quorate_office.nominations.checks import draft_warnings
from quorate_office.nominations.declarations import with_declared_questions, without_declarations
from quorate_office.organisation.settings import Organisation
from quorate_office.results.declared import find_declarations
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.directory import Directory
from quorate_office.roll.electorates.secret import stored_ids
from quorate_office.roll.shares.weighting import with_list_unit
from quorate_office.roll.voter_counts import require_spelled_groups
from quorate_office.sealed import setups
from quorate_office.sealed.set_definitions import read_definitions, stored_plain_parts
from quorate_office.sealed.setup_folder import SetupFolder
from quorate_office.sealed.signers import receipt_key_warnings
from quorate_office.terms import require_openable, settle
from quorate_office.votes.lookup import read_details, read_sealed
from quorate_office.votes.steps import about_part, require_announced
from quorate_office.votes.vote import Vote
from quorate_proto.signing.confusables import MAX_NAME_BYTES
from quorate_proto.signing.electorate import ID_BYTES
from quorate_proto.signing.encoding import digest
from quorate_record.anonymity import ordinary_weights_warning
from quorate_record.crypto.trustee_keys import derive_keys
from quorate_record.formats.definition import Definition as SealedDefinition

SMALL_DISTRICT = 10
"""With fewer voters, a unanimous result is likely enough to warn of."""
_MAX_GROUPS_IN_NAME = 3


class PartReview(NamedTuple):
    """One part before the announcement. `problem` says why the set cannot be announced with it."""

    written: WrittenElection
    voters: int
    warnings: Sequence[Message] = ()
    problem: str = ""


class SetReview(NamedTuple):
    """What announcing a set would do.

    Attributes:
        seen: the hash of its file. Pass it to `announce`, which refuses a file that has changed.
        voters: how many members get at least one ballot.
        warnings: those that are not about one part.
        begun: the set in the cluster, once its announcement has begun. The voters are then fixed,
            so nothing is counted or checked any more.
    """

    written: WrittenElection
    seen: str
    parts: Sequence[PartReview]
    voters: int = 0
    warnings: Sequence[Message] = ()
    begun: ElectionSet | None = None

    @property
    def is_done(self) -> bool:
        """Whether every part is announced."""
        return self.begun is not None and not self.begun.unannounced

    @property
    def all_warnings(self) -> list[Message]:
        """The set's warnings, and then each part's with its name."""
        warnings = list(self.warnings)
        for part in self.parts:
            warnings += [about_part(part.written.name, warning) for warning in part.warnings]
        return warnings

    def require_no_problem(self) -> None:
        """Raise the first part's problem, if any has one."""
        for part in self.parts:
            if part.problem:
                raise LocalError(about_part(part.written.name, part.problem))


def is_set_file(file: Path) -> bool:
    """Return whether a file can be read, and is the draft of a set."""
    with suppress(LocalError):
        return SetupFolder(file).written().is_set
    return False


def named_parts(written: WrittenElection, language: str) -> list[WrittenElection]:
    """Return a set's parts under the names and titles that they are announced with."""
    if len(written.parts) == 1:  # the others are declared, so it opens as an ordinary election
        return list(written.parts)
    common = Wording(language).plain("set.common")
    title = written.definition.title
    parts = list[WrittenElection]()
    labels = set[str]()
    for number, part in enumerate(written.parts, 1):
        groups = part.definition.groups
        label = common if groups == written.definition.groups else ", ".join(groups)
        is_long = label != common and len(groups) > _MAX_GROUPS_IN_NAME
        if is_long or label in labels or _size(f"{written.name} ({label})") > MAX_NAME_BYTES:
            label = f"#{number}"
        labels.add(label)
        name = f"{written.name} ({label})"
        part_title = f"{title} ({label})"
        if _size(name) > MAX_NAME_BYTES or _size(part_title) > MAX_TITLE_BYTES:
            text = f"the name leaves no room for {quoted(label)}; shorten it, and the title"
            raise local_error(text, code="set-name-too-long", label=label)
        definition = replace(part.definition, title=part_title)
        parts.append(replace(part, name=name, definition=definition))
    return parts


def _size(text: str) -> int:
    return len(text.encode())


def parts_to_announce(setup: SetupFolder, written: WrittenElection) -> list[WrittenElection]:
    """Return the named parts, with the unit of the members' weights."""
    parts = named_parts(written, Organisation.load(setup.file.parent).language)
    return [with_list_unit(part, setup.codes) for part in parts]


def find_begun(client: Client, setup: SetupFolder, written: WrittenElection) -> ElectionSet | None:
    """Return the set that was announced from this very file, perhaps only in part."""
    election_set = client.find_set(written.name)
    if election_set is None or election_set.name != written.name:
        return None
    stored = read_definitions(setup.file.parent, election_set)
    if stored is not None and stored.file_hash == setup.file_hash():
        return election_set
    if election_set.unannounced:
        text = (
            f"{setup.file}: its announcement was begun with other settings; finish that as it was "
            f"with `quorate election announce {quoted(written.name)}`, or annul it"
        )
        raise local_error(text, code="set-changed-after-start", name=written.name)
    raise _name_taken(written.name)


def _name_taken(name: str) -> LocalError:
    text = f"there is an election named {name} already; choose another name"
    return local_error(text, code="election-name-taken")


def review(client: Client, setup: SetupFolder) -> SetReview:
    """Run the guards of the announcement, and return what it would announce."""
    seen = setup.file_hash()
    written = setup.written()
    if begun := find_begun(client, setup, written):
        language = Organisation.load(setup.file.parent).language
        fixed = [PartReview(part, voters=0) for part in named_parts(written, language)]
        return SetReview(written, seen, fixed, begun=begun)
    setups.require_future_end(client, setup, written)

    voters = Directory(client, setup.codes()).count_signed(unsigned_too=True)
    parts = parts_to_announce(setup, written)
    _require_free_names(client, setup, written, parts)

    is_sealed = written.sealed is not None
    folder = (setup.codes_file or setup.file).parent
    warnings = [*written.warnings, *_group_warnings(written, voters)]
    warnings += capacity_warnings(client, folder, written.definition, is_sealed=is_sealed)
    warnings += draft_warnings(client, folder, setup.source, written)
    facts = client.read_cluster_facts() if is_sealed else None
    reviews = list[PartReview]()
    preview = None
    for part in parts:
        part_review = _review_part(client, setup, part, voters)
        if facts is not None and not part_review.problem:
            try:
                preview = _preview(part, facts, voters)
            except LocalError as error:
                part_review = part_review._replace(problem=message_of(error))
        reviews.append(part_review)
    if preview is not None:
        warnings += receipt_key_warnings(client, preview)

    asked_groups = {group for part in parts for group in part.definition.groups}
    return SetReview(written, seen, reviews, weights_in(voters, asked_groups).total(), warnings)


def _require_free_names(
    client: Client, setup: SetupFolder, written: WrittenElection, parts: Sequence[WrittenElection]
) -> None:
    if len(parts) == 1:  # an earlier attempt may have drafted or announced it
        if progress(client, settle(client, setup.store_folder, parts[0])).is_blocked:
            raise _name_taken(written.name)
        return
    for name in (written.name, *(part.name for part in parts)):
        if setups.is_taken(client, name) or draft_or_empty(client, name).name:
            raise _name_taken(name)


def _review_part(
    client: Client, setup: SetupFolder, part: WrittenElection, voters: VoterCounts
) -> PartReview:
    definition = part.definition
    weights = weights_in(voters, definition.groups)
    count = weights.total()
    if not count:
        text = "nobody on the member list is in its groups; add members, or remove its questions"
        return PartReview(part, count, problem=Message(text, code="set-part-empty"))
    try:
        require_spelled_groups(definition.groups, voters)
    except LocalError as error:
        return PartReview(part, count, problem=message_of(error))
    try:
        require_openable(part, weights)
    except LocalError as error:
        return PartReview(part, count, problem=message_of(error))

    warnings = setups.draft_warnings(client, setup, part)
    if part.sealed is None and definition.counts_by_weight:
        rare_weights = ordinary_weights_warning(weights, definition.weight_unit)
        warnings += [rare_weights] if rare_weights else []
    if count < SMALL_DISTRICT:
        warnings.append(_small_district_warning(part, count))
    return PartReview(part, count, warnings)


def _small_district_warning(part: WrittenElection, count: int) -> Message:
    terms = part.sealed
    if terms is None or terms.small == "accept":
        text = (
            f"only {count} may vote, which is too few for secrecy: the result can reveal how they "
            "voted"
        )
        return Message(text, code="set-part-small", count=count)
    text = (
        f"only {count} may vote, which is too few for secrecy: the result can reveal how they "
        f"voted. With fewer than {terms.min_cast} ballots, none is counted"
    )
    return Message(text, code="set-part-small-sealed", count=count, least=terms.min_cast)


def _group_warnings(written: WrittenElection, voters: VoterCounts) -> Iterator[Message]:
    asked_groups = {group for part in written.parts for group in part.definition.groups}
    for group in written.definition.groups:
        if not weights_in(voters, [group]):
            text = f"nobody on the member list is in the group {quoted(group)}"
            yield Message(text, code="set-group-empty", group=group)
        elif group not in asked_groups:
            text = f"no question is for the group {quoted(group)}, so its members get no ballot"
            yield Message(text, code="set-group-unasked", group=group)


def _preview(part: WrittenElection, facts: ClusterFacts, voters: VoterCounts) -> SealedDefinition:
    """Return a part's definition with a placeholder for the key. Raises LocalError."""
    election_id = bytes(ID_BYTES)
    placeholder = derive_keys(digest(b""), election_id).public("officer")
    with_voters = facts.with_voters(voters)
    return build_definition(part, election_id, {placeholder.name: placeholder}, with_voters)


def was_interrupted(codes: CodeList, written: WrittenElection) -> bool:
    """Return whether an attempt to announce a set has begun to write its electorates."""
    return written.is_set and written.name in stored_ids(codes).values()


def copy_vote(client: Client, folder: Path, vote: Vote) -> WrittenElection:
    """Return an announced vote as an unnamed draft, with annulled parts and declared offices."""
    require_announced(vote)
    # The cluster has dropped any part that was annulled before its first ballot.
    definitions = list(stored_plain_parts(folder, vote).values())
    if not definitions:
        definitions = [read_details(client, vote, part).definition for part in vote.parts]
    if not vote.is_part:
        definitions = with_declared_questions(definitions, find_declarations(client, folder, vote))
    sealed = read_sealed(client, vote.parts[0])
    terms = None if sealed is None else sealed_terms(sealed.definition)
    return replace(join_definitions(vote.title, definitions), sealed=terms)


def join_definitions(title: str, parts: Sequence[Definition]) -> WrittenElection:
    """Return the parts of an announced vote as one unnamed draft, to copy it or to repeat it."""
    parts = [replace(part, description=without_declarations(part.description)) for part in parts]
    if len(parts) == 1:
        return WrittenElection("", replace(parts[0], title=title))
    questions = [question for part in parts for question in part.questions]
    whole = replace(
        parts[0],
        title=title,
        questions=tuple(questions),
        groups=tuple(sorted({group for part in parts for group in part.groups})),
        weighted=any(part.weighted for part in parts),
        weight_unit=max(part.weight_unit for part in parts),
    )
    if len({part.latecomers for part in parts}) > 1:  # each has got the default for its size
        whole = replace(whole, latecomers=None)
    return WrittenElection("", whole, parts=[WrittenElection("", part) for part in parts])
