"""Checks each download against its link: the type of the file, and what is in it."""

import csv
import io
import json
from base64 import b32encode
from hashlib import sha256

from lifecycle.crossing import figures
from quorate_proto.signing.encoding import from_base64

_FINGERPRINT_LETTERS = 32
_MEDIA_TYPES = {"csv": "text/csv", "html": "text/html", "json": "application/json"}


def check_download(year, link, response):
    assert link.path in _CHECKS, "this test does not know that download"
    media_type = response.headers["Content-Type"]
    disposition = response.headers.get("Content-Disposition", "")
    for suffix, promised_type in _MEDIA_TYPES.items():
        if suffix.upper() in link.label or link.path.endswith(f".{suffix}"):
            assert media_type.startswith(promised_type), f"it gives {media_type}"
            assert f".{suffix}" in disposition, f"it is saved as {disposition!r}"
    _CHECKS[link.path](year, link, response.content)


def _rows_of(table):
    return list(csv.DictReader(io.StringIO(table.decode("utf-8-sig"))))


def _cells_of(table):
    cells = set()
    for row in _rows_of(table):
        cells.update(row.values())
    return cells


def _check_result(year, link, content):
    _, _, suffix = link.path.partition(".")
    vote = year.find(link.query["name"])
    figures.CHECKS[suffix](content, vote.parts, "it")


def _check_record(year, link, content):
    file = year.world.scratch / "download.qrecord"
    file.write_bytes(content)
    part = year.vote_of(link)
    fingerprint = b32encode(year.hash_of(part)).decode()[:_FINGERPRINT_LETTERS]
    report = year.audit(file, fingerprint)
    if part.has_result:
        figures.check_text(" ".join(report["results"]), [part], "it")


def _check_part_list(year, link, content):
    listed = [from_base64(line) for line in content.decode().split()]
    whole = year.whole_of(year.vote_of(link))
    hashes = [year.hash_of(part) for part in whole.parts]
    assert sorted(listed) == sorted(hashes), "it has other fingerprints"


def _check_trustees_file(_year, _link, content):
    """The trustees' commands check the rest, when they get this file."""
    assert isinstance(json.loads(content), dict), "it is no JSON"


def _check_key_backup(_year, _link, content):
    assert json.loads(content)["kind"] == "trustee-secret", "it is no key"


def _check_receipt(year, _link, content):
    file = year.world.scratch / "receipt.ballot"
    file.write_bytes(content)
    checked = year.world.installation.run_json("vote", "--check", f"--ballot={file}")
    assert checked["outcome"] == "COUNTED", f"its ballot is {checked['outcome']}"


def _check_minutes(year, link, content):
    votes = [vote for vote in year.votes if vote.occasion.name == link.query["name"]]
    figures.check_html(content, [vote for vote in votes if vote.has_result], "it")


def _check_register(year, _link, content):
    cells = _cells_of(content)
    for vote in year.votes:
        if vote.is_decision and vote.stage != "draft":
            assert vote.question in cells, f"it lacks {vote.question!r}"


def _check_letters(_year, _link, content):
    assert _rows_of(content)[0]["code"], "it has no code"


def _check_members(year, _link, content):
    cells = _cells_of(content)
    for member in year.members:
        assert member.name in cells, f"it lacks {member}"


def _check_document(_year, link, content):
    assert sha256(content).hexdigest() == link.query["sha256"], "it is another file"


def _check_log(_year, _link, content):
    assert json.loads(content)["proven"], "its log is not proven"


_CHECKS = {
    "/result.csv": _check_result,
    "/result.html": _check_result,
    "/result.json": _check_result,
    "/record": _check_record,
    "/sealed/record": _check_record,
    "/record/parts": _check_part_list,
    "/sealed/parts": _check_part_list,
    "/sealed/paper": _check_trustees_file,
    "/secret/backup": _check_key_backup,
    "/meeting/minutes": _check_minutes,
    "/decisions.csv": _check_register,
    "/letters/table": _check_letters,
    "/roll.csv": _check_members,
    "/receipt.ballot": _check_receipt,
    "/log.json": _check_log,
    "/documents/file": _check_document,
}
"""By the path of a download, the function that checks its content."""
