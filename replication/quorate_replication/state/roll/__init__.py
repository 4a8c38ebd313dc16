"""The voter roll: its entries, the signed log of its changes, and freezes for sealed elections."""
