"""The signed roll changes only with a valid signature."""

import json

import pytest

from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing import merkle
from quorate_proto.signing.encoding import to_base64
from quorate_proto.signing.roll import Act, Change, Reissue, Remove
from quorate_replication.state import limits
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.roll.freezes import Freeze
from quorate_replication.state.roll.signed import CompactKeySet
from quorate_replication.state.roll.voters import Voter
from quorate_replication.state.snapshot import digest
from support.clubs.registrar import (
    Registrar,
    Written,
    add,
    certificate,
    enter_signer,
    keys,
    public,
    replace_keys,
)
from support.state.state_commands import Machine, cast, create, register, unregister

SMALL_ORDER = bytes(32)


class Admin(Machine):
    """A state machine whose roll a registrar signs."""

    def __init__(self) -> None:
        super().__init__()
        self.given(enter_signer())
        self.registrar = Registrar()

    def put(self, *acts: Act, names: tuple[str, ...] = ()) -> Outcome:
        outcome = self.do(self.registrar.batch(*acts, names=names))
        if outcome is Outcome.ACCEPTED:
            self.registrar.taken()
        return outcome

    def refuses(self, command: pb.Command) -> Outcome:
        """Return the rejection; nothing may have changed."""
        before = digest(self.state)
        outcome = self.do(command)
        assert digest(self.state) == before
        return outcome

    def voter(self, name: str) -> Voter:
        voter = self.state.roll.get(name)
        assert voter is not None
        return voter


@pytest.fixture
def admin() -> Admin:
    admin = Admin()
    assert admin.put(add("ada", 5), add("bob", 2, "board", 3), names=("ada", "bob")) is (
        Outcome.ACCEPTED
    )
    return admin


def test_an_added_voter_has_a_number_a_weight_and_two_keys(admin: Admin) -> None:
    bob = admin.voter("bob")
    assert (bob.number, bob.group, bob.weight) == (2, "board", 3)
    assert (bob.public_key, bob.ballot_key) == keys("bob")
    assert (bob.key_version, bob.pairs, bob.own_keys) == (1, 1, False)
    admin.given(create("bob", groups=["board"]), cast("bob"))


def test_the_log_holds_the_signed_bytes_and_no_name(admin: Admin) -> None:
    (row,) = admin.state.signed.log.rows
    output = json.loads(row)
    assert [act["number"] for act in output["acts"]] == [5, 2]
    assert b"ada" not in row
    assert admin.state.signed.log.root == merkle.root([row])


def test_a_batch_is_taken_whole_or_refused_whole(admin: Admin) -> None:
    batch = admin.registrar.batch(add("eve", 9), add("bob", 10), names=("eve", "bob"))
    assert admin.refuses(batch) is Outcome.NAME_TAKEN
    assert admin.state.signed.check(batch.put_roll_batch, admin.state.signed.rules)[:2] == (
        Outcome.NAME_TAKEN,
        2,
    )
    assert admin.put(add("eve", 9), names=("eve",)) is Outcome.ACCEPTED


def test_the_same_batch_again_gets_the_first_answer(admin: Admin) -> None:
    first = admin.registrar.batch(add("eve", 9), names=("eve",))
    assert admin.do(first) is Outcome.ACCEPTED
    admin.registrar.taken()
    assert admin.put(Remove(9)) is Outcome.ACCEPTED
    assert admin.refuses(first) is Outcome.ACCEPTED


def test_the_second_batch_with_one_sequence_number_must_be_signed_again(admin: Admin) -> None:
    other = Registrar()
    other.seq, other.before = admin.registrar.seq, admin.registrar.before
    assert admin.put(add("eve", 9), names=("eve",)) is Outcome.ACCEPTED
    assert admin.refuses(other.batch(Remove(5))) is Outcome.SEQ_TAKEN
    other.seq, other.before = admin.registrar.seq, admin.registrar.before
    assert admin.do(other.batch(Remove(5))) is Outcome.ACCEPTED


