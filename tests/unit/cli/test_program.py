"""The command line: what it prints, where, and the exit code it ends with."""

import itertools
import json
import re
import shlex
import subprocess
import sys
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import pytest
from google.protobuf.duration_pb2 import Duration

from quorate_cli.command_table import COMMANDS
from quorate_cli.commands import status
from quorate_cli.main import main
from quorate_cli.output.outcomes import MESSAGES
from quorate_client import Client
from quorate_client.transport.retry_policy import RetryPolicy
from quorate_counting.display import visible
from quorate_operations.provision import plan_cluster, write_cluster
from quorate_operations.provision.layout import generate_cluster
from quorate_proto.v1.ballot_pb2 import CastBallotOutcome, CastBallotRequest
from quorate_proto.v1.cluster_pb2 import GetClusterStatusResponse, NodeCertificates, NodeStatus
from quorate_proto.v1.election_pb2 import (
    CreateElectionOutcome,
    CreateElectionRequest,
    Election,
    ExtendElectionOutcome,
    GetResultsOutcome,
    SetCreatorsOutcome,
    WithdrawElectionOutcome,
)
from quorate_proto.v1.roll_pb2 import (
    RegisterVoterOutcome,
    RegisterVoterRequest,
    UnregisterVoterOutcome,
)
from support.fakes.client_fakes import Fault
from support.fakes.views import cut_off_first, report_everywhere
from support.processes.terminal import AS_ALICE, Terminal
from support.samples.outcome_names import Outcomes, outcome_name

NASTY = '[bold]it\'s "é" :smile: 100%[/bold]'


CREATE = ("election", "create", NASTY, "--group", "g", "--choice", NASTY, "--choice", "soup")


def test_a_ballot_that_is_counted_says_so(terminal: Terminal) -> None:
    out, err = terminal.ask("vote", "lunch", NASTY, *AS_ALICE)
    assert out.startswith("counted: ballot ")
    assert err == ""
    [request] = terminal.cluster.asked(CastBallotRequest)
    assert (request.election_name, request.choice) == ("lunch", NASTY)


def test_repeated_ballot_says_that_the_first_choice_counts(terminal: Terminal) -> None:
    vote = ("vote", "lunch", "soup", *AS_ALICE, "--json")
    first = json.loads(terminal.ask(*vote)[0])
    again = json.loads(terminal.ask(*vote, "--request-id", first["request_id"])[0])
    assert (first["repeated"], again["repeated"]) == (False, True)
    assert again == first | {"repeated": True}


@pytest.mark.long
def test_a_rejected_ballot_says_why_and_exits_with_3(terminal: Terminal) -> None:
    terminal.cluster.state.cast_outcome = CastBallotOutcome.CAST_BALLOT_OUTCOME_ELECTION_CLOSED
    out, err = terminal.ask("vote", "lunch", "soup", *AS_ALICE, exit_code=3)
    assert (out, err) == ("", "error: rejected (the election is closed)\n")
    out, err = terminal.ask("vote", "lunch", "soup", *AS_ALICE, "--json", exit_code=3)
    assert json.loads(out)["error"]["outcome"] == "ELECTION_CLOSED"
    assert err == ""


def test_a_ballot_that_was_certainly_not_cast_exits_with_4(terminal: Terminal) -> None:
    terminal.cluster.everywhere(*[Fault.NO_LEADER] * 100)
    out, err = terminal.ask("vote", "lunch", "soup", *AS_ALICE, "--timeout", "0.5", exit_code=4)
    assert out == ""
    assert err.startswith("error: not cast (definite): ")
    assert err.count("\n") == 1


def test_a_nodes_error_takes_priority_over_another_being_down(
    terminal: Terminal, monkeypatch: pytest.MonkeyPatch
) -> None:
    first = terminal.cluster.nodes[0]
    first.faults.extend([Fault.NO_LEADER] * 100)  # it may be asked again before it has died
    for node in terminal.cluster.nodes[1:]:
        node.die()
    failed = RetryPolicy.failed

    def die_after_the_answer(failover: RetryPolicy, endpoint: str, now: float, **told: Any) -> None:
        failed(failover, endpoint, now, **told)
        if endpoint == first.endpoint:
            first.die()  # so the last failure is certainly a refused connection

    monkeypatch.setattr(RetryPolicy, "failed", die_after_the_answer)
    _, err = terminal.ask("election", "list", "--timeout", "1", exit_code=4)
    assert err.startswith(f"error: {first.endpoint}: ")
    assert "refused" not in err


