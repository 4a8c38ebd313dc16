"""The error of a test that waited for a condition in vain."""


class NeverHappenedError(AssertionError):
    """A condition did not come true in time. In a test's body, this gets no second try."""