def test_batch_leaves_one_row_in_the_audit_log(admin: Admin) -> None:
    batch = admin.registrar.batch(Remove(5))
    batch.by = batch.put_roll_batch.by
    before = len(admin.state.audit_log)
    assert [admin.do(batch), admin.do(batch)] == [Outcome.ACCEPTED] * 2
    (row,) = admin.state.audit_log.after(before, 9)
    output = json.loads(row)
    assert (output["what"], output["object"]) == ("roll", {"acts": 1, "seq": 2})
    assert output["by"] == to_base64(batch.by)


def test_a_frozen_log_keeps_its_rows(admin: Admin) -> None:
    frozen = admin.state.freeze()
    then = digest(frozen)
    assert admin.put(Remove(5)) is Outcome.ACCEPTED
    assert digest(frozen) == then != digest(admin.state)


def test_batch_must_name_its_predecessor(admin: Admin) -> None:
    astray = Registrar()
    astray.seq = 2
    assert admin.refuses(astray.batch(Remove(5))) is Outcome.SIGNATURE_INVALID


def test_only_a_registrar_signs_and_for_this_cluster_alone() -> None:
    admin = Admin()
    assert admin.put(add("ada", 5), names=("ada",)) is Outcome.ACCEPTED
    elsewhere = Registrar(bytes(16))
    elsewhere.seq, elsewhere.before = admin.registrar.seq, admin.registrar.before
    assert admin.refuses(elsewhere.batch(Remove(5))) is Outcome.CLUSTER_DIFFERS
    forged = admin.registrar.batch(Remove(5))
    forged.put_roll_batch.acts[0] = add("eve", 6).write()
    forged.put_roll_batch.names.append("eve")
    assert admin.refuses(forged) is Outcome.SIGNATURE_INVALID
    operators = Machine()
    operators.given(enter_signer("operator"))
    batch = Registrar().batch(add("ada", 5), names=("ada",))
    assert operators.do(batch) is Outcome.SIGNATURE_INVALID
    assert Machine().do(batch) is Outcome.SIGNATURE_INVALID


@pytest.mark.parametrize(
    ("act", "name", "outcome"),
    [
        (add("eve", 5), "eve", Outcome.NUMBER_TAKEN),
        (add("eve", 9), "ada", Outcome.NAME_TAKEN),
        (add("eve", 9), "", Outcome.NAME_INVALID),
        (add("eve", 9), "e" * 257, Outcome.NAME_INVALID),
        (add("eve", 9, ""), "eve", Outcome.GROUP_INVALID),
        (add("eve", 9, weight=1_000_001), "eve", Outcome.WEIGHT_INVALID),
        (add("bob", 9), "eve", Outcome.KEY_TAKEN),
        (add("eve", 9)._replace(ballot_key=keys("bob")[0]), "eve", Outcome.KEY_TAKEN),
        (add("eve", 9)._replace(ballot_key=keys("eve")[0]), "eve", Outcome.KEY_TAKEN),
        (add("eve", 9)._replace(login_key=SMALL_ORDER), "eve", Outcome.PUBLIC_KEY_INVALID),
        (Change(9, "staff", 1), None, Outcome.NUMBER_UNKNOWN),
        (Change(5, "", 1), None, Outcome.GROUP_INVALID),
        (Remove(9), None, Outcome.NUMBER_UNKNOWN),
        (Reissue(9, 2, *keys("eve")), None, Outcome.NUMBER_UNKNOWN),
        (Reissue(5, 1, *keys("eve")), None, Outcome.VERSION_WRONG),
        (Reissue(5, 2, *keys("ada")), None, Outcome.KEY_TAKEN),
        (Remove(5), "eve", Outcome.MALFORMED),
    ],
)
def test_an_inconsistent_batch_is_rejected(
    admin: Admin, act: Act, name: str | None, outcome: Outcome
) -> None:
    batch = admin.registrar.batch(act, names=() if name is None else (name,))
    assert admin.refuses(batch) is outcome


