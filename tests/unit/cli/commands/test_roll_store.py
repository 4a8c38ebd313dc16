"""The store, its file and the roll agree after an interruption or a change from outside."""

from contextlib import contextmanager, nullcontext
from pathlib import Path
from types import SimpleNamespace

import pytest

from quorate_client import Client, LocalError, Unknown
from quorate_common.files.writing import AtomicFile
from quorate_office.jobs import code_list
from quorate_office.jobs.runner import Runner
from quorate_office.mail.annulment_mail import find_untold_removals
from quorate_office.meetings.walk_ins import look_alikes
from quorate_office.roll import credentials, intents, members, roll_copy
from quorate_office.roll.apply import RollUpdater
from quorate_office.roll.credentials import CodeList, open_codes
from quorate_office.roll.csv_import import Entry
from quorate_office.roll.directory import Directory
from quorate_office.roll.plan import Plan
from quorate_office.roll.stored_codes import Intent, StoredCodes
from quorate_office.store.database import Store
from quorate_proto.signing.codes import derive_lookup
from quorate_proto.signing.confusables import name_key
from quorate_proto.v1.roll_pb2 import ListVotersRequest, VoterDetails
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.roll.signed import BatchValidator

FILE = Path("letters.csv")


@pytest.fixture
def client(terminal):
    with Client(terminal.cluster.profile) as client:
        for name in ("Ann", "Ben"):
            members.add_member(client, open_codes(FILE), name, email=f"{name}@example.org")
        yield client


def directory(client):
    return Directory(client, open_codes(FILE))


def who_logs_in(terminal):
    roll = terminal.cluster.state.roll.state.roll
    return [roll.name_by_code(derive_lookup(each.code)) for each in CodeList(FILE)]


def whole_listings(terminal):
    seen = [each for node in terminal.cluster.nodes for each in node.seen]
    return sum(isinstance(each, ListVotersRequest) and not each.numbers for each in seen)


def interrupted(monkeypatch, work, *, arrives):
    """Run a change whose answer is lost. Returns what lets a delayed batch arrive."""
    change, sent = Client.change_roll, []

    def lose(client, changes, **_):
        sent.extend(changes)
        if not sent:
            return change(client, [])
        if arrives:
            change(client, sent)
        raise Unknown("no answer", b"")

    with monkeypatch.context() as patch:
        patch.setattr(Client, "change_roll", lose)
        with pytest.raises(Unknown):
            work()
    return lambda client: change(client, sent)


CHANGES = {
    "add": lambda client: members.add_member(client, open_codes(FILE), "Cy"),
    "code": lambda client: members.reissue_code(client, open_codes(FILE), "Ann"),
    "edit": lambda client: members.edit_member(
        client, open_codes(FILE), "Ann", weight=3, display_name="Anne"
    ),
}


@pytest.mark.long
@pytest.mark.parametrize("is_late", [False, True])
@pytest.mark.parametrize("change", CHANGES)
def test_the_next_reader_finishes_a_change_whose_answer_was_lost(
    terminal, client, monkeypatch, change, is_late
):
    arrive = interrupted(monkeypatch, lambda: CHANGES[change](client), arrives=not is_late)
    if is_late:
        directory(client)
        arrive(client)
    found = directory(client).search().members
    assert who_logs_in(terminal) == [each.login_id for each in found]
    assert len(found) == (3 if change == "add" else 2)
    assert intents.count_open(CodeList(FILE)) == 0
    if change == "edit":
        assert (CodeList(FILE)["Ann"].weight, client.get_voter("Ann").display_name) == (3, "Anne")


@pytest.mark.long
@pytest.mark.parametrize("change", CHANGES)
def test_a_change_that_can_no_longer_arrive_is_dropped(client, monkeypatch, change):
    before = FILE.read_bytes()
    interrupted(monkeypatch, lambda: CHANGES[change](client), arrives=False)
    directory(client)
    members.remove_member(client, "Ben")
    directory(client)
    assert (FILE.read_bytes(), intents.count_open(CodeList(FILE))) == (before, 0)


