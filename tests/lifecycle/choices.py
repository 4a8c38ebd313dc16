"""The random choices within one step.

Each is a hash of the step's number, a label and the option. So it stays the same when shrinking
drops other steps, or when the step learns to make another choice.
"""

from hashlib import sha256


class NothingToDoError(Exception):
    """The step has nobody and nothing to act on."""


class Choices:
    def __init__(self, key):
        self.key = str(key)

    def about(self, subject):
        """Return independent choices for one of several subjects."""
        return Choices(f"{self.key}/{subject}")

    def _draw(self, label):
        return int.from_bytes(sha256(f"{self.key}/{label}".encode()).digest()[:6]) / 2**48

    def chance(self, label, probability=0.5):
        return self._draw(label) < probability

    def shuffled(self, label, options):
        return sorted(options, key=lambda it: self._draw(f"{label}/{getattr(it, 'id', it)}"))

    def one(self, label, options):
        """Return one of the options. Raises NothingToDoError if there are none."""
        for each in self.shuffled(label, options):
            return each
        raise NothingToDoError