def test_a_ballot_of_unknown_outcome_exits_with_5_and_shows_the_command_that_repeats_it(
    terminal: Terminal,
) -> None:
    state = terminal.cluster.state
    for node in terminal.cluster.nodes:  # the challenge and the signature pass, the ballot does not
        node.lose_ballots = True
    vote = ("vote", "lunch", NASTY, *AS_ALICE, "--timeout", "1")
    _, err = terminal.ask(*vote, exit_code=5)
    assert err.startswith("error: unknown (safe to repeat): ")
    assert err.count("\n") == 1
    [ballot_id] = state.ballots
    for node in terminal.cluster.nodes:
        node.lose_ballots = False
    match = re.search(r"quorate (vote .*)", err)
    assert match is not None
    out, _ = terminal.run(*shlex.split(match[1]))
    assert out.startswith(f"counted: ballot {ballot_id.hex()}")
    assert list(state.ballots) == [ballot_id]


def test_errors_are_json_on_standard_output_if_asked_for(terminal: Terminal) -> None:
    for node in terminal.cluster.nodes:
        node.lose_ballots = True
    vote = ("vote", "lunch", "soup", *AS_ALICE, "--timeout", "1", "--json")
    out, err = terminal.ask(*vote, exit_code=5)
    error = json.loads(out)["error"]
    assert error["code"] == "unknown"
    assert error["outcome"] == "indefinite"
    assert [bytes.fromhex(error["request_id"])] == list(terminal.cluster.state.ballots)
    assert err == ""


@pytest.mark.parametrize(
    ("fault", "exit_code"), [(Fault.DENY, 7), (Fault.UNAUTHENTICATED, 7), (Fault.INVALID, 2)]
)
def test_refusals_have_their_exit_codes(terminal: Terminal, fault: Fault, exit_code: int) -> None:
    # A refusal lasts. The command first asks for a read token, and ignores a refusal there.
    terminal.cluster.everywhere(*[fault] * 5)
    _, err = terminal.ask("vote", "lunch", "soup", *AS_ALICE, exit_code=exit_code)
    assert err.startswith("error: ")


def test_names_are_shown_exactly(terminal: Terminal) -> None:
    terminal.ask(*CREATE, "--for", "1h", *AS_ALICE)
    out, _ = terminal.ask("election", "list")
    assert NASTY in out
    out, _ = terminal.ask("election", "show", NASTY)
    assert out.count(NASTY) == 2
    assert out.startswith("election")
    out, _ = terminal.ask("election", "list", "--json")
    assert json.loads(out)[0]["name"] == NASTY


def test_a_name_cannot_move_the_cursor_or_fake_a_line() -> None:
    assert visible("a\x1b[2Jb\nc\u202ed é") == "a\\x1b[2Jb\\nc\\u202ed é"


def test_creating_with_wait_prints_the_tally_and_that_the_election_is_over(
    terminal: Terminal,
) -> None:
    terminal.cluster.state.looks_until_closed = 2
    terminal.cluster.state.tally = [(NASTY, 12), ("soup", 0)]
    out, _ = terminal.ask(*CREATE, "--for", "1h", *AS_ALICE, "--wait")
    lines = [line.split() for line in out.splitlines()]
    assert ["waiting", "for", "the", "result..."] in lines
    assert [*NASTY.split(), "12"] in lines
    assert ["soup", "0"] in lines
    assert out.endswith("Election is over\n")


def test_creating_with_wait_and_json_prints_one_document(terminal: Terminal) -> None:
    terminal.cluster.state.tally = [("soup", 2)]
    out, err = terminal.ask(*CREATE, "--for", "1h", *AS_ALICE, "--wait", "--json")
    assert json.loads(out)["counts"] == [{"choice": "soup", "count": 2}]
    assert err == "waiting for the result...\n"


