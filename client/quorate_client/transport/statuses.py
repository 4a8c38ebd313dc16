"""What the status means that a call ended with.

A node says with each error of its own whether the request was certainly not carried out: that is
believed, whatever the code. Where gRPC speaks instead, its words are for its developers.
"""

import re
from collections.abc import Mapping
from dataclasses import dataclass

import grpc
from grpc import aio

from quorate_client.errors import (
    InvalidRequest,
    NotFound,
    PermissionDenied,
    QuorateError,
    Unauthenticated,
)

OUTCOME_KEY, DEFINITE, INDEFINITE = "quorate-outcome", "definite", "indefinite"

# What the cluster says about the request itself: another node would say the same.
_REFUSALS: Mapping[grpc.StatusCode, type[QuorateError]] = {
    grpc.StatusCode.INVALID_ARGUMENT: InvalidRequest,
    grpc.StatusCode.UNAUTHENTICATED: Unauthenticated,
    grpc.StatusCode.PERMISSION_DENIED: PermissionDenied,
    grpc.StatusCode.NOT_FOUND: NotFound,
}
# Certainly not carried out, by definition of the code, if the node does not say otherwise.
_DEFINITE = {grpc.StatusCode.RESOURCE_EXHAUSTED, grpc.StatusCode.UNIMPLEMENTED}
# Where gRPC speaks and not the node: in our words, its own are for its developers.
_WORDS = {
    grpc.StatusCode.DEADLINE_EXCEEDED: "no answer in time",
    grpc.StatusCode.RESOURCE_EXHAUSTED: "it is overloaded",
    grpc.StatusCode.UNAVAILABLE: "the connection broke",
    grpc.StatusCode.UNIMPLEMENTED: (
        "it does not know this call: an older node, to be updated first, or another service"
    ),
}
_NO_SUCH_METHOD = "this node has no such method"  # as nodes say it, since version 0.1
# How gRPC says that a message is too large, and on whose side; there is no code for it.
_REQUEST_TOO_LARGE = re.compile("SERVER: .* larger than max")
_ANSWER_TOO_LARGE = re.compile("CLIENT: .* larger than max")


@dataclass(frozen=True, slots=True)
class Failure:
    """An attempt without an answer; see `Failover.failed`."""

    definite: bool
    why: str
    reached: bool = False  # the node itself said why
    mistake: bool = False


def trailing_of(error: aio.AioRpcError) -> Mapping[str, str]:
    """Return what the node added to its error."""
    return {key: str(value) for key, value in error.trailing_metadata() or ()}


def meaning_of(error: aio.AioRpcError, trailing: Mapping[str, str]) -> Failure:
    """Return a failure of the cluster, which another try may mend; raise a refusal."""
    code, said = error.code(), trailing.get(OUTCOME_KEY)
    why = " ".join((error.details() or code.name).split())
    if (refusal := _REFUSALS.get(code)) and said != INDEFINITE:
        raise refusal(why) from error
    if said is not None:
        if why == _NO_SUCH_METHOD:  # no mistake: an update mends it
            why = _WORDS.get(code, why)
        return Failure(said == DEFINITE, why, reached=True)
    if _REQUEST_TOO_LARGE.search(why):  # it will not shrink
        raise InvalidRequest("the request is larger than a node takes") from error
    if _ANSWER_TOO_LARGE.search(why):
        why = "its answer is larger than this client takes; ask for smaller pages"
        return Failure(definite=False, why=why, mistake=True)
    unknown_call = code is grpc.StatusCode.UNIMPLEMENTED
    why = _WORDS.get(code, f"it failed ({code.name})")
    return Failure(code in _DEFINITE, why, mistake=unknown_call)
