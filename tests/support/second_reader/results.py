"""Whether a question's result is readable, which is all that a members' copy shows of it."""

import re
from collections.abc import Callable, Collection
from typing import Any

from support.second_reader.basis import fits, must

Check = Callable[[Any], None]
DECISIONS = ("no-quorum", "adopted", "rejected", "elected", "tied", "run-off", "vacant")
ROUND_STEPS = ("first", "surplus", "exclude", "fill", "score", "runoff")
TIE_STEPS = ("elect", "exclude", "surplus", "runoff")
TIE_BREAKS = (
    "lot", "ballot-order", "reverse-ballot-order", "none",
    "round", "head-to-head", "points", "fives", "no-votes", "all",
)  # fmt: skip
DECIMALS = {"scottish-stv": 5, "meek": 9}


def of_kind(kind: str) -> Check:
    return lambda value: fits(value, kind, "a result")


def one_of(values: Collection[object]) -> Check:
    return lambda value: must(type(value) in (int, str) and value in values, "a result: a value")


def amount(value: Any) -> None:
    if isinstance(value, str):
        must(re.fullmatch("[1-9][0-9]*", value) and int(value) >= 2**53, "a result: an amount")
    else:
        fits(value, "n", "a result")


def decimal(places: int) -> Check:
    pattern = rf"(0|[1-9][0-9]*)\.[0-9]{{{places}}}"
    return lambda value: must(re.fullmatch(pattern, value), "a result: a decimal")


def array(check_item: Check, length: int | None = None) -> Check:
    def check(value: Any) -> None:
        must(isinstance(value, list) and length in (None, len(value)), "a result: an array")
        for item in value:
            check_item(item)

    return check


def if_any(check_value: Check) -> Check:
    """Return the check of a field that is left out if it is 0 or empty."""

    def check(value: Any) -> None:
        check_value(value)
        is_zero = isinstance(value, str) and not value.strip("0.")
        must(value and not is_zero, "a result: a value that is left out")

    return check


def fields(required: dict[str, Check], **optional: Check) -> Check:
    known = required | optional

    def check(value: Any) -> None:
        must(isinstance(value, dict), "a result: an object")
        must(required.keys() <= value.keys() <= known.keys(), "a result: its fields")
        for name, item in value.items():
            known[name](item)

    return check


def check_readable(question: Any, result: Any, *, is_reviewed: bool = False) -> None:
    write_ins = {"answers": amount, "votes": amount}
    size = len(question["choices"])
    if is_reviewed:
        size += len(result["write_ins"]["names"])
        write_ins |= {"moved": array(amount, size), "names": array(of_kind("s"))}
    choice = one_of(range(size))
    choices = array(choice)
    amounts = array(amount, size)
    places = DECIMALS.get(question["method"])
    votes = decimal(places) if places else amount
    one_round = fields(
        {"step": one_of(ROUND_STEPS), "votes": array(votes, size)},
        of=choice,
        lost=if_any(votes),
        cut=if_any(votes),
        elected=if_any(choices),
        quota=votes,
        keep=array(votes, size),
    )
    tie = fields(
        {"step": one_of(TIE_STEPS), "among": choices, "chosen": choices, "by": one_of(TIE_BREAKS)},
        round=of_kind("p"),
        earlier=of_kind("p"),
    )
    measure = fields(dict.fromkeys(("voted", "needed", "entitled"), amount))
    heads = dict.fromkeys(("base", "blank", "needed", "void"), amount) | {"counts": amounts}
    check = fields(
        {"id": one_of([question["id"]]), "blank": amount},
        counts=if_any(amounts),
        valid=amount,
        void=if_any(amount),
        elected=choices,
        order=array(choices),
        pairs=array(amounts, size),
        grades=array(array(amount, len(question.get("grades", ()))), size),
        quota=amount,
        rounds=if_any(array(one_round)),
        ties=if_any(array(tie)),
        decision=one_of(DECISIONS),
        quorum=fields({"met": of_kind("f")}, heads=measure, weight=measure),
        base=if_any(amount),
        needed=if_any(amount),
        heads=fields(heads),
        needed_by_choice=amounts,
        runoff=if_any(choices),
        dropped=if_any(choices),
        withdrawn=if_any(choices),
        seats=amounts,
        write_ins=fields(write_ins),
    )
    check(result)
    _check_defaults(question, result)


def _check_defaults(question: Any, result: Any) -> None:
    counts = [int(count) for count in result.get("counts", [])]
    must(int(result.get("valid", -1)) != sum(counts), "a result: the default of valid")
    if result.keys() & {"ties", "rounds", "decision"}:
        must("elected" in result, "a result: no elected")
        return
    with_votes = [choice for choice, count in enumerate(counts) if count]
    leaders = sorted(with_votes, key=lambda choice: -counts[choice])[: question.get("seats", 1)]
    must(result.get("elected") != leaders, "a result: the default of elected")
