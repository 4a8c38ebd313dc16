"""Everything that a release wrote to disk opens whole. `make_data.py` says what the archives hold.

The right counts follow from the ballots in that script; Dora's and Emil's weigh 2.
"""

import json
import tarfile
from pathlib import Path

import pytest

from release.make_data import KEPT, TRUSTEES
from release.user import KEPT_PORT, REJECTED, User, kept_ports
from support.cluster import eventually

pytestmark = [pytest.mark.cluster, pytest.mark.long]

MISSING = "<missing>"
MAY_DIFFER = (
    ".cluster_time",
    "election result budget --format json.committed",  # bf226af wrongly said false
)


def unpack(archive: Path, folder: Path) -> User:
    with tarfile.open(archive) as files:
        files.extraction_filter = lambda member, _: member  # ours, and its modes matter
        files.extractall(folder)  # noqa: S202
    return User(folder)


def expected(user):
    return json.loads((user.folder / "expected.json").read_text())


def losses(was, now, path=""):
    """Yield what is missing or different in a JSON value. Objects may have gained fields."""
    if isinstance(was, dict) and isinstance(now, dict):
        for name, value in was.items():
            yield from losses(value, now.get(name, MISSING), f"{path}.{name}")
    elif isinstance(was, list) and isinstance(now, list) and len(was) == len(now):
        for index, pair in enumerate(zip(was, now, strict=True)):
            yield from losses(*pair, f"{path}[{index}]")
    elif was != now and not (path.endswith(MAY_DIFFER) and now != MISSING):
        yield f"{path}: was {was}, is {now}"


def counts(user, election):
    result = user.ask("election", "result", election, "--wait", "--format", "json")["result"]
    return [question["counts"] for question in result["questions"]]


def check_reports(user, *only):
    for command, was in expected(user)["reports"].items():
        if not only or command.startswith(only):
            wait = ["--wait"] if " result " in command else []  # a node that starts counts again
            assert list(losses(was, user.ask(*command.split(), *wait), command)) == []
    user.run("roll", "export", "roll-today.csv")
    exports = [(user.folder / name).read_text() for name in ("roll-export.csv", "roll-today.csv")]
    assert exports[0] == exports[1]


def check_voting_goes_on(user):
    again = user.ask("vote", "picnic", "juice", "--as=Kim", "--key=kim.pem", status=REJECTED)
    assert "ALREADY_CAST" in json.dumps(again)
    user.vote("picnic", "Björk", {"drink": "juice"})
    user.run("election", "close", "picnic", "--yes")
    assert counts(user, "picnic") == [[2, 1]]


def check_record(user, election):
    record, fingerprint = f"{election}.qrecord", expected(user)["fingerprints"][election]
    user.run("audit", record, "--election", fingerprint, "--roll", "codes.csv")
    number = user.letter("千尋")["number"].replace("-", "")
    user.run("verify", f"{election}-千尋.ballot", record, "--number", number)


@pytest.fixture(params=sorted(KEPT.glob("*.tar.gz")), ids=lambda path: path.name.split(".")[0])
def user(request, tmp_path):
    return unpack(request.param, tmp_path)


def test_the_latest_release_has_left_its_data():
    assert (KEPT / "bf226af.tar.gz").is_file()


def test_a_record_passes_its_audit_and_has_the_voters_ballot(user):
    check_record(user, "budget")


def test_data_folders_start_and_their_elections_go_on(user):
    old_logs = list(user.folder.glob("cluster/nodes/*/data/journal-*"))
    assert old_logs
    with kept_ports(), user.cluster():
        check_reports(user)
        eventually(lambda: not any(map(Path.exists, old_logs)), "old ballots are purged")
        check_voting_goes_on(user)
        statutes = ("--election", expected(user)["fingerprints"]["statutes"])
        user.vote("statutes", "Emil", {"motion": "yes"}, *statutes)


def test_kept_trustees_finish_a_sealed_election(user):
    with kept_ports(), user.cluster():
        user.open_sealed("merger", TRUSTEES)
        assert counts(user, "merger") == [[1, 3]]
    check_record(user, "merger")


def test_a_backup_is_restored_and_its_elections_go_on(user):
    (user.folder / "cluster").rename(user.folder / "lost")
    with kept_ports():
        done = user.ask("restore", "cluster.backup", "cluster", "--client-port", str(KEPT_PORT))
        with user.cluster():
            check_reports(user, "voter list", "election list", "election result", "vote --check")
            check_voting_goes_on(user)
            assert (done["annulled"], done["to_annul"]) == ([], ["merger", "statutes"])
            for name in done["to_annul"]:
                annulled = user.ask("election", "annul", name, "--reason=restored", "--yes")
                assert annulled["annulled_because"] == "restored"
