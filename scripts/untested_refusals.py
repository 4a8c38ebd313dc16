"""List the refusals that no test reached in the last run of `make coverage`.

A refusal is a `raise`, or a guard's `return` that carries a reason: the state machine returns its
rejections, and checks return their messages. Arguments limit the list to those folders or files.
"""

import ast
import re
import sys
from collections.abc import Iterator
from pathlib import Path

from coverage import Coverage

REASON = re.compile(r"reject|refus|error|invalid|problem|Outcome|Code\b", re.IGNORECASE)


def is_refusing_return(statement: ast.stmt) -> bool:
    """Return whether the statement returns a rejection, a message or False."""
    if not isinstance(statement, ast.Return) or statement.value is None:
        return False
    value = statement.value
    if isinstance(value, ast.Constant):
        is_message = isinstance(value.value, str) and " " in value.value
        return is_message or value.value is False
    return isinstance(value, ast.JoinedStr) or bool(REASON.search(ast.unparse(value)))


def refusals(source: str) -> Iterator[ast.stmt]:
    """Yield the refusals of a module. A bare `raise` only passes another one on."""
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.Raise) and node.exc is not None:
            yield node
        elif isinstance(node, (ast.If, ast.ExceptHandler)) and is_refusing_return(node.body[-1]):
            yield node.body[-1]


def main(folders: list[str]) -> None:
    """Print one line for each untested refusal, and their number."""
    coverage = Coverage()
    coverage.load()
    total = 0
    untested = 0
    for name in sorted(coverage.get_data().measured_files()):
        path = Path(name).relative_to(Path.cwd())
        if folders and not any(path.is_relative_to(folder) for folder in folders):
            continue
        _, _, _, missed_lines, _ = coverage.analysis2(name)
        source = path.read_text(encoding="utf-8")
        for refusal in sorted(refusals(source), key=lambda statement: statement.lineno):
            total += 1
            if refusal.lineno in missed_lines:
                untested += 1
                sys.stdout.write(f"{path}:{refusal.lineno}: {ast.unparse(refusal)[:120]}\n")
    sys.stdout.write(f"{untested} of {total} refusals have no quick test\n")


if __name__ == "__main__":
    main(sys.argv[1:])
