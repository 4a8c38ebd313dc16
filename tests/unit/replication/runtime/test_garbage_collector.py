"""The garbage collector leaves alone what was there when the node had started."""

import gc

from quorate_replication.runtime import freeze_gc


def test_existing_objects_are_excluded_from_later_collections() -> None:
    kept = [["a list in a list"]]
    try:
        freeze_gc()
        assert not any(found is kept for found in gc.get_objects())
        assert gc.isenabled()
    finally:
        gc.unfreeze()
    assert any(found is kept for found in gc.get_objects())
