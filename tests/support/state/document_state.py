"""The actions that attach a document, and withdraw it."""

from hashlib import sha256

from quorate_proto.signing.encoding import to_base64
from support.samples.documents import pdf
from support.state.actions import act


def attach(name, file="Budget.pdf", content=None, action_id=None):
    content = content or pdf(file)
    digest = to_base64(sha256(content).digest())
    return act(
        "document", action_id=action_id, name=name, file=file, sha256=digest, size=len(content)
    )


def withdraw_document(name, file="Budget.pdf", content=None, action_id=None):
    digest = to_base64(sha256(content or pdf(file)).digest())
    return act("withdraw-document", action_id=action_id, name=name, file=file, sha256=digest)
