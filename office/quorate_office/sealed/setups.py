"""An officer's steps before a sealed election is announced: drafting, collecting and giving up.

A setup is the election's file and the files beside it; see `setup_folder.py`. To "thaw" a setup is
to give it up, which ends its freeze of the roll.

Rule 1. A step that changes a setup holds its lock, so officers, commands and desks take turns.
Rule 2. The draft is written first, and has the election's id. So the next run finds the key and
        the freeze of a run that was killed, and makes no second one.
Rule 3. An id that was thawed can never be announced. Any step that finds one clears the setup.
Rule 4. A key is deleted only if no cluster can have announced its election.

Everything here raises LocalError, and what the client raises.
"""

import shlex
from collections import Counter
from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import NamedTuple

from quorate_client import (
    ActionOutcome,
    ActionResult,
    Client,
    LocalError,
    NotDone,
    NotFound,
    SealedElection,
    SealedTerms,
    WrittenElection,
)
from quorate_client.errors import local_error
from quorate_client.sealed.definition import settle_rare_weights
from quorate_client.validation import from_microseconds
from quorate_common.messages import Message
from quorate_counting.pitfalls import find_pitfalls
from quorate_office.election_toml import read_election_file, require_unambiguous
from quorate_office.nominations.checks import require_nominees
from quorate_office.nominations.records import forget_call
from quorate_office.roll import named_voters
from quorate_office.roll.directory import Member
from quorate_office.roll.electorates.secret import stored_ids
from quorate_office.roll.electorates.writing import abandon, is_written
from quorate_office.roll.voter_counts import count_weights
from quorate_office.sealed.election_key import Backup, ElectionKey, WantedKey, foreign_backup
from quorate_office.sealed.kept_passphrases import keeps_passphrases, kept_passphrase
from quorate_office.sealed.key_records import record_abandoned
from quorate_office.sealed.passphrase import forget_passphrases
from quorate_office.sealed.setup_folder import SetupFolder, delete_document, missing_keys
from quorate_office.votes.documents import forget_draft
from quorate_office.votes.lookup import look_up_or_none, read_sealed
from quorate_proto.signing.encoding import to_base64
from quorate_proto.v1.election_pb2 import Election
from quorate_record.anonymity import quorum_weights_warning, secret_weights_warning
from quorate_record.formats.definition import (
    Definition,
    counts_every_ballot_by_default,
    format_fingerprint,
)

DONE = ActionResult(ActionOutcome.DONE)


class Drafted(NamedTuple):
    """The outcome of `draft`. `missing` are the trustees whose keys have not come yet."""

    act: ActionResult
    is_new: bool = False
    missing: Sequence[str] = ()


def draft(client: Client, setup: SetupFolder) -> Drafted:
    """Check the election's file, and write the draft for which its trustees make their keys."""
    with setup.locked():
        clear_if_thawed(client, setup)
        written, terms = setup.election()
        frozen = setup.definition()
        if frozen is not None:
            raise local_error(
                f"{setup.file}: its voters have been fixed since {setup.definition_file.name} "
                f"was made (fingerprint {format_fingerprint(frozen.e)}). "
                f"To change it: {command('thaw', setup)}",
                code="setup-frozen",
            )
        require_future_end(client, setup, written)
        require_unambiguous(written)  # before trustees make their keys
        if is_taken(client, written.name):
            return Drafted(ActionResult(ActionOutcome.NAME_TAKEN))
        warnings = draft_warnings(client, setup, written)
        result = ActionResult(ActionOutcome.DONE, warnings=warnings)
        if terms.key_holder:
            return Drafted(result)
        delete_document(setup.own_keys_file)  # the officer held the key before
        new_draft, is_new = setup.write_draft(written.name, terms.trustees)
        return Drafted(result, is_new, missing_keys(new_draft, setup))


