"""Builds long lines on which a regular expression may backtrack, from its own syntax tree.

Such a line leads up to a repetition, repeats something that the repetition accepts, and ends with
something that the pattern may refuse. For a search, the way to the repetition is repeated too.
"""

import re
import signal
import time
from collections.abc import Callable, Iterator
from contextlib import suppress
from functools import cache
from itertools import product
from re import _compiler, _parser

LONG_LINE_CHARS = 100_000
CPU_LIMIT_S = 0.4
"""On a long line, a linear pattern needs milliseconds, and a quadratic one needs seconds."""
_SHORT_LINE_CHARS = 1000
_USUAL_CHARACTERS = "a1 \n\0"
_ENDINGS = ("", "\0!a")
_MOST_HARMLESS_REPEATS = 300
_MAX_SAMPLES = 24
_ONE_CHARACTER = ("LITERAL", "NOT_LITERAL", "ANY", "IN")


def slow_line(pattern: re.Pattern, method: str, most_chars: int = LONG_LINE_CHARS) -> str | None:
    """Return a recipe for a line on which the pattern's method takes too long, or None."""
    former_handler = signal.signal(signal.SIGVTALRM, _interrupt)
    try:
        for (start, repeated), ending in product(_Lines(pattern).recipes(), _ENDINGS):
            parts = [start, repeated, ending]
            if isinstance(pattern.pattern, bytes):
                parts = [part.encode() for part in parts]
            if _is_slow(getattr(pattern, method), parts, most_chars):
                return f"{start!r} + {repeated!r} * n + {ending!r}"
    finally:
        signal.signal(signal.SIGVTALRM, former_handler)
    return None


def _is_slow(apply: Callable, parts: list, most_chars: int) -> bool:
    """Lengthen the line for as long as quadratic growth would end at the limit."""
    start, repeated, ending = parts
    chars = _SHORT_LINE_CHARS
    while True:
        chars = min(chars, most_chars)
        took_s = _cpu_seconds(apply, start + repeated * (chars // len(repeated)) + ending)
        if took_s >= CPU_LIMIT_S:
            return True
        if took_s * (most_chars / chars) ** 2 < CPU_LIMIT_S:
            return False
        chars *= 2


def _interrupt(*_: object) -> None:
    raise TimeoutError


def _cpu_seconds(apply: Callable, line: str | bytes) -> float:
    began = time.thread_time()
    with suppress(TimeoutError):
        signal.setitimer(signal.ITIMER_VIRTUAL, 2 * CPU_LIMIT_S)
        apply(line)
        signal.setitimer(signal.ITIMER_VIRTUAL, 0)
    return time.thread_time() - began


class _Lines:
    """Builds test lines for one pattern, from its punctuation and a few common characters."""

    def __init__(self, pattern: re.Pattern) -> None:
        self._tree = _parser.parse(pattern.pattern, pattern.flags)
        punctuation = {sign for sign in _literals(self._tree) if not sign.isalnum()}
        self._alphabet = "".join(dict.fromkeys([*_USUAL_CHARACTERS, *sorted(punctuation)]))

    def recipes(self) -> list[tuple[str, str]]:
        """Return each start of a line, with what is repeated after it."""
        recipes = set()
        for start, body in self._repetitions(self._tree, ""):
            recipes |= {("", start), ("", f"{start} ")}
            for repeated in self._samples(body):
                recipes |= {(start, repeated), ("", start + repeated)}
        return sorted((start, repeated) for start, repeated in recipes if repeated)

    def _repetitions(self, tree, start: str) -> Iterator[tuple[str, list]]:
        """Yield the body of each long repetition, with a text that leads up to it."""
        for item in tree:
            operation, argument = item
            if operation.name.endswith("_REPEAT") and argument[1] > _MOST_HARMLESS_REPEATS:
                yield start, argument[2]
            for subtree in _subtrees(item):
                yield from self._repetitions(subtree, start)
            start += self._samples([item])[0]

    def _samples(self, tree) -> list[str]:
        """Return a few short texts that a sequence matches. The first skips what is optional."""
        texts = [""]
        for item in tree:
            operation, argument = item
            parts = []
            if operation.name in _ONE_CHARACTER:
                argument = tuple(argument) if operation.name == "IN" else argument
                parts = _characters((operation, argument), self._alphabet)
            elif not operation.name.startswith("ASSERT"):
                parts = [text for subtree in _subtrees(item) for text in self._samples(subtree)]
            if operation.name.endswith("_REPEAT"):
                least = argument[0]
                parts = [parts[0] * least, *(part * max(least, 1) for part in parts)]
            joined = dict.fromkeys(text + part for text, part in product(texts, parts or [""]))
            texts = list(joined)[:_MAX_SAMPLES]
        return texts


def _subtrees(item) -> list:
    operation, argument = item
    match operation.name:
        case "BRANCH":
            return argument[1]
        case "ATOMIC_GROUP":
            return [argument]
        case "GROUPREF_EXISTS":
            return [branch for branch in argument[1:] if branch]
        case "SUBPATTERN" | "ASSERT" | "ASSERT_NOT":
            return [argument[-1]]
    return [argument[-1]] if operation.name.endswith("_REPEAT") else []


def _literals(tree) -> Iterator[str]:
    for item in tree:
        operation, argument = item
        if operation.name in ("LITERAL", "NOT_LITERAL"):
            yield chr(argument)
        children = [argument] if operation.name == "IN" else _subtrees(item)
        for subtree in children:
            yield from _literals(subtree)


@cache
def _characters(item, alphabet: str) -> list[str]:
    """Return the alphabet's characters that an item matches, or else the first in Unicode."""
    accepts = _compiler.compile(_parser.SubPattern(_parser.State(), [item]), re.UNICODE).match
    accepted = [character for character in alphabet if accepts(character)]
    return accepted or [next(filter(accepts, map(chr, range(0x110000))))]
