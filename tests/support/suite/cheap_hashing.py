"""Cheap password hashing, for the tests' own process and the programs that it forks.

The product has no setting for this. A key file opens only at the cost that it was made with, so a
test that shares one with a fresh interpreter, a container or a release has the marker
`real_hashing`.
"""

from quorate_record.trustees import keystore

REAL = keystore.SCRYPT_COST
CHEAP = 2


def set_cost(cost=CHEAP):
    keystore.SCRYPT_COST = cost


def current_cost():
    return keystore.SCRYPT_COST
