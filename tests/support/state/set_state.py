"""The actions that store a set of elections, and give it up."""

from hashlib import sha256

from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.encoding import to_base64
from quorate_record.election_sets import SetTerms
from support.state import actions


def put_set(name: str, terms: SetTerms, action_id: bytes | None = None) -> pb.Command:
    terms_hash = to_base64(sha256(terms.written).digest())
    command = actions.act("set", action_id=action_id, name=name, terms=terms_hash)
    command.act.attachment = terms.written
    return command


def give_up(name: str, terms: SetTerms, action_id: bytes | None = None) -> pb.Command:
    return actions.act("set-give-up", action_id=action_id, name=name, id=to_base64(terms.set_id))