@pytest.mark.parametrize(
    ("acts", "names", "outcome"),
    [
        ((), (), Outcome.MALFORMED),
        ((Remove(5), Change(5, "staff", 2)), (), Outcome.ACT_INVALID),
        ((add("eve", 8), add("fay", 9)), ("eve", "eve"), Outcome.NAME_TAKEN),
        ((add("eve", 8), add("eve", 9)), ("eve", "fay"), Outcome.KEY_TAKEN),
        ((Remove(5), add("ada", 9)._replace(login_key=public("x"))), ("ada",), Outcome.NAME_TAKEN),
    ],
)
def test_a_batch_changes_each_voter_once(
    admin: Admin, acts: tuple[Act, ...], names: tuple[str, ...], outcome: Outcome
) -> None:
    assert admin.refuses(admin.registrar.batch(*acts, names=names)) is outcome


def test_a_change_that_is_not_canonical_is_rejected(admin: Admin) -> None:
    signed = admin.registrar.batch(Written(b'{"act": "strike", "number": 5}'))
    assert admin.refuses(signed) is Outcome.ACT_INVALID


def test_numbers_and_keys_are_never_reused(admin: Admin) -> None:
    assert admin.put(Remove(5)) is Outcome.ACCEPTED
    assert admin.state.roll.get("ada") is None
    for restarted in (False, True):
        if restarted:
            admin.restart()
        again = add("ada", 5)
        fresh = again._replace(login_key=public("1"), ballot_key=public("2"))
        assert admin.refuses(admin.registrar.batch(fresh, names=("ada",))) is Outcome.NUMBER_TAKEN
        old_keys = admin.registrar.batch(again._replace(number=6), names=("ada",))
        assert admin.refuses(old_keys) is Outcome.KEY_TAKEN
        assert admin.refuses(admin.registrar.batch(Remove(5))) is Outcome.NUMBER_UNKNOWN


def test_a_returning_voter_has_one_ballot_and_no_old_token(admin: Admin) -> None:
    admin.given(create("ada"), cast("ada"))
    assert admin.put(Remove(5)) is Outcome.ACCEPTED
    back = add("ada", 6)._replace(login_key=public("1"), ballot_key=public("2"))
    assert admin.put(back, names=("ada",)) is Outcome.ACCEPTED
    assert admin.do(cast("ada")) is Outcome.INVALID_TOKEN
    assert admin.do(cast("ada", version=2)) is Outcome.ALREADY_CAST


def test_changing_group_and_weight_keeps_tokens_valid(admin: Admin) -> None:
    assert admin.put(Change(5, "board", 7)) is Outcome.ACCEPTED
    ada = admin.voter("ada")
    assert (ada.group, ada.weight, ada.key_version, ada.pairs) == ("board", 7, 1, 1)


def test_new_keys_revoke_tokens(admin: Admin) -> None:
    assert admin.put(Reissue(5, 2, *keys("ada", 2))) is Outcome.ACCEPTED
    ada = admin.voter("ada")
    assert ((ada.public_key, ada.ballot_key), ada.pairs) == (keys("ada", 2), 2)
    assert admin.do(create("ada")) is Outcome.INVALID_TOKEN


def test_only_the_voter_can_replace_their_own_keys(admin: Admin) -> None:
    mine = replace_keys("ada", 5, 2)
    assert admin.do(mine) is Outcome.ACCEPTED
    assert admin.refuses(mine) is Outcome.ACCEPTED
    ada = admin.voter("ada")
    assert ((ada.public_key, ada.ballot_key), ada.own_keys) == (keys("ada", 2), True)
    again = admin.registrar.batch(Reissue(5, 3, *keys("ada", 3)))
    assert admin.refuses(again) is Outcome.KEYS_ARE_HERS
    assert admin.put(Change(5, "staff", 2)) is Outcome.ACCEPTED
    assert admin.do(replace_keys("ada", 5, 3)) is Outcome.ACCEPTED


