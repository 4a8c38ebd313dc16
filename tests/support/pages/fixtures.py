"""Fixtures that share one `Council` among the tests of a file."""

from collections.abc import Iterator

import pytest

from support.pages.council import Council
from support.pages.https import ONE_SITE


@pytest.fixture(scope="module")
def council(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Council]:
    """Start a council with enough voters that none reaches the login rate limit."""
    with Council(tmp_path_factory.mktemp("council"), voters=50) as council:
        yield council


@pytest.fixture(scope="module")
def https_council(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Council]:
    """Start a council as deployed: HTTPS, a host name for each web server, no shared cookies."""
    with Council(tmp_path_factory.mktemp("council"), voters=50, hosts=ONE_SITE) as council:
        yield council
