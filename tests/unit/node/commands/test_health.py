"""`quorate-node health`: its line and exit status for each answer. The node is a mock."""

from unittest.mock import MagicMock

import grpc
import pytest
from grpc_health.v1.health_pb2 import HealthCheckResponse

from quorate_node.commands import health

LAB = 'name = "n1"\nlab = true\nlisten = {client = "127.0.0.1:7401"}\n'
TLS = 'name = "n1"\nlisten = {officer = "127.0.0.1:7501"}\ntls = {ca = "ca.pem"}\n'
NOT_A_CONFIG = "node.toml is not a node's configuration"


@pytest.fixture(autouse=True)
def check(monkeypatch):
    """The health service's method, in place of any connection."""
    channel = MagicMock()
    monkeypatch.setattr(grpc, "insecure_channel", lambda *_: channel)
    monkeypatch.setattr(grpc, "secure_channel", lambda *_: channel)
    return channel.unary_unary.return_value


def run_health(folder, settings):
    (folder / "node.toml").write_text(settings)
    return health.main(["--config", str(folder / "node.toml")])


@pytest.mark.parametrize(
    ("settings", "problem"),
    [
        ("no TOML", NOT_A_CONFIG),
        ("lab = true", NOT_A_CONFIG),
        (LAB.replace('"n1"', "1"), NOT_A_CONFIG),
        (TLS, "ca.pem: No such file or directory"),
    ],
    ids=["not TOML", "no address", "a name that is no text", "no certificate"],
)
def test_unusable_settings_give_exit_status_6(tmp_path, capsys, settings, problem):
    assert run_health(tmp_path, settings) == 6
    assert capsys.readouterr().err.endswith(f"{problem}\n")


@pytest.mark.parametrize(
    ("answer", "exit_status", "line"),
    [
        (HealthCheckResponse.SERVING, 0, "n1 is ready\n"),
        (HealthCheckResponse.NOT_SERVING, 1, "n1 is not ready; its log says why\n"),
    ],
)
def test_only_a_serving_node_is_ready(tmp_path, capsys, check, answer, exit_status, line):  # noqa: PLR0913, PLR0917
    check.return_value = HealthCheckResponse(status=answer)
    assert run_health(tmp_path, LAB) == exit_status
    assert capsys.readouterr().out == line


@pytest.mark.parametrize(
    ("details", "reason"),
    [(None, "UNAVAILABLE"), ("TLS: certificate has expired", "its certificate has expired; renew")],
)
def test_a_failed_call_is_explained(tmp_path, capsys, check, details, reason):
    error = grpc.RpcError()
    error.code = lambda: grpc.StatusCode.UNAVAILABLE
    error.details = lambda: details
    check.side_effect = error
    assert run_health(tmp_path, LAB) == 1
    assert capsys.readouterr().out.startswith(f"n1 does not answer at 127.0.0.1:7401: {reason}")