def collect(setup: SetupFolder) -> bool:
    """Combine the trustees' acceptances, and return whether that is new. Raises NotDone."""
    with setup.locked():
        definition = require_definition(setup)
        accepts = setup.accepts(definition)
        if missing := absent_trustees(definition, {accept.trustee for accept in accepts}):
            raise NotDone(
                f"{missing} did not accept yet, or the file is not beside {setup.file}: "
                + hint(setup, f"quorate trustee accept {setup.definition_file.name}")
            )
        return setup.put_accepts(definition, accepts)


def thaw(client: Client, setup: SetupFolder, *, discard: bool = False) -> ActionResult:
    """Give up a setup: end its freeze or electorate and its links, and delete the officer's key.

    The election's file stays for another attempt, unless it is to be `discard`ed too.
    """
    with setup.locked():
        forget_former_set(client, setup)
        if _has_key_of_set(client, setup):
            return ActionResult(ActionOutcome.ACT_REFUSED, refused_because="it is announced")
        election_id = setup.election_id()
        definition = setup.definition()
        if election_id is None:
            result = DONE
        elif (definition and definition.codes) or is_written(client, election_id):
            result = _give_up_electorate(client, setup, election_id)
        else:
            result = _unfreeze(client, setup, election_id, discard=discard)
        if discard and result.outcome == ActionOutcome.DONE:
            forget_passphrases(setup.file.parent, setup.file.name)
            forget_call(setup.file.parent, setup.source)
            _delete_draft(client, setup)
    return result


def _delete_draft(client: Client, setup: SetupFolder) -> None:
    """Delete a setup's files, and then its draft's documents."""
    name = ""
    with suppress(LocalError):  # a draft can be discarded even if its file is faulty
        name = setup.written().name
    setup.delete()
    if name:
        forget_draft(client, setup.file.parent, name)


def _unfreeze(
    client: Client, setup: SetupFolder, election_id: bytes, *, discard: bool
) -> ActionResult:
    """End a setup's freeze of the roll, and clear the setup."""
    result = client.unfreeze_roll(election_id)
    definition = setup.definition()
    if result.outcome == ActionOutcome.DONE:
        _clear(client, setup, election_id)
        return DONE
    if result.outcome != ActionOutcome.ACT_REFUSED or _is_logged(client, "freeze", setup):
        return result  # frozen, and yet refused: it is announced

    # This cluster knows of no freeze for the setup.
    if definition is None and (discard or setup.is_held):
        _clear(client, setup, election_id)
        return DONE
    if definition is not None and (discard or definition.cluster == client.get_roll_head().cluster):
        setup.clear()  # frozen on another cluster, or before a restore: the key stays, by rule 4
        return DONE
    return result


def _give_up_electorate(client: Client, setup: SetupFolder, election_id: bytes) -> ActionResult:
    """Drop a setup's own list of voters, and clear the setup."""
    if is_announced(client, setup.definition()):
        return ActionResult(ActionOutcome.ACT_REFUSED, refused_because="it is announced")
    if is_written(client, election_id):
        result = client.drop_electorate(election_id)
        if result.outcome == ActionOutcome.DONE:
            _clear(client, setup, election_id)
        return result
    clear_if_thawed(client, setup)
    setup.clear()  # written on another cluster, or before a restore: the key stays, by rule 4
    return DONE


def clear_if_thawed(client: Client, setup: SetupFolder) -> None:
    """Finish a `thaw` that was killed, or that was done by the election's id.

    The caller holds the setup's lock.
    """
    forget_former_set(client, setup)
    election_id = setup.election_id()
    definition = setup.definition()
    if definition is not None and definition.codes:
        is_in_use = is_written(client, definition.election_id) or is_announced(client, definition)
        if not is_in_use and _is_logged(client, "drop-electorate", setup):
            _clear(client, setup, definition.election_id)
    elif election_id is not None and _is_logged(client, "thaw", setup):
        _clear(client, setup, election_id)


def forget_former_set(client: Client, setup: SetupFolder) -> None:
    """Let a file that was announced as a set, and now has another name, begin with a new key.

    The set's key stays. The caller holds the setup's lock.
    """
    former = setup.draft()
    if (
        former
        and _has_key_of_set(client, setup)
        and former.title != read_election_file(setup.file).name
    ):
        setup.clear()


