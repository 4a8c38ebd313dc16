"""What counts as an untrue status beside a lasting fault."""

import pytest

from chaos.faults.lasting import LASTING_FAULTS, LASTING_NEEDS
from chaos.majority import CONDITIONS, status_errors


def status(leader="n2", n1=None, n3=None):
    """Return a true status of a cluster whose n1 is cut off, but for the arguments."""
    nodes = [
        {"name": "n1", "condition": "cut_off"} | (n1 or {}),
        {"name": "n2", "condition": "up", "ready": True},
        {"name": "n3", "condition": "up", "ready": True} | (n3 or {}),
    ]
    return {"majority_ready": True, "leader": leader, "nodes": nodes}


def test_every_lasting_fault_has_its_needs_and_its_conditions():
    assert LASTING_FAULTS.keys() == LASTING_NEEDS.keys() == CONDITIONS.keys()


def test_a_true_status_has_no_errors():
    assert list(status_errors(status(), ["n1"], "cut-off")) == []


@pytest.mark.parametrize(
    ("shown", "error"),
    [
        (status() | {"majority_ready": False}, "no majority is shown"),
        (status(leader=None), "the leader is shown as None"),
        (status(leader="n1"), "the leader is shown as n1"),
        (status(n3={"ready": False}), "n3 is healthy, and is not shown as ready"),
        (status(n1={"ready": True}), "n1 is faulty, and is shown as ready"),
        (status(n1={"condition": "down"}), "n1 has the fault cut-off, and is shown as down"),
    ],
)
def test_each_untruth_is_named(shown, error):
    assert list(status_errors(shown, ["n1"], "cut-off")) == [error]