@pytest.mark.long
@pytest.mark.parametrize("change", CHANGES)
def test_refused_change_leaves_no_entry_and_no_intent(client, monkeypatch, change):
    before = FILE.read_bytes()
    monkeypatch.setattr(BatchValidator, "check", lambda *_: Outcome.ROLL_FULL)
    with pytest.raises(members.RollRefused):
        CHANGES[change](client)
    assert (FILE.read_bytes(), intents.count_open(CodeList(FILE))) == (before, 0)


@pytest.mark.long
def test_a_code_that_arrives_late_keeps_an_address_changed_meanwhile(terminal, client, monkeypatch):
    arrive = interrupted(monkeypatch, lambda: CHANGES["code"](client), arrives=False)
    members.edit_member(client, open_codes(FILE), "Ann", email="new@example.org")
    arrive(client)
    assert directory(client).get("Ann").email == "new@example.org"
    assert who_logs_in(terminal) == ["Ann", "Ben"]


def test_a_lost_edit_does_not_undo_the_import_that_repeats_it(client, monkeypatch):
    interrupted(monkeypatch, lambda: CHANGES["edit"](client), arrives=False)
    row = client.get_voter("Ann"), Entry(2, "Ann", "members", 3, email="new@example.org")
    RollUpdater(client, open_codes(FILE)).apply(Plan(changed=[row], readdressed=[row]))
    assert directory(client).get("Ann").email == "new@example.org"


@pytest.mark.long
@pytest.mark.parametrize("kind", [Intent.DETAILS, Intent.EDIT])
def test_a_later_intent_of_the_same_member_loses_no_code(terminal, client, monkeypatch, kind):
    arrive = interrupted(monkeypatch, lambda: CHANGES["code"](client), arrives=False)
    letters = open_codes(FILE)
    letters.rows.intend(kind, [letters["Ann"]])
    arrive(client)
    directory(client)
    assert who_logs_in(terminal) == ["Ann", "Ben"]


def test_an_operator_reads_although_a_change_is_unfinished(terminal, client, monkeypatch):
    def refuse(*_):
        raise LocalError("this needs the registrar's certificate")

    interrupted(monkeypatch, lambda: CHANGES["code"](client), arrives=True)
    with monkeypatch.context() as patch:
        patch.setattr(Client, "put_voter_details", refuse)
        assert directory(client).counts().without_code == 0
    directory(client)
    assert who_logs_in(terminal) == ["Ann", "Ben"]


def test_the_codes_that_a_killed_writer_has_left_are_deleted(client, monkeypatch):
    def kill(_):
        raise SystemExit

    with monkeypatch.context() as patch:
        patch.setattr(AtomicFile, "commit", kill)
        patch.setattr(AtomicFile, "discard", lambda new: new.file.close())
        with pytest.raises(SystemExit):
            CHANGES["add"](client)
    other = AtomicFile(Path("letters.csv.old"))
    assert len([*Path().glob(".*.tmp")]) == 2
    CHANGES["add"](client)
    other.commit()
    other.discard()
    assert not [*Path().glob(".*.tmp")]


def test_an_older_file_brings_back_no_address_that_was_corrected(client):
    older = FILE.read_bytes()
    members.edit_member(client, open_codes(FILE), "Ann", email="new@example.org")
    FILE.write_bytes(older.replace(b"Ben@", b"Bob@"))
    found = directory(client)
    assert [m.email for m in found.search().members] == ["new@example.org", "Ben@example.org"]
    found.codes.flush()
    assert b"Ann@" not in FILE.read_bytes()


def test_codes_that_return_to_a_deleted_file_touch_no_voting_card(terminal, client, monkeypatch):
    renewed = []
    monkeypatch.setattr(intents, "renew_cards", lambda _, letters: renewed.extend(letters))
    FILE.unlink()
    directory(client)
    assert (sorted(who_logs_in(terminal)), renewed) == (["Ann", "Ben"], [])


