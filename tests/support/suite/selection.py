"""Which tests a plain `pytest` runs: the quick ones, and every test of a file that is named.

`-m` replaces this selection by its own, and `--all` by none.
"""

import re
from pathlib import Path

import pytest

SLOW_MARKS = ("long", "compose")
QUICK = "not long and not compose"
WORKERS = 3  # most tests wait for nodes, so three keep two cores busy
_SLOW_MODULE = re.compile(
    r"^pytestmark = (.*|\[\n(    .*\n)*    .*)\bmark\.(long|extended)\b", re.MULTILINE
)


def pytest_addoption(parser):
    parser.addoption("--all", action="store_true", help="run the long tests too")


@pytest.hookimpl(wrapper=True)
def pytest_cmdline_main(config):
    """Run the whole quick suite in parallel, unless the user wants to watch or debug it."""
    option = config.option
    is_worker = hasattr(config, "workerinput")
    is_whole_suite = not (option.file_or_dir or option.keyword) and _selects_by_default(config)
    is_watched = option.usepdb or option.capture == "no" or option.collectonly
    if is_whole_suite and option.numprocesses is None and not (is_worker or is_watched):
        option.numprocesses = WORKERS
        option.loadscopereorder = False
    return (yield)


def pytest_ignore_collect(collection_path, config):
    """Do not even import a module whose tests are all slow: that is much of a run's start."""
    if not (_selects_by_default(config) or config.option.markexpr == QUICK):
        return None
    if not collection_path.match("test_*.py") or collection_path in _named_files(config):
        return None
    return True if _SLOW_MODULE.search(collection_path.read_text(encoding="utf-8")) else None


@pytest.hookimpl(trylast=True)  # `extended` has implied `long` by then
def pytest_collection_modifyitems(config, items):
    if not _selects_by_default(config):
        return
    named_files = _named_files(config)
    selected = []
    deselected = []
    for item in items:
        is_slow = any(item.get_closest_marker(mark) for mark in SLOW_MARKS)
        if is_slow and item.path not in named_files:
            deselected.append(item)
        else:
            selected.append(item)
    config.hook.pytest_deselected(items=deselected)
    items[:] = selected


def pytest_report_header(config):
    has_folders = not all(_path_of(config, argument).is_file() for argument in config.args)
    if _selects_by_default(config) and has_folders:
        return "quick tests only; for a long one, name its file or add --all"
    return None


def _selects_by_default(config):
    return not (config.option.markexpr or config.getoption("--all"))


def _named_files(config):
    return {_path_of(config, argument) for argument in config.args}


def _path_of(config, argument):
    """Return the file or folder of an argument such as `tests/test_a.py::test_b`."""
    return Path(config.invocation_params.dir, argument.partition("::")[0]).resolve()
