"""Writing host lists for the playbooks."""

import json
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from quorate_client.files.io import write_file
from quorate_operations.deploy.machine import NODE

_UNSAFE = "__ansible_unsafe"
"""The key under which `ansible-inventory` prints a text that is not a template."""
_HEAD = """\
# For the playbooks in deploy/ansible/: see docs/operations/move.md. Keep this file private.
# `quorate move` keeps the settings that you add, but not your comments.
quorate:
  hosts:
"""


def literal(value: object) -> object:
    """Return a value that Ansible does not take for a template."""
    if isinstance(value, dict) and _UNSAFE not in value:
        return {name: literal(each) for name, each in value.items()}
    if isinstance(value, list):
        return list(map(literal, value))
    return {_UNSAFE: value} if isinstance(value, str) and "{" in value else value


def text_of(value: object) -> str:
    """Return the text of a variable that was read from a host list, or "" for none."""
    return str((value.get(_UNSAFE) if isinstance(value, dict) else value) or "")


def write_host_list(
    file: Path, variables: Mapping[str, object], hosts: Mapping[str, object] | None = None
) -> None:
    """Write the variables that are not None, and each host's own. Raises LocalError."""
    lines = (f"    {name}: {_yaml(it)}\n" for name, it in variables.items() if it is not None)
    nodes = (f"    {name}: {_yaml(own)}\n" for name, own in (hosts or {NODE: {}}).items())
    write_file(file, "".join([_HEAD, *nodes, "  vars:\n", *lines]).encode())


def _yaml(value: Any) -> str:  # noqa: ANN401 - JSON data
    if isinstance(value, list):
        return f"[{', '.join(map(_yaml, value))}]"
    if not isinstance(value, dict):
        return json.dumps(value, ensure_ascii=False)
    if _UNSAFE in value:
        return f"!unsafe {_yaml(value[_UNSAFE])}"
    return "{" + ", ".join(f"{json.dumps(key)}: {_yaml(each)}" for key, each in value.items()) + "}"