def test_reader_does_not_empty_a_copy_that_another_reader_is_filling(client, monkeypatch):
    letters, query, list_voters = open_codes(FILE), Store.query, Client.list_voters
    letters.store.query("DELETE FROM roll_heads")
    first, seen = [], []

    def be_overtaken(store, sql, *values):
        rows = query(store, sql, *values)
        if store is letters.store and "FROM roll_heads" in sql and not first:
            first.append(directory(client))
        return rows

    def look(*arguments, **named):
        seen.extend(each.counts().total for each in first)
        return list_voters(*arguments, **named)

    monkeypatch.setattr(Store, "query", be_overtaken)
    monkeypatch.setattr(Client, "list_voters", look)
    seen.append(Directory(client, letters).counts().total)
    assert (len(first), set(seen)) == (1, {2})


def test_a_reader_who_waited_for_a_listing_does_not_repeat_it(terminal, client, monkeypatch):
    @contextmanager
    def wait_for_another_reader():
        monkeypatch.setattr(roll_copy, "_LISTING", nullcontext())
        directory(client)
        yield

    with Store(Path()).transaction() as database:
        database.execute("DELETE FROM roll_heads")
    monkeypatch.setattr(roll_copy, "_MAX_FOLLOWED_ROWS", 0)
    monkeypatch.setattr(roll_copy, "_LISTING", wait_for_another_reader())
    before = whole_listings(terminal)
    assert directory(client).counts().total == 2
    assert whole_listings(terminal) == before + 1


def test_a_reader_who_waited_for_a_copy_of_batches_does_not_repeat_it(client, monkeypatch):
    @contextmanager
    def wait_for_another_reader():
        monkeypatch.setattr(roll_copy, "_LISTING", nullcontext())
        directory(client)
        monkeypatch.delattr(Client, "list_voters")
        yield

    directory(client)
    for name in ("Cy", "Di"):  # two batches that the copy does not see
        RollUpdater(client, open_codes(FILE)).apply(Plan(new=[Entry(2, name, "members")]))
    monkeypatch.setattr(roll_copy, "_LISTING", wait_for_another_reader())
    assert directory(client).counts().total == 4
    assert not hasattr(Client, "list_voters")


def test_an_import_leaves_the_next_reader_nothing_to_list_or_index(client, monkeypatch):
    monkeypatch.setattr(intents, "INDEXED_AT_ONCE", 400)
    new = [Entry(line, f"m{line}", "members", shown_as=f"M {line}") for line in range(1001)]
    RollUpdater(client, open_codes(FILE)).apply(Plan(new=new))
    with monkeypatch.context() as patch:
        patch.delattr(Client, "list_voters")
        reader = directory(client)
    indexed = reader.store.query("SELECT * FROM members ORDER BY login")
    assert len(indexed) == 1003
    reader.rebuild()
    assert reader.store.query("SELECT * FROM members ORDER BY login") == indexed


def test_a_name_that_never_reached_the_nodes_leaves_the_copy_again(client, monkeypatch):
    def lose(*_):
        raise Unknown("no answer", b"")

    with monkeypatch.context() as patch:
        patch.setattr(Client, "put_voter_details", lose)
        with pytest.raises(Unknown):
            RollUpdater(client, open_codes(FILE)).publish(names={"Ann": "Ann Lee"})
    assert directory(client).get("Ann").display_name == "Ann"


def test_looking_for_untold_removals_does_not_read_the_members(client, monkeypatch):
    monkeypatch.delattr(roll_copy.RollCopy, "catch_up")
    assert find_untold_removals(client, open_codes(FILE)) == []


def test_a_group_is_dropped_without_reading_the_list(client, monkeypatch):
    members.add_member(client, open_codes(FILE), "Cy", group="staff")
    monkeypatch.setattr(credentials, "MAX_WRITTEN_AT_ONCE", 1)
    with monkeypatch.context() as patch:
        patch.delattr(StoredCodes, "__iter__")
        open_codes(FILE, background=True).drop_group("staff")
    assert [each.name for each in CodeList(FILE)] == ["Ann", "Ben"]


