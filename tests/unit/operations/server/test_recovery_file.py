"""The recovery file, as people save it and type its words."""

import pytest

from quorate_client import LocalError
from quorate_operations.server.recovery_file import Recovery, WrongWordsError, parse

KEYS = Recovery("a CA's key", "a key of backups", {"quorate_domain": "vote.example.org"})
KEPT = b"""\
The recovery file of vote.example.org, for `quorate server`.
-----BEGIN QUORATE RECOVERY FILE 1-----
5pijHSpXu5f1KPPFoWtuPjsAzbpK45L/Hd1/sH+50hA6BmJoWbqTCRDMwiBSqNmP9dD8UaIbgFC4
MzsFZ1uF2op9t6oGrm6R5UFrWiklb6k2kp5TiGoxryO5H5V5M4ZY1Cmdp4VPOqcewlPaBfdfQKwS
PPM6y2YLOz35bPVVbonJIgfRmA==
-----END QUORATE RECOVERY FILE 1-----
"""


@pytest.mark.real_hashing
def test_a_file_of_version_0_5_opens():
    assert Recovery.unlock(parse(KEPT), "gave stop usher untie spied cloak small upper") == KEYS


@pytest.mark.parametrize(
    "saved",
    [
        lambda text: text.encode("utf-8-sig"),
        lambda text: text.replace("\n", "\r\n").encode("utf-16"),
        lambda text: text.replace("\n", " ").encode(),
        lambda text: text.replace("\n", "\n> ").replace("--", "\N{EM DASH}").encode(),
        lambda text: f"Für Ada:\n{text}Grüße".encode("cp1252"),
    ],
)
def test_recovery_file_opens_after_editors_and_mail_have_reformatted_it(saved):
    assert parse(saved(KEPT.decode())) == parse(KEPT)


@pytest.mark.parametrize(
    ("content", "problem"),
    [
        (b"", "not a recovery file"),
        (KEPT[:200], "cut short"),
        (KEPT[:150] + b"AAAA" + KEPT[154:], "damaged"),
    ],
    ids=["empty", "cut", "changed"],
)
def test_damaged_file_is_not_reported_as_wrong_words(content, problem):
    with pytest.raises(LocalError, match=problem):
        parse(content)


def test_wrong_words_are_refused_without_being_repeated():
    content, words = KEYS.lock()
    body, each = parse(content), words.split()
    assert Recovery.unlock(body, f" {'-'.join(each).upper()}\n") == KEYS
    for typed, problem in (
        (each[1:], "the recovery file has 8 words, and you gave 7"),
        ([*each[:7], "zzz"], "word 8 is misspelt"),
        (
            each[1:] + each[:1],
            "these words do not open this recovery file; check them, and their order",
        ),
    ):
        with pytest.raises(WrongWordsError, match=f"^{problem}$"):
            Recovery.unlock(body, " ".join(typed))
