"""Individual verification: a voter keeps a ballot, finds it in every list, and can complain."""
