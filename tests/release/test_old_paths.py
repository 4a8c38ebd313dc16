"""Old import paths give the same objects as the new ones."""

import importlib
import pkgutil
import subprocess
import sys

import pytest

from quorate_common.compat import MOVED_MODULES, MOVED_NAMES


@pytest.mark.parametrize(("old", "new"), MOVED_MODULES.items())
def test_an_old_module_has_the_objects_of_the_new_one(old, new):
    old_names, new_names = vars(importlib.import_module(old)), vars(importlib.import_module(new))
    public = [name for name in new_names if not name.startswith("_")]
    shared = [name for name in public if f"{old}:{name}" not in MOVED_NAMES]
    assert shared
    assert all(old_names[name] is new_names[name] for name in shared)


def test_an_old_name_is_the_renamed_object():
    for old, new in MOVED_NAMES.items():
        assert pkgutil.resolve_name(old) is pkgutil.resolve_name(new), old


@pytest.mark.long
@pytest.mark.parametrize(
    "statement",
    [
        "import quorate_record.papers.definition as old; old.read_printed",
        "from quorate_proto.signing.members import Members",
        "from quorate_client.methods.proof import ActionLog",
        "from quorate_office.practice import begin",
        "from quorate_office.organisation import Organisation",
    ],
)
def test_an_old_path_works_as_the_first_import_without_a_warning(statement):
    subprocess.run([sys.executable, "-W", "error", "-c", statement], check=True)


def test_a_path_that_never_existed_is_not_found():
    with pytest.raises(ModuleNotFoundError):
        importlib.import_module("quorate_record.papers.nothing")
