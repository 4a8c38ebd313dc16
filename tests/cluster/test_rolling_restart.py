"""`quorate deploy order` and `wait`: a rolling restart never takes down a second node."""

import pytest

from quorate_cli.main import main
from support.nodes.cluster import LocalCluster

pytestmark = [pytest.mark.cluster, pytest.mark.long]


def test_a_node_may_be_stopped_only_while_all_others_are_ready(tmp_path, capsys):
    def deploy(command, *words, status=0):
        timeout = "--timeout=0.5" if status else "--timeout=30"
        assert main(["deploy", command, str(cluster.folder), *words, timeout]) == status
        printed = capsys.readouterr()
        return printed.err if status else printed.out.split()

    with LocalCluster(tmp_path / "c") as cluster:
        first, second, last = deploy("order")
        assert last == cluster.leader()
        deploy("wait", f"--to-stop={first}")

        cluster.kill(second)
        assert f"{second} does not answer" in deploy("wait", f"--to-stop={first}", status=4)
        assert f"{second} does not answer" in deploy("wait", status=4)
        deploy("wait", first, last)
        deploy("wait", f"--to-stop={second}")
        assert deploy("order")[0] == second

        cluster.kill(first)
        assert f"{first} does not answer" in deploy("order", status=4)