def _has_key_of_set(client: Client, setup: SetupFolder) -> bool:
    """Return whether the cluster has a set that needs this setup's key."""
    former = setup.draft()
    election_set = None if former is None else client.find_set(former.title)
    return bool(former and election_set and election_set.terms.set_id == former.election_id)


def drop_electorate(client: Client, setup: SetupFolder, election_id: bytes) -> None:
    """Drop a setup's unannounced electorate and its secret, if it has them."""
    with suppress(LocalError):  # a damaged code list is no reason to hold up an election
        codes = setup.codes()
        if election_id in stored_ids(codes):
            abandon(client, codes, election_id)


def _clear(client: Client, setup: SetupFolder, election_id: bytes) -> None:
    """Delete all that an abandoned setup has made: links, electorate, key and files."""
    if setup.links() is not None:
        client.put_relay(election_id, ())
    drop_electorate(client, setup, election_id)
    record_abandoned(setup.file.parent, election_id)
    ElectionKey.at(setup.file.parent, election_id).delete()
    setup.clear()


def _is_logged(client: Client, action_name: str, setup: SetupFolder) -> bool:
    """Return whether the audit log has this action for the setup's election."""
    election_id = to_base64(setup.election_id() or b"")
    return any(
        action.what == action_name and action.object.get("id") == election_id
        for action in client.read_audit_log().actions
    )


def key_of(setup: SetupFolder) -> ElectionKey | None:
    """Return the officer's key for a setup, if it was made and is here."""
    election_id = setup.election_id()
    if election_id is None:
        return None
    key = ElectionKey.at(setup.file.parent, election_id)
    public_keys = setup.own_keys()
    is_here = key.holds(public_keys.trustee.signing_key) if public_keys else key.exists
    return key if is_here else None


def lacks_key(setup: SetupFolder) -> bool:
    """Return whether the officer's key for a setup was made, and is not here."""
    return setup.own_keys() is not None and key_of(setup) is None


def has_kept_key(setup: SetupFolder) -> bool:
    """Return whether the store has the passphrase of a setup's key, which may be elsewhere."""
    if public_keys := setup.own_keys():
        return bool(kept_passphrase(setup.file.parent, public_keys.trustee.signing_key))
    key = key_of(setup)
    return key is not None and key.is_kept


def has_typed_key(client: Client, setup: SetupFolder) -> bool:
    """Return whether a hosted desk must not use a setup's key, since an officer could open it."""
    is_made = setup.own_keys() is not None or key_of(setup) is not None
    return is_made and keeps_passphrases(client) and not has_kept_key(setup)


def refuse_typed_key(client: Client, setup: SetupFolder) -> None:
    """Raise LocalError if `has_typed_key`."""
    if has_typed_key(client, setup):
        raise local_error(
            f"{setup.file}: this desk does not have the passphrase of its key; start again with a "
            "new key",
            code="key-typed",
        )


def restore_key(client: Client, setup: SetupFolder, backup: Backup, passphrase: str) -> None:
    """Put the officer's key for a setup in place, before the election is announced."""
    refuse_typed_key(client, setup)
    public_keys = setup.own_keys()
    if public_keys is None:
        raise foreign_backup()
    officer = public_keys.trustee
    written, _ = setup.election()
    wanted = WantedKey(public_keys.election_id, officer.signing_key, written.name, officer.name)
    ElectionKey.at(setup.file.parent, wanted.election_id).restore(backup, wanted, passphrase)


def find_sealed(client: Client, name: str) -> SealedElection:
    """Return the sealed election of this name. Raises NotFound, also for one that is not sealed."""
    return require_sealed(client, client.get_election(name))


def require_sealed(client: Client, election: Election) -> SealedElection:
    """Like `find_sealed`, for an election that is read already."""
    sealed = read_sealed(client, election)
    if sealed is None:
        raise not_sealed(election.name)
    return sealed


def not_sealed(name: str) -> NotFound:
    """Return the error for an ordinary election where a sealed one is needed."""
    return NotFound(f"{name}: its ballots are not sealed; this command is for sealed elections")


