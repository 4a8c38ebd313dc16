"""Fixing the voters of a sealed election, and announcing it.

An officer who holds the key does both with `announce`. With trustees, `freeze` comes first, and
they sign in between. `review` and `review_freeze` return what the officer should see beforehand.
To freeze is to write the election's electorate (its own list of voters) and its definition. An
older setup may have frozen the roll itself instead, and is announced as it is.

The rules of `setups` apply. Every step first looks at what is done, so it can be repeated after a
kill at any point. Everything here raises LocalError, and what the client raises.
"""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from typing import NamedTuple

from quorate_client import (
    ActionOutcome,
    ActionResult,
    Client,
    LocalError,
    NotDone,
    SealedStage,
    WrittenElection,
)
from quorate_client.errors import local_error
from quorate_client.sealed.definition import ClusterFacts, VoterCounts, build_definition
from quorate_common.messages import message_of
from quorate_counting.definition import ELECTION_CODES, LASTING_CODES
from quorate_counting.display import quoted
from quorate_office.network.lan import require_https
from quorate_office.nominations.declarations import keep_outcomes
from quorate_office.results.code_count import begin_count
from quorate_office.results.seats import note_new_vote
from quorate_office.roll import intents
from quorate_office.roll.directory import Directory
from quorate_office.roll.electorates import writing
from quorate_office.roll.electorates.secret import make_secret, read_token_of, require_secret
from quorate_office.roll.electorates.upkeep import follow_roll
from quorate_office.roll.electorates.writing import Progress
from quorate_office.roll.voter_counts import count_voters, count_weights, require_spelled_groups
from quorate_office.sealed import setups
from quorate_office.sealed.actions import await_signatures
from quorate_office.sealed.election_key import ElectionKey
from quorate_office.sealed.kept_passphrases import keeps_passphrases
from quorate_office.sealed.passphrase import forget_passphrases
from quorate_office.sealed.setup_folder import SetupFolder, Step, missing_keys, setup_status
from quorate_office.sealed.signers import receipt_key_warnings
from quorate_office.terms import require_openable
from quorate_proto.signing.encoding import digest
from quorate_record.crypto.trustee_keys import derive_keys
from quorate_record.formats.definition import ID_BYTES, Definition, data_format_of, needs_weights
from quorate_record.formats.setup import Accept
from quorate_record.formats.signed_messages import Signed
from quorate_record.trustees import session
from quorate_record.trustees.files import AllAccepted, Draft, PublicKeys
from quorate_record.trustees.keystore import KeyFile


class Review(NamedTuple):
    """What a step would do.

    `seen` is the hash of the election's file. Pass it to the step, which then refuses a file that
    has changed since.

    Until the roll is frozen, an officer's own key and the election's id are placeholders.
    """

    definition: Definition
    is_done: bool
    warnings: Sequence[str]
    seen: str


class Announcement(NamedTuple):
    """The outcome of `announce`. Invitations must wait while `stage` is ANNOUNCED."""

    act: ActionResult
    definition: Definition
    stage: SealedStage = SealedStage.ANNOUNCED


def announce(  # noqa: PLR0913 - the officer's answers
    client: Client,
    setup: SetupFolder,
    passphrase: str = "",
    *,
    seen: str | None = None,
    makes_key: bool = False,
    progress: Progress | None = None,
) -> Announcement:
    """Announce an election, and wait briefly for the nodes' signatures.

    If the officer holds the key, this freezes the roll and signs with the key. `makes_key` allows
    making it first, for a caller who will offer its backup afterwards. With trustees, it raises
    NotDone until all have signed.
    """
    with setup.locked():
        definition, held_election = _check(client, setup)
        was_begun = setup.definition() is not None
        if held_election is None:
            accepts, checked = _trustees_signatures(setup, definition)
            result = _submit(client, setup, definition, accepts, checked)
        elif setups.is_announced(client, definition):
            result = setups.DONE
        elif seen not in {None, setup.file_hash()}:
            result = ActionResult(ActionOutcome.DRAFT_CHANGED)
        else:
            if makes_key:
                key = create_key(client, setup, held_election, passphrase)
            else:
                key = saved_key(client, setup)
            with key.unlock(passphrase) as officer:
                definition = _freeze(client, setup, held_election, officer, progress)
                accepts, checked = sign(officer, definition)
                result = _submit(client, setup, definition, accepts, checked)
    if result.outcome != ActionOutcome.DONE:
        return Announcement(result, definition)
    # Codes may have been replaced since an earlier attempt wrote the electorate.
    if was_begun and definition.codes == LASTING_CODES:
        follow_roll(client, setup.codes())
    note_new_vote(client, setup.store_folder, definition.title)
    return Announcement(result, definition, await_signatures(client, definition))