def test_key_replacement_needs_the_signatures_of_the_ballot_key_and_both_new_keys(
    admin: Admin,
) -> None:
    by_login_key = replace_keys("ada", 5, 2, old="ada 1 login")
    assert admin.refuses(by_login_key) is Outcome.SIGNATURE_INVALID
    assert admin.refuses(replace_keys("ada", 2, 2)) is Outcome.SIGNATURE_INVALID
    assert admin.refuses(replace_keys("ada", 9, 2)) is Outcome.NUMBER_UNKNOWN
    assert admin.refuses(replace_keys("ada", 5, 3)) is Outcome.VERSION_WRONG
    elsewhere = replace_keys("ada", 5, 2, cluster=bytes(16))
    assert admin.refuses(elsewhere) is Outcome.SIGNATURE_INVALID
    for missing in range(3):
        some = replace_keys("ada", 5, 2)
        del some.replace_keys.signatures[missing]
        assert admin.refuses(some) is Outcome.SIGNATURE_INVALID


def test_key_replacements_of_one_voter_are_limited(admin: Admin) -> None:
    for version in range(2, limits.MAX_KEY_PAIRS + 1):
        assert admin.do(replace_keys("ada", 5, version)) is Outcome.ACCEPTED
    assert admin.refuses(replace_keys("ada", 5, limits.MAX_KEY_PAIRS + 1)) is Outcome.TOO_MANY_KEYS


def test_a_full_log_rejects_rows(admin: Admin, monkeypatch: pytest.MonkeyPatch) -> None:
    used = sum(map(len, admin.state.signed.log.rows))
    monkeypatch.setattr(limits, "MAX_OWN_KEYS_BYTES", 400)
    assert admin.refuses(replace_keys("ada", 5, 2)) is Outcome.ROLL_FULL
    monkeypatch.setattr(limits, "MAX_ROLL_LOG_BYTES", used + 200)
    assert admin.refuses(admin.registrar.batch(Remove(5))) is Outcome.ROLL_FULL


def test_the_courses_calls_leave_the_signed_roll_alone(admin: Admin) -> None:
    assert admin.refuses(register("ada")) is Outcome.ON_SIGNED_ROLL
    assert admin.refuses(unregister("ada")) is Outcome.ON_SIGNED_ROLL
    assert admin.put(Remove(5)) is Outcome.ACCEPTED
    assert admin.do(register("ada")) is Outcome.ACCEPTED
    ada = admin.voter("ada")
    assert (ada.number, ada.weight, ada.ballot_key, ada.key_version) == (0, 1, b"", 2)


def test_a_registered_voter_moves_to_the_signed_roll_with_key_and_token(admin: Admin) -> None:
    admin.given(register("eve", key=keys("eve")[0]), register("fay"), create("eve"))
    newcomers = admin.registrar.batch(add("fay", 8), names=("fay",))
    assert admin.refuses(newcomers) is Outcome.NAME_TAKEN  # another key: perhaps another Fay
    assert admin.put(add("eve", 9), names=("eve",)) is Outcome.ACCEPTED
    assert admin.do(cast("eve")) is Outcome.ACCEPTED


def test_signed_roll_survives_a_restart(admin: Admin) -> None:
    assert admin.do(replace_keys("ada", 5, 2)) is Outcome.ACCEPTED
    log = admin.state.signed.log
    before = (log.cluster, log.seq, log.before, log.root, log.rows)
    admin.restart()
    log = admin.state.signed.log
    assert (log.cluster, log.seq, log.before, log.root, log.rows) == before
    assert admin.refuses(admin.registrar.batch(add("x", 5), names=("x",))) is Outcome.NUMBER_TAKEN
    assert admin.put(Remove(5), Change(2, "staff", 1)) is Outcome.ACCEPTED
    first = Registrar().batch(add("ada", 5), add("bob", 2, "board", 3), names=("ada", "bob"))
    assert admin.refuses(first) is Outcome.ACCEPTED


