"""Every command that Quorate advises exists, and has the options that the advice gives it."""

import ast
import json
import re
import shlex
from functools import cache
from pathlib import Path

import pytest
import typer

from quorate_cli.app import build
from quorate_cli.program import _report
from quorate_client import Unknown

ROOT = Path(__file__).parents[3]
UNKNOWN = "VALUE"
OPTION = re.compile(r"--[a-z][-a-z0-9]*")
IN_TEXT = re.compile(r"(?:^|`|: |<code>|  )quorate ((?:(?!quorate\b|\. )[^`<;|\n])+)", re.MULTILINE)


@cache
def commands():
    """Return the options of each command and group, by its words."""

    def walk(path, command):
        options = command.get_params(typer.Context(command))
        yield path, {name for each in options for name in (*each.opts, *each.secondary_opts)}
        for word, inner in getattr(command, "commands", {}).items():
            yield from walk((*path, word), inner)

    return dict(walk((), build()))


def problem(words):
    """Return the first word that `quorate` would not know, or None."""
    path, is_value = (), False
    for word in words:
        is_group = any(each[:-1] == path for each in commands() if each)
        if option := OPTION.match(word):
            if option[0] not in commands()[path]:
                return word
        elif (*path, word) in commands():
            path = (*path, word)
        elif is_group and not is_value:
            return word if re.fullmatch("[-a-z]+", word) else None
        is_value = bool(option)
    return None


def words_of(node):
    """Return the words of a command that the source builds, as far as they are written out."""
    match node:
        case ast.Constant(value=str(word)):
            return [word]
        case ast.Starred(value=inner):
            return words_of(inner)
        case ast.List(elts=parts) | ast.Tuple(elts=parts):
            return [word for part in parts for word in words_of(part)]
        case ast.Call(func=ast.Attribute(attr="flags")):
            return ["--cluster", UNKNOWN, "--timeout", UNKNOWN]
        case ast.Call(func=ast.Attribute(attr="election_command"), args=parts):
            return ["election", *words_of(ast.List(parts)), "--cluster", UNKNOWN]
        case ast.Call(func=ast.Name(id="interrupt_hint"), args=parts):
            return ["quorate", *words_of(ast.List(parts))]
        case ast.Call(args=parts) if ast.unparse(node.func).endswith(("_line", "with_names")):
            return words_of(ast.List(parts))
    return [UNKNOWN]


def advice_in(file):
    source = file.read_text()
    texts = [source]
    if file.suffix == ".py":
        texts = []
        for node in ast.walk(ast.parse(source)):
            if isinstance(node, ast.JoinedStr):
                texts.append("".join(words_of(part)[0] for part in node.values))
            elif isinstance(node, ast.Constant) and isinstance(node.value, str):
                texts.append(re.sub(r"\n *--", " --", node.value))
            elif (words := words_of(node))[:1] == ["quorate"] and "quorate-web" not in words:
                yield words[1:]
    for text in texts:
        yield from (line.split() for line in IN_TEXT.findall(text))


@pytest.mark.long
def test_messages_help_pages_and_the_manual_advise_only_commands_that_exist():
    kinds = ("py", "html", "js", "json", "po")
    files = [file for kind in kinds for file in ROOT.glob(f"*/quorate_*/**/*.{kind}")]
    files += [ROOT / "README.md", *ROOT.glob("docs/**/*.md")]
    advice = [(file.name, words) for file in files for words in advice_in(file)]
    assert len(advice) > 500
    wrong = [f"{name}: {' '.join(words)}" for name, words in advice if problem(words)]
    assert not wrong, "\n".join(wrong)


@pytest.mark.parametrize("line", ["election draft a.toml --request-id 1", "election drafted"])
def test_advice_with_an_unknown_command_or_option_is_detected(line):
    assert problem(line.split())


@pytest.mark.long
def test_every_command_accepts_its_own_advice_after_an_unknown_outcome(capsys):
    error = Unknown("no answer; repeat it under the same request id", bytes(16))
    for path, options in commands().items():
        assert _report(error, ["--json", "--cluster", "vote", *path]) == 5
        printed = json.loads(capsys.readouterr().out)["error"]
        words = shlex.split(printed["command"])[4:]
        assert problem(words) is None
        takes_id = "--request-id" in options
        assert ("--request-id" in words) == ("request id" in printed["message"]) == takes_id
