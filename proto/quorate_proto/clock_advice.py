"""The message with which nodes and clients explain a refusal caused by a wrong cluster clock."""

from quorate_common.messages import Message

CLUSTER_CLOCK_AHEAD = Message(
    "the cluster's clock is ahead of its nodes' clocks, and takes the time of this step for the "
    "past; set it back with `quorate clock set-back`",
    code="cluster-clock-ahead",
)
