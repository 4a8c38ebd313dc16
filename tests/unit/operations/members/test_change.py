"""Fault tolerance, and how the cluster's folder follows membership changes."""

import datetime as dt
import shutil
import tomllib
from collections.abc import Callable
from pathlib import Path
from typing import Any, cast

import pytest
import tomli_w

from quorate_client.api.cluster import Purpose
from quorate_client.errors import LocalError
from quorate_client.models import PutMember, PutMemberOutcome, RemovedMember
from quorate_client.profile import Profile
from quorate_client.sync import Client
from quorate_operations.cluster_folder import check_writable
from quorate_operations.members.change import Membership, update_profile
from quorate_operations.members.fault_tolerance import fault_tolerance
from quorate_operations.pki.ca import CertificateAuthority
from quorate_operations.pki.issue import issue_node
from quorate_operations.pki.store import CertificateStore
from quorate_operations.provision import Ports, plan_cluster, plan_machines, provision
from quorate_proto.v1.members_pb2 import Member


def members(count: int, *, down: int = 0, learners: int = 0) -> list[Member]:
    return [
        Member(
            name=f"n{number}",
            client_endpoint=f"n{number}:1",
            peer_endpoint=f"n{number}:3",
            learner=number > count - learners,
            counts=down < number <= count - learners,
        )
        for number in range(1, count + 1)
    ]


@pytest.mark.parametrize(
    ("count", "words"),
    [
        (1, "1 member: none may fail; add two"),
        (2, "2 members: none may fail; add a third"),
        (3, "3 members: one may fail"),
        (4, "4 members: one may fail; add a fifth or remove one"),
        (5, "5 members: two may fail"),
        (14, "14 members: six may fail; add a 15th or remove one"),
        (15, "15 members: seven may fail"),
    ],
)
def test_fault_tolerance_is_reported_with_advice(count: int, words: str) -> None:
    assert fault_tolerance(members(count)).summary == words


@pytest.mark.parametrize(
    ("down", "learners", "now"), [(0, 0, 2), (1, 0, 1), (2, 0, 0), (3, 0, -1), (0, 2, 1)]
)
def test_members_that_are_down_or_learners_lower_the_tolerance(
    down: int, learners: int, now: int
) -> None:
    assert fault_tolerance(members(5, down=down, learners=learners)).now == now


def test_the_profile_follows_the_members_but_keeps_where_clients_find_them(tmp_path: Path) -> None:
    folder = tmp_path / "c"
    provision(folder, plan_cluster(nodes=3, client_port=7401, lab=True))

    def listed() -> dict[str, str]:
        profile = tomllib.loads((folder / "cluster.toml").read_text())
        return {node["name"]: node["client"] for node in profile["nodes"]}

    update_profile(folder, members(4)[1:])  # without n1, and with n4
    assert listed() == {"n2": "127.0.0.1:7402", "n3": "127.0.0.1:7403", "n4": "n4:1"}
    update_profile(folder, members(4)[1:], moved="n2")
    assert listed()["n2"] == "n2:1"


# ------------------------------------------------------------------ the cluster, then its folder


class Agreeing:
    """A cluster that does what it is asked."""

    def __init__(self, folder: Path) -> None:
        settings = tomllib.loads((folder / "nodes/n1/node.toml").read_text())
        self.asked: list[str] = []
        self._members = {
            each["name"]: Member(
                name=each["name"],
                client_endpoint=each["client"],
                officer_endpoint=each["officer"],
                peer_endpoint=each["peer"],
            )
            for each in settings["members"]
        }

    def list_members(self) -> list[Member]:
        return list(self._members.values())

    def put_member(self, name: str, purpose: Purpose, **slots: Any) -> PutMember:
        self.asked.append(f"{purpose} {name}")
        at = {f"{kind}_endpoint": slots[kind] for kind in ("client", "officer", "peer")}
        self._members[name] = Member(name=name, **at)
        return PutMember(PutMemberOutcome.PUT, self.list_members())

    def remove_member(self, name: str, **_: bool) -> RemovedMember:
        raise AssertionError(f"{name} is removed")


class Apart:
    """A cluster of three machines: its folder, and who answers for it."""

    def __init__(self, folder: Path) -> None:
        machines = [f"n{number}=vote{number}.example.org" for number in (1, 2, 3)]
        provision(folder, plan_machines(machines, Ports()))
        self.folder, self.cluster = folder, Agreeing(folder)

    @property
    def members(self) -> Membership:
        client = cast(Client, self.cluster)
        return Membership(self.folder, Profile.load(self.folder), client)

    def hosts(self, name: str) -> set[str]:
        """What that node's certificate is good for."""
        held = CertificateStore.of(self.folder).node(name)
        assert held is not None
        return set(held.hosts)


