"""Floods and misbehaving clients against real 512 MB nodes, with an honest voter alongside."""
