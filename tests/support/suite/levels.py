"""Marks test parameters as `extended`, so that the gate runs only the first few."""

import pytest


def first_in_gate(values, count=1):
    """Return parameters for a test or fixture. All after the first `count` are `extended`.

    A plain tuple has the values of several arguments.
    """
    values = list(values)
    parameters = values[:count]
    for value in values[count:]:
        arguments = value if type(value) is tuple else [value]
        parameters.append(pytest.param(*arguments, marks=pytest.mark.extended))
    return parameters