@pytest.mark.long
def test_unwritable_codes_file_holds_up_no_change_of_the_roll(terminal, client, monkeypatch):
    def refuse(_):
        raise PermissionError(13, "open in another program")

    with monkeypatch.context() as patch:
        patch.setattr(AtomicFile, "commit", refuse)
        members.add_member(client, open_codes(FILE, background=True), "Cy")
        with pytest.raises(LocalError, match="open in another program"):
            CHANGES["code"](client)
        assert who_logs_in(terminal) == ["Ann", "Ben", "Cy"]
    open_codes(FILE).flush()
    assert FILE.read_bytes() == CodeList(FILE).content()


@pytest.mark.long
def test_an_older_or_deleted_file_replaces_no_code_that_the_roll_accepts(terminal, client):
    older = FILE.read_bytes()
    members.edit_member(client, open_codes(FILE), "Ann", email="new@example.org")
    CHANGES["code"](client)
    CHANGES["add"](client)
    for mishap in (lambda: FILE.write_bytes(older), FILE.unlink):
        mishap()
        terminal.ask("roll", "list", "--codes", str(FILE))
        assert sorted(who_logs_in(terminal)) == ["Ann", "Ben", "Cy"]
        assert b"new@example.org" in FILE.read_bytes()


@pytest.mark.long
def test_a_code_from_a_copy_elsewhere_is_taken_and_an_edited_address_is_not(terminal, client):
    (elsewhere := Path("stick/letters.csv")).parent.mkdir()
    elsewhere.write_bytes(FILE.read_bytes())
    members.reissue_code(client, open_codes(elsewhere), "Ann")
    assert directory(client).counts().without_code == 1
    FILE.write_bytes(elsewhere.read_bytes().replace(b"Ben@", b"Bob@"))
    found = directory(client)
    assert (found.counts().without_code, found.get("Ben").email) == (0, "Ben@example.org")
    assert who_logs_in(terminal) == ["Ann", "Ben"]


@pytest.mark.long
def test_an_older_file_brings_back_nobody_who_was_erased(client):
    older = FILE.read_bytes()
    members.remove_member(client, "Ben")
    open_codes(FILE).erase("Ben")
    FILE.write_bytes(older)
    members.add_member(client, open_codes(FILE), "Cy")
    assert [each.name for each in CodeList(FILE)] == ["Ann", "Cy"]
    assert b"Ben" not in FILE.read_bytes()


@pytest.mark.long
def test_the_copy_follows_changes_without_listing_the_roll(terminal, client):
    directory(client)
    before = whole_listings(terminal)
    for change in CHANGES.values():
        change(client)
    members.remove_member(client, "Ben")
    members.edit_member(client, open_codes(FILE), "Cy", display_name="Abe")
    found = directory(client)
    assert [(m.display_name, m.weight) for m in found.search().members] == [("Abe", 1), ("Anne", 3)]
    assert [each.name for each in found.former()] == ["Ben"]
    assert whole_listings(terminal) == before


@pytest.mark.long
def test_a_name_that_another_officer_has_changed_is_seen(client):
    number = directory(client).get("Ben").number
    client.put_voter_details([VoterDetails(number=number, display_name="Benno")])
    assert directory(client).search("benno").total == 1


@pytest.mark.long
def test_a_search_pages_and_counts(client):
    members.add_member(client, open_codes(FILE), "Zoë Bennett", group="staff", member_number="7%")
    found = directory(client)

    def names(*text, **filters):
        page = found.search(*text, **filters)
        return [each.display_name for each in page.members], page.total

    assert names("BEN", limit=1) == (["Ben"], 2)
    assert names(offset=2, limit=1) == (names("zoe")[0], 3)
    assert names("%") == names(without_email=True) == names(group="staff") == (["Zoë Bennett"], 1)
    assert names(f"{found.get('Ann').number:,}".replace(",", "-")) == (["Ann"], 1)
    assert names(groups=["members"], without_numbers=[found.get("Ann").number]) == (["Ben"], 1)
    assert names(without_numbers=[found.get("Ann").number, 999], limit=1) == (["Ben"], 2)
    assert names("9" * 30) == ([], 0)


