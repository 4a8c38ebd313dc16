"""A member of a set of elections on a real node: in a program, a script or a terminal."""

import json
import re
import shlex
import shutil
from itertools import count
from pathlib import Path
from urllib.parse import urlencode

import pytest

from quorate_cli.main import main
from quorate_client import CastBallotOutcome, Client, SetBallots
from quorate_office.elections import corrections, manage
from quorate_office.organisation.settings import Organisation
from quorate_office.sealed import key_holder
from quorate_office.sign_in import ballots as sign_in
from quorate_office.votes.lookup import look_up
from quorate_record.formats.definition import format_fingerprint
from support.clubs.districts import KINDS, MEMBERS, PASSPHRASE, USUAL, Union, part_names
from support.clubs.electorates import HELD
from support.nodes.cluster import LocalCluster
from support.pages.scriptless_officer import officer_at_desk
from support.processes.terminal import Typist

pytestmark = [pytest.mark.cluster, pytest.mark.long, pytest.mark.extended]
both_kinds = pytest.mark.parametrize("kind", KINDS.values(), ids=KINDS)
ALL_CAST = "All your ballots are cast."
_serials = count()


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with LocalCluster(tmp_path_factory.mktemp("sets") / "cluster", nodes=1) as running:
        yield running


@pytest.fixture(scope="module")
def union(cluster):
    with Client(cluster.folder) as client:
        union = Union(client, cluster.folder.parent)
        union.enroll()
        yield union


@pytest.fixture
def name():
    return f"Congress {next(_serials)}"


@pytest.fixture
def flags(cluster, tmp_path, monkeypatch):
    """Moves into a member's folder, and returns the options that reach the cluster from there."""
    monkeypatch.chdir(tmp_path)
    Path("profile").mkdir()
    for file in ("cluster.toml", "ca.pem"):  # a member has no officer's certificate
        shutil.copy(cluster.folder / file, "profile")
    return ["--cluster", "profile"]


@pytest.fixture
def quorate(flags, capsys):
    """Runs a command, and returns its standard output, or with an exit status also its errors."""

    def run(*words, status=0):
        exit_status = main([*words, *flags])
        captured = capsys.readouterr()
        assert exit_status == status, captured
        return captured.out + captured.err if status else captured.out

    return run


def as_member(union, name, member, **answers):
    """Write a member's code and answers, and return the options that read them."""
    Path("code.txt").write_text(union.code_of(name, member))
    options = ["--code-from", "code.txt"]
    if answers:
        Path("answers.json").write_text(json.dumps(answers))
        options += ["--answers", "answers.json"]
    return options


def fingerprint_option(union, name):
    terms = union.client.find_set(name).terms
    return ["--fingerprint", format_fingerprint(terms.hash)] if terms.is_sealed else []


def cast_counts(union, name):
    return [part.turnout.voted for part in union.client.find_set(name, as_officer=True).parts]


def test_keys_of_one_code_list_and_cast_all_ballots(union, name):
    client = union.client
    common, north, _ = union.announce(name)
    ada = client.voter_by_code(code=union.code_of(name, "Ada"))
    assert [mine.election.name for mine in client.list_my_elections(by=ada)] == [common, north]
    assert ada.for_election(common).public_pair != ada.for_election(north).public_pair

    assert client.cast_ballot(north, "Nia", by=ada).outcome == CastBallotOutcome.COUNTED
    first, _ = client.list_my_elections(by=ada)
    assert [ballot.election.name for ballot in SetBallots.of(first).due] == [common]
    assert client.cast_vote(common, [[0]], by=ada).outcome == CastBallotOutcome.COUNTED
    assert cast_counts(union, name) == [1, 1, 0]


@both_kinds
def test_script_casts_all_ballots_or_none_and_prints_one_document(union, name, kind, quorate):
    common, north, _ = union.announce(name, kind)
    checked = fingerprint_option(union, name)
    for wrong, advice in [
        ({"q1": "Ann", "q2": "Sal"}, "nothing was sent"),
        ({"q1": "Ann"}, "no answer to"),
        ({"q1": "Ann", "q2": "Nia", "q3": "Sal"}, "is not a question on your ballots"),
    ]:
        assert advice in quorate("vote", *as_member(union, name, "Ada", **wrong), status=6)
    assert cast_counts(union, name) == [0, 0, 0]

    options = as_member(union, name, "Ada", q1="Ann", q2="Nia")
    document = json.loads(quorate("vote", *options, *checked, "--json"))
    assert [ballot["election"] for ballot in document["ballots"]] == [common, north]
    assert document["left"] == []
    assert cast_counts(union, name) == [1, 1, 0]
    assert "all your ballots are cast already" in quorate("vote", name, *options, status=3)


@both_kinds
def test_single_choice_needs_its_ballot_unless_one_is_left(union, name, kind, quorate):
    common, north, south = union.announce(name, kind)
    options = [*as_member(union, name, "Bo"), *fingerprint_option(union, name)]
    assert repr(common) in quorate("vote", name, "Ann", *options, status=2)
    assert "not one of yours" in quorate("vote", south, "Sal", *options, status=3)
    quorate("vote", common, "Ann", *options)

    listed = json.loads(quorate("vote", name, "--check", *options, "--json"))["ballots"]
    assert {row["election"]: row["voted"] for row in listed} == {common: True, north: False}
    assert ALL_CAST in quorate("vote", name, "Ned", *options)


