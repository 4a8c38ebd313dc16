"""Parameters of which the gate takes only some."""

import pytest


def first_in_gate(values, count=1):
    """Return parameters for a test or fixture. All after the first `count` are `extended`."""
    values = list(values)
    repetitions = (pytest.param(each, marks=pytest.mark.extended) for each in values[count:])
    return [*values[:count], *repetitions]
