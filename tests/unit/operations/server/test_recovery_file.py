"""The recovery file, as people save it and type its words."""

import pytest

from quorate_client import LocalError
from quorate_operations.server.recovery_file import (
    Recovery,
    WrongWordsError,
    made_at,
    open_file,
    parse,
)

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


def test_date_survives_reformatting_and_an_earlier_releases_file_has_none():
    content, _ = KEYS.lock()
    assert made_at(content) is not None
    assert made_at(content.decode().replace(" ", "\n> ").encode("utf-16")) == made_at(content)
    assert made_at(KEPT) is None


def test_error_tells_an_old_file_from_wrong_words():
    old, old_words = KEYS.lock()
    newest, words = KEYS.lock()
    swapped = " ".join(reversed(words.split()))
    assert open_file(old, old_words, newest) == KEYS
    for content, typed, current, problem in (
        (old, words, newest, r"words are right, but this recovery file \(made 2.*\) is an old one"),
        (newest, swapped, newest, "this is the newest recovery file"),
        (old, swapped, newest, "open neither this old recovery file"),
        (old, words, b"", r"spelt right, but they do not open this recovery file \(made 2"),
        (old, f"q{words}", newest, "word 1 is misspelt"),
    ):
        with pytest.raises(WrongWordsError, match=problem):
            open_file(content, typed, current)
