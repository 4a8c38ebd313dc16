"""`quorate-node apply`: apply commands to a backup's state, for `quorate restore`.

Standard input is the length of a batch (4 bytes, big-endian), the batch and the state. Standard
output is the state afterwards. A rejected command changes nothing, as in a log.
"""

import sys

from quorate_node.commands import streams
from quorate_node.commands.contents import load_state
from quorate_node.errors import SetupError, setup_errors
from quorate_replication.state import snapshot
from quorate_replication.state.machine import decode_batch

_LENGTH_BYTES = 4
_EPILOG = """\
exit status:
  0   the state was printed
  6   the input is damaged, or newer than this program
"""


def main(arguments: list[str]) -> int:
    """Print the new state, and return the exit status."""
    description = "Apply commands to the state on standard input, for `quorate restore`."
    streams.make_parser("quorate-node apply", description, _EPILOG).parse_args(arguments)
    stdin = sys.stdin.buffer
    batch_length = int.from_bytes(stdin.read(_LENGTH_BYTES))
    batch = decode_batch(stdin.read(batch_length))
    if batch is None:
        raise SetupError("standard input does not begin with a batch of commands")

    state = load_state(stdin)
    state.apply(batch)
    with setup_errors("cannot write to standard output"):
        sys.stdout.buffer.writelines(snapshot.dump(state))
        sys.stdout.buffer.flush()
    return 0
