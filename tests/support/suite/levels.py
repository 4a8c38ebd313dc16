"""Parameters of which the gate takes only some."""

import pytest


def first_in_gate(values, count=1):
    """Return parameters for a test or fixture. All after the first `count` are `extended`.

    A plain tuple has the values of several arguments.
    """
    values = list(values)
    further = (each if type(each) is tuple else [each] for each in values[count:])
    return [*values[:count], *(pytest.param(*it, marks=pytest.mark.extended) for it in further)]
