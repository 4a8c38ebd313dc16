"""One council for the tests of a file."""

from collections.abc import Iterator

import pytest

from support.pages.council import Council
from support.pages.https import ONE_SITE


@pytest.fixture(scope="module")
def council(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Council]:
    """Start it. It has voters enough that nobody logs in too often."""
    with Council(tmp_path_factory.mktemp("council"), voters=50) as council:
        yield council


@pytest.fixture(scope="module")
def https_council(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Council]:
    """Start one as it is deployed: HTTPS, a host name for each web server, no shared cookies."""
    with Council(tmp_path_factory.mktemp("council"), voters=50, hosts=ONE_SITE) as council:
        yield council