def test_an_end_that_has_passed_is_refused_and_nothing_is_sent(terminal: Terminal) -> None:
    for command in (CREATE, ("election", "extend", NASTY)):
        _, err = terminal.ask(*command, "--end", "2020-01-31T20:00:00Z", *AS_ALICE, exit_code=2)
        assert "'2020-01-31T20:00:00Z' has passed, so nobody could vote" in err
    assert not terminal.cluster.asked(CreateElectionRequest)


def test_times_are_to_the_second_in_text_and_exact_in_json(terminal: Terminal) -> None:
    end = "2030-01-31T20:00:00.123456Z"
    created, _ = terminal.ask(*CREATE, "--end", end, *AS_ALICE)
    extended, _ = terminal.ask("election", "extend", NASTY, "--end", end, *AS_ALICE)
    shown, _ = terminal.ask("election", "show", NASTY)
    listed, _ = terminal.ask("election", "list")
    for out in (created, extended, shown):
        assert "2030-01-31T20:00:00Z" in out
    assert "2030-01-31T20:00Z" in listed
    out, _ = terminal.ask("election", "show", NASTY, "--json")
    assert json.loads(out)["end_time"] == end


@pytest.mark.parametrize("name", ["lunch", "-v"])
def test_ctrl_c_while_waiting_shows_how_to_wait_for_the_created_election(
    terminal: Terminal, monkeypatch: pytest.MonkeyPatch, name: str
) -> None:
    def interrupted(_client: Client, _name: str) -> None:
        raise KeyboardInterrupt

    election = ("--group", "g", "--choice", "soup", "--for", "1h", *AS_ALICE, "--wait")
    with monkeypatch.context() as patch:
        patch.setattr(Client, "wait_results", interrupted)
        create = ("election", "create", *election, *terminal.cluster.flags, "--", name)
        out, err = terminal.run(*create, exit_code=130)
    assert out.startswith(f"created: {name}")
    match = re.search(r"the election was created; for its result: quorate (.*)", err)
    assert match is not None
    terminal.cluster.state.tally = [("soup", 2)]
    command = shlex.split(match[1])
    assert {"election", "result", name, "--wait"} <= set(command)
    assert "soup" in terminal.run(*command)[0]


def test_result_of_an_open_election_is_rejected(terminal: Terminal) -> None:
    terminal.cluster.state.elections["lunch"] = Election(name="lunch", choices=["soup"])
    terminal.cluster.state.looks_until_closed = 1
    _, err = terminal.ask("election", "result", "lunch", exit_code=3)
    assert "still open" in err
    terminal.cluster.state.tally = [("soup", 2)]
    out, _ = terminal.ask("election", "result", "lunch", "--json")
    assert json.loads(out)["counts"] == [{"choice": "soup", "count": 2}]


@pytest.mark.long
def test_a_certificate_is_written_in_the_language_and_name_given(terminal: Terminal) -> None:
    terminal.cluster.state.elections["lunch"] = Election(name="lunch", choices=["soup"])
    terminal.cluster.state.tally = [("soup", 2)]
    options = ("--organisation", "Ruderclub", "--language", "de", "--output", "lunch.html")
    terminal.ask("election", "certificate", "lunch", *options)
    page = Path("lunch.html").read_text("utf-8")
    assert '<html lang="de">' in page
    assert "Ruderclub" in page
    assert re.search(r'<strong>Gewählt</strong>.*?<span><bdi translate="no">soup<', page, re.DOTALL)


def test_an_election_can_be_extended(terminal: Terminal) -> None:
    create = ("election", "create", "lunch", "--group", "g", "--choice", "soup", "--choice", "b")
    terminal.ask(*create, "--end", "2030-01-30T20:00:00Z", *AS_ALICE)
    out, _ = terminal.ask("election", "extend", "lunch", "--end", "2030-01-31T20:00:00Z", *AS_ALICE)
    assert out == (
        "extended: lunch, open until 2030-01-31T20:00:00Z; it was 2030-01-30T20:00:00Z\n"
    )


def test_unknown_election_exits_with_3(terminal: Terminal) -> None:
    _, err = terminal.ask("election", "show", "nothing", exit_code=3)
    assert err == "error: no such election\n"


