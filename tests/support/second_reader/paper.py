"""Paper ballots: the rows `paper` and `paper-done`, against the electorate and the board."""

from typing import Any

from support.second_reader.basis import SMALL_ED, P, must, raw


def keys_of(rows: list[Any]) -> dict[int, str]:
    """Return the key of each marked number."""
    marks = [row["object"] for row in rows if row["what"] == "paper"]
    keys = {each["number"]: each["key"] for each in marks}
    must(len(set(keys.values())) == len(marks) <= 10_000, "a number or a key in two marks")
    for key in keys.values():
        must((int.from_bytes(raw(key), "little") % 2**255) % P not in SMALL_ED, "a weak key")
    return keys


def check_board(rows: list[Any], ballots: list[Any], markable: set[int], keys: set[str]) -> None:
    """`markable` are the entitled numbers without own keys, and `keys` the electorate's."""
    marks = keys_of(rows)
    must(marks.keys() <= markable and keys.isdisjoint(marks.values()), "a mark's number or key")
    papers = sum(each["number"] in marks for each in ballots)
    done = [row["object"]["papers"] for row in rows if row["what"] == "paper-done"]
    must(done in ([], [papers]), "the number of papers")
