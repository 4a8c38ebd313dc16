"""A cache for costly figures that a page asks for again and again."""

from collections.abc import Callable, Hashable
from functools import lru_cache
from typing import Generic, TypeVar

T = TypeVar("T")


class Recent(Generic[T]):
    """The latest `size` results of a computation. Any thread may use it.

    Unlike with `lru_cache` alone, the client and the store that compute a result are not its key.
    """

    def __init__(self, size: int) -> None:
        self._slot_for = lru_cache(size)(lambda _key: list[T]())

    def get(self, key: Hashable, compute: Callable[[], T]) -> T:
        """Return the result for a key, which must have all that the result depends on."""
        slot = self._slot_for(key)
        if not slot:
            slot.append(compute())
        return slot[0]
