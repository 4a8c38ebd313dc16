"""Announcing a set of elections. After a kill at any point, repeating it finishes it.

Rule 1. All electorates are written from one reading of the member list, and all definitions are
        stored, before the cluster gets the set. An attempt that ends sooner is begun again.
Rule 2. From then on nothing can change, and the parts are announced one by one. So whatever could
        stop one part, such as its size or a missing photo, is checked before.
Rule 3. A member has the same salt in each part, and all parts have the same secret. So they have
        one code.

Everything here raises LocalError, and what the client raises.
"""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from secrets import token_bytes

from quorate_client import (
    ActionOutcome,
    ActionResult,
    Client,
    ElectionSet,
    LocalError,
    NotFound,
    SealedStage,
    WrittenElection,
)
from quorate_client.errors import local_error
from quorate_client.sealed.definition import build_definition
from quorate_counting.definition import ELECTION_CODES, Definition
from quorate_counting.questions import Question, attachments_of
from quorate_office.election_toml import read_attachment, write_attachments
from quorate_office.elections import drafting, set_drafts
from quorate_office.network.lan import require_https
from quorate_office.nominations.declarations import keep_outcomes
from quorate_office.results.code_count import begin_count
from quorate_office.results.tellers import register_paper
from quorate_office.roll import intents
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.electorates import writing
from quorate_office.roll.electorates.secret import make_secret, note_announced, read_token_of
from quorate_office.roll.electorates.upkeep import drop_unannounced
from quorate_office.roll.electorates.writing import Candidate, Progress
from quorate_office.roll.shares.units import settled_unit
from quorate_office.sealed import announcing, setups
from quorate_office.sealed.actions import await_signatures
from quorate_office.sealed.election_key import ElectionKey
from quorate_office.sealed.set_definitions import (
    SetDefinitions,
    read_definitions,
    write_definitions,
)
from quorate_office.sealed.setup_folder import SetupFolder
from quorate_office.terms import settle
from quorate_proto.signing.electorate import ID_BYTES
from quorate_proto.signing.encoding import from_json, to_json
from quorate_proto.signing.roll import SALT_BYTES
from quorate_record.crypto.trustee_keys import TrusteeKeys, derive_keys
from quorate_record.election_sets import Part, SetTerms
from quorate_record.formats.definition import Definition as SealedDefinition
from quorate_record.formats.definition import needs_weights
from quorate_record.formats.signed_messages import Head
from quorate_record.trustees.keystore import KeyFile


def _no_progress(_done: int, _total: int) -> None:
    """Report nothing."""


def make_key(client: Client, setup: SetupFolder, passphrase: str) -> KeyFile:
    """Make the key of a set of secret ballots ahead of `announce`, and return its backup."""
    with setup.locked():
        reviewed = set_drafts.review(client, setup)
        reviewed.require_no_problem()
        key = _make_key(client, setup, reviewed.written, passphrase)
        key.private_keys(passphrase)  # somebody else may have made it, with other words
        return key.read()


def _make_key(
    client: Client, setup: SetupFolder, written: WrittenElection, passphrase: str
) -> ElectionKey:
    setups.forget_former_set(client, setup)
    return announcing.create_key(client, setup, written, passphrase)


def announce(  # noqa: PLR0913 - the officer's answers
    client: Client,
    setup: SetupFolder,
    passphrase: str = "",
    *,
    seen: str | None = None,
    makes_key: bool = False,
    progress: Progress = _no_progress,
) -> ActionResult:
    """Announce the set in a file, or finish that. The arguments are as for one secret ballot."""
    with setup.locked():
        reviewed = set_drafts.review(client, setup)
        written = reviewed.written
        if reviewed.begun is None:
            if seen not in {None, reviewed.seen}:
                return ActionResult(ActionOutcome.DRAFT_CHANGED)
            reviewed.require_no_problem()
            setups.require_ballot(client, setup, written)
            if len(written.parts) == 1:
                return _announce_only_part(client, setup, progress)
            key = None
            if written.sealed is not None:
                require_https((setup.codes_file or setup.file).parent, written.definition.groups)
                if makes_key:
                    _make_key(client, setup, written, passphrase)
                setups.forget_former_set(client, setup)
                key = announcing.saved_key(client, setup)
            result = _put_set(client, setup, written, key, passphrase, progress)
            if result.outcome != ActionOutcome.DONE:
                return result
        return finish(client, setup.file.parent, setup.codes(), written.name, passphrase)