def _submit(
    client: Client,
    setup: SetupFolder,
    definition: Definition,
    accepts: Sequence[Accept],
    checked: Sequence[Signed],
) -> ActionResult:
    """Send the signed definition to the nodes, with the attachments that they lack."""
    _require_https(setup, definition.groups)
    if not definition.codes:
        return client.announce_sealed(definition, accepts, checked)
    if setups.is_announced(client, definition):
        return setups.DONE
    codes = setup.codes()
    require_secret(codes, definition.election_id, definition.title)
    with suppress(LocalError):  # the trustees have signed it, whatever the file says now
        written, _ = setup.election()
        for content in written.attachments.values():  # no freeze has kept them
            client.put_attachment(content)
    token = read_token_of(codes, definition.election_id) if definition.audience else b""
    return client.announce_sealed(definition, accepts, checked, read_token=token)


def review(client: Client, setup: SetupFolder) -> Review:
    """Run the guards of `announce`, and return what it would announce."""
    with setup.locked():
        seen = setup.file_hash()
        definition, held_election = _check(client, setup)
    is_done = setups.is_announced(client, definition)
    warnings = list[str]()
    if held_election is None:
        _trustees_signatures(setup, definition)
    elif not is_done:
        warnings += setups.draft_warnings(client, setup, held_election)
    if held_election is None or not is_done:
        warnings += receipt_key_warnings(client, definition)
    return Review(definition, is_done, warnings, seen)


def make_key(client: Client, setup: SetupFolder, passphrase: str) -> KeyFile:
    """Make the officer's key ahead of `announce`, and return its backup."""
    with setup.locked():
        _, held_election = _check(client, setup)
        if held_election is None:
            raise local_error(f"{setup.file}: its trustees make the keys", code="key-not-held")
        key = create_key(client, setup, held_election, passphrase)
        key.private_keys(passphrase)  # somebody else may have made it, with other words
        return key.read()


def freeze(
    client: Client, setup: SetupFolder, *, seen: str | None = None, progress: Progress | None = None
) -> ActionResult:
    """Fix the voters, and write the definition for the trustees. Raises NotDone without keys."""
    with setup.locked():
        written = _check_freeze(client, setup)
        if written is None:
            return setups.DONE
        if seen not in {None, setup.file_hash()}:
            return ActionResult(ActionOutcome.DRAFT_CHANGED)
        if setups.is_taken(client, written.name):
            return ActionResult(ActionOutcome.NAME_TAKEN)
        _freeze(client, setup, written, progress=progress)
        return setups.DONE


def review_freeze(client: Client, setup: SetupFolder) -> Review:
    """Run the guards of `freeze`, and return what the trustees would accept."""
    with setup.locked():
        seen = setup.file_hash()
        written = _check_freeze(client, setup)
        if written is None:
            return Review(setups.require_definition(setup), is_done=True, warnings=(), seen=seen)
        definition = _preview(client, setup, written)
    warnings = setups.draft_warnings(client, setup, written)
    return Review(definition, is_done=False, warnings=warnings, seen=seen)


class Overview(NamedTuple):
    """A setup with trustees: its next step, whom that waits for, and its warnings."""

    step: Step
    missing: Sequence[str]
    definition: Definition | None
    warnings: Sequence[str]
    seen: str


