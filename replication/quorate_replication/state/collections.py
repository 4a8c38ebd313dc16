"""The state's containers: a copy-on-write sorted map, pagination, and a heap of deadlines.

`SortedMap` can be frozen at once, whatever its size. Its keys are split into chunks, each a plain
dict of at most `CHUNK_KEYS`, and a sorted list of bounds finds a key's chunk. A frozen view shares
the chunks. The next write copies the one chunk that it changes.

For example, with the bounds ["", "m"], chunk 0 holds "ann" and "bob", and chunk 1 holds "max". So
`bisect_right(bounds, key) - 1`, which recurs below, is the position of a key's chunk.

No library fits. `sortedcontainers` copies every entry to freeze. `immutables` has no order, so a
dump would sort a million keys in one call and hold the interpreter lock for a second. Here the
longest call sorts, copies or splits one chunk. Small dicts also avoid rehashing a large table
during a write, and the cyclic garbage collector (up to Python 3.13) skips dicts of str to bytes
instead of pausing every thread to walk them.
"""

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from heapq import heappop, heappush
from typing import Generic, NamedTuple, TypeVar, overload

from quorate_replication.state import limits

V = TypeVar("V")
D = TypeVar("D")

_FEW_CHUNKS = 4
"""`SortedView.shared` reads at most this many chunks."""
CHUNK_KEYS = 682
"""The most keys that CPython puts into a dict table of 1024 slots.

After a split, each half fits a table of half the size.
"""


class SortedView(Mapping[str, V]):
    """A read-only map with string keys, in code point order."""

    __slots__ = ("_bounds", "_chunks", "_size")

    def __init__(
        self,
        bounds: Iterable[str] = ("",),
        chunks: Iterable[dict[str, V]] | None = None,
        size: int = 0,
    ) -> None:
        self._bounds = list(bounds)  # chunk i holds keys from bound i on, up to the next bound
        self._chunks: list[dict[str, V]] = [{}] if chunks is None else list(chunks)
        self._size: int = size

    def __getitem__(self, key: str) -> V:
        return self._chunks[bisect_right(self._bounds, key) - 1][key]

    @overload
    def get(self, key: str, default: None = None, /) -> V | None: ...
    @overload
    def get(self, key: str, default: V | D, /) -> V | D: ...
    def get(self, key: str, default: D | None = None, /) -> V | D | None:
        """Return a key's value or the default, five times faster than `Mapping.get`."""
        return self._chunks[bisect_right(self._bounds, key) - 1].get(key, default)

    def __contains__(self, key: object) -> bool:
        return isinstance(key, str) and key in self._chunks[bisect_right(self._bounds, key) - 1]

    def __iter__(self) -> Iterator[str]:
        for chunk in self._chunks:
            yield from sorted(chunk)

    def __len__(self) -> int:
        return self._size

    def in_order(self) -> Iterator[tuple[str, V]]:
        """Yield every entry. The map must not change meanwhile."""
        for chunk in self._chunks:
            for key in sorted(chunk):
                yield key, chunk[key]

    def after(self, key: str) -> Iterator[V]:
        """Yield the values of the keys that come after `key`, in order."""
        first = bisect_right(self._bounds, key) - 1
        for position in range(first, len(self._chunks)):
            chunk = self._chunks[position]
            names = sorted(chunk)
            start = bisect_right(names, key) if position == first else 0
            for name in names[start:]:
                yield chunk[name]

    def keys_after(self, key: str) -> Iterator[str]:
        """Yield the keys that come after `key`, in order."""
        first = bisect_right(self._bounds, key) - 1
        for chunk in self._chunks[first:]:
            yield from (name for name in sorted(chunk) if name > key)

    def unordered(self) -> Iterator[V]:
        """Yield every value, much faster than in order. Replicas differ in the order."""
        for chunk in self._chunks:
            yield from chunk.values()

    def with_prefix(self, prefix: str, limit: int) -> Iterator[str]:
        """Yield up to `limit` keys that start with `prefix`, in order, from at most two chunks."""
        first = bisect_right(self._bounds, prefix) - 1
        for chunk in self._chunks[first : first + 2]:
            names = sorted(chunk)
            start = bisect_left(names, prefix)
            for name in names[start : start + limit]:
                if not name.startswith(prefix):
                    return
                limit -= 1
                yield name

    def shared(self, keys: Sequence[str]) -> list[str]:
        """Return the keys, as this map's own string objects where it has them.

        A caller that stores those instead of equal copies saves memory.
        """
        positions = {bisect_right(self._bounds, key) - 1 for key in keys}
        if len(positions) > _FEW_CHUNKS:  # each chunk has too few of the keys to be worth reading
            return list(keys)
        interned = dict[str, str]()
        for position in positions:
            interned.update({key: key for key in self._chunks[position]})
        return [interned.get(key, key) for key in keys]

    def dismantle(self) -> Iterator[None]:
        """Free one chunk at each step. The map is unusable afterwards.

        Freeing a million entries at once would hold the interpreter lock for 0.1 s.
        """
        while self._chunks:
            self._chunks.pop()
            yield


