"""`quorate up` refuses nodes of other machines, and folders with the wrong owner."""

import asyncio
import os
from collections.abc import Generator
from pathlib import Path

import pytest

from quorate_client.errors import LocalError
from quorate_client.profile import Profile
from quorate_operations.provision import Ports, plan_cluster, plan_machines, provision
from quorate_operations.supervisor import run_up
from quorate_operations.supervisor.before_start import check_all_local, check_owner, user_name
from support.processes.users import NOBODY, folder_for, give, needs_root, rights_of

ELSEWHERE = "198.51.100.1"  # nobody's: RFC 5737


async def test_a_cluster_of_several_machines_is_not_run_on_one_of_them(tmp_path: Path) -> None:
    nodes = [f"n1={ELSEWHERE}", "n2=n2.invalid"]
    provision(tmp_path / "c", plan_machines(nodes, Ports()))
    with pytest.raises(LocalError, match=r"n1 is on another machine, .*archives/n1\.tar\.gz"):
        await run_up(tmp_path / "c", lambda _: None, restart=True)
    assert not (tmp_path / "c/logs").exists()


def test_refusal_names_the_command_that_runs_the_one_local_node(
    tmp_path: Path,
) -> None:
    provision(tmp_path / "c", plan_cluster(nodes=2, client_port=1))
    file = tmp_path / "c/cluster.toml"
    file.write_text(file.read_text().replace("127.0.0.1:2", f"{ELSEWHERE}:2"))
    with pytest.raises(LocalError, match=r"n2 is .*; to run n1 alone: quorate node run --cluster"):
        check_all_local(tmp_path / "c", Profile.load(tmp_path / "c"))


def test_a_single_node_of_another_machine_is_not_run_either(tmp_path: Path) -> None:
    provision(tmp_path / "c", plan_machines([f"n1={ELSEWHERE}"], Ports()))
    with pytest.raises(LocalError, match="n1 is on another machine"):
        check_all_local(tmp_path / "c", Profile.load(tmp_path / "c"))


def test_nodes_at_local_addresses_or_on_a_single_host_are_run(tmp_path: Path) -> None:
    provision(tmp_path / "a", plan_machines(["n1=127.0.0.1", "n2=127.0.0.2"], Ports()))
    provision(tmp_path / "b", plan_cluster(nodes=2, client_port=1, host=ELSEWHERE))
    for name in ("a", "b"):  # one that is not there yet may be there in a moment
        check_all_local(tmp_path / name, Profile.load(tmp_path / name))


@pytest.fixture
def folder() -> Generator[Path]:
    """A cluster of another user."""
    with folder_for(NOBODY) as mine:
        provision(mine / "c", plan_cluster(nodes=2, client_port=1, lab=True))
        give(mine / "c", NOBODY)
        yield mine / "c"


@needs_root
def test_root_is_refused_in_another_users_folder_before_any_change(folder: Path) -> None:
    before = sorted(folder.rglob("*"))
    with pytest.raises(LocalError) as refused:
        asyncio.run(run_up(folder, lambda _: None, restart=False))
    name = user_name(NOBODY)
    assert str(refused.value).endswith(f'sudo -u {name} "$(command -v quorate)" up {folder}')
    assert sorted(folder.rglob("*")) == before


@needs_root
def test_roots_files_are_reported_at_once_with_a_chown_command(folder: Path) -> None:
    with rights_of(NOBODY):
        check_owner(folder)
    (folder / "logs").mkdir(mode=0o700)
    for name in ("up.lock", "nodes/n1/data/member.json", "nodes/n2/data/member.json"):
        (folder / name).touch(mode=0o600)
    with rights_of(NOBODY), pytest.raises(LocalError) as refused:
        check_owner(folder)
    name = user_name(NOBODY)
    assert str(refused.value) == (
        f"{folder}/up.lock and 3 more belong to root, as after a start with sudo; to get "
        f"them back: sudo chown -R {name} {folder}"
    )
    give(folder, NOBODY)
    with rights_of(NOBODY):
        check_owner(folder)


@needs_root
def test_the_lost_and_found_folder_of_a_data_volume_may_belong_to_root(folder: Path) -> None:
    (folder / "nodes/n1/data/lost+found").mkdir(mode=0o700)
    with rights_of(NOBODY):
        check_owner(folder)


@needs_root
def test_readable_files_may_belong_to_another_user(folder: Path) -> None:
    for name in ("node.toml", "ca.pem"):
        os.chown(folder / "nodes" / "n1" / name, 0, 0)
        (folder / "nodes" / "n1" / name).chmod(0o644)
    with rights_of(NOBODY):
        check_owner(folder)


@needs_root
def test_a_user_without_a_name_is_written_as_sudo_takes_it() -> None:
    assert user_name(0) == "root"
    assert user_name(4_000_000_000) == "#4000000000"