@pytest.fixture
def apart(tmp_path: Path) -> Apart:
    return Apart(tmp_path / "c")


def test_a_node_that_moves_keeps_its_settings(apart: Apart) -> None:
    file = apart.folder / "nodes/n2/node.toml"
    own: dict[str, Any] = {
        "data_dir": "/srv/n2",
        "course_login": False,
        "raft": {"heartbeat_s": 0.2},
    }
    before = tomllib.loads(file.read_text()) | own
    before["listen"]["metrics"] = "10.0.0.2:9000"
    file.write_text(tomli_w.dumps(before))
    done = apart.members.put("move", "n2", "vote5.example.org:7411")
    assert [path.name for path in done.files] == ["node.key", "node.pem", "node.toml"]
    after = tomllib.loads(file.read_text())
    assert after.pop("listen") == {
        "client": "0.0.0.0:7411",
        "officer": "0.0.0.0:7511",
        "peer": "0.0.0.0:7611",
        "metrics": "10.0.0.2:9000",
    }
    assert after.pop("members")[1]["client"] == "vote5.example.org:7411"
    assert after == {key: before[key] for key in before.keys() - {"listen", "members"}}


@pytest.mark.long
@pytest.mark.parametrize("purpose", ["move", "replace"])
def test_a_certificate_keeps_every_host_that_a_node_was_given(
    apart: Apart, purpose: Purpose
) -> None:
    issue_node(apart.folder, "n2", ["vote.example.org"], dt.datetime.now(dt.UTC))
    for _ in range(2):  # the second time the members' list has only the new address
        apart.members.put(purpose, "n2", "vote5.example.org")
        names = {"vote2.example.org", "vote5.example.org", "vote.example.org"}
        assert names <= apart.hosts("n2")


def together(folder: Path) -> tuple[Membership, Agreeing]:
    provision(folder, plan_cluster(nodes=3, client_port=7401))
    cluster = Agreeing(folder)
    return Membership(folder, Profile.load(folder), cast(Client, cluster)), cluster


@pytest.mark.parametrize(("purpose", "name"), [("add", "n4"), ("move", "n2"), ("replace", "n2")])
def test_another_spelling_of_a_used_address_is_refused(
    tmp_path: Path, purpose: Purpose, name: str
) -> None:
    changing, cluster = together(tmp_path / "c")
    with pytest.raises(LocalError, match="port 7403 would be the client port of n3 and also"):
        changing.put(purpose, name, "localhost:7403")
    assert cluster.asked == []


@pytest.mark.parametrize("blocked", ["archives", "former"])
def test_the_cluster_is_unchanged_if_its_folder_is_not_writable(apart: Apart, blocked: str) -> None:
    shutil.rmtree(apart.folder / blocked, ignore_errors=True)
    (apart.folder / blocked).touch()  # not even root makes anything in that
    with pytest.raises(LocalError, match=f"{blocked} cannot be written"):
        apart.members.put("replace", "n2", None)
    assert apart.cluster.asked == []


@pytest.mark.long
def test_the_shared_host_is_recognized_in_another_spelling(tmp_path: Path) -> None:
    changing, _ = together(tmp_path / "c")
    assert changing.put("add", "n4", "localhost:7404").settings, "no archive: it runs here"
    assert changing.put("add", "n5", "localhost").members[-1].client_endpoint == "127.0.0.1:7405"


def without_secret(folder: Path) -> None:
    shutil.move(folder / "nodes", folder.parent / "elsewhere")


def with_an_ended_authority(folder: Path) -> None:
    authority = CertificateAuthority("c", dt.datetime(2000, 1, 1, tzinfo=dt.UTC)).identity
    (folder / "ca.pem").write_bytes(authority.certificate)
    (folder / "ca.key").write_bytes(authority.key)


@pytest.mark.parametrize(
    ("spoil", "words", "asked"),
    [
        (without_secret, r"cluster\.secret", ["add n4", "replace n3"]),
        (with_an_ended_authority, "the CA expired on", ["add n4", "replace n3", "move n2"]),
    ],
)
def test_local_checks_run_before_the_cluster_is_asked(
    apart: Apart, spoil: Callable[[Path], None], words: str, asked: list[str]
) -> None:
    spoil(apart.folder)
    for purpose, name in map(str.split, asked):
        with pytest.raises(LocalError, match=words):
            apart.members.put(cast(Purpose, purpose), name, f"{name}.example.org")
    assert apart.cluster.asked == []


def test_an_unwritable_folder_is_refused() -> None:
    with pytest.raises(LocalError, match="/proc cannot be written: "):
        check_writable(Path("/proc"))
