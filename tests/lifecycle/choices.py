"""The random choices within one step.

Each is a hash of the step's seed, a label and the option. So it stays the same when shrinking
drops other steps, or when the step learns to make another choice. Changing a label, or the `id` or
text of an option, changes the stories that tests have pinned.
"""

from hashlib import sha256


class NothingToDoError(Exception):
    """The step has nobody and nothing to act on."""


class Choices:
    """The source of a step's choices. The same `key` and label always give the same answer."""

    def __init__(self, key):
        self.key = str(key)

    def about(self, subject):
        """Return independent choices for one of several subjects."""
        return Choices(f"{self.key}/{subject}")

    def _draw(self, label):
        """Return a number from 0 up to, but not including, 1."""
        digest = sha256(f"{self.key}/{label}".encode()).digest()
        return int.from_bytes(digest[:6]) / 2**48

    def chance(self, label, probability=0.5):
        return self._draw(label) < probability

    def shuffled(self, label, options):
        """Return the options in an order that does not depend on the order they came in."""

        def rank(option):
            identity = getattr(option, "id", option)
            return self._draw(f"{label}/{identity}")

        return sorted(options, key=rank)

    def pick(self, label, options):
        """Return one of the options. Raises NothingToDoError if there are none."""
        shuffled = self.shuffled(label, options)
        if not shuffled:
            raise NothingToDoError
        return shuffled[0]
