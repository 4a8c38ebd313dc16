"""Elections: one function for each thing that an officer does."""
