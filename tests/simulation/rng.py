"""Reproducible randomness: one seed, split into one generator for each user."""

import random


def seeded_rng(seed: str) -> random.Random:
    """Return a generator for a seed."""
    return random.Random(seed)  # noqa: S311 - it must be predictable


def split(rng: random.Random) -> random.Random:
    """Return an independent generator, so that one user's draws do not shift another's."""
    return random.Random(rng.getrandbits(64))  # noqa: S311 - it must be predictable