@both_kinds
def test_terminal_leads_from_one_ballot_to_the_next(union, name, kind, flags):
    union.announce(name, kind)
    with Typist(shlex.join(["quorate", "vote", "--code", "--yes", *flags])) as typist:
        typist.until("the code on your letter")
        typist.type(union.code_of(name, "Eli"))
        if kind == HELD:
            typist.until("the same on your letter?")
            typist.type("yes")
        for last_choice in ("Ben", "Sam"):
            typist.until(last_choice)
            typist.type(last_choice)
        assert typist.end() == 0, typist.screen
    assert typist.screen.index("Ballot 1 of 2") < typist.screen.index("Ballot 2 of 2")
    assert typist.screen.index("Ballot 2 of 2") < typist.screen.index(ALL_CAST)
    for fingerprint in fingerprint_option(union, name)[1:]:
        assert typist.screen.count(fingerprint) == 2
    assert cast_counts(union, name) == [1, 0, 1]


@both_kinds
def test_fingerprint_of_another_set_stops_the_vote(union, name, kind, quorate):
    union.announce(name, kind)
    union.announce(f"{name}b", HELD)
    options = as_member(union, name, "Ada", q1="Ann", q2="Nia")
    refusal = quorate("vote", name, *options, *fingerprint_option(union, f"{name}b"), status=1)
    assert "do not vote here" in refusal
    assert cast_counts(union, name) == [0, 0, 0]


def test_old_code_points_to_the_new_one_which_passes_over_an_annulled_ballot(union, name, quorate):
    common, north, _ = union.announce(name)
    union.vote(common, "Cal")
    options = as_member(union, name, "Cal", q1="Ann", q2="Nia")
    corrections.replace_code(union.client, union.codes, look_up(union.client, name), "Cal")
    assert "your code was replaced" in quorate("vote", name, *options, status=3)
    assert ALL_CAST in quorate("vote", name, *as_member(union, name, "Cal", q1="Ann", q2="Nia"))

    manage.annul(union.client, union.folder, look_up(union.client, north), "A name was missing.")
    assert ALL_CAST in quorate("vote", name, *as_member(union, name, "Di", q1="Ann", q2="Nia"))
    checked = quorate("vote", name, "--check", "--code-from", "code.txt")
    assert f"{north}: annulled: A name was missing." in checked
    assert cast_counts(union, name)[0] == 2


def test_secret_ballots_are_verified_and_certified_together(union, name, quorate):
    common, north, south = union.announce(name, HELD)
    options = as_member(union, name, "Ada", q1="Ben", q2="Ned")
    quorate("vote", *options, *fingerprint_option(union, name))
    union.vote_everywhere(name, MEMBERS["North"][1:])
    manage.annul(union.client, union.folder, look_up(union.client, south), "A name was <missing>.")
    manage.close(union.client, look_up(union.client, name))
    certify = ("election", "certificate", name, "--read-with", "code.txt")
    quorate(*certify, status=3)
    key_holder.open_and_publish(
        union.client, union.folder, look_up(union.client, name), PASSPHRASE, never_opened=False
    )

    report = quorate("verify", name)
    assert "Ballots checked: 2. With something missing: 0." in report
    assert len(json.loads(quorate("verify", name, "--json"))["ballots"]) == 2

    page = quorate(*certify)
    assert re.search(r"Ann.*North.*Nia.*South.*Annulled.*The figures", page, re.DOTALL)
    assert page.index(common) < page.index(north)  # with their hashes
    assert "A name was &lt;missing&gt;." in page
    assert page.count("We certify") == page.count("Voting closed") == 1
    assert page.count("voters voted") == 2
    assert fingerprint_option(union, name)[1] in page


def test_desk_shows_and_certifies_the_whole_set(union, name):
    parts = union.announce(name)
    union.vote_everywhere(name, [*MEMBERS["North"], *MEMBERS["South"]])
    manage.close(union.client, look_up(union.client, name))
    for part in parts:
        union.client.wait_results(part)
    with officer_at_desk(union.folder) as officer:
        for path in ("/result", "/certificate"):
            officer.open(f"{path}?{urlencode({'name': name})}")
            assert re.search("The figures.*Common questions.*North.*South", officer.text, re.DOTALL)
            assert "Who shall be the South's delegate?" in officer.text
        assert officer.text.count("We certify") == 1


@both_kinds
def test_member_with_own_keys_casts_all_ballots_with_the_key_file(union, name, kind, quorate):
    member = f"Owner of {name}"
    union.enroll({"South": [member]})
    Path("code.txt").write_text(union.codes.get(member).code)
    quorate("key", "replace", "mine.pem", "--code-from", "code.txt")
    union.announce(name, kind)
    Path("answers.json").write_text('{"q1": "Ann", "q3": "Sal"}')
    options = ["--as", member, "--key", "mine.pem", "--answers", "answers.json"]
    assert ALL_CAST in quorate("vote", name, *options, *fingerprint_option(union, name))
    assert cast_counts(union, name) == [1, 0, 1]


def test_sign_in_for_any_part_gives_the_one_link_of_the_set(union, name):
    client = union.client
    Organisation("Union", site="https://vote.example.org/").save(union.folder)
    union.announce(name, HELD, f"{USUAL}\npaper = true")
    names = sign_in.current_names(client)
    assert names.count(name) == 1
    assert not set(names) & set(part_names(name))

    target = sign_in.read_target(client, union.codes, part_names(name)[2])
    letter = sign_in.read_ballots(client, union.codes, target, {"Ada"})["Ada"]
    fingerprint = fingerprint_option(union, name)[1].replace("-", "")
    fragment = f"#name=Ada&code={union.code_of(name, 'Ada')}&e={fingerprint}"
    assert target.link(letter).endswith(fragment)