class SortedMap(SortedView[V]):
    """A writable sorted map."""

    __slots__ = ("_shared",)

    def __init__(
        self,
        bounds: Iterable[str] = ("",),
        chunks: Iterable[dict[str, V]] | None = None,
        size: int = 0,
    ) -> None:
        super().__init__(bounds, chunks, size)
        self._shared = self._all_shared()  # for each chunk, 1 if a view or a copy may share it

    def __setitem__(self, key: str, value: V) -> None:
        position = bisect_right(self._bounds, key) - 1
        chunk = self._chunks[position]
        if len(chunk) >= CHUNK_KEYS and key not in chunk:
            self._split(position, key)
            position = bisect_right(self._bounds, key) - 1
            chunk = self._chunks[position]
        if self._shared[position]:
            chunk = chunk.copy()
            self._chunks[position] = chunk
            self._shared[position] = 0
        length_before = len(chunk)
        chunk[key] = value
        self._size += len(chunk) - length_before

    def extend(self, keys: Sequence[str], values: Sequence[V]) -> None:
        """Append sorted keys that come after all existing ones, as in a snapshot."""
        start = 0
        while start < len(keys):
            # The first key goes the ordinary way, which finds or starts a chunk and unshares it.
            first_key = keys[start]
            self[first_key] = values[start]
            start += 1

            # The next keys fill that chunk in one call, if it is the last.
            chunk = self._chunks[-1]
            if first_key in chunk:
                end = min(len(keys), start + CHUNK_KEYS - len(chunk))
                chunk.update(zip(keys[start:end], values[start:end], strict=True))
                self._size += end - start
                start = end

    def __delitem__(self, key: str) -> None:
        self.delete_all((key,))

    def delete_all(self, keys: Iterable[str]) -> None:
        """Delete keys that the map has. Each chunk that loses some is copied once."""
        by_position = defaultdict[int, list[str]](list)
        for key in keys:
            by_position[bisect_right(self._bounds, key) - 1].append(key)

        # From the last chunk to the first, so that removing one moves none that is still to come.
        for position, deleted_keys in sorted(by_position.items(), reverse=True):
            chunk = self._chunks[position].copy()  # a frozen view may share the original
            for key in deleted_keys:
                del chunk[key]
            self._size -= len(deleted_keys)

            if not chunk and position > 0:  # the chunk before it takes over its range of keys
                del self._bounds[position]
                del self._chunks[position]
                del self._shared[position]
                continue
            if len(deleted_keys) > 1:
                chunk = dict(chunk.items())  # a dict's table shrinks only when it is rebuilt
            self._chunks[position] = chunk
            self._shared[position] = 0

    def rename(self, key: str, new_key: str) -> None:
        """Move a key's value, if it has one, to another key."""
        if key in self:
            self[new_key] = self[key]
            del self[key]

    def freeze(self) -> SortedView[V]:
        """Return an immutable view. This costs one copy of the list of chunks."""
        self._shared = self._all_shared()
        return SortedView(self._bounds, self._chunks, self._size)

    def copy(self) -> "SortedMap[V]":
        """Return an independent copy that shares the chunks until they change."""
        self._shared = self._all_shared()
        return SortedMap(self._bounds, self._chunks, self._size)

    def _all_shared(self) -> bytearray:
        return bytearray(b"\1") * len(self._chunks)

    def _split(self, position: int, key: str) -> None:
        """Make room for `key` in a full chunk, by splitting it in half.

        A key beyond the last one starts a new chunk instead, so keys that arrive in order leave
        every chunk full.
        """
        chunk = self._chunks[position]
        names = sorted(chunk)
        if position == len(self._chunks) - 1 and key > names[-1]:
            self._bounds.append(key)
            self._chunks.append({})
            self._shared.append(0)
            return

        middle = len(names) // 2
        self._bounds.insert(position + 1, names[middle])
        self._chunks[position : position + 1] = [
            {name: chunk[name] for name in names[:middle]},
            {name: chunk[name] for name in names[middle:]},
        ]
        self._shared[position : position + 1] = b"\0\0"


class Page(NamedTuple, Generic[V]):
    """Some records in order of name, and the name after which the next page begins, or ""."""

    records: list[V]
    next_after: str


def paginate(
    records: Iterable[tuple[str, V, int]], size: int, belongs: Callable[[V], bool] = lambda _: True
) -> Page[V]:
    """Return up to `size` records that match `belongs`, within `MAX_PAGE_BYTES`.

    Each record comes with its name and size. An oversized record gets a page of its own. The scan
    is bounded too, because readers block the writer.
    """
    page: list[V] = []
    bytes_left = limits.MAX_PAGE_BYTES
    last_name = ""
    for scanned, (name, record, length) in enumerate(records):
        if scanned == limits.MAX_SCANNED:
            return Page(page, last_name)
        if belongs(record):
            bytes_left -= length
            is_too_large = bytes_left < 0 and len(page) > 0
            if len(page) == size or is_too_large:
                return Page(page, last_name)
            page.append(record)
        last_name = name
    return Page(page, "")


class DeadlineHeap:
    """A min-heap of election names by time. It may hold outdated entries."""

    def __init__(self) -> None:
        self._ends: list[tuple[int, str]] = []

    def add(self, end_us: int, name: str) -> None:
        """Add a deadline."""
        heappush(self._ends, (end_us, name))

    def first(self, is_current: Callable[[str, int], bool]) -> int | None:
        """Return the earliest deadline that `is_current` accepts, and drop those before it."""
        while self._ends:
            end_us, name = self._ends[0]
            if is_current(name, end_us):
                return end_us
            heappop(self._ends)
        return None

    def passed(self, now_us: int) -> Iterator[str]:
        """Remove and yield the names whose deadline has passed."""
        while self._ends and self._ends[0][0] <= now_us:
            _, name = heappop(self._ends)
            yield name
