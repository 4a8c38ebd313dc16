"""Officers' actions on paper ballots, and a meeting that accepts them."""

from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.electorate import MEMBER
from quorate_proto.signing.encoding import to_base64
from quorate_record.offline_votes import Papers, PaperStack
from support.clubs.registrar import Registrar, add
from support.state import actions
from support.state.meeting_state import TERMS, Hall

WAIT_S = 600


def mark(number: int, name: str = "board", action_id: bytes | None = None) -> pb.Command:
    """Return the action that marks a voter as having voted on paper."""
    return actions.act("paper", action_id=action_id, name=name, number=number)


def stack(*papers: Papers, before=0, name="board", action_id=None) -> pb.Command:
    """Return the action that enters a stack of paper ballots."""
    paper_stack = PaperStack(papers, bytes(16))
    fields = {"before": before, "name": name, "stack": to_base64(paper_stack.digest)}
    return actions.act("paper-ballots", paper_stack.written, action_id=action_id, **fields)


def done(marks: int, papers: int, name: str = "board", action_id=None) -> pb.Command:
    """Return the action that finishes paper entry, with the totals of marks and papers."""
    return actions.act("paper-done", action_id=action_id, marks=marks, name=name, papers=papers)


class PaperHall(Hall):
    """An open meeting that takes paper. Its electorate is members 1 to 5, with their roll keys."""

    def __init__(self, weights=None, **terms):
        settings = {"codes": "lasting", "paper": True} | terms
        super().__init__(weights=weights, **settings)
        self.registrar = Registrar(electorate=TERMS.meeting_id)
        weights = weights or {}
        names = {number: f"m{number}" for number in range(1, 6)}
        entries = [
            add(name, number, MEMBER, weights.get(number, 1)) for number, name in names.items()
        ]
        self.sign(*entries, names=list(names.values()))
