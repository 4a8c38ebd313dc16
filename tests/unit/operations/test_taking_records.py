"""A cluster that begins anew takes the files of sealed elections from every disk that has them."""

from hashlib import sha256
from pathlib import Path

from quorate_operations.recovery import Disk, Survey
from quorate_operations.recovery.anew import take_records


def put(disk: Disk, content: bytes, *, bad: bytes = b"") -> str:
    name = sha256(content).hexdigest()
    (disk.data / "records" / name).write_bytes(bad or content)
    return name


def test_what_one_disk_lacks_or_has_spoilt_comes_from_another(tmp_path: Path) -> None:
    disks = [Disk(name, tmp_path / name, {}) for name in ("n1", "n2", "n3")]
    for disk in disks[:2]:  # the third one is lost
        (disk.data / "records").mkdir(parents=True)
    best, other, _ = disks
    spoilt = put(best, b"a list", bad=b"a lisp")
    assert {put(best, b"a board"), put(other, b"an account"), put(other, b"a list")} >= {spoilt}
    (best.data / "records" / "1-2.begun").write_bytes(b"half a file")
    (best.data / "records" / "board-00.note").write_bytes(b"which it is")
    take_records(Survey("c", tuple(disks), best, members=()), tmp_path / "new")
    taken = {file.read_bytes() for file in (tmp_path / "new").iterdir()}
    assert taken == {b"a board", b"an account", b"a list", b"which it is"}