def test_voters_are_registered_from_public_or_private_key_files(terminal: Terminal) -> None:
    register = ("voter", "register", "alice", "--group", "g")
    _, err = terminal.ask(*register, "--key", "alice.pem")
    assert err.startswith("note: alice.pem is a private key")
    _, err = terminal.ask(*register, "--key", "alice.pem.pub")
    assert err == ""
    one, other = terminal.cluster.asked(RegisterVoterRequest)
    assert one.public_key == other.public_key
    out, _ = terminal.ask("voter", "list", "--json")
    alice = {"name": "alice", "group": "g", "public_key": one.public_key.hex()}
    assert json.loads(out) == [alice | {"weight": 1, "number": None}]
    out, _ = terminal.ask("voter", "list")
    assert "alice" in out
    out, _ = terminal.ask("voter", "unregister", "alice")
    assert out == "unregistered: alice\n"
    terminal.ask("voter", "unregister", "alice", exit_code=3)


def test_the_status_exits_with_0_if_a_majority_is_ready_else_with_4(terminal: Terminal) -> None:
    out, _ = terminal.ask("status", "--digest")
    assert "leader: n1" in out
    assert "0102" in out
    terminal.cluster.state.ready = {"n2"}
    out, err = terminal.ask("status", exit_code=4)
    assert "no leader" in out
    assert err.startswith("error: 1 of 3 nodes are ready")
    out, _ = terminal.ask("status", "--json", exit_code=4)
    document = json.loads(out)
    assert document["leader"] is None
    assert [node["reachable"] for node in document["nodes"]] == [False, True, False]


def test_waiting_for_the_status_waits_for_every_node_that_is_reached(
    terminal: Terminal, monkeypatch: pytest.MonkeyPatch
) -> None:
    ready = iter([0, 1, 2, 3])
    looks = look_by_look(monkeypatch, lambda: next(ready))
    terminal.ask("status", "--wait")
    assert len(looks) == 4


