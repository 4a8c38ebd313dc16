"""Years in the life of an organisation, from a seed: see docs/internals/lifecycle-tests.md."""