def _announce_only_part(client: Client, setup: SetupFolder, progress: Progress) -> ActionResult:
    """Announce an ordinary election, since the questions of all other parts are declared."""
    opening = setup.opening()
    [part] = set_drafts.parts_to_announce(setup, opening.written)
    part = settle(client, setup.store_folder, part)
    write_attachments(setup.file.parent, part.attachments)
    _put_attachments(client, setup.file.parent, part.definition.questions)
    keep_outcomes(setup.store_folder, opening, drafting.hash_of(part.definition))
    return drafting.create(client, part, codes=setup.codes(), report=progress)


def _put_set(  # noqa: PLR0913, PLR0917 - a draft, and its key
    client: Client,
    setup: SetupFolder,
    written: WrittenElection,
    key: ElectionKey | None,
    passphrase: str,
    progress: Progress,
) -> ActionResult:
    """Write the electorates, keep the definitions, and give the cluster the set (rule 1)."""
    folder = setup.file.parent
    codes = setup.codes()
    key_file = None if key is None else key.read()
    set_keys = None if key is None else key.private_keys(passphrase)
    if written.definition.uses_weights:
        settled_unit(codes)  # raises while the unit of the members' shares is being changed
    write_attachments(folder, written.attachments)
    drafting.fetch_attachments(client, folder, written)
    for content in written.attachments.values():  # the cluster may lack room for them (rule 2)
        client.put_attachment(content)

    with intents.changing(client, codes):
        drop_unannounced(client, codes)
        try:
            parts, definitions = _write_parts(client, setup, written, set_keys, progress)
            write_definitions(folder, written.name, SetDefinitions(setup.file_hash(), definitions))
        except LocalError:
            drop_unannounced(client, codes)
            raise
        terms = SetTerms(token_bytes(ID_BYTES), written.definition.title, tuple(parts))
        if key_file is not None:
            signing_key = key_file.trustee.signing_key
            terms = replace(terms, set_id=key_file.election_id, signing_key=signing_key)
        keep_outcomes(setup.store_folder, setup.opening(), terms.hash)
        result = client.put_set(written.name, terms)
        if result.outcome != ActionOutcome.DONE:
            drop_unannounced(client, codes)
    return result


def _write_parts(
    client: Client,
    setup: SetupFolder,
    written: WrittenElection,
    set_keys: TrusteeKeys | None,
    progress: Progress,
) -> tuple[list[Part], list[bytes]]:
    """Write each part's electorate. Return the parts, and their definitions as JSON."""
    codes = setup.codes()
    everybody = writing.Rules(groups=written.definition.groups, kind=ELECTION_CODES)
    members = [
        candidate._replace(salt=token_bytes(SALT_BYTES))  # rule 3
        for candidate in everybody.candidates(client, codes)
    ]
    counts = writing.count(members)
    drafts = set_drafts.parts_to_announce(setup, written)
    electorate_ids = [token_bytes(ID_BYTES) for _ in drafts]
    secret = None
    for electorate_id in electorate_ids:
        secret = make_secret(codes, electorate_id, draft=written.name, shared=secret)
        begin_count(client, codes, electorate_id, ELECTION_CODES)

    writer = _PartWriter(client, codes, members, drafts, progress)
    facts = None if set_keys is None else client.read_cluster_facts().with_voters(counts)
    parts = list[Part]()
    definitions = list[bytes]()
    for draft, electorate_id in zip(drafts, electorate_ids, strict=True):
        if facts is None or set_keys is None:
            writer.write(draft, electorate_id, by_heads=False)
            parts.append(Part(draft.name, electorate_id, drafting.hash_of(draft.definition)))
            definitions.append(to_json(draft.definition.as_json()))
            continue
        officer = derive_keys(set_keys.seed, electorate_id).public(client.officer_name())
        own_facts = replace(facts, read_token=read_token_of(codes, electorate_id))
        sealed = build_definition(draft, electorate_id, {officer.name: officer}, own_facts)
        head = writer.write(draft, electorate_id, by_heads=not needs_weights(sealed.questions))
        sealed = replace(sealed, roll=head)
        parts.append(Part(draft.name, electorate_id, sealed.e))
        definitions.append(sealed.written)
    return parts, definitions


class _PartWriter:
    """Writes the parts' electorates, and reports the progress of all together."""

    def __init__(
        self,
        client: Client,
        codes: CodeList,
        members: Sequence[Candidate],
        drafts: Sequence[WrittenElection],
        progress: Progress,
    ) -> None:
        self._client = client
        self._codes = codes
        self._progress = progress
        self._voters: Mapping[str, list[Candidate]] = {
            draft.name: [
                member for member in members if member.voter.group in draft.definition.groups
            ]
            for draft in drafts
        }
        self._total = sum(map(len, self._voters.values()))
        self._written = 0

    def write(self, draft: WrittenElection, electorate_id: bytes, *, by_heads: bool) -> Head:
        """Write one part's electorate, and return its head."""
        voters = self._voters[draft.name]
        rules = writing.Rules(
            groups=draft.definition.groups,
            kind=ELECTION_CODES,
            is_sealed=draft.sealed is not None,
            by_heads=by_heads,
            part_id=electorate_id,
        )
        head = writing.write(self._client, self._codes, electorate_id, rules, voters, self._report)
        self._written += len(voters)
        return head

    def _report(self, written_in_part: int, _part_total: int) -> None:
        self._progress(self._written + written_in_part, self._total)