def test_waiting_for_the_status_does_not_wait_long_for_a_straggler(
    terminal: Terminal, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(status, "STRAGGLERS_S", 0.05)
    looks = look_by_look(monkeypatch, lambda: 2)
    terminal.ask("status", "--wait")
    assert 1 < len(looks) < 100


def look_by_look(monkeypatch: pytest.MonkeyPatch, ready: Callable[[], int]) -> list[int]:
    """Let the status tell three reachable nodes of which so many are ready; return the looks."""
    looks: list[int] = []

    def cluster_status(_client: Client, *, include_digest: bool) -> GetClusterStatusResponse:
        looks.append(ready())
        nodes = [NodeStatus(reachable=True, ready=i < looks[-1]) for i in range(3)]
        return GetClusterStatusResponse(nodes=[] if include_digest else nodes)

    monkeypatch.setattr(Client, "cluster_status", cluster_status)
    monkeypatch.setattr(status, "POLL_INTERVAL_S", 0.001)
    return looks


def test_status_tells_a_node_that_is_cut_off_from_a_dead_one(terminal: Terminal) -> None:
    cut_off_first(terminal.cluster)
    assert re.search(r"^n1 +cut off +no$", terminal.ask("status")[0], re.MULTILINE)
    [first, *_] = json.loads(terminal.ask("status", "--json")[0])["nodes"]
    assert (first["condition"], first["reachable"]) == ("cut_off", False)
    terminal.cluster.nodes[0].die()
    assert re.search(r"^n1 +no answer$", terminal.ask("status")[0], re.MULTILINE)


def test_status_shows_a_learner_but_does_not_count_it_for_the_majority(terminal: Terminal) -> None:
    nodes = [NodeStatus(name="n1", reachable=True, ready=True)]
    nodes += [NodeStatus(name=name, learner=True) for name in ("n2", "n3")]
    report_everywhere(terminal.cluster, nodes)
    assert terminal.ask("status")[0].count("learner, no answer") == len(nodes) - 1


def test_the_status_warns_of_certificates_that_end_soon(
    terminal: Terminal,
    monkeypatch: pytest.MonkeyPatch,
    tmp_path: Path,
    capsys: pytest.CaptureFixture[str],
) -> None:
    warned = NodeCertificates(warning="this node's certificate ends on 2030-01-31")
    node = NodeStatus(name="n1", reachable=True, ready=True, certificates=warned)

    def cluster_status(_client: Client, *, include_digest: bool) -> GetClusterStatusResponse:
        return GetClusterStatusResponse(nodes=[] if include_digest else [node])

    monkeypatch.setattr(Client, "cluster_status", cluster_status)
    assert "\nn1: this node's certificate ends on 2030-01-31\n" in terminal.ask("status")[0]
    told = json.loads(terminal.ask("status", "--json")[0])["nodes"][0]["certificates"]
    assert told["warning"] == warned.warning
    old = generate_cluster(
        plan_cluster(nodes=1, client_port=7401), datetime.now(UTC) - timedelta(days=826)
    )
    write_cluster(tmp_path / "old", old)
    monkeypatch.setattr(Client, "list_elections", lambda _client, **_options: [])
    assert main(["status", "--cluster", str(tmp_path / "old")]) == 0
    assert "warning: the operator's certificate has expired, on " in capsys.readouterr().err


@pytest.mark.parametrize(
    ("nanoseconds", "shown"), [(-400_000, " 0 ms"), (400_000, " 0 ms"), (-2_000_000, "-2 ms")]
)
def test_clock_offset_of_zero_is_shown_without_a_sign(
    terminal: Terminal, monkeypatch: pytest.MonkeyPatch, nanoseconds: int, shown: str
) -> None:
    node = NodeStatus(reachable=True, ready=True, clock_offset=Duration(nanos=nanoseconds))

    def cluster_status(_client: Client, *, include_digest: bool) -> GetClusterStatusResponse:
        return GetClusterStatusResponse(nodes=[] if include_digest else [node])

    monkeypatch.setattr(Client, "cluster_status", cluster_status)
    assert shown in terminal.ask("status")[0]


@pytest.mark.parametrize(
    ("third", "said"),
    [
        (
            NodeStatus(name="n3", reachable=True, version="0.1.0"),
            "n3 runs 0.1.0, which can't read format 3: it is switched on once n3 is updated\n",
        ),
        (
            NodeStatus(name="n3"),
            "format 3 is switched on once n3 answers, and can read it\n",
        ),
        (NodeStatus(name="n3", reachable=True, reads_format=3, format=2), ""),
        (NodeStatus(name="n3", reachable=True, reads_format=4, format=3), "n1 runs 0.2.0, which"),
    ],
)
def test_status_names_the_nodes_that_block_a_newer_format(
    terminal: Terminal, third: NodeStatus, said: str
) -> None:
    updated = NodeStatus(reachable=True, ready=True, version="0.2.0", reads_format=3, format=2)
    updated.clock_offset.CopyFrom(Duration())
    nodes = [updated, updated]
    updated.name = "n1"
    report_everywhere(terminal.cluster, [*nodes, third])
    out, _ = terminal.ask("status")
    assert said in out
    assert ("switched on" in out) == bool(said)
    document = json.loads(terminal.ask("status", "--json")[0])
    assert [(n["reads_format"], n["format"]) for n in document["nodes"][:2]] == [(3, 2)] * 2


def test_status_shows_a_hold_and_its_problems(terminal: Terminal) -> None:
    old = NodeStatus(reachable=True, ready=True, version="0.6.0", reads_format=8, format=8)
    held = NodeStatus(reachable=True, ready=True, version="0.7.0", reads_format=9, format=8)
    held.hold.problem = "hold.toml is not valid TOML"
    for name, node in (("n1", held), ("n2", old)):
        node.name = name
        node.clock_offset.CopyFrom(Duration())
    report_everywhere(terminal.cluster, [held, old, NodeStatus(name="n3")])
    out, _ = terminal.ask("status")
    assert "the upgrade is held at format 8 by n1" in out
    assert "n1: hold.toml is not valid TOML" in out
    assert "n2 still runs 0.6.0" in out
    assert "switched on" not in out
    document = json.loads(terminal.ask("status", "--json")[0])
    assert [node["max_format"] for node in document["nodes"][:2]] == [8, None]
    assert document["hold"] == {
        "max_format": 8,
        "nodes": ["n1"],
        "too_late": False,
        "problems": {"n1": "hold.toml is not valid TOML"},
    }


def test_common_options_work_before_and_after_the_command(terminal: Terminal) -> None:
    out, _ = terminal.run(*terminal.cluster.flags, "--json", "election", "list")
    assert json.loads(out) == []


def test_the_cluster_is_found_by_variable_and_in_the_current_folder(
    terminal: Terminal, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    node = terminal.cluster.nodes[0]
    (tmp_path / "cluster").mkdir()
    toml = f'lab = true\ncluster_id = "0"\n[[nodes]]\nname = "n1"\nclient = "{node.endpoint}"\n'
    (tmp_path / "cluster" / "cluster.toml").write_text(toml)
    terminal.run("election", "list")
    (tmp_path / "cluster").rename(tmp_path / "other")
    _, err = terminal.run("election", "list", exit_code=6)
    assert "which cluster?" in err
    monkeypatch.setenv("QUORATE_CLUSTER", "other")
    terminal.run("election", "list")
    terminal.run("election", "list", "--cluster", "nowhere", exit_code=6)


def test_a_new_key_is_made_once_and_its_secret_is_not_shown(terminal: Terminal) -> None:
    out, _ = terminal.run("key", "new", "bob.pem")
    assert "PRIVATE" not in out
    shown, _ = terminal.run("key", "show", "bob.pem.pub", "--json")
    assert json.loads(shown)["public_key"] in out
    _, err = terminal.run("key", "new", "bob.pem", exit_code=6)
    assert err == "error: bob.pem: already exists; choose another name\n"


@pytest.mark.parametrize(
    "arguments",
    [
        ("vote",),
        ("vote", "lunch", "", *AS_ALICE),
        ("vote", "lunch", "soup", "--as", "", "--key", "alice.pem"),
        ("vote", "lunch", "\udcff", *AS_ALICE),
        ("vote", "lunch", "soup", *AS_ALICE, "--request-id", "00"),
        ("vote", "lunch", "soup", *AS_ALICE, "--request-id", "xyz"),
        ("vote", "lunch", "soup", *AS_ALICE, "--timeout", "0"),
        ("vote", "lunch", "soup", *AS_ALICE, "--timeout", "inf"),
        ("vote", "lunch", "soup", *AS_ALICE, "--timeout", "nan"),
        (*CREATE, *AS_ALICE),
        (*CREATE, *AS_ALICE, "--for", "1h", "--end", "2030-01-31T20:00:00Z"),
        (*CREATE, *AS_ALICE, "--for", "soon"),
        (*CREATE, *AS_ALICE, "--for", "0s"),
        (*CREATE, *AS_ALICE, "--for", "999999999d"),
        (*CREATE, *AS_ALICE, "--end", "tomorrow"),
        (*CREATE, *AS_ALICE, "--end", "2030-01-31T20:00:00"),
        (*CREATE, *AS_ALICE, "--for", "1h", "--choice", ""),
        ("election", "result", "lunch", "--cluster", "here"),
        ("no-such-command",),
        ("election",),
        ("--no-such-option",),
    ],
)
def test_a_mistake_on_the_command_line_is_one_line_and_exits_with_2(
    terminal: Terminal, arguments: tuple[str, ...]
) -> None:
    out, err = terminal.ask(*arguments, exit_code=2)
    assert out == ""
    assert re.fullmatch(r"error: .*; try `quorate.* --help`\n", err)
    assert not terminal.cluster.asked(CreateElectionRequest)


@pytest.mark.parametrize("command", ["init", "up"])
def test_an_empty_folder_name_is_a_mistake_on_the_command_line(
    terminal: Terminal, command: str
) -> None:
    _, err = terminal.run(command, "", exit_code=2)
    assert "must not be empty" in err
    assert not Path("cluster.toml").exists()


@pytest.mark.long
@pytest.mark.parametrize("arguments", [("key", "show", "alice.pem"), ("key", "show", "missing")])
@pytest.mark.parametrize("as_json", [(), ("--json",)])
@pytest.mark.usefixtures("terminal")
def test_a_full_disk_under_standard_output_is_one_line_and_exits_with_6(
    arguments: tuple[str, ...], as_json: tuple[str, ...]
) -> None:
    program = "import sys; from quorate_cli.main import main; sys.exit(main())"
    with Path("/dev/full").open("w") as full:
        ended = subprocess.run(
            [sys.executable, "-c", program, *arguments, *as_json],
            stdout=full,
            stderr=subprocess.PIPE,
            text=True,
            check=False,
        )
    assert ended.returncode == 6
    assert re.fullmatch(r"error: .*\n", ended.stderr)


def test_an_unexpected_error_is_one_line_and_exits_with_1(
    terminal: Terminal, monkeypatch: pytest.MonkeyPatch
) -> None:
    def broken(_path: Path) -> None:
        raise RuntimeError("a bug\nof two lines")

    monkeypatch.setattr("quorate_cli.commands.key.read_public_keys", broken)
    _, err = terminal.run("key", "show", "alice.pem", exit_code=1)
    assert err == "error: RuntimeError: a bug of two lines; QUORATE_DEBUG=1 shows where\n"
    monkeypatch.setenv("QUORATE_DEBUG", "1")
    with pytest.raises(RuntimeError):
        main(["key", "show", "alice.pem"])


def test_an_interrupted_command_exits_with_130(
    terminal: Terminal, monkeypatch: pytest.MonkeyPatch
) -> None:
    def interrupted(_path: Path) -> None:
        raise KeyboardInterrupt

    monkeypatch.setattr("quorate_cli.commands.key.read_public_keys", interrupted)
    _, err = terminal.run("key", "show", "alice.pem", exit_code=130)
    assert err.startswith("error: interrupted")


@pytest.mark.long
def test_help_and_version_exit_with_0(terminal: Terminal) -> None:
    for arguments in ((), ("--help",), ("vote", "--help"), ("--version",)):
        out, _ = terminal.run(*arguments)
        assert "quorate" in out


@pytest.mark.parametrize("command", [("vote",), ("election", "create"), ("key", "new"), ("demo",)])
def test_the_helps_paragraphs_fill_the_width(
    terminal: Terminal, monkeypatch: pytest.MonkeyPatch, command: tuple[str, ...]
) -> None:
    monkeypatch.setenv("COLUMNS", "80")
    out, _ = terminal.run(*command, "--help")
    lines = [line.strip() for line in out.partition("╭")[0].splitlines()]
    assert any(lines)
    for line, following in itertools.pairwise(lines):
        if line and following:
            assert len(f"{line} {following.split()[0]}") > 78


@pytest.mark.parametrize(
    ("outcomes", "successes"),
    [
        (CastBallotOutcome, {"COUNTED"}),
        (CreateElectionOutcome, {"CREATED"}),
        (ExtendElectionOutcome, {"EXTENDED"}),
        (GetResultsOutcome, {"AVAILABLE"}),
        (RegisterVoterOutcome, {"REGISTERED", "REPLACED"}),
        (UnregisterVoterOutcome, {"UNREGISTERED"}),
        (WithdrawElectionOutcome, {"WITHDRAWN", "ANNULLED", "ALREADY_ANNULLED"}),
        (SetCreatorsOutcome, {"SET"}),
    ],
)
def test_every_rejection_has_plain_words(outcomes: Outcomes, successes: set[str]) -> None:
    names = {outcome_name(outcomes, value) for value in outcomes.values()}
    assert names - successes - {"UNSPECIFIED"} <= MESSAGES.keys()
    assert outcome_name(outcomes, 99) == "OUTCOME_99"


def test_the_help_names_every_command(terminal: Terminal) -> None:
    out, _ = terminal.run("help", "--all")
    listed = out[out.index("Commands for voters") :]
    for name in COMMANDS:
        assert re.search(rf"^│ {name} ", listed, re.MULTILINE), name


@pytest.mark.parametrize("command", [(), ("status",), ("election", "create"), ("up",)])
def test_help_shows_no_value_for_a_flag(terminal: Terminal, command: tuple[str, ...]) -> None:
    out, _ = terminal.run(*command, "--help")
    assert "--help" in out
    assert "<bool>" not in out
