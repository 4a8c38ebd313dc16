"""A refusal for lack of a data format names the format and the version that brings it."""

import pytest

from quorate_common.data_format import upgrade_advice


@pytest.mark.parametrize(
    ("needed", "version"),
    [(5, "0.3"), (6, "0.4"), (7, "0.5"), (8, "0.6"), (9, "0.7"), (10, "0.8")],
)
def test_upgrade_advice_names_the_format_and_its_version(needed, version):
    advice = upgrade_advice(needed)
    assert f"data format {needed}," in advice
    assert f"version {version} or newer" in advice