def finish(
    client: Client, folder: Path, codes: CodeList, name: str, passphrase: str = ""
) -> ActionResult:
    """Announce the parts that a set in the cluster still lacks (rule 2). Raises NotFound too."""
    election_set = client.find_set(name)
    if election_set is None:
        raise NotFound(f"{name}: its announcement has not begun, or it is annulled")
    terms = election_set.terms
    key = ElectionKey.find(folder, terms.set_id)
    for part, definition in _unannounced(folder, election_set):
        note_announced(codes, part.electorate_id)
        if terms.is_sealed:
            sealed = SealedDefinition.read(definition)
            _put_attachments(client, folder, sealed.questions)
            result = _announce_sealed(client, codes, sealed, key, passphrase)
        else:
            plain = Definition.from_json(from_json(definition))
            _put_attachments(client, folder, plain.questions)
            result = _announce_plain(client, codes, part, plain)
        if result.outcome != ActionOutcome.DONE:
            return result
    if terms.is_sealed:
        _await_signatures(client, name)
    return setups.DONE


def _unannounced(folder: Path, election_set: ElectionSet) -> list[tuple[Part, bytes]]:
    """Return the parts that wait for their announcement, each with its definition."""
    if not election_set.unannounced:
        return []
    stored = read_definitions(folder, election_set)
    if stored is None:
        name = election_set.name
        text = (
            f"the folder {folder.absolute()} lacks the ballots of {name}; finish the announcement "
            "at the desk that began it, or annul it"
        )
        raise local_error(text, code="set-definitions-missing", name=name)
    all_parts = zip(election_set.terms.parts, stored.parts, strict=True)
    return [(part, written) for part, written in all_parts if part.name in election_set.unannounced]


def _put_attachments(client: Client, folder: Path, questions: Sequence[Question]) -> None:
    for file_hash in attachments_of(questions):
        if content := read_attachment(folder, file_hash):
            client.put_attachment(content)


def _announce_sealed(
    client: Client, codes: CodeList, definition: SealedDefinition, key: ElectionKey, passphrase: str
) -> ActionResult:
    with key.for_part(definition.election_id).unlock(passphrase) as officer:
        accepts, checked = announcing.sign(officer, definition)
    token = read_token_of(codes, definition.election_id) if definition.audience else b""
    return client.announce_sealed(definition, accepts, checked, read_token=token)


def _announce_plain(
    client: Client, codes: CodeList, part: Part, definition: Definition
) -> ActionResult:
    if drafting.draft_or_empty(client, part.name).definition_hash != part.definition_hash:
        drafted = client.put_draft(part.name, definition, replaces=b"")
        if drafted.outcome != ActionOutcome.DONE:
            return drafted
    head = client.get_roll_head(electorate=part.electorate_id)
    electorate = (part.electorate_id, Head(head.rows, head.root))
    result = client.announce_election(part.name, part.definition_hash, electorate=electorate)
    if result.outcome == ActionOutcome.DONE and definition.paper_s:
        register_paper(client, codes, client.get_election(part.name))
    return result


def _await_signatures(client: Client, name: str) -> None:
    """Wait briefly for the nodes' signatures, without which no invitation goes out."""
    election_set = client.find_set(name)
    for part in election_set.standing if election_set else ():
        sealed = client.get_sealed_election(part.name, e=part.sealed)
        if await_signatures(client, sealed.definition) == SealedStage.ANNOUNCED:
            return


def discard(client: Client, setup: SetupFolder) -> ActionResult:
    """Delete a set's draft, its key, and what an attempt to announce it has left."""
    return thaw(client, setup, discard=True)


def thaw(client: Client, setup: SetupFolder, *, discard: bool = False) -> ActionResult:
    """Like `setups.thaw`, for a set. Once its announcement has begun, its key must stay."""
    written = setup.written()
    if set_drafts.find_begun(client, setup, written):
        text = f"the announcement of {written.name} has begun; finish it, or annul the election"
        raise local_error(text, code="set-begun", name=written.name)
    codes = setup.codes()
    with codes.locked():
        drop_unannounced(client, codes)
    return setups.thaw(client, setup, discard=discard)
