"""Every kind of vote, crossed with everything that people do with one. `table.py` has the cells."""
