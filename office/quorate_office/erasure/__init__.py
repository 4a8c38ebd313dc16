"""Erasing a person from the cluster and from the officer's files.

`eraser` plans and carries out the steps. `own_files` removes the person from the files that Quorate
writes, `stores` from the store among them, and `other_files` searches the rest of the officer's
folders, which it never changes.
"""

from quorate_office.erasure.eraser import (
    Eraser,
    Erasure,
    ErasureIncomplete,
    ErasureRefused,
    Remnant,
    RemnantKind,
)

__all__ = ["Eraser", "Erasure", "ErasureIncomplete", "ErasureRefused", "Remnant", "RemnantKind"]
