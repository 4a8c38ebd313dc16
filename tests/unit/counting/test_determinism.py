"""The same ballots have the same result everywhere: in every process, on every Python, for ever."""

import ast
import os
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

import quorate_counting

PACKAGE = Path(quorate_counting.__file__).parent
MODULES = sorted(PACKAGE.rglob("*.py"))

FORBIDDEN = {"float", "complex", "round", "hash", "id", "random", "pow", "divmod", "vars", "dir"}
SETS = {"set", "frozenset"}
IN_ORDER = {"list", "tuple", "enumerate", "iter", "next", "zip", "map", "filter", "dict", "bytes"}
ORDER_FREE = {"sorted", "any", "all", "min", "max"}
TOTAL_KEYS = {"ticket"}
"""Keys that are no lambda, and that no two choices share."""

DIGESTS = """
approval/1 747dd69711d8c107
irv/1 299eac9050eae7e3
majority-judgment/1 9bbf3a95dd958cb8
plurality/1 b86713b158a9155d
schulze/1 47f545811994e4f9
score/1 ba252e9b3b152c5d
scottish-stv/1 ba34f044e2027b6b
star/1 7b2d9123034b1ce5
dhondt/1 9753431daf5bd6ce
meek/1 6b81763405a9e352
motion/1 9b3ba41c7ce8327b
sainte-lague/1 134b7247eaed6904
star/2 203bcba3de9d6257
yes-no-abstain/1 1ed9262dcd315e3e
cumulative/1 80863775ed68f4d3
"""


def violations(source: str) -> Iterator[str]:
    """Find the constructs in a module that could give another result elsewhere."""
    tree = ast.parse(source)
    sets = set(names_of_sets(tree))
    order_free = {
        inner
        for call in ast.walk(tree)
        if isinstance(call, ast.Call) and ast.unparse(call.func) in ORDER_FREE
        for inner in call.args
    }
    for node in ast.walk(tree):
        if isinstance(node, ast.Constant) and isinstance(node.value, float | complex):
            yield f"line {node.lineno}: {node.value} is no whole number"
        if isinstance(node, ast.BinOp | ast.AugAssign) and isinstance(node.op, ast.Div):
            yield f"line {node.lineno}: / makes fractions of the machine"
        if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Load) and node.id in FORBIDDEN:
            yield f"line {node.lineno}: {node.id}"
        if isinstance(node, ast.Call):
            called = ast.unparse(node.func)
            in_order = called in IN_ORDER or called.endswith(".join")
            if (
                in_order
                and node not in order_free
                and any(is_set(each, sets) for each in node.args)
            ):
                yield f"line {node.lineno}: a set has no order"
            if called in {"sorted", "min", "max"}:
                yield from partial_keys(node)
        loops: list[ast.expr] = [node.iter] if isinstance(node, ast.For) else []
        if isinstance(node, ast.ListComp | ast.GeneratorExp | ast.DictComp):
            loops += [] if node in order_free else [each.iter for each in node.generators]
        if any(is_set(each, sets) for each in loops):
            yield f"line {loops[0].lineno}: a set has no order"


def names_of_sets(tree: ast.AST) -> Iterator[str]:
    for node in ast.walk(tree):
        if isinstance(node, ast.Assign) and is_set(node.value, set()):
            yield from map(ast.unparse, node.targets)
        if isinstance(node, ast.AnnAssign) and ast.unparse(node.annotation).startswith("set"):
            yield ast.unparse(node.target)


def is_set(node: ast.expr, names: set[str]) -> bool:
    made = isinstance(node, ast.Call) and ast.unparse(node.func) in SETS
    return made or isinstance(node, ast.Set | ast.SetComp) or ast.unparse(node) in names


def partial_keys(call: ast.Call) -> Iterator[str]:
    """Equal keys keep the order that was there before: each key must end with the choice itself."""
    for keyword in call.keywords:
        if keyword.arg != "key" or ast.unparse(keyword.value) in TOTAL_KEYS:
            continue
        match keyword.value:
            case ast.Lambda(args=ast.arguments(args=[each]), body=ast.Tuple(elts=[*_, last])):
                if ast.unparse(last) == each.arg:
                    continue
            case _:
                pass
        yield f"line {call.lineno}: two may have the same key"


@pytest.mark.parametrize("module", MODULES, ids=lambda path: str(path.relative_to(PACKAGE)))
def test_counting_modules_use_no_floats_randomness_or_unstable_order(module: Path) -> None:
    found = list(violations(module.read_text()))
    if module.parent.name == "formats":  # workbooks hold floats, and rows keep the file's order
        found = [each for each in found if each.endswith("a set has no order")]
    assert found == []


@pytest.mark.parametrize(
    "source",
    [
        "half = votes / 2",
        "votes /= 2",
        "half = 0.5 * votes",
        "votes = round(votes)",
        "order = sorted(choices, key=hash)",
        "for choice in {1, 2}: count(choice)",
        "left = set(choices)\norder = [choice for choice in left]",
        "left: set[int] = make()\norder = list(left)",
        "best = sorted(choices, key=lambda choice: votes[choice])",
        "best = max(choices, key=votes.get)",
    ],
)
def test_the_determinism_check_finds_violations(source: str) -> None:
    assert list(violations(source))


PROGRAM = """
from quorate_counting import Question, count, pack
from quorate_counting.registry import METHODS

state = 1
def throw(sides):
    global state
    state = state * 48271 % 2147483647
    return state % sides

for rule, method in sorted(METHODS.items(), key=lambda each: (each[1].since_version, each[0])):
    kind = method.kind
    names = tuple("ABCDEFG")
    seats = 1 if method.single_seat else 3
    grades = ("bad", "fair", "good") if method.scale == "grades" else ()
    asked = Question("q", "?", names, rule, 1, 7, seats, grades=grades)
    profile = {}
    for _ in range(60):
        order = sorted(range(7), key=lambda choice: (throw(99), choice))[: 1 + throw(7)]
        answer = {
            "choosing": order[:1] if method.one_choice else sorted(order),
            "ranking": [[choice] for choice in order],
            "scoring": [throw(asked.best + 1) for _ in names],
        }[kind]
        packed = pack(asked, answer)
        profile[packed] = profile.get(packed, 0) + 1 + throw(3)
    print(rule, count(asked, profile, b"seed").digest(asked)[:16])
"""


def test_every_method_keeps_its_released_digest_under_any_hash_seed() -> None:
    """Whatever seeds the hashes of this process; tox runs this on every Python that is there.

    A digest that changes is a rule that changed: it needs another version, not another digest.
    """
    found = {
        subprocess.run(
            [sys.executable, "-c", PROGRAM],
            env=os.environ | {"PYTHONHASHSEED": seed},
            capture_output=True,
            text=True,
            check=True,
        ).stdout
        for seed in ("0", "1", "4321")
    }
    assert found == {DIGESTS.lstrip()}