def test_batches_of_an_older_format_reject_the_signed_rolls_commands() -> None:
    machine = Machine()
    batch = Registrar().batch(add("ada", 5), names=("ada",))
    reported = machine.batch(enter_signer(), batch, replace_keys("ada", 5, 2), version=3)
    assert reported == [Outcome.MALFORMED] * 3


def test_a_certificate_is_entered_once_and_has_a_key_and_roles() -> None:
    machine = Machine()
    for part, wrong in (("key", b""), ("key", b"\4" + bytes(64)), ("certificate", b"")):
        command = enter_signer()
        setattr(command.enter_signer, part, wrong)
        assert machine.do(command) is Outcome.MALFORMED
    nobody = enter_signer()
    del nobody.enter_signer.roles[:]
    assert machine.do(nobody) is Outcome.MALFORMED
    assert machine.do(enter_signer("operator")) is Outcome.ACCEPTED
    assert machine.do(enter_signer("registrar")) is Outcome.ACCEPTED
    (signer,) = machine.state.signed.signers.freeze()
    assert (signer.certificate, signer.roles) == (certificate(), ("operator",))


def test_the_key_set_finds_whole_keys_only() -> None:
    known = CompactKeySet()
    one, two = b"\0\0" + b"a" * 30, b"\0\0" + b"b" * 30
    between = b"\0\0" + one[4:] + two[:2]
    known.add((one, two))
    assert one in known
    assert two in known
    assert between not in known
    assert one[2:] + two[:2] not in known


def test_key_set_ignores_a_match_that_spans_two_keys_of_one_shard() -> None:
    key_set = CompactKeySet(4)
    key_set.add((bytes([0, 0, 0, 0]), bytes([0, 0, 1, 2])))
    assert bytes([0, 0, 0, 1]) not in key_set


@pytest.mark.parametrize(
    ("limit", "outcome"),
    [("MAX_ROLL_BATCH", Outcome.MALFORMED), ("MAX_ROLL_NAMES", Outcome.ROLL_FULL)],
)
def test_batch_beyond_a_limit_is_rejected(
    monkeypatch: pytest.MonkeyPatch, limit: str, outcome: Outcome
) -> None:
    monkeypatch.setattr(limits, limit, 1)
    assert Admin().put(add("ada", 1), add("bob", 2), names=("ada", "bob")) is outcome


def test_batch_with_a_cluster_id_of_the_wrong_size_is_malformed() -> None:
    command = Registrar().batch(add("ada", 1), names=["ada"])
    command.put_roll_batch.cluster = b"short"
    assert Admin().refuses(command) is Outcome.MALFORMED


def test_voter_cannot_take_a_key_that_is_known_or_has_the_wrong_size(admin: Admin) -> None:
    known = replace_keys("ada", 5, 2, new=("bob 1 login", "ada 2 ballot"))
    assert admin.refuses(known) is Outcome.KEY_TAKEN
    short = replace_keys("ada", 5, 2)
    short.replace_keys.login_key = public("ada 2 login")[:-1]
    assert admin.refuses(short) is Outcome.PUBLIC_KEY_INVALID


@pytest.mark.parametrize("new", [("other", "ada 2 ballot"), ("ada 2 login", "other")])
def test_replacement_with_another_key_is_no_repeat(admin: Admin, new: tuple[str, str]) -> None:
    admin.given(replace_keys("ada", 5, 2))
    assert admin.refuses(replace_keys("ada", 5, 2, new=new)) is Outcome.VERSION_WRONG


def test_voter_cannot_replace_their_keys_while_the_roll_is_frozen(admin: Admin) -> None:
    admin.state.freezes.begin(bytes(16), Freeze(admin.state.signed.log.head))
    assert admin.refuses(replace_keys("ada", 5, 2)) is Outcome.ROLL_FROZEN
