"""The exit status of `quorate doctor`, which scripts and monitors read."""

import json

import pytest

from quorate_cli.commands import doctor
from quorate_cli.main import main
from quorate_operations.doctor import DoctorReport
from quorate_operations.doctor.model import problem, warning


@pytest.mark.parametrize(
    ("kinds", "status"),
    [((), 0), ((warning,), 0), ((warning, problem), 1)],
)
def test_only_a_problem_makes_the_doctor_fail(tmp_path, monkeypatch, capsys, kinds, status):
    findings = tuple(kind("disk", "n1", "It is full.") for kind in kinds)
    monkeypatch.setattr(doctor, "run_checks", lambda _: DoctorReport(findings=findings, fine=()))
    monkeypatch.chdir(tmp_path)
    assert main(["doctor", "--json", str(tmp_path)]) == status
    assert len(json.loads(capsys.readouterr().out)["findings"]) == len(kinds)
    assert main(["doctor", str(tmp_path)]) == status
