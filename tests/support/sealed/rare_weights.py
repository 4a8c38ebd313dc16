"""Honest and dishonest elections whose record has a members' copy."""

from functools import cache
from hashlib import sha256

from quorate_record.formats import signed_messages
from quorate_record.voters.ballot_file import BallotFile
from support.sealed import written_in
from support.sealed.election import SealedElection
from support.sealed.insiders import ANNULS
from support.sealed.members_copy import members_copy_of
from support.sealed.people import public, seed


def hold(replacements=lambda _: {}, **changes):
    """Return a final election with one key holder. Bob has the weight 1, and Gil the weight 3.

    `replacements` gives the entries that the key holder puts in place of others, before signing.
    """
    election = SealedElection(trustees=1, **changes)
    election.begin()
    for name in election.voters:
        election.cast(name, [1 if name == "bob" else 0])
    election.close()
    replaced = replacements(election)

    def cheat(opened):
        entries = sorted(replaced.get(entry, entry) for entry in opened.entries)
        return opened._replace(entries=tuple(entries))

    election.open(1, cheat)
    election.count()
    election.confirm()
    return election


honest = cache(hold)


def copy_of(election):
    return members_copy_of(election.files())


def opened_vote(election, name):
    return election.ballots[name].layers[-1]


def ballot_file(election, name):
    answers = ([1 if name == "bob" else 0],)
    key = election.ballot_key(name)
    message = signed_messages.ballot(
        election.definition.e, public(key), election.ballots[name].cast
    )
    return BallotFile(
        definition=election.definition,
        number=election.numbers[name],
        weight=election.weight(name),
        key=public(key),
        answers=answers,
        seed=seed("ballot", name, answers),
        signature=key.sign(message),
    )


def replaces_bobs_vote(election):
    return {opened_vote(election, "bob"): election.seal("bob", [2]).layers[-1]}


def swaps_bob_and_gil(election):
    bob = opened_vote(election, "bob")
    gil = opened_vote(election, "gil")
    return {bob: gil, gil: bob}


def folded(hashes):
    """Replace the first four leaves with the node above them, which keeps the root."""
    first_pair = sha256(b"\1" + hashes[:64]).digest()
    second_pair = sha256(b"\1" + hashes[64:128]).digest()
    return sha256(b"\1" + first_pair + second_pair).digest() + hashes[128:]


def annuls_instead(election):
    election.log.pop()
    ANNULS(election)


ANNULS_REVIEW = {"publish": written_in.reviews(written_in.TIED_REVIEW), "confirm": annuls_instead}
"""The steps of an election that is annulled after its review of write-ins."""
