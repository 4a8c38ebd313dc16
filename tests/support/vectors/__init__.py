"""Edge cases of the cryptographic primitives, constructed from the rules of their standards.

Each case has a name that says its kind, and the result that its rule demands. The unit tests
confirm these results with `cryptography`, and the browser tests hold the booth to them.
"""