@pytest.mark.long
def test_the_desk_writes_a_long_file_in_the_background_and_when_it_stops(
    terminal, client, monkeypatch
):
    monkeypatch.setattr(credentials, "MAX_WRITTEN_AT_ONCE", 1)
    monkeypatch.setattr(code_list, "POLL_INTERVAL_S", 3600)
    runner = Runner()
    code_list.schedule(runner, FILE, lambda: Client(terminal.cluster.profile))
    members.add_member(client, open_codes(FILE, background=True), "Cy")
    assert b"Cy," not in FILE.read_bytes()
    FILE.write_bytes(FILE.read_bytes().replace(b"Ben@", b"Bob@"))
    runner.close()
    assert b",Cy," in FILE.read_bytes()
    assert b"Ben@" in FILE.read_bytes()
    [kept] = Path().glob("letters.set-aside-*.csv")
    assert b"Bob@" in kept.read_bytes()


@pytest.mark.long
def test_steady_changes_have_a_long_file_written_only_every_few_polls(client, monkeypatch):
    monkeypatch.setattr(credentials, "MAX_WRITTEN_AT_ONCE", 1)
    listed_at_each_poll = []

    def add_a_member(_timeout_s):
        listed_at_each_poll.append(FILE.read_text("utf-8").count("Member"))
        members.add_member(
            client, open_codes(FILE, background=True), f"Member {len(listed_at_each_poll)}"
        )
        return len(listed_at_each_poll) == 7

    code_list._write_file(FILE, SimpleNamespace(wait=add_a_member))  # noqa: SLF001
    assert listed_at_each_poll == [0, 0, 0, 3, 3, 3, 6]


@pytest.mark.long
def test_near_names_need_one_pass_over_the_index_unless_the_limit_is_reached(client, monkeypatch):
    annabel = members.add_member(client, open_codes(FILE), "Annabel", namesake=True)
    roll = directory(client)
    [ann] = roll.search("Ann@").members
    statements = []
    query = Store.query

    def record(store, sql, *values):
        statements.append(sql)
        return query(store, sql, *values)

    monkeypatch.setattr(Store, "query", record)
    assert roll.near("Annabel") == ([annabel, ann], [])
    assert sum("members_order" in sql for sql in statements) == 1
    assert roll.near("Annabel", limit=1) == ([annabel, ann], [])


@pytest.mark.long
@pytest.mark.parametrize(
    ("listed", "typed"),
    [
        ("Łukasz Żak", "lukasz zak"),
        ("Lukasz Nowak", "ŁUKASZ NOWAK"),
        ("Søren Đurić", "duric soren"),
        ("Iş\N{LATIN SMALL LETTER DOTLESS I}l Þórsdóttir", "isil thorsdottir"),
    ],
)
def test_letters_without_a_decomposition_are_found_and_asked_about(client, listed, typed):
    member = members.add_member(client, open_codes(FILE), listed)
    for word in typed.split():
        assert directory(client).search(word).members == [member]
    assert look_alikes(directory(client), typed) == [member]
    with pytest.raises(members.MemberError, match="may be the same person"):
        members.add_member(client, open_codes(FILE), typed)
    assert members.add_member(client, open_codes(FILE), typed, namesake=True) != member


@pytest.mark.long
@pytest.mark.parametrize(
    ("listed", "typed"), [("Rob Smith", "Bob Smith"), ("Jo Bär", "Jo Baer"), ("Al Lee", "Al B Lee")]
)
def test_walk_in_with_nearly_a_members_name_needs_confirmation(client, listed, typed):
    member = members.add_member(client, open_codes(FILE), listed)
    members.add_member(client, open_codes(FILE), "Greta Smith")
    assert look_alikes(directory(client), typed) == [member]


@pytest.mark.long
def test_a_copy_with_the_keys_of_an_older_version_is_made_again(client, monkeypatch):
    with monkeypatch.context() as older:
        older.setattr(roll_copy, "fold", name_key)
        older.setattr(roll_copy, "_KEYS_VERSION", b"")
        members.add_member(client, open_codes(FILE), "Łukasz")
        assert not directory(client).search("lukasz").members
    assert directory(client).search("lukasz").total == 1