def overview(client: Client, setup: SetupFolder) -> Overview:
    """Return where a setup with trustees stands. This changes nothing, and waits for no lock."""
    seen = setup.file_hash()
    written, _ = setup.election()
    step, missing = setup_status(setup, client.cluster_clock())
    definition = setup.definition()
    warnings: Sequence[str] = ()
    if definition is None:
        warnings = setups.draft_warnings(client, setup, written)
        if step == Step.FREEZE:
            try:
                definition = _preview(client, setup, written)
            except LocalError as error:  # the draft's page must open, so that it can be corrected
                warnings = [*warnings, message_of(error)]
    elif step == Step.ANNOUNCE:
        warnings = receipt_key_warnings(client, definition)
    return Overview(step, missing, definition, warnings, seen)


def run_step(
    client: Client, setup: SetupFolder, step: Step, *, seen: str | None, progress: Progress
) -> ActionResult:
    """Do one of the officer's steps in a setup with trustees."""
    match step:
        case Step.DRAFT:
            return setups.draft(client, setup).act
        case Step.FREEZE:
            return freeze(client, setup, seen=seen, progress=progress)
        case Step.THAW:
            return setups.thaw(client, setup)
        case Step.COLLECT:
            setups.collect(setup)
            return setups.DONE
        case _:
            return announce(client, setup).act


def _check(client: Client, setup: SetupFolder) -> tuple[Definition, WrittenElection | None]:
    """Return the definition to announce, and the election's file if the officer holds the key."""
    setups.clear_if_thawed(client, setup)
    frozen = setup.definition()
    if frozen is not None and not frozen.key_holder and not setup.is_held:
        return frozen, None  # the trustees have signed it, whatever the file says now
    written, terms = setup.election()
    if not terms.key_holder:
        return setups.require_definition(setup), None
    if frozen is not None and _is_of_another_election(client, frozen, written):
        setup.clear()
        written, _ = setup.election()  # without the other election's terms
    elif frozen is not None and _describes(client, frozen, written):
        if _names_other_voters(client, setup, frozen, written):
            raise _changed_after_freeze(setup)
        return frozen, written
    elif frozen is not None and not setups.is_announced(client, frozen):
        raise _changed_after_freeze(setup)
    _require_ready(client, setup, written)
    if setups.is_taken(client, written.name):
        raise local_error(
            f"there is an election named {written.name} already; choose another name",
            code="election-name-taken",
        )
    return _with_placeholder_key(client, setup, written), written


def _with_placeholder_key(
    client: Client, setup: SetupFolder, written: WrittenElection
) -> Definition:
    """Return a definition to check and show, for an officer who may have no key yet."""
    election_id = bytes(ID_BYTES)
    name = client.officer_name()
    placeholder = derive_keys(digest(b""), election_id).public(name)
    voters = _count(client, setup, written)
    return client.define_sealed(written, election_id, {name: placeholder}, voters=voters)


def _changed_after_freeze(setup: SetupFolder) -> LocalError:
    return local_error(
        f"{setup.file}: was changed after its voters were fixed; "
        f"first: {setups.command('thaw', setup)}",
        code="changed-after-freeze",
    )


def _check_freeze(client: Client, setup: SetupFolder) -> WrittenElection | None:
    """Return the election's file, or None if the roll is frozen for it already."""
    setups.clear_if_thawed(client, setup)
    if setup.definition() is not None:
        return None
    written, terms = setup.election()
    if terms.key_holder:
        first = setups.command("announce", setup)
        raise LocalError(f"{setup.file}: this fixes the voters too: {first}")
    if missing := missing_keys(_current_draft(setup), setup):
        raise NotDone(
            f"the keys of {setups.join_names(missing)} are not beside {setup.file}: "
            + setups.hint(setup, f"quorate trustee new {setup.draft_file.name}")
        )
    _require_ready(client, setup, written)
    return written


def _require_ready(client: Client, setup: SetupFolder, written: WrittenElection) -> None:
    """Run the guards that come before the voters are fixed."""
    definition = written.definition
    setups.require_future_end(client, setup, written)
    setups.require_ballot(client, setup, written)
    require_spelled_groups(definition.groups, count_voters(client, setup.file.parent))
    require_openable(written, count_weights(client, definition.groups, setup.file.parent))
    _require_https(setup, definition.groups)


def _require_https(setup: SetupFolder, groups: Sequence[str]) -> None:
    require_https((setup.codes_file or setup.file).parent, groups)


