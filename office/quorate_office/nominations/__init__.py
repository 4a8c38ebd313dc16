"""The stored nominations, and what they mean for a ballot. `nominating/` changes them."""