def is_announced(client: Client, definition: Definition | None) -> bool:
    """Return whether the cluster has exactly this election."""
    if definition is None:
        return False
    try:
        return client.get_election(definition.title).sealed == definition.e
    except NotFound:
        return False


def is_taken(client: Client, name: str) -> bool:
    """Return whether an election or a set has this name."""
    return look_up_or_none(client, name) is not None


def named_members(client: Client, setup: SetupFolder, written: WrittenElection) -> list[Member]:
    """Return the voters whom an election's file names, or none if it is for groups."""
    if not written.definition.named_voters:
        return []
    return named_voters.resolve(client, setup.codes(), written.voters)


def draft_warnings(client: Client, setup: SetupFolder, written: WrittenElection) -> list[Message]:
    """Return warnings about the rules of an election's file, which no node has seen yet."""
    if written.definition.named_voters:
        weights = Counter(member.weight for member in named_members(client, setup, written))
    else:
        weights = count_weights(client, written.definition.groups, setup.file.parent)
    definition = written.definition
    warnings = [
        Message(pitfall.text, pitfall.code, **pitfall.params)
        for pitfall in find_pitfalls(definition, weights)
    ]
    known_codes = {warning.code for warning in warnings}
    warnings += [ambiguity for ambiguity in written.warnings if ambiguity.code not in known_codes]
    if definition.uses_weights and written.sealed:
        warnings += _secrecy_warnings(client, written, written.sealed, weights)
    return warnings


def _secrecy_warnings(
    client: Client, written: WrittenElection, terms: SealedTerms, weights: Mapping[int, int]
) -> list[Message]:
    """Warn of rare weights. For a key holder, the summary and the ballot say what they reveal."""
    data_format = client.get_roll_head().data_format
    has_key_holder = bool(terms.key_holder)
    if counts_every_ballot_by_default(has_key_holder=has_key_holder, data_format=data_format):
        return []
    min_class = settle_rare_weights(terms, weights, data_format).min_class
    definition = written.definition
    warn = secret_weights_warning if definition.counts_by_weight else quorum_weights_warning
    warning = warn(weights, definition.weight_unit, min_class)
    return [warning] if warning else []


def require_ballot(client: Client, setup: SetupFolder, written: WrittenElection) -> None:
    """Refuse a file whose questions are ambiguous, or lack candidates."""
    require_unambiguous(written)
    require_nominees(client, setup.store_folder, setup.source, written)


def require_future_end(client: Client, setup: SetupFolder, written: WrittenElection) -> None:
    """Refuse an election in which nobody could vote."""
    ends = from_microseconds(written.definition.ends_us)
    if ends <= client.cluster_clock():
        raise local_error(
            f"{setup.file}: ends ({ends:%Y-%m-%d %H:%M} UTC) has passed, so nobody could vote; "
            "nothing was sent",
            code="setup-ended",
        )


def require_definition(setup: SetupFolder) -> Definition:
    """Return the definition for which the roll is frozen."""
    definition = setup.definition()
    if definition is None:
        first = command("freeze" if setup.draft() else "draft", setup)
        raise local_error(
            f"{setup.definition_file}: is missing; first: {first}", code="setup-not-frozen"
        )
    return definition


def absent_trustees(definition: Definition, numbers: set[int]) -> str:
    """Name the trustees whose numbers (from 1) are not among `numbers`."""
    trustees = enumerate(definition.trustees, 1)
    return join_names([trustee.name for number, trustee in trustees if number not in numbers])


def join_names(names: Sequence[str]) -> str:
    """Join names as in a sentence: `A, B and C`."""
    if len(names) <= 1:
        return "".join(names)
    return f"{', '.join(names[:-1])} and {names[-1]}"


def hint(setup: SetupFolder, by_hand: str) -> str:
    """Return the command that moves trustees on. It depends on whether they have links."""
    return by_hand if setup.links() is None else command("trustees", setup)


def command(step: str, setup: SetupFolder) -> str:
    """Return a step's command, for an error's text."""
    return f"quorate election {step} {shlex.quote(str(setup.file))}"