def _current_draft(setup: SetupFolder) -> Draft:
    """Return the setup's draft. Raises LocalError unless it fits the election's file."""
    draft = setup.draft()
    if draft is None or setup.has_outgrown(draft):
        problem = "has no draft" if draft is None else "was changed since its draft"
        first = setups.command("draft", setup)
        raise local_error(f"{setup.file}: {problem}; first: {first}", code="setup-not-drafted")
    return draft


def _is_of_another_election(client: Client, frozen: Definition, written: WrittenElection) -> bool:
    """Return whether the file was used before: on another cluster, or under another name."""
    if frozen.cluster != client.get_roll_head().cluster:
        return True
    return frozen.title != written.name and setups.is_announced(client, frozen)


def _describes(client: Client, frozen: Definition, written: WrittenElection) -> bool:
    """Return whether the file still gives this definition."""
    facts = ClusterFacts(
        frozen.cluster, frozen.ca, frozen.nodes, (), frozen.opens_us, frozen.other_cas
    )
    # The definition keeps its version, even if the cluster has since enabled a newer format.
    facts = replace(facts, data_format=data_format_of(frozen.version))
    if frozen.codes:
        group = next(iter(written.definition.groups), "")  # named voters may be in any
        voters = {
            (group, weight_class.weight): weight_class.holders for weight_class in frozen.classes
        }
        facts = replace(facts, summary=(frozen.roll, voters))
    else:
        facts = replace(facts, roll=client.get_roll_log()[: frozen.roll.count])
    trustees = {trustee.name: trustee for trustee in frozen.trustees}
    rebuilt = build_definition(written, frozen.election_id, trustees, facts)
    # The salt and the audience's token do not come from the file, so they are not compared.
    if rebuilt.audience and frozen.audience:
        rebuilt = replace(rebuilt, audience=frozen.audience)
    return replace(rebuilt, salt=frozen.salt) == frozen


def _names_other_voters(
    client: Client, setup: SetupFolder, frozen: Definition, written: WrittenElection
) -> bool:
    """Return whether the file's voters differ from the electorate that waits to be announced."""
    if not frozen.has_named_voters or setups.is_announced(client, frozen):
        return False
    named = {member.login_id for member in setups.named_members(client, setup, written)}
    return named != {entry.name for entry in client.list_entries(frozen.electorate_id)}


def create_key(
    client: Client, setup: SetupFolder, written: WrittenElection, passphrase: str
) -> ElectionKey:
    """Return the officer's key. If there is none yet, it is made as a kept key or under words."""
    _require_usable_key(client, setup)
    if (frozen := setup.definition()) is not None:
        return ElectionKey.at(setup.file.parent, frozen.election_id)
    draft, _ = setup.write_draft(written.name, (client.officer_name(),))
    key = ElectionKey.at(setup.file.parent, draft.election_id)
    if keeps_passphrases(client):
        key.create_kept(draft)
    else:
        key.create(draft, passphrase)
    setup.put(setup.own_keys_file, PublicKeys(draft.election_id, key.read().trustee).written)
    forget_passphrases(setup.file.parent, setup.file.name)
    return key


def _require_usable_key(client: Client, setup: SetupFolder) -> None:
    """Raise LocalError if the setup has a key that this desk lacks, or may not use."""
    setups.refuse_typed_key(client, setup)
    if setups.lacks_key(setup):
        raise local_error(
            f"{setup.file}: its key was made elsewhere; restore it on the draft's page at the "
            f"desk, or start again with a new key: {setups.command('thaw', setup)}",
            code="key-elsewhere",
        )


def saved_key(client: Client, setup: SetupFolder) -> ElectionKey:
    """Return the officer's key, which must have been made already."""
    _require_usable_key(client, setup)
    if (key := setups.key_of(setup)) is None:
        raise local_error(f"{setup.file}: save the backup first", code="key-unsaved")
    forget_passphrases(setup.file.parent, setup.file.name)  # `make_key` may have been killed
    return key


