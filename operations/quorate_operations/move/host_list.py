"""The host list that a move writes, so that the playbooks work on that server afterwards."""

import json
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from quorate_client.files.io import write_file
from quorate_operations.move.machine import NODE

_UNSAFE = "__ansible_unsafe"
"""The key under which `ansible-inventory` prints a text that is not a template."""
_HEAD = f"""\
# For the playbooks in deploy/ansible/: see docs/operations/move.md. Keep this file private.
# `quorate move` keeps the settings that you add, but not your comments.
quorate:
  hosts:
    {NODE}:
  vars:
"""


def literal(value: object) -> object:
    """Return a value that Ansible does not take for a template."""
    if isinstance(value, dict):
        return {name: literal(each) for name, each in value.items()}
    return {_UNSAFE: value} if isinstance(value, str) and "{" in value else value


def text_of(value: object) -> str:
    """Return the text of a variable that was read from a host list, or "" for none."""
    return str((value.get(_UNSAFE) if isinstance(value, dict) else value) or "")


def write_host_list(file: Path, variables: Mapping[str, object]) -> None:
    """Write the variables that are not None. Raises LocalError."""
    lines = (f"    {name}: {_yaml(it)}\n" for name, it in variables.items() if it is not None)
    write_file(file, (_HEAD + "".join(lines)).encode())


def _yaml(value: Any) -> str:  # noqa: ANN401 - JSON data
    if not isinstance(value, dict):
        return json.dumps(value, ensure_ascii=False)
    if _UNSAFE in value:
        return f"!unsafe {_yaml(value[_UNSAFE])}"
    return "{" + ", ".join(f"{_yaml(key)}: {_yaml(each)}" for key, each in value.items()) + "}"