def _freeze(
    client: Client,
    setup: SetupFolder,
    written: WrittenElection,
    officer: session.TrusteeSession | None = None,
    progress: Progress | None = None,
) -> Definition:
    """Write the electorate and the definition, unless that is done."""
    if (definition := setup.definition()) is not None:
        return definition
    if officer is not None:
        name = client.officer_name()
        setup.write_draft(written.name, (name,))
        public = PublicKeys(officer.election_id, officer.keys.public(name))
        setup.put(setup.own_keys_file, public.written)
    definition = _write_electorate(client, setup, written, progress)
    for content in written.attachments.values():
        client.put_attachment(content)
    keep_outcomes(setup.store_folder, setup.opening(), definition.e)
    setup.put(setup.definition_file, definition.written)
    return definition


def _write_electorate(
    client: Client, setup: SetupFolder, written: WrittenElection, progress: Progress | None
) -> Definition:
    """Write the electorate from the member list as it is now, and return the definition."""
    draft = _current_draft(setup)
    codes = setup.codes()
    rules = _rules(written)
    if any(freeze.election_id == draft.election_id for freeze in client.list_freezes()):
        raise _changed_after_freeze(setup)  # by a run that was killed, without an electorate
    with intents.changing(client, codes):
        candidates = _candidates(client, setup, written)
        make_secret(codes, draft.election_id)
        begin_count(client, codes, draft.election_id, rules.kind)
        definition = client.define_sealed(
            written,
            draft.election_id,
            setup.keys(draft),
            voters=writing.count(candidates),
            read_token=read_token_of(codes, draft.election_id),
        )
        rules = replace(rules, by_heads=not needs_weights(definition.questions))
        head = writing.write(client, codes, draft.election_id, rules, candidates, progress)
    return replace(definition, roll=head)


def _rules(written: WrittenElection) -> writing.Rules:
    plain = written.definition
    return writing.Rules(
        groups=plain.groups,
        kind=plain.codes,
        is_sealed=True,
        is_named=plain.named_voters,
    )


def _candidates(
    client: Client, setup: SetupFolder, written: WrittenElection
) -> list[writing.Candidate]:
    """Return everybody who gets an entry in the electorate now."""
    rules = _rules(written)
    if not rules.is_named:
        return rules.candidates(client, setup.codes())
    logins = {member.login_id for member in setups.named_members(client, setup, written)}
    named = writing.candidates_among(client, setup.codes(), logins)
    for candidate in named:
        if not rules.takes(candidate.voter):
            raise LocalError(
                f"{setup.file}: {quoted(candidate.voter.name)} has no lasting code for secret "
                'ballots; write codes = "election"'
            )
    return named


def _count(client: Client, setup: SetupFolder, written: WrittenElection) -> VoterCounts:
    """Count the voters for a preview. Election codes are for those off the signed roll too."""
    if written.definition.named_voters:
        return writing.count(_candidates(client, setup, written))
    if written.definition.codes == ELECTION_CODES:
        return Directory(client, setup.codes()).count_signed(unsigned_too=True)
    return count_voters(client, setup.file.parent)


def _preview(client: Client, setup: SetupFolder, written: WrittenElection) -> Definition:
    """Return the definition that `_freeze` would write, without its electorate."""
    draft = _current_draft(setup)
    voters = _count(client, setup, written)
    return client.define_sealed(written, draft.election_id, setup.keys(draft), voters=voters)


def sign(
    officer: session.TrusteeSession, definition: Definition
) -> tuple[Sequence[Accept], Sequence[Signed]]:
    """Accept and check a definition as its only trustee."""
    accepts = (session.accept(officer, definition).accept,)
    checked = session.check(officer, AllAccepted(definition.e, accepts)).checked
    return accepts, (checked,)


def _trustees_signatures(
    setup: SetupFolder, definition: Definition
) -> tuple[Sequence[Accept], Sequence[Signed]]:
    """Return the trustees' acceptances and checks. Raises NotDone while any is missing."""
    accepts = setup.accepts(definition)
    checked = setup.checked(definition, accepts)
    signed = {check.by for check in checked} & {accept.trustee for accept in accepts}
    if missing := setups.absent_trustees(definition, signed):
        raise NotDone(
            f"{missing} did not check the acceptances yet, or the file is not beside {setup.file}: "
            + setups.hint(setup, f"quorate trustee check {setup.accepts_file.name}")
        )
    return accepts, checked
